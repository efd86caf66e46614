/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * decide_leave.h - Pacemaker demotes or stops an instance: may the guest, or its replica, end here?
 *
 * Only an order to stop the VM shuts a guest down.  No other plan ends the last copy (S10).
 *
 *	hand-over	send a last checkpoint to the peer, which then has the guest
 *	end		what is here is not the last copy: end it without the power button
 *	shut-down	press the power button
 *	await-peer	the peer shuts the guest down, and needs this replica until then
 *	stay		report the demotion as done; a stop or a promotion follows here
 *	preserve	report the stop as done, and leave the copy in memory for the next start
 *	take-over	the replica is the last copy: resume the guest from it, then refuse
 *	refuse		fail with on-fail=block; the guest keeps running (actions/hold.c)
 */
#ifndef REMUS_DECIDE_LEAVE_H
#define REMUS_DECIDE_LEAVE_H

#include "decide.h"

struct leave_facts {
	const char *self, *peer;
	bool stop;	   /* the action; else it is a demotion */
	bool guest;	   /* the guest runs here */
	bool replica;	   /* a complete and current replica is here */
	bool protected;	   /* the guest's state */
	bool alone;	   /* the ticket: no other node can resume the guest */
	bool unfit;	   /* the peer could not run the guest */
	bool unscored;	   /* a failed check withholds the peer's score while the guest runs here */
	bool link_up;	   /* to the peer */
	bool witnesses;	   /* they decide which copy may be seen */
	bool ticket_leads; /* and the backup asks them by itself */
	bool tried;	   /* a handover has failed in this action */
	bool handed_over;  /* the replica is the guest's last state, and waits to be resumed */
	/* The nodes of Pacemaker's transition, as its notifications name them. */
	const char *active, *promoted, *starts, *stops, *promotes, *demotes;

	/* "stop": the VM is disabled or deleted; "pause": target-role=Unpromoted; "dependency": a
	 * resource that is ordered before it is being disabled; else "". */
	const char *order;
	const char *leaving; /* the nodes whose Pacemaker is shutting down */
	enum maybe quorum;
	enum maybe peer_replica; /* the peer reports a complete replica */
	enum maybe peer_guest;	 /* the peer reports a running guest */
	enum maybe peer_gone;	 /* it was fenced, or stopped with nothing preserved */

	/* Only for decide_discard.h.  With these two, the facts above come from the ticket. */
	bool silent;	   /* remusd does not respond */
	bool preserved;	   /* the question is about what `remusctl keep` has left */
	enum maybe behind; /* the cluster knows a ticket that supersedes this node's */
};

extern const struct fact leave_table[];

/* The node keeps its instance throughout the transition. */
bool leave_remains(const struct leave_facts *f, const char *node);
/* The transition leaves it promoted, and it says so too: a transition may be old, and on a node that
 * shuts down a blocked guest ends by itself (held.c).  MAYBE_UNKNOWN: `a` asks for a costly fact. */
enum maybe leave_peer_keeps_guest(const struct leave_facts *f, struct answer *a);
/* This node shuts down, and no other one is to have an instance: that stops the VM. */
bool leave_is_last(const struct leave_facts *f);

void decide_leave(const struct leave_facts *f, struct answer *a);

extern const struct question question_leave;

#endif
