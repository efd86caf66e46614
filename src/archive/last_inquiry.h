/* SPDX-License-Identifier: GPL-2.0-or-later */
/* last_inquiry.h - gathers the facts of last_holder.h for a command that picks a node's disks. */
#ifndef REMUS_LAST_INQUIRY_H
#define REMUS_LAST_INQUIRY_H

#include <limits.h>

#include "last_holder.h"
#include "node/node_session.h"

struct cluster;
struct ctl;
struct node_group;

struct last_inquiry {
	struct holder_facts facts;
	struct last_holder last;
	/* Without a register: the witnesses that have not answered and are not in --without, with commas. */
	char silent_witnesses[WITNESSES_MAX * (VM_NAME_MAX + 1)];
};

/* It blocks for some seconds if the witnesses are silent.  Do not call it while a guest is known to run.
 * `group` is NULL if no node can be asked, and `cluster` if Pacemaker does not have the VM.
 * 0; or -errno with a line if this node's ticket cannot be read, and then *out does without that. */
[[nodiscard]] int last_holder_find(struct last_inquiry *out, const struct ctl *ctl,
				   const struct vm_config *cfg, struct node_group *group,
				   struct cluster *cluster, char *err, size_t err_bytes);

/* The same without the witnesses, and so at any time. */
[[nodiscard]] int last_holder_glance(struct last_inquiry *out, const struct ctl *ctl,
				     const struct vm_config *cfg, struct node_group *group,
				     struct cluster *cluster, char *err, size_t err_bytes);

/* Without witnesses, a node that was reinstalled or rolled back would boot from what it has.  This refuses
 * that, with a line, if another node's remus-node knows better. */
[[nodiscard]] int ctl_check_forgotten(const struct ctl *ctl, char *err, size_t err_bytes);

/* Pacemaker's resource is found by the name of its configuration file.  This refuses, with a line, if that
 * file is in another directory than the command's, and so belongs to another VM. */
[[nodiscard]] int ctl_check_resource(const struct ctl *ctl, struct cluster *c, char *err,
				     size_t err_bytes);

const char *node_ticket_path(const struct vm_config *cfg, char path[PATH_MAX]);

/* This node's stored ticket.  Version 0.5.0 lacks the last two. */
MESSAGE(stored_ticket, (COUNT, generation, NEEDED, INT64_MAX),
	(COUNT, ticket, NEEDED, TICKET_ALONE), (LINE, holder, NEEDED), (LINE, backup, OPTIONAL),
	(COUNT, vm_id, OPTIONAL, INT64_MAX));
NODE_DECLARE(ticket, nothing, stored_ticket);

#endif
