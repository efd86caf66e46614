/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * stop.c - the action stop.  It ends in one of three ways:
 *
 *	stopped		it is proven that nothing of the VM is left here
 *	preserved	the copy may be the last one, and stays in memory for the next start
 *	refused		the same, but the copy keeps running (refusal.c)
 */
#include "phases.h"

/* How long the peer's stop may take to show in the history, if Pacemaker begins both together. */
#define PEER_BEGINS_S 3
#define RETURN_S 3 /* of the timeout, for what follows the proof */

/* ---- the processes end; time decides only how ---- */

static phase end_what_is_left;

static void prove_end(struct turn *t)
{
	if (t->last.reply != REPLY_NO_PERMIT)
		THEN(t, ra_await_absence,
		     .timeout_s = t->call->started_s + t->m.timeout_s - t->now_s -
				  at_most((t->m.timeout_s + 19) / 20, RETURN_S));
}

static void look_again(struct turn *t)
{
	if (t->last.reply == REPLY_NO_PERMIT)
		return;
	t->m.stop_was_accepted = is_done(t);
	STEP(t, STEP_WAIT, .pause_ms = POLL_MS / 4);
	THEN(t, end_what_is_left);
}

/* Half of the time that a shutdown leaves is for an orderly end. */
static void end_remusd(struct turn *t)
{
	bool is_late = t->now_s >= (ra_stop_deadline(t) + t->call->started_s + t->m.timeout_s) / 2;
	bool answers = !is_late && ra_answers(t, HANGS_S),
	     lives = answers || (!is_late && ra_cannot_ask(t));

	if (lives)
		t->m.heard_s = t->now_s;
	if (is_late || t->now_s - t->m.heard_s >= HANGS_S) {
		ra_destroy(t, DESTROY_PROCESSES, 0);
		THEN(t, prove_end);
	} else if (lives && !t->m.stop_was_accepted) {
		ra_destroy(t, answers ? DESTROY_BY_STOP : DESTROY_BY_SIGTERM, HANGS_S);
		THEN(t, look_again);
	} else {
		STEP(t, STEP_WAIT, .pause_ms = POLL_MS / 4);
		THEN(t, end_what_is_left);
	}
}

static void spare_unrestored_copy(struct turn *t)
{
	STEP(t, STEP_RESULT, .reply = REPLY_NO_PERMIT,
	     .text = "remusd has crashed, and has not restored its copy");
}

static void end_restarted_remusd(struct turn *t)
{
	t->m.stop_was_accepted = false;
	THEN(t, ra_await_restored);
	EITHER(t, end_remusd, spare_unrestored_copy);
}

static void end_what_is_left(struct turn *t)
{
	if (ra_is_absent(t)) {
		THEN(t, ra_finish_restart); /* a crash may have preserved the copy */
		EITHER(t, end_restarted_remusd, prove_end);
	} else {
		THEN(t, end_remusd);
	}
}

/* was_silent: remusd has not answered in this call.  Succeeds, or has the outcome REPLY_NO_PERMIT, or fails. */
void ra_end_instance(struct turn *t)
{
	t->m.heard_s = t->arg.was_silent ? t->call->started_s : t->now_s;
	THEN(t, end_what_is_left);
}

/* ---- afterwards ---- */

static void drop_score(struct turn *t)
{
	STEP(t, STEP_SCORE, .score = SCORE_NONE);
}

/* crm_mon before 3.0 crashes over the probes of VM:0 and VM:1 that globally-unique=true has caused
 * (node_history_list()).  A cleanup takes these names for the clone's instances. */
static void delete_unique_history(struct turn *t)
{
	if (ra_is(t, VM_WAS_PROBED_AS_UNIQUE) && ra_is(t, CLUSTER_TAKES_STATUS_EDITS))
		STEP(t, STEP_DELETE_UNIQUE_HISTORY);
}

void ra_forget_instance(struct turn *t)
{
	static const enum agent_file files[] = { FILE_CUT,	 FILE_HOOK,	FILE_FORMER,
						 FILE_AGAIN,	 FILE_UNFENCED, FILE_OBSTACLE,
						 FILE_RESTARTING };
	const struct claim *own = ra_read(t, SOURCE_STORED_TICKET)->stored_ticket;

	t->r.notes = (struct instance_notes){ 0 };
	t->r.told = (struct told){ 0 };
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
		STEP(t, STEP_REMOVE, .file = files[i]);
	STEP(t, STEP_CLOSE_UNIT);
	if (t->r.banned_s != 0)
		THEN(t, ra_drop_bans);
	if (!t->arg.is_preserved && t->r.preserved == NOT_PRESERVED) {
		ra_set_promotion(t, AS_BELIEVED);
		STEP(t, STEP_REMOVE, .file = FILE_PARAMETERS);
	}
	if (own != NULL && own->generation > 0)
		ra_tell_own_ticket(t, own);
	THEN(t, ra_offer);
	OR_ELSE(t, drop_score);
	THEN(t, delete_unique_history);
	STEP(t, STEP_TELL_PARAMETERS, .parameters = 0);
	ra_delete_attributes(t, TOPIC_STATE, TOPIC_PARAMETERS);
	ra_delete_attributes(t, TOPIC_WITNESSES, TOPIC_OPTIONS);
	ra_delete_attributes(t, TOPIC_UNPROTECTED_SINCE, TOPIC_DISKS_DIFFER);
}

