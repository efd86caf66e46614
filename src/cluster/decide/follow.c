/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * follow.c - where witnesses decide the failover, Pacemaker follows their ticket (S12).
 *
 * With requires=nothing, Pacemaker neither stops an instance for lack of quorum, nor waits for fencing
 * before a start or a promotion (lib/pacemaker/pcmk_sched_fencing.c of 2.1.5 to 3.0).  A promotion
 * then proves nothing, which an agent of version 0.3.0 does not know.  So each instance says that it
 * follows, and the primary sets the option while its backup does.  A second option marks it as ours.
 */
#include "phases.h"

/* Partitions that merge may go on with an older configuration. */
#define CHECK_EVERY_S 60

/* ---- the option ---- */

/* Succeeds. */
void ra_end_following(struct turn *t)
{
	if (!ra_is(t, CLUSTER_CIB_READ)) {
		DECLINE(t, "the CIB cannot be read");
	} else if (!ra_is(t, VM_FOLLOWS_TICKET)) {
		SUCCEED(t);
	} else {
		LOG(t, LOG_WARNING,
		    "the clone loses requires=nothing: the VM needs quorum and fencing");
		STEP(t, STEP_SET_OPTION, .name = "requires");
		AND_STEP(t, STEP_SET_OPTION, .name = FOLLOWS_OPTION);
	}
}

static void note_end(struct turn *t)
{
	t->r.notes.following_s = 0;
	THEN(t, ra_unblock);
	TELL(t, TOPIC_FOLLOWS, NULL);
}

static void note_agreement(struct turn *t)
{
	t->r.notes.following_peer = t->peer;
	t->r.notes.following_s = t->now_s;
	THEN(t, ra_block_stop_for_good);
}

static void end_following_and_unblock(struct turn *t)
{
	THEN(t, ra_end_following);
	AND_THEN(t, ra_unblock);
}

/* A value that the administrator has set stays. */
static void agree_with_backup(struct turn *t)
{
	if (!(ra_nodes(t, NODES_FOLLOWING_TICKET) & t->peer)) {
		if (t->call->action == ACTION_MONITOR &&
		    (ra_nodes(t, NODES_WITH_REPLICA) & t->peer))
			THEN(t, end_following_and_unblock);
	} else if (ra_is(t, VM_HAS_REQUIRES)) {
		THEN(t, note_agreement);
	} else if (ra_is(t, CLUSTER_CIB_READ)) {
		LOG(t, LOG_INFO, "the clone gets requires=nothing: witnesses decide the failover");
		STEP(t, STEP_SET_OPTION, .name = FOLLOWS_OPTION, .text = "true");
		AND_STEP(t, STEP_SET_OPTION, .name = "requires", .text = "nothing");
		AND_THEN(t, note_agreement);
	}
}

/* ---- what Pacemaker would still wait for ---- */

/* The notification of a lost instance's stop waits for its fencing, and each start and promotion for
 * that (pe__order_notifs_after_fencing()).  A node that returns brings its own history along. */
static void refresh_lost_nodes(struct turn *t)
{
	EACH_OF(node, ra_nodes(t, NODES_LOST) & ra_nodes(t, NODES_PROBED))
		if (ra_is(t, VM_FOLLOWS_TICKET) && !ra_is_member(t, node) &&
		    ra_is(t, CLUSTER_HAS_QUORUM)) {
			LOG(t, LOG_INFO,
			    "%s has no part in the ticket: the VM does not wait for its fencing",
			    NAME(t, node));
			STEP(t, STEP_REFRESH_NODE, .nodes = node);
		}
}

/* After stonith-max-attempts, a failed fencing ends the transition, and only a change begins another
 * (abort_for_stonith_failure(), 2.1.5 to 3.0).  A peer that has rejoined by then is not even probed. */
static void outlast_fencing(struct turn *t)
{
	if ((t->peer & ra_nodes(t, NODES_JOINED) & ~ra_nodes(t, NODES_PROBED)) ||
	    (is_guest(t->s->state) && t->call->action == ACTION_MONITOR &&
	     ra_nodes(t, NODES_LOST) != 0 && ra_is(t, CLUSTER_HAS_QUORUM) &&
	     (ra_awaits_promotion(t) ||
	      (!t->s->link_up && !ra_is_member(t, t->peer) && ra_has_free_node(t)))))
		ra_request_transition(t);
}

/* The guest was handed over by a node that takes its witness with it, or that Pacemaker does not see.
 * The promotion could come too late. */
static void resume_orphan(struct turn *t)
{
	if ((!ra_is_member(t, t->peer) || (ra_nodes(t, NODES_LEAVING) & t->peer)) &&
	    ra_order(t) == ORDER_RUN)
		REQUEST(t, DO_ACTIVATE, .timeout_s = STATUS_S,
			.complaint = "cannot resume the peer's guest");
}

/* Pacemaker cannot move the guest to a node that it does not see. */
static void move_across_partitions(struct turn *t)
{
	if (!ra_is_member(t, t->peer) && !ra_is_newer(t, FILE_PEER_PASSED, POWER_DEVICE_S))
		REQUEST(t, DO_MOVE, .timeout_s = STATUS_S,
			.complaint = "cannot hand the guest over");
}

void ra_follow_ticket(struct turn *t)
{
	struct instance_notes *notes = &t->r.notes;
	bool guest = is_guest(t->s->state), link_up = t->s->link_up;

	if (!t->s->ticket_leads) {
		if (notes->following_s != 0) {
			THEN(t, ra_end_following);
			AND_THEN(t, note_end);
		}
		return;
	}
	if (t->call->action == ACTION_MONITOR &&
	    (!link_up || !is_within(t, notes->following_s, CHECK_EVERY_S)))
		THEN(t, ra_unblock_timed_out_stop);
	if (!is_within(t, notes->following_s, CHECK_EVERY_S) || t->call->is_probe) {
		TELL(t, TOPIC_FOLLOWS, "true");
		notes->following_s = t->now_s;
		notes->following_peer = 0;
	}
	if (guest && link_up && !ra_is_alone(t) && notes->following_peer != t->peer)
		THEN(t, agree_with_backup);
	if (guest && !link_up && ra_is_alone(t))
		THEN(t, refresh_lost_nodes);
	/* An instance that was started during the fencing has no monitor yet, only notifications. */
	if (t->call->action == ACTION_MONITOR ?
		    !link_up || (guest && ra_awaits_promotion(t)) :
		    !guest && t->call->notified == ACTION_STOP && (t->m.plan.stops & t->peer))
		THEN(t, outlast_fencing);
	if (t->s->handed_over && t->s->state == BACKUP_STANDBY)
		THEN(t, resume_orphan);
	if (t->s->wants_move)
		THEN(t, move_across_partitions);
}
