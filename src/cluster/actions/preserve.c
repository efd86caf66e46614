/* SPDX-License-Identifier: GPL-2.0-or-later */
/* preserve.c - a stop leaves the guest, or its replica, in memory (`remusctl keep`).  The next start on
 * this node resumes it, unless the VM has run elsewhere or was disabled meanwhile. */
#include "agent/agent_priv.h"

bool ra_leave_here(struct agent *a, enum remusd_role *was)
{
	if (!ra_answers(a))
		return ra_because(a, "remusd does not answer");
	*was = a->s.role;
	if (!ra_request(a, DO_KEEP_BY_FORCE) || !ra_until_nothing(a, 5))
		return false;
	if (*was == ROLE_IS_PRIMARY)
		ra_stamp(a, F_KEPT, "");
	else
		ra_remove(a, F_KEPT);
	return true;
}

bool ra_preserve(struct agent *a, const char *cause)
{
	enum remusd_role was = ROLE_NOT_KNOWN;

	if (!ra_leave_here(a, &was)) {
		ra_log(a, LOG_WARNING, "cannot preserve it: %s", a->why);
		return false;
	}
	if (!ra_is_left_here(a)) {
		ra_log(a, LOG_WARNING,
		       "the replica on %s is discarded: this version of remusd cannot preserve it with "
		       "shared disks",
		       a->self);
		return true;
	}
	ra_log(a, LOG_WARNING, "preserved in the memory of %s: %s", a->self, cause);
	ra_mark(a, F_PRESERVED,
		ra_text(a, "%s %s", was == ROLE_IS_PRIMARY ? "primary" : "backup", cause));
	return true;
}

/* "backup standby" keeps every version of the agent from a cold boot, and the score brings an instance
 * here. */
bool ra_tell_preserved(struct agent *a)
{
	const char *cause = ra_read(a, F_PRESERVED), *was = pool_next(a->pool, &cause, " ");

	if (was == NULL || !ra_is_left_here(a))
		return false;
	ra_tell(a, "state", SEEN_STANDBY, 0);
	ra_change_score(a, ra_score_of(a, is_primary(was) ? SEEN_PROTECTED : SEEN_STANDBY,
				       (struct ticket){ 0 }));
	ra_tell(a, "waits",
		ra_text(a,
			"the VM is suspended in the memory of %s (%s), and waits for Pacemaker to start "
			"it there",
			a->self, cause + strspn(cause, " ")),
		0);
	if (!ra_renew_hook(a))
		ra_log(a, LOG_WARNING, "%s", a->why);
	ra_run_hook(a, WORDS("held"));
	return true;
}

/* Only after a start has succeeded: the next one must judge again. */
void ra_forget_preserved(struct agent *a)
{
	if (!ra_exists(a, F_PRESERVED))
		return;
	ra_remove(a, F_PRESERVED);
	ra_untell(a, "waits");
}

static bool discard_preserved(struct agent *a)
{
	if (ra_discard(a, STEP_PRESERVED, 0).reply != REPLY_DONE) {
		ra_log(a, LOG_WARNING, "the state preserved on %s stays: %s", a->self, a->why);
		return false;
	}
	ra_log(a, LOG_WARNING,
	       "discarding the state preserved on %s: the VM has been stopped, or has run elsewhere",
	       a->self);
	if (is_primary(ra_read(a, F_PRESERVED)) && ra_is_ordered_to_stop(a))
		ra_advise(
			a, "forced-off",
			ra_text(a,
				"%s the guest was ended by force: it was suspended when the VM was "
				"stopped",
				ra_date(a, a->ops->date_s(a->ctx))));
	ra_remove(a, F_KEPT);
	ra_forget_preserved(a);
	return true;
}

static bool is_superseded(struct agent *a)
{
	return ra_is_ordered_to_stop(a) || ra_is_behind_cluster(a);
}

bool ra_attend_preserved(struct agent *a)
{
	if (!ra_is_left_here(a) || !ra_nothing_here(a))
		return false;
	if (!ra_has_quorum(a) || !is_superseded(a) || !discard_preserved(a))
		return true;
	ra_change_score(a, NULL);
	ra_untell(a, "state");
	ra_offer(a);
	return false;
}

/* Its backup runs it, or is promoted in this transition. */
static bool is_resumed_elsewhere(struct agent *a)
{
	const char *peer = ra_peer_by_ticket(a);

	return peer != NULL &&
	       (ra_says(a, peer, "state", "primary") ||
		(decide_one_of(peer, a->plan.promotes) && ra_says(a, peer, "state", SEEN_STANDBY)));
}

/* Before remusd starts, which resumes a preserved guest at once. */
void ra_judge_preserved(struct agent *a)
{
	const char *preserved = ra_read(a, F_PRESERVED);

	if (preserved[0] != '\0' &&
	    (is_superseded(a) || (is_primary(preserved) && is_resumed_elsewhere(a))))
		discard_preserved(a);
}

/* Until then remusd calls itself an empty backup. */
bool ra_await_restored(struct agent *a)
{
	int64_t end = ra_now(a) + a->timeout_s / 3;

	while (a->s.role == ROLE_IS_BACKUP && a->s.syncing && !a->s.link_up &&
	       (ra_is_left_here(a) || ra_is_guest_preserved(a))) {
		if (!ra_wait(a, end, POLL_MS))
			return false;
		if (!ra_status(a))
			break;
	}
	return true;
}
