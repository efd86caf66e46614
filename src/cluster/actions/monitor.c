/* SPDX-License-Identifier: GPL-2.0-or-later */
/* monitor.c - the action monitor, and the probe.  One that finds nothing new runs no program. */
#include "agent/agent_priv.h"

/* "I cannot ask" is not "it is broken": else Pacemaker would restart a standby that is well, and lose
 * the epoch that it holds. */
static int as_it_was(struct agent *a)
{
	ra_notes_read(a);
	return is_primary(a->told.state) && !ra_awaits_promotion(a) ? OCF_RUNNING_PROMOTED :
								      OCF_SUCCESS;
}

static bool is_heard(struct agent *a)
{
	return ra_status(a) || ra_finish_restart(a) ||
	       (!ra_cannot_ask(a) &&
		(a->probe || ra_may_be_last_copy(a) || ra_exists(a, F_AGAIN)) &&
		ra_until_answers(a, a->timeout_s / 2));
}

static int probe_nothing(struct agent *a)
{
	struct ticket own;

	/* By this Pacemaker knows, without a failure in its list, that a start is not to be tried. */
	if (!ra_belongs_here(a))
		return OCF_ERR_INSTALLED;
	ra_limit_instances(a);
	if (ra_stored_ticket(a, &own))
		ra_tell_own_ticket(a, &own);
	/* The score counts only after this probe.  After a cleanup it is no change. */
	if (ra_tell_preserved(a) || ra_offer(a))
		ra_request_transition(a);
	return OCF_NOT_RUNNING;
}

static int without_answer(struct agent *a)
{
	if (ra_cannot_ask(a)) {
		ra_log(a, LOG_WARNING,
		       "remusd runs, but cannot be queried: this node lacks memory, shared memory (df "
		       "/dev/shm) or file descriptors");
		return as_it_was(a);
	}
	if (a->probe)
		ra_notes_forget(a);
	if (ra_no_answer(a) != OCF_NOT_RUNNING)
		return OCF_ERR_GENERIC;
	if (a->probe)
		return probe_nothing(a);
	if (ra_resume_kept(a))
		return as_it_was(a);
	ra_publish_gone(a, false);
	return OCF_NOT_RUNNING;
}

static void attend_parameters(struct agent *a)
{
	if (!ra_exists(a, F_IN_FORCE))
		ra_keep_in_force(a); /* an older agent has started it */
	else if (a->changed != 0 && ra_exists(a, F_TO_RELOAD))
		ra_apply_changes(a);
}

static int report(struct agent *a)
{
	const struct monitor_facts f = {
		.seen = a->seen,
		.probe = a->probe,
		.failed = a->s.failed,
		.primary = a->s.role == ROLE_IS_PRIMARY,
		.kept = ra_is_kept(a),
		/* A full /run has not stored when the protection was lost. */
		.unprotected_s = a->told.bare_since == 0 ? 0 : ra_now(a) - a->told.bare_since,
	};
	enum monitor_verdict verdict = decide_monitor(&f);

	if (verdict == MONITOR_FAILED || verdict == MONITOR_FAILED_PROMOTED)
		return ra_fail(a, verdict == MONITOR_FAILED ? OCF_ERR_GENERIC : OCF_FAILED_PROMOTED,
			       "%s failed: %s", a->name, a->s.reason);
	if (verdict == MONITOR_AWAITS_PROMOTION)
		return OCF_SUCCESS;
	ra_forgive_later(a);
	if (verdict != MONITOR_DEGRADED)
		return verdict == MONITOR_PROMOTED ? OCF_RUNNING_PROMOTED : OCF_SUCCESS;
	/* Pacemaker keeps a degraded result in its list of failures until a cleanup. */
	ra_passes(a, a->self, "monitor", ra_meta(a, "interval"));
	return ra_fail(a, OCF_DEGRADED_PROMOTED, "not protected: %s (see remusctl status %s)",
		       ra_reason(a), a->name);
}

int ra_on_monitor(struct agent *a)
{
	int code = ra_check_name(a);

	if (code != OCF_SUCCESS)
		return code;
	if (ra_is_of_new_name(a))
		return OCF_NOT_RUNNING;
	if (a->probe) {
		ra_start_witness(a);
		ra_start_node_service(a);
	}
	if (!is_heard(a))
		return without_answer(a);
	if (ra_is_guest_preserved(a))
		return OCF_RUNNING_PROMOTED;
	if (a->probe) {
		ra_notes_forget(a); /* the cluster may have forgotten it too */
		ra_tell_own_ticket(a, &a->s.ticket);
	}
	ra_watch_remusd(a);
	attend_parameters(a);
	ra_attend_resumed(a);
	ra_attend_fencing(a);
	if (!ra_awaits_promotion(a)) {
		bool guest = runs_guest(a);

		if (ra_replace_peer(a))
			return guest ? OCF_RUNNING_PROMOTED : OCF_SUCCESS;
		if (guest)
			ra_attend_primary(a);
	}
	if (!a->probe) {
		if (runs_guest(a) && ra_was_held(a))
			ra_score_spare_nodes(a, "-D"); /* the guest stays after all */
		ra_end_hold(a);
		ra_assure_score(a);
	}
	ra_publish(a);
	if (!a->probe && a->s.role == ROLE_IS_PRIMARY)
		ra_attend_options(a);
	if (!a->probe)
		ra_attend_spares(a);
	return report(a);
}