static void report_stopped(struct turn *t)
{
	THEN(t, ra_forget_instance, .is_preserved = t->arg.is_preserved);
	THEN(t, ra_end_refusal);
	THEN(t, ra_tell_preserved);
	THEN(t, ra_begin_awaiting_room);
}

/* ---- the last copy ---- */

/* A stop that fails without on-fail=block has this node fenced. */
static void retry_refusal(struct turn *t)
{
	if (t->arg.round > 0 && t->now_s >= ra_stop_deadline(t))
		FAIL(t, OCF_ERR_GENERIC,
		     "cannot preserve the last copy of %s, or set on-fail=block for it: %s",
		     t->call->vm, t->last.why);
	THEN(t, ra_refuse);
	ra_repeat(t, 1000);
}

/* text: the cause, or NULL. */
static void preserve(struct turn *t)
{
	THEN(t, ra_preserve, .text = t->arg.text != NULL ? t->arg.text : "it is the last copy");
	EITHER(t, report_stopped, retry_refusal, .is_preserved = true);
}

static void after_failed_end(struct turn *t)
{
	if (t->last.reply == REPLY_NO_PERMIT) {
		THEN(t, ra_refuse);
		THEN(t, preserve, .text = t->last.why);
		return;
	}
	THEN(t, ra_unblock_failed_stop, .nodes = t->self);
	FAIL(t, OCF_ERR_GENERIC,
	     "cannot stop %s: %s; it may be waiting for storage: repair that or end it, then pcs "
	     "resource cleanup %s",
	     t->call->vm, t->facts->presence.found, t->call->resource);
}

/* ---- the decision ---- */

/* A guest that lost its backup in the middle of its shutdown would have its output held.  But under
 * load Pacemaker runs one action at a time (throttle_get_total_job_limit()), and then the primary's stop
 * does not begin before this one has ended. */
static void await_peer(struct turn *t)
{
	if (!ra_still_answers(t) || !t->s->link_up || t->now_s >= ra_stop_deadline(t) ||
	    ra_wait(t, PEER_BEGINS_S, POLL_MS))
		return;
	if (!ra_is(t, CLUSTER_CIB_READ) || (ra_nodes(t, NODES_STOPPING) & t->peer))
		THEN(t, await_peer);
}

/* With requires=nothing, Pacemaker stops a backup while it fences the primary's node.  The guard may
 * have let that fencing pass because of this replica, and it strikes even a node that has rejoined.
 * deadline_s: when the danger is over. */
static void await_fencing_of_primary(struct turn *t)
{
	if (!ra_still_answers(t) || !t->s->ticket_leads || !t->s->link_up ||
	    t->s->state != BACKUP_STANDBY)
		return;
	if ((ra_nodes(t, NODES_UNCLEAN) & t->peer) && ra_is(t, CLUSTER_HAS_QUORUM))
		t->arg.deadline_s = t->now_s + POWER_DEVICE_S;
	if (t->now_s < at_most(t->arg.deadline_s, t->call->started_s + t->m.timeout_s / 2))
		ra_repeat(t, 1000);
}

static void stop_copy(struct turn *t)
{
	const char *why;

	switch (ra_leave(t, ra_copy_by_status(t), &why)) {
	case LEAVE_TAKE_OVER:
		t->m.is_promoting = true;
		THEN(t, ra_activate);
		AND_THEN(t, ra_refuse);
		THEN(t, preserve);
		return;
	case LEAVE_REFUSE:
		THEN(t, ra_refuse);
		THEN(t, preserve);
		return;
	case LEAVE_STAY:
		THEN(t, preserve, .text = why);
		return;
	case LEAVE_SHUT_DOWN:
		THEN(t, ra_shut_down_for_good);
		break;
	case LEAVE_AWAIT_PEER:
		THEN(t, await_peer);
		break;
	case LEAVE_HAND_OVER: /* only a demotion does that */
	case LEAVE_END:
		if (is_guest(t->s->state))
			THEN(t, ra_kill);
	}
	THEN(t, ra_end_instance);
	EITHER(t, report_stopped, after_failed_end);
}

static void stop_answering(struct turn *t)
{
	THEN(t, ra_await_restored);
	AND_THEN(t, await_fencing_of_primary);
	AND_THEN(t, ra_await_late_fencing);
	EITHER(t, stop_copy, preserve);
}

static void stop_silent(struct turn *t)
{
	if (ra_cannot_ask_about_copy(t)) {
		THEN(t, ra_refuse);
		THEN(t, preserve);
	} else {
		THEN(t, ra_end_instance, .was_silent = true);
		EITHER(t, report_stopped, after_failed_end);
	}
}

static void stop_instance(struct turn *t)
{
	bool is_patient = !ra_answers(t, HANGS_S) && ra_may_be_last_copy(t);

	THEN(t, ra_await_answer, .timeout_s = is_patient ? t->m.timeout_s / 4 : 0);
	EITHER(t, stop_answering, stop_silent);
}

/* Nobody has asked for the end of the VM; the outcome says what has misled Pacemaker. */
static void stop_by_mistake(struct turn *t)
{
	THEN(t, ra_leave_in_memory);
	AND_STEP(t, STEP_LOG, .level = LOG_WARNING,
		 .text = TEXT(t, "not stopped, but preserved for the next start: %s", t->last.why));
	EITHER(t, report_stopped, stop_instance, .is_preserved = true);
}

void ra_stop(struct turn *t)
{
	STEP(t, STEP_END_WATCHER);
	THEN(t, ra_undo_retyping);
	EITHER(t, stop_by_mistake, stop_instance);
}
