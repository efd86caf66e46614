/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * demote.c - the action demote.  The first row that applies counts.
 *
 * state		circumstances				what happens			result
 * ------------------------------------------------------------------------------------------------------
 * no remusd							nothing				not running
 * remusd hangs		it may have the last copy		nothing				refused
 *			otherwise				its processes are killed	not running
 * failed							it becomes an empty backup	success
 * backup							nothing				success
 * guest		a wrong clone option is the cause	the option is set back		stays
 *			the peer is promoted without the ticket					stays
 *			the peer has a replica and is to get	handover			success
 *			  the guest				if the link or handover fails	failure
 *			witnesses, and the peer has no replica					stays
 *			the VM is disabled or lacks a geo	power button			success
 *			  ticket, or the last node shuts down	if the guest needs longer	stays
 *			the instance restarts, quorum is lost,
 *			  or a dependency is disabled						stays
 *			otherwise								refused
 *
 * stays	Success is reported, and the guest runs on until the promotion or stop that follows.
 * refused	The action fails with on-fail=block, and the guest runs on until a node can take it.
 * failure	The stop that follows ends the guest, and the peer resumes its last checkpoint.
 */
#include "phases.h"

/* How long a demotion waits for a sync to complete.  No other transition begins meanwhile. */
#define SYNC_GRACE_S 3
/* A guest that has just resumed has cold caches and waiting clients.  For so long it does not share
 * the processors with notifications, its promotion and a resync. */
#define HEAD_START_MS 200
/* A node that has just thawed learns in less time that it has lost the ticket. */
#define THAW_MS 1000

static bool peer_follows(const struct turn *t)
{
	return t->m.plan.promotes & t->peer;
}

/* ---- the results ---- */

/* With the ticket `none` the guest was shut down here, so this node's disks are the newest. */
static void publish_backup(struct turn *t)
{
	if (!ra_answers(t, STATUS_S))
		return;
	if (t->s->ticket.state == TICKET_NONE)
		THEN(t, ra_record_ticket, .ticket = t->s->ticket);
	THEN(t, ra_publish);
}

static void succeed(struct turn *t)
{
	t->r.told.state = INSTANCE_DEMOTED;
	if (peer_follows(t))
		return; /* the promotion waits, and the next monitor does the rest */
	THEN(t, ra_end_refusal);
	THEN(t, publish_backup);
}

static void fail(struct turn *t)
{
	THEN(t, ra_unblock);
	FAIL(t, OCF_ERR_GENERIC, "demote: %s", t->arg.text != NULL ? t->arg.text : t->last.why);
}

/* A failure would make Pacemaker stop the guest.  The score asks for a new promotion. */
static void stay(struct turn *t)
{
	LOG(t, LOG_WARNING, "not demoted: %s", t->arg.text != NULL ? t->arg.text : t->last.why);
	ra_set_promotion(t, NOT_DEMOTED);
	THEN(t, ra_publish);
	STEP(t, STEP_REFRESH_ATTRIBUTES);
}

static void stay_as_planned(struct turn *t)
{
	THEN(t, ra_end_refusal);
	THEN(t, stay, .text = t->arg.text);
	if (t->m.plan.starts & t->self)
		THEN(t, ra_avert_restart);
}

/* ---- the handover ---- */

static phase request_handover;

/* Only a protected guest can be handed over, so a sync gets the time that there is.  had_link: before the
 * request. */
static void retry_handover(struct turn *t)
{
	if (t->last.reply != REPLY_REFUSED || !ra_answers(t, STATUS_S) ||
	    t->s->demote_obstacle != NULL || !t->arg.had_link || t->now_s >= t->arg.deadline_s)
		return;
	STEP(t, STEP_WAIT, .pause_ms = POLL_MS);
	THEN(t, ra_ask);
	AND_THEN(t, request_handover, .deadline_s = t->arg.deadline_s);
}

/* Half of the action's time; less if a hung remusd would leave none for reporting the failure. */
static int64_t handover_limit_s(const struct turn *t)
{
	int64_t left_s = t->call->started_s + t->m.timeout_s - INT64_C(2) * STATUS_S - t->now_s;
	int64_t quarter_s = (t->m.timeout_s + 3) / 4;

	return left_s < quarter_s ? quarter_s : at_most(left_s, (t->m.timeout_s + 1) / 2);
}

static void request_handover(struct turn *t)
{
	REQUEST(t, DO_DEMOTE, .timeout_s = handover_limit_s(t));
	OR_ELSE(t, retry_handover, .had_link = t->s->link_up, .deadline_s = t->arg.deadline_s);
}

