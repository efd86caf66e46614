/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * last_holder.h - which node had a stopped guest last.  Every command that picks a node's disks asks here.
 *
 *	the nodes' tickets, the cluster's copy, the witnesses' register ─▶ last_holder_judge() ─▶ the command
 *
 * A node stores its ticket before it serves, so the nodes know the answer if all of them can be asked.  The
 * register knows it without them.  The cluster's copy may lack the last takeover: see ra_newest_ticket().
 */
#ifndef REMUS_LAST_HOLDER_H
#define REMUS_LAST_HOLDER_H

#include <limits.h>

#include "ticket.h"

struct node_ticket {
	const char *name;
	bool answers;
	bool is_left_out; /* by --without */
	struct ticket ticket;
};

struct last_facts {
	struct node_ticket node[VM_NODES_MAX]; /* the asking one is the first */
	unsigned int nodes;
	bool has_cluster; /* Pacemaker answers, and has the VM */
	bool has_met;	  /* the asking node has seen its peer since it joined: NODES_MET */
	bool uses_witnesses;
	bool has_register; /* a majority of them has answered */
	struct ticket of_cluster, of_register;
};

/* An empty name is no node. */
struct last_holder {
	uint64_t generation;	      /* 0: the guest has never run, as far as is known */
	char holder[VM_NAME_MAX + 1]; /* empty if the tickets do not tell */
	char backup[VM_NAME_MAX + 1]; /* it may boot or take over in the holder's place */
	bool is_tied;		      /* these two claim the same end of the guest */
	/* The register, or without witnesses the cluster, already keeps all but the holder from a boot. */
	bool is_recorded;
	/* The answer is in doubt because of a node that was not asked.  The newest ticket lets `rival`
	 * go on by itself.  Nothing at all is known of `unasked`, which is not left out. */
	char rival[VM_NAME_MAX + 1], unasked[VM_NAME_MAX + 1];
};

/* ---- last_holder_judge.c: pure ---- */

[[nodiscard]] struct last_holder last_holder_judge(const struct last_facts *f);
/* May the journal of that node have writes that clients saw confirmed? */
[[nodiscard]] bool last_holder_includes(const struct last_holder *l, const char *node);

/* ---- last_holder.c ---- */

struct cluster;
struct ctl;
struct node_call;
struct node_group;

struct last_inquiry {
	struct last_facts facts;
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

/* Pacemaker's resource is found by the name of its configuration file.  This refuses, with a line, if that
 * file is in another directory than the command's, and so belongs to another VM. */
[[nodiscard]] int ctl_check_resource(const struct ctl *ctl, struct cluster *c, char *err,
				     size_t err_bytes);

const char *node_ticket_path(const struct vm_config *cfg, char path[PATH_MAX]);
/* "generation", "ticket", "holder" and, since 0.6.0, "backup" of this node's stored ticket. */
int node_op_ticket(struct node_call *c);

#endif
