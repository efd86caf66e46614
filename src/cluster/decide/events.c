/* SPDX-License-Identifier: GPL-2.0-or-later */
/* events.c - what reaches the cluster without waiting for a monitor; agent/hook.c runs these. */
#include "phases.h"

#define HANDOVER_S 15 /* one that takes longer is reported */
#define STOPPING_S 60 /* a peer that Pacemaker stops may be unreachable without a failure */
#define PEER_STOP_S 3 /* until a stopped peer appears in the history */
/* How long `taken` waits for Pacemaker: at most, and once it seems to know. */
#define TAKEN_S 60
#define KNOWN_S 8

/* ---- remusd has ended, or changed ---- */

/* The report is a failed operation "asyncmon", which takes its on-fail from the defaults.  Those may block
 * or fence, which is meant for the guest.  A backup's failure is then left to its monitor. */
void ra_report_own_failure(struct turn *t, bool of_guest)
{
	if (of_guest || !ra_is(t, CLUSTER_OVERRIDES_RECOVERY))
		STEP(t, STEP_REPORT_FAILURE, .nodes = t->self);
}

static void report_death(struct turn *t)
{
	if (t->r.told.state == INSTANCE_GONE)
		return; /* a monitor was faster */
	LOG(t, LOG_ERR, "remusd has exited");
	THEN(t, ra_publish_end, .is_failure = true);
}

void ra_died(struct turn *t)
{
	t->r.watcher = 0;
	if (ra_answers(t, STATUS_S)) {
		STEP(t, STEP_WATCH); /* somebody has started another remusd */
	} else {
		THEN(t, ra_resume_kept);
		OR_ELSE(t, report_death);
	}
}

/* A blocked instance gets no notification, and its output waits until the peer's stop is recorded. */
static void await_peer_stop(struct turn *t)
{
	if (ra_nodes(t, NODES_STOPPED) & t->peer) {
		THEN(t, ra_peer_is_gone);
		THEN(t, ra_publish);
	} else {
		ra_wait(t, PEER_STOP_S, POLL_MS / 2);
	}
}

static void note_link(struct turn *t)
{
	if (t->s->link_up)
		t->r.notes.unlinked_s = 0;
	else if (t->r.notes.unlinked_s == 0)
		t->r.notes.unlinked_s = t->now_s;
}

static void report_change(struct turn *t)
{
	if (!ra_answers(t, STATUS_S))
		return; /* the watcher reports an end */
	note_link(t);
	if (t->s->is_primary && t->s->link_up)
		THEN(t, ra_judge_failover);
	THEN(t, ra_publish);
	THEN(t, ra_begin_cleanup_by_list);
	THEN(t, ra_obey_geo_ticket);
	if (t->s->state == t->r.told.state) {
		if (t->s->state == GUEST_PROTECTED) /* after ra_correct_peer_state() */
			TELL(t, TOPIC_STATE, ra_state_name[GUEST_PROTECTED]);
		return;
	}
	if (t->s->state == GUEST_WAITING && t->r.hold.refusal != NO_REFUSAL)
		THEN(t, await_peer_stop);
	if (t->s->state == INSTANCE_FAILED)
		ra_report_own_failure(t, t->s->is_primary);
	THEN(t, ra_begin_cleanup);
}

/* This runs in remusd's unit, which may be stopping.  During a handover it would delay the guest, and
 * after an early takeover the other guests. */
void ra_changed(struct turn *t)
{
	if (ra_exists(t, FILE_RESTARTING) || is_within(t, t->r.notes.handover_s, HANDOVER_S))
		return;
	if (ra_has_resumed_early(t)) {
		STEP(t, STEP_LOCK, .lock = LOCK_TAKEOVERS_SHARED, .timeout_s = TAKEOVERS_S);
		STEP(t, STEP_UNLOCK, .lock = LOCK_TAKEOVERS_SHARED);
	}
	THEN(t, report_change);
}

