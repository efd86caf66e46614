/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness_cluster.h - what a VM's witnesses need in Pacemaker's configuration: the guard of
 * fence_clientprobe(8).  Each change is told.  An int is 0, or -errno with a line.
 */
#ifndef REMUS_WITNESS_CLUSTER_H
#define REMUS_WITNESS_CLUSTER_H

#include "node/node_group.h"

struct cib;

enum guard_need {
	GUARD_FINE, /* or not needed */
	GUARD_MISSING,
	GUARD_OUTDATED, /* nodes, devices or levels have changed */
	GUARD_BLOCKS,
	GUARD_IMPOSSIBLE,
};

/* For a VM that has a resource.  *why is a sentence. */
enum guard_need witness_guard_need(struct cib *c, const struct vm_config *cfg, const char **why);

/* Only warns if the cluster cannot have the guard yet.  `adopts`: the resource may come later. */
int witness_guard_set_up(const struct node_group *g, bool adopts, char *err, size_t err_bytes);
/* Removes the guard, unless a VM other than ctl->vm may have witnesses. */
int witness_guard_release(const struct ctl *ctl, char *err, size_t err_bytes);
/* Takes back the agent's requires=nothing, which is safe only under witnesses. */
int witness_require_fencing(const struct ctl *ctl, char *err, size_t err_bytes);

#endif
