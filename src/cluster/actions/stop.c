/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stop.c - the instance ends, and it is proven that nothing is left. */
#include "agent/agent_priv.h"
#include "util.h"

/* How long the peer's stop may take to show in the history, if Pacemaker begins both together. */
#define PEER_BEGINS_S 3

enum stopped { STOP_FAILED, STOPPED, STOPPED_PRESERVED };

/* remusd runs with what may be the last copy, and this node lacks what asking takes. */
bool ra_is_unaskable(struct agent *a)
{
	if (!ra_cannot_ask(a))
		return false;
	ra_notes_read(a);
	return (is_primary(a->told.state) || same(a->told.state, SEEN_STANDBY)) &&
	       !ra_is_ordered_to_stop(a);
}

/* An orderly end would tell the backup that there is nothing to resume. */
bool ra_kill_guest(struct agent *a)
{
	return ra_nothing_here(a) || ra_discard(a, STEP_KILL, 0).reply == REPLY_DONE;
}

/* Time decides only how a copy ends.  `heard` is when remusd last answered. */
enum agent_reply ra_end_machine(struct agent *a, int64_t heard)
{
	/* Half of the time that a shutdown leaves is for an orderly end. */
	int64_t orderly_until = (ra_stop_deadline(a) + a->started_s + a->timeout_s) / 2;
	enum agent_reply told = REPLY_NONE;

	for (;; ra_sleep(a, POLL_MS / 4)) {
		bool late = ra_now(a) >= orderly_until, answers;

		if (ra_nothing_here(a)) {
			if (!ra_finish_restart(a)) /* a crash has left the copy */
				break;
			told = REPLY_NONE;
			if (!ra_await_restored(a)) {
				a->why = "remusd has crashed, and has not restored its copy";
				return REPLY_NO_PERMIT;
			}
		}
		answers = !late && ra_answers(a);

		if (answers || (!late && ra_cannot_ask(a))) {
			heard = ra_now(a);
			if (told != REPLY_DONE)
				told = ra_discard(a, answers ? STEP_STOP : STEP_TERMINATE, HANGS_S)
					       .reply;
		} else if (late || ra_now(a) - heard >= HANGS_S) {
			told = ra_discard(a, STEP_KILL, 0).reply;
			break;
		}
		if (told == REPLY_NO_PERMIT)
			break;
	}
	if (told == REPLY_NO_PERMIT)
		return told;
	if (ra_until_nothing(a, a->started_s + a->timeout_s * 19 / 20 - ra_now(a)))
		return REPLY_DONE;
	(void)ra_fail(a, OCF_ERR_GENERIC,
		      "cannot stop %s: %s; end it manually, then pcs resource cleanup %s", a->name,
		      a->found, a->resource); /* the caller returns the code */
	return REPLY_REFUSED;
}

/* A guest that lost its backup in the middle of its shutdown would have its output held.  But under
 * load Pacemaker runs one action at a time (throttle_get_total_job_limit()), and then the primary's stop
 * does not begin before this one has ended. */
static void await_peer(struct agent *a)
{
	int64_t end = ra_stop_deadline(a), look = ra_now(a) + PEER_BEGINS_S;

	while (a->s.link_up && ra_poll(a, end)) {
		if (ra_now(a) < look)
			continue;
		if (ra_is_stopping(a, a->s.peer) == MAYBE_NO)
			return;
		look = ra_now(a) + PEER_BEGINS_S;
	}
}

/* With requires=nothing, Pacemaker stops a backup while it fences the primary's node.  The guard may
 * have let that fencing pass because of this replica, and it strikes even a node that has rejoined. */
static void await_fencing_of_primary(struct agent *a)
{
	int64_t end = a->started_s + a->timeout_s / 2, safe_from = 0;

	while (a->s.ticket_leads && a->s.link_up && same(ra_look(a), SEEN_STANDBY)) {
		if (ra_is_shown(a, "//node[@name=$node][@unclean='true']", a->s.peer, NULL) ==
			    MAYBE_YES &&
		    ra_has_quorum(a))
			safe_from = ra_now(a) + POWER_DEVICE_S;
		if (ra_now(a) >= safe_from || !ra_wait(a, end, 1000) || !ra_status(a))
			return;
	}
}

/* Unless the copy is preserved, the stop fails.  Without on-fail=block Pacemaker then fences this node,
 * so the agent tries for that as long as it has time. */
