/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * decide_boot.h - whether a node may run the guest: by a cold boot or from its epoch; and whether
 * a node without an instance asks for one.  ocf_remus_vm(7), PROMOTION, is the contract.
 *
 * Each function returns true with the code "yes".  Otherwise the code is "refuse", "wait" (the
 * answer may change within seconds) or "need" (decide.h).
 */
#ifndef REMUS_DECIDE_BOOT_H
#define REMUS_DECIDE_BOOT_H

#include "decide.h"
#include "ticket.h"

/* What the agent knows on one node.  Lists of nodes are separated by blanks. */
struct node_facts {
	const char *vm, *resource, *self;
	const char *others;    /* the VM's other nodes */
	const char *cold_boot; /* the parameter */
	const char *expected;  /* nodes that have an instance or get one, by this action */
	const char *seen;      /* this node's state, as the cluster is told it */
	const char *told_score;
	/* "open": Pacemaker may yet find the peer promoted; "unknown": the CIB cannot be read. */
	const char *peer_probe;

	/* From remusd's status. */
	struct ticket ticket;
	const char *peer, *witnesses, *unfit, *disks, *disks_boot, *disks_boot_why;
	const char *ticket_allows;
	bool link_up, wants_move, ticket_leads;

	bool to_be_promoted; /* by the transition under way */

	/* Costly: NULL until it is needed. */
	const char *cluster;   /* the ticket in the configuration; "": it cannot be read */
	const char *tickets;   /* lines "NODE GENERATION TICKET": what each had when probed */
	const char *states;    /* lines "NODE STATE" of the nodes with an instance */
	const char *reach;     /* lines "NODE reached" or "NODE lost": the witnesses */
	const char *instances; /* `expected`, without the instances that are being stopped */
	const char *gone;      /* nodes on which Pacemaker has made sure that nothing runs */
	const char *source;    /* the key of that name in remus.conf(5) */
};

extern const struct fact node_facts_table[];

bool decide_has_spare_nodes(const struct node_facts *f);

/* As far as is known; good enough for a score. */
bool decide_could_boot(const struct node_facts *f, struct answer *a);
/* With proof that no other node runs it.  The value is the newest generation that is known. */
bool decide_boot(const struct node_facts *f, struct answer *a);
bool decide_activate(const struct node_facts *f, struct answer *a);
/* Of a node without an instance, whose ticket comes from its file. */
bool decide_offer(const struct node_facts *f, struct answer *a);

extern const struct question question_boot, question_activate;

#endif