/* The handover stands, even if this fails. */
static void record_handover(struct turn *t)
{
	THEN(t, ra_record_ticket, .ticket = t->arg.ticket);
	SUCCEED(t);
}

/* A node that shuts down may be gone before the peer records its ticket.  Its own copy of the CIB would then
 * let its older disks boot. */
void ra_hand_over(struct turn *t)
{
	THEN(t, request_handover, .deadline_s = t->now_s + t->m.timeout_s / 2);
	if ((t->m.plan.stops & t->self) && !ra_uses_witnesses(t) &&
	    (ra_nodes(t, NODES_LEAVING) & t->self))
		AND_THEN(t, record_handover, .ticket = ra_alone(t, t->peer));
}

/* The peer's ticket is recorded before this demotion ends, so this node's disks do not boot if the
 * peer fails.  Any earlier, a guest that stays would count as superseded. */
static void after_move(struct turn *t)
{
	if (!is_done(t))
		LOG(t, LOG_WARNING, "%s has not resumed the guest yet: %s", NAME(t, t->peer),
		    t->last.why);
	if (!is_done(t) && (!ra_answers(t, STATUS_S) || !t->s->is_backup)) {
		THEN(t, ra_hand_over);
		return;
	}
	if (!ra_uses_witnesses(t))
		THEN(t, ra_record_ticket, .ticket = t->arg.ticket);
	STEP(t, STEP_WAIT, .pause_ms = HEAD_START_MS);
	SUCCEED(t);
}

/* The score changes while the guest still runs.  With `at_once` the peer resumes the guest without
 * waiting for its promotion. */
static void begin_handover(struct turn *t, bool at_once)
{
	if (peer_follows(t)) {
		t->r.notes.handover_s = t->now_s;
		THEN(t, ra_set_score, .score = SCORE_NEVER);
	}
	if (at_once)
		REQUEST(t, DO_MOVE, .timeout_s = (t->m.timeout_s + 3) / 4);
	THEN(t, at_once ? after_move : ra_hand_over, .ticket = ra_alone(t, t->peer));
}

/* The guest must end if nothing else keeps the peer from resuming its replica. */
static void after_late_handover(struct turn *t)
{
	if (is_done(t)) {
		ra_set_promotion(t, AS_BELIEVED);
		t->r.told.state = INSTANCE_DEMOTED;
		return;
	}
	t->r.notes.handover_s = 0;
	if (!ra_answers(t, STATUS_S))
		return;
	if (!ra_uses_witnesses(t) && !ra_is_alone(t) && (ra_nodes(t, NODES_WITH_REPLICA) & t->peer))
		THEN(t, ra_kill);
	OR_ELSE(t, ra_publish);
}

static void hand_over_late(struct turn *t)
{
	if (!t->s->is_primary)
		return;
	begin_handover(t, false);
	THEN(t, after_late_handover);
}

/* For notify: the guest has stayed at its demotion, and Pacemaker now promotes the peer. */
void ra_hand_over_late(struct turn *t)
{
	if (!ra_awaits_promotion(t) || !ra_answers(t, HANGS_S) || !t->s->is_primary ||
	    !peer_follows(t))
		return;
	THEN(t, ra_await_late_fencing);
	THEN(t, hand_over_late);
}

/* ---- a guest that runs ---- */

static phase after_failed_handover;

static void shut_down(struct turn *t)
{
	int64_t deadline_s = t->call->started_s + t->m.timeout_s - 5;

	t->r.notes.ignores_button = false;
	if (t->m.plan.stops & t->self) {
		THEN(t, ra_shut_down, .deadline_s = deadline_s);
		EITHER(t, succeed, stay_as_planned, .text = "the guest is still shutting down");
	} else {
		THEN(t, ra_press_and_end, .deadline_s = deadline_s);
		EITHER(t, succeed, fail);
	}
}

static bool peer_is_due(struct turn *t)
{
	return peer_follows(t) && t->s->peer_resumes &&
	       (t->s->ticket_leads || ra_is(t, CLUSTER_HAS_QUORUM)) &&
	       ra_read(t, SOURCE_PEER_SCHEDULE)->peer_schedule.promotes_next;
}

