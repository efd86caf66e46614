/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alone.c - a guest without a connected backup seeks one.  Its output goes on meanwhile, once the cluster
 * has stopped or fenced the former one, or that one knows that it must not take over. */
#include "phases.h"

/* How long remusd may take to notice that its peer is gone. */
#define NOTICE_S 15

/* Only a backup saves a blocked guest whose node shuts down (S10).  In maintenance the guest stays. */
bool ra_must_switch_on(struct turn *t)
{
	return t->s->protection_off && t->r.hold.refusal != NO_REFUSAL &&
	       (ra_nodes(t, NODES_LEAVING) & t->self) && !ra_is(t, VM_IS_UNMANAGED);
}

/* Succeeds if the guest is to get a backup. */
void ra_want_protection(struct turn *t)
{
	if (ra_must_switch_on(t)) {
		LOG(t, LOG_WARNING,
		    "switching protection on: %s shuts down, and the guest needs a backup to leave",
		    NAME(t, t->self));
		REQUEST(t, DO_PROTECT_ON, .complaint = "cannot switch protection on");
		AND_THEN(t, ra_ask);
	} else if (t->s->protection_off) {
		DECLINE(t, "protection is switched off");
	} else {
		SUCCEED(t);
	}
}

static phase go_alone;

static void try_again(struct turn *t)
{
	if (t->now_s >= t->arg.deadline_s)
		return;
	STEP(t, STEP_WAIT, .pause_ms = POLL_MS);
	THEN(t, ra_ask);
	AND_THEN(t, go_alone, .deadline_s = t->arg.deadline_s);
}

static void after_release(struct turn *t)
{
	if (is_done(t))
		LOG(t, LOG_WARNING, "continues without a backup: %s %s", NAME(t, t->peer),
		    t->arg.nodes != 0 ? "cannot be reached" : "is gone");
	else
		LOG(t, LOG_WARNING, "cannot continue without a backup, so the output waits: %s",
		    t->last.why);
	EITHER(t, ra_ask, try_again, .deadline_s = t->arg.deadline_s);
}

/* A change of the CIB waits while corosync forms a new membership, so a member has it afterwards. */
static void check_receipt(struct turn *t)
{
	if (t->arg.nodes != 0 && !ra_is_member(t, t->arg.nodes))
		DECLINE(t,
			TEXT(t, "%s has left, and may not have the ticket", NAME(t, t->arg.nodes)));
}

/* The cluster gets the ticket before clients get output, so that a cold boot finds the newest disks.
 * Witnesses keep the ticket themselves, and may refuse.  nodes: a peer that has to receive it. */
static void release_output(struct turn *t)
{
	enum request request = t->s->ticket_allows == ALLOWS_IF_FENCED && ra_is_fenced(t, t->peer) ?
				       DO_ALONE_FENCED :
				       DO_ALONE;

	if (ra_uses_witnesses(t)) {
		REQUEST(t, request, .timeout_s = STATUS_S);
	} else if (ra_why_not_leading(t) != NULL) {
		DECLINE(t, ra_why_not_leading(t));
	} else {
		THEN(t, ra_record_ticket, .ticket = ra_alone(t, t->self));
		AND_THEN(t, ra_check_record, .nodes = ra_rivals(t));
		AND_THEN(t, check_receipt, .nodes = t->arg.nodes);
		AND_STEP(t, STEP_REQUEST, .request = request);
	}
	THEN(t, after_release, .deadline_s = t->arg.deadline_s, .nodes = t->arg.nodes);
}

static void go_alone(struct turn *t)
{
	if (t->s->is_primary && !t->s->runs_alone && t->s->ticket_allows != ALLOWS_UNKNOWN &&
	    t->s->ticket_allows != ALLOWS_NOT && ra_may_run_alone(t))
		THEN(t, t->s->link_up ? try_again : release_output, .deadline_s = t->arg.deadline_s,
		     .nodes = t->arg.nodes);
}

/* For a peer that keeps its instance.  Its agent resumes no replica that is behind the cluster's ticket
 * (ra_may_activate()). */
void ra_exclude_peer_and_go_on(struct turn *t)
{
	THEN(t, go_alone, .nodes = t->peer);
	THEN(t, ra_publish);
}

/* Where the ticket leads, remusd asks the witnesses by itself. */
void ra_peer_is_gone(struct turn *t)
{
	if (!t->s->is_primary)
		return;
	if (ra_is_surely_stopped(t, t->peer)) {
		t->r.notes.peer_is_gone = true;
		THEN(t, go_alone, .deadline_s = t->s->ticket_leads ? 0 : t->now_s + NOTICE_S);
	} else if (!t->s->ticket_leads) {
		LOG(t, LOG_WARNING,
		    "%s is unreachable, and there is no fencing or no quorum: the output waits",
		    NAME(t, t->peer));
	}
}

/* The notification is lost when its transition is cut short, as by the end of the fencing. */
void ra_look_for_peer(struct turn *t)
{
	if (t->s->runs_alone)
		return;
	if (t->r.notes.peer_is_gone)
		THEN(t, go_alone);
	else if (ra_is_fenced(t, t->peer) || (ra_nodes(t, NODES_STOPPED) & t->peer))
		THEN(t, ra_peer_is_gone);
}

/* The status shows why protection does not begin, and each monitor asks again. */
void ra_attend_guest(struct turn *t)
{
	if (t->s->link_up)
		return;
	THEN(t, ra_want_protection);
	AND_STEP(t, STEP_REQUEST, .request = DO_PROTECT);
	THEN(t, ra_look_for_peer);
}