/* The watcher calls this now and then, also while Pacemaker runs no monitor. */
void ra_look(struct turn *t)
{
	if (ra_exists(t, FILE_RESTARTING) || !ra_answers(t, HANGS_S) || ra_is_between_daemons(t))
		return;
	note_link(t);
	THEN(t, ra_judge_failover_if_due);
	THEN(t, ra_correct_peer_state);
	THEN(t, ra_obey_geo_ticket);
}

/* The witnesses have given the guest to the peer, and the score has this instance demoted.  A monitor
 * that was faster has left a failure, which is over then.  So is one of a guest that has stayed.
 * quiet_rounds: those since the demotion. */
void ra_taken(struct turn *t)
{
	bool is_back = (t->arg.round > 0 || t->r.promotion == NOT_DEMOTED) &&
		       ra_answers(t, STATUS_S) && t->s->is_primary;

	if (t->arg.round > 0 && !is_back)
		t->arg.quiet_rounds = ra_nodes(t, NODES_BELIEVED_PROMOTED) & t->self ?
					      0 :
					      t->arg.quiet_rounds + 1;
	if (is_back || t->arg.quiet_rounds >= KNOWN_S || !ra_wait(t, TAKEN_S, 1000))
		THEN(t, ra_clean_up_monitor);
}

/* ---- a backup out of reach, whose node is alive ---- */

/* Its stop is the proof by which the output may go.  If that node is dead and corosync does not know yet,
 * crm_resource waits a minute, so the queue is left.  A ban stops it whatever on-fail says, and does not
 * count towards migration-threshold. */
static void restart_peer(struct turn *t)
{
	const bool bans = ra_is(t, CLUSTER_OVERRIDES_RECOVERY) || ra_one_failure_excludes(t);

	if (bans && (ra_nodes(t, NODES_AVOIDED) & t->peer))
		return;
	LOG(t, LOG_WARNING,
	    "%s is in the cluster, but cannot be reached for replication: restarting its instance",
	    NAME(t, t->peer));
	if (bans) {
		THEN(t, ra_ban_peer);
		return;
	}
	t->r.passing |= t->peer;
	STEP(t, STEP_UNLOCK, .lock = LOCK_QUEUE);
	STEP(t, STEP_REPORT_FAILURE, .nodes = t->peer);
	EXIT_HOOK(t, HOOK_AGAIN);
}

void ra_cut(struct turn *t)
{
	const struct instance_notes *notes = &t->r.notes;
	bool peer_stops = is_within(t, notes->stopping_s, STOPPING_S) &&
			  (notes->stopping & t->peer);
	/* The connection came back meanwhile, and was lost again. */
	bool is_new_cut = t->s->output_held_ms != 0 &&
			  t->s->output_held_ms / 1000 < t->call->parameters.reconnect_wait_s;
	/* Until then the replica may be the only copy that can run. */
	bool can_write = t->s->storage_proof == STORAGE_NOT_AWAITED;
	bool may_exclude = !is_new_cut && can_write &&
			   !t->s->guest_starts; /* then it has not asked the peer yet */

	if (!ra_answers(t, STATUS_S))
		EXIT_HOOK(t, HOOK_AGAIN_SOON);
	if (t->s->state != GUEST_WAITING)
		EXIT_HOOK(t, HOOK_OVER);
	if (notes->peer_is_gone || !ra_is_member(t, t->peer) ||
	    (ra_nodes(t, NODES_STOPPED) & t->peer)) {
		THEN(t, ra_look_for_peer); /* Pacemaker has decided, or fencing does */
		if (may_exclude && !notes->peer_is_gone)
			THEN(t, ra_fence_lost_peer);
	} else if (may_exclude && !peer_stops) {
		THEN(t, !ra_uses_witnesses(t) && ra_is_left_alone(t) ? ra_exclude_peer_and_go_on :
								       restart_peer);
	}
	EXIT_HOOK(t, HOOK_AGAIN_SOON);
}