static enum stopped save_last_copy(struct agent *a, const char *answer, const char *cause)
{
	bool holds = same(answer, "refuse") && ra_hold(a);

	if (same(answer, "take-over")) {
		a->promoting = true;
		holds = ra_activate(a) && ra_hold(a);
	}
	if (!holds && ra_preserve(a, cause[0] != '\0' ? cause : "it is the last copy"))
		return STOPPED_PRESERVED;
	while (!holds && !ra_hold(a))
		if (!ra_wait(a, ra_stop_deadline(a), 1000)) {
			(void)ra_fail(
				a, OCF_ERR_GENERIC,
				"cannot preserve the last copy of %s, or set on-fail=block for it: %s",
				a->name, a->why); /* the caller returns the code */
			return STOP_FAILED;
		}
	(void)ra_refusal(a); /* the caller returns the code */
	return STOP_FAILED;
}

static enum stopped stop_as_decided(struct agent *a)
{
	bool answers = ra_answers(a) ||
		       (ra_may_be_last_copy(a) && ra_until_answers(a, a->timeout_s / 4));
	struct answer answer = { .code = "end" }; /* if ra_discard() agrees */
	enum agent_reply ended;

	if (!answers && ra_is_unaskable(a))
		return save_last_copy(a, "refuse", "");
	if (answers && !ra_await_restored(a))
		return save_last_copy(a, "preserve", "");
	if (answers) {
		await_fencing_of_primary(a);
		answer = ra_decide_leave(a, HANDOVER_NOT_TRIED);
	}
	if (same(answer.code, "shut-down"))
		ra_shut_down_for_good(a);
	else if (same(answer.code, "await-peer"))
		await_peer(a);
	else if (!same(answer.code, "end"))
		return save_last_copy(a, answer.code, answer.why);
	else if (answers && runs_guest(a))
		ra_kill_guest(a);
	ended = ra_end_machine(a, answers ? ra_now(a) : a->started_s);
	if (ended == REPLY_NO_PERMIT)
		return save_last_copy(a, "refuse", a->why);
	if (ended == REPLY_DONE)
		return STOPPED;
	ra_unblock(a);
	return STOP_FAILED;
}

void ra_forget_instance(struct agent *a, bool preserved)
{
	static const enum agent_file files[] = {
		F_PEER_GONE, F_MOVING,	 F_CUT,	     F_HOOK,	  F_TO_RELOAD,
		F_FORMER,    F_LEAVING,	 F_REPLACED, F_START_LOG, F_DEAF,
		F_AGAIN,     F_UNFENCED, F_USELESS,  F_FOLLOWS,	  F_RESTARTING,
	};
	struct ticket own;

	for (size_t i = 0; i < ARRAY_LEN(files); i++)
		ra_remove(a, files[i]);
	ra_close_unit(a);
	if (ra_exists(a, F_AVOIDED))
		ra_drop_bans(a);
	if (!preserved && !ra_exists(a, F_PRESERVED)) {
		ra_remove(a, F_KEPT);
		ra_remove(a, F_IN_FORCE);
	}
	ra_notes_forget(a);
	if (ra_stored_ticket(a, &own) && own.generation > 0)
		ra_tell_own_ticket(a, &own);
	if (!ra_offer(a))
		ra_change_score(a, NULL);
	ra_forget_new_names(a);
	ra_tell_in_force(a, 0);
	ra_untell(a, "state parameters options witnesses unfit unreachable disks verified");
	ra_untell_guest(a);
}

int ra_on_stop(struct agent *a)
{
	enum stopped stopped = STOPPED_PRESERVED;
	int code = ra_check_name(a);
	enum remusd_role was;
	const char *misled;

	if (code != OCF_SUCCESS)
		return code;
	ra_end_watcher(a); /* from here on, an end is no surprise */
	misled = ra_misled(a);
	if (misled != NULL && ra_leave_here(a, &was))
		ra_log(a, LOG_WARNING, "not stopped, but preserved for the next start: %s", misled);
	else
		stopped = stop_as_decided(a);
	if (stopped == STOP_FAILED)
		return OCF_ERR_GENERIC;
	ra_forget_instance(a, stopped == STOPPED_PRESERVED);
	ra_end_hold(a);
	ra_tell_preserved(a);
	return OCF_SUCCESS;
}
