/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * last_holder.h - which node had the guest last, and so has its newest disks.  Pure.
 *
 *	the nodes' tickets, the cluster's copy, the witnesses' register ─▶ last_holder_judge()
 *									   ─▶ agent, remusd, commands
 *
 * Each caller brings the facts that it has.  A node stores its ticket before it serves, so the nodes know
 * the answer if all of them can be asked.  The register knows it without them.  The cluster's copy may lack
 * the last takeover, because Pacemaker confirms a change of its configuration before it writes it to disk
 * (daemons/based/based_io.c, 2.1.5 to 3.0).
 */
#ifndef REMUS_LAST_HOLDER_H
#define REMUS_LAST_HOLDER_H

#include "ticket.h"

/* With the node's name. */
#define LEFTOVER_ADVICE                                                                              \
	"%s has the state of a removed VM of this name: 'remusctl remove' there deletes only that; " \
	"to keep that VM, see remus-troubleshooting(7)"

struct node_ticket {
	const char *name;
	bool answers;
	bool is_left_out; /* by --without */
	struct ticket ticket;
};

struct holder_facts {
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
	uint64_t vm_id;	      /* the greatest; tickets of the others are left out */
	struct ticket ticket; /* the newest, as its source has it */
	const char *known_by; /* that source, if it is a node; else "" */
	bool by_register;
	bool self_is_leftover;	      /* the asking node has the ticket of a removed VM */
	uint64_t generation;	      /* 0: the guest has never run, as far as is known */
	char holder[VM_NAME_MAX + 1]; /* empty if the tickets do not tell */
	char backup[VM_NAME_MAX + 1]; /* it may boot or take over in the holder's place */
	/* The holder's state is older than what it has told this backup, as after a rollback of its host. */
	const char *outdoes_holder; /* one of the facts' names, or "" */
	bool is_tied;		    /* these two claim the same end of the guest */
	/* The register, or without witnesses the cluster, already keeps all but the holder from a boot. */
	bool is_recorded;
	/* The answer is in doubt because of a node that was not asked.  The newest ticket lets `rival`
	 * go on by itself.  Nothing at all is known of `unasked`, which is not left out. */
	char rival[VM_NAME_MAX + 1], unasked[VM_NAME_MAX + 1];
};

[[nodiscard]] struct last_holder last_holder_judge(const struct holder_facts *f);

/* The asking node's disks may lack writes that clients saw confirmed. */
[[nodiscard]] bool last_holder_excludes_self(const struct last_holder *l,
					     const struct node_ticket *self);
/* May the journal of that node have such writes? */
[[nodiscard]] bool last_holder_includes(const struct last_holder *l, const char *node);
/* A ticket knows a node only by its name, which a reinstalled host has too. */
[[nodiscard]] bool last_holder_has_lost_state(const struct ticket *own,
					      const struct ticket *newest);
/* The cluster's copy lacks what a node's ticket tells. */
[[nodiscard]] bool last_holder_is_news(const struct ticket *t, const struct ticket *of_cluster);

/* The verdict on the register's ticket `now` and a node's own: does it name `node`? */
[[nodiscard]] bool ticket_has_newest(const struct ticket *now, const struct ticket *known,
				     const char *node);

#endif
