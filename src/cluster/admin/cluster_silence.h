/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_silence.h - whether fence_clientprobe(8) may fence a node by itself.  It silences the guests that have
 * witnesses, and proves nothing about any other resource.
 */
#ifndef REMUS_CLUSTER_SILENCE_H
#define REMUS_CLUSTER_SILENCE_H

#include "cluster_fencing.h"
#include "cluster_tool.h"
#include "vm_config.h"

/* The configuration of a VM whose guest is silent without its ticket, to be freed; otherwise NULL. */
struct vm_config *cib_witnessed_vm(struct cib *c, const char *resource);
/* The first resource, but for VMs, that Pacemaker would recover after a node's fencing; NULL: none. */
const char *cib_resource_without_witnesses(struct cib *c);
/* The first resource that may be active on the node, and outlasts the loss of its tickets; NULL: none. */
const char *cluster_needs_power_off(struct cluster *c, const char *node);
/* Would Pacemaker take the node for fenced when no other agent than fence_clientprobe has acted? */
bool cib_revokes_alone(struct cib *c, const char *node);
/* Beside the guard; sbd's watchdog counts. */
bool cib_has_fence_device(struct cib *c, const char *node);

#endif