/* text: why a handover has failed, or NULL. */
static void let_guest_go(struct turn *t)
{
	struct copy guest = ra_copy_by_status(t);
	const char *why;

	guest.handover_failed = t->arg.text != NULL;
	switch (ra_leave(t, guest, &why)) {
	case LEAVE_HAND_OVER:
		begin_handover(t, peer_is_due(t));
		EITHER(t, succeed, after_failed_handover);
		break;
	case LEAVE_SHUT_DOWN:
		THEN(t, shut_down);
		break;
	case LEAVE_STAY:
		THEN(t, stay_as_planned, .text = why);
		break;
	case LEAVE_REFUSE: /* if the refusal cannot be set up, the stop preserves the guest */
		THEN(t, ra_refuse);
		THEN(t, stay, .text = "it is the last copy");
		break;
	case LEAVE_END:
	case LEAVE_AWAIT_PEER: /* these two are only for a replica */
	case LEAVE_TAKE_OVER:
		why = TEXT(t,
			   "%s cannot be reached, and resumes the guest from its last checkpoint",
			   NAME(t, t->peer));
		THEN(t, fail, .text = guest.handover_failed ? t->arg.text : why);
	}
}

static void after_failed_handover(struct turn *t)
{
	bool answers = ra_answers(t, STATUS_S);

	/* remusd replies only when it has prepared the next replica, which takes long for a large guest.
	 * One that has crashed calls itself a backup until it has restored the guest. */
	if (answers && t->s->is_backup && t->s->state != INSTANCE_FAILED &&
	    !ra_exists(t, FILE_KEPT) && !ra_is_between_daemons(t)) {
		THEN(t, succeed);
		return;
	}
	t->r.notes.handover_s = 0;
	THEN(t, answers ? let_guest_go : fail, .text = t->last.why);
}

static void await_sync(struct turn *t)
{
	if ((t->peer & t->m.plan.active & ~t->m.plan.stops) && ra_still_answers(t) &&
	    t->s->syncing && t->s->link_up && ra_wait(t, SYNC_GRACE_S, POLL_MS))
		return;
	THEN(t, ra_await_late_fencing);
	THEN(t, let_guest_go);
}

static void stay_if_ticket_is_here(struct turn *t)
{
	if (ra_answers(t, STATUS_S) && is_guest(t->s->state) && t->s->state != GUEST_WAITING &&
	    (t->s->state != GUEST_SYNCING || t->s->unfit_kind != UNFIT_NOT))
		THEN(t, stay,
		     .text = TEXT(t, "the cluster treats %s as promoted too, but %s has the ticket",
				  NAME(t, t->peer), NAME(t, t->self)));
	else
		THEN(t, await_sync);
}

/* Of two promoted instances Pacemaker demotes either, but only the ticket's holder is seen by clients. */
static void demote_guest(struct turn *t)
{
	if ((t->m.plan.promoted & t->peer) && !ra_steps_down(t, t->peer) &&
	    !(t->m.plan.stops & t->self) && ra_uses_witnesses(t)) {
		STEP(t, STEP_WAIT, .pause_ms = THAW_MS);
		THEN(t, stay_if_ticket_is_here);
	} else {
		THEN(t, await_sync);
	}
}

/* ---- by state ---- */

static void demote_restored(struct turn *t)
{
	if (is_guest(t->s->state)) {
		THEN(t, ra_undo_retyping);
		EITHER(t, stay, demote_guest);
	} else if (t->s->state == INSTANCE_FAILED) {
		if (t->s->is_primary)
			THEN(t, ra_record_last_writes);
		REQUEST(t, DO_DEMOTE);
		EITHER(t, succeed, fail);
	} else {
		THEN(t, succeed);
	}
}

/* Nothing can be handed over from a hung remusd.  The stop that comes next could only kill it too. */
static void demote_silent(struct turn *t)
{
	if (ra_cannot_ask_about_copy(t))
		THEN(t, ra_refuse);
	if (!ra_is_absent(t)) {
		STEP(t, STEP_END_WATCHER);
		ra_destroy(t, DESTROY_PROCESSES, 0);
		EITHER(t, ra_await_absence, ra_refuse, .timeout_s = 5);
	}
	THEN(t, ra_unblock);
	THEN(t, ra_report_silence);
	EXIT(t, OCF_NOT_RUNNING);
}

void ra_demote(struct turn *t)
{
	bool is_patient = !ra_answers(t, HANGS_S) && (ra_cannot_ask(t) || ra_may_be_last_copy(t));

	THEN(t, ra_await_answer, .timeout_s = is_patient ? t->m.timeout_s / 2 : 0);
	EITHER(t, ra_await_restored, demote_silent);
	THEN(t, demote_restored);
}
