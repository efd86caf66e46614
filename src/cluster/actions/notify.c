/* SPDX-License-Identifier: GPL-2.0-or-later */
/* notify.c - Pacemaker's notifications.  Others wait for each one, so most end at once. */
#include "agent/agent_priv.h"

/* How long one may wait for a first epoch; a promotion may have to wait for it. */
#define SETTLE_S 5

const char *ra_notification(struct agent *a)
{
	return ra_text(a, "%s-%s", ra_meta(a, "notify_type"), ra_meta(a, "notify_operation"));
}

/* Pacemaker does not order a promotion after the probe that follows a cleanup or a refresh of the
 * guest's node.  That probe's result ends the transition. */
static void await_probe(struct agent *a)
{
	int64_t end = ra_now(a) + HEARD_S;

	if (!ra_answers(a) || a->s.role != ROLE_IS_BACKUP || !a->s.link_up)
		return;
	while (!ra_believed_promoted(a, a->s.peer))
		if (!ra_answers(a) || !a->s.link_up || !ra_wait(a, end, POLL_MS))
			return;
	ra_sleep(a, 500);
}

static void await_sync(struct agent *a)
{
	int64_t end = ra_now(a) + SETTLE_S;

	if (a->s.role != ROLE_IS_PRIMARY && ra_says(a, a->s.peer, "state", SEEN_OFF))
		return;
	while (!same(ra_look(a), SEEN_PROTECTED) && !same(a->seen, SEEN_OFF) &&
	       !same(a->seen, SEEN_STANDBY) && !a->s.failed && a->s.unfit[0] == '\0' &&
	       ra_poll(a, end))
		continue;
}

static void prepare_promotion(struct agent *a)
{
	ra_reconsider_promotion(a);
	if (!is_primary(a->told.state) && !same(a->told.state, SEEN_STANDBY))
		(void)ra_has_pending_fencing(a, a->self); /* the boot asks again */
}

static void carry_out(struct agent *a, unsigned int steps)
{
	if (steps & NOTIFY_AWAIT_SCORE)
		ra_await_score(a);
	if (steps & NOTIFY_NOTE_STOPS)
		ra_stamp(a, F_LEAVING, a->plan.stops);
	if ((steps & NOTIFY_CHECK_SILENCE) && !ra_answers(a))
		ra_publish_silent(a);
	if (steps & NOTIFY_MAKE_WAY) {
		ra_forbid_second(a);
		ra_hand_over_kept(a);
		if (decide_one_of(a->self, a->plan.promotes))
			prepare_promotion(a);
	}
	if (steps & NOTIFY_AWAIT_PROBE)
		await_probe(a);
	if (steps & NOTIFY_PEER_STOPPED)
		ra_peer_is_gone(a);
	if (steps & NOTIFY_PEER_STARTS) { /* from here on it may hold something again */
		ra_remove(a, F_PEER_GONE);
		ra_remove(a, F_LEAVING);
	}
	if (steps & NOTIFY_END_MOVE)
		ra_remove(a, F_MOVING);
	if ((steps & NOTIFY_FIND_PEER) && ra_replace_peer(a) && !ra_status(a))
		return;
	if ((steps & NOTIFY_PROTECT) && a->s.role == ROLE_IS_PRIMARY)
		ra_seek_protection(a);
	if (steps & NOTIFY_AWAIT_SYNC)
		await_sync(a);
	if (steps & NOTIFY_PUBLISH)
		ra_publish(a);
}

int ra_on_notify(struct agent *a)
{
	struct notify_facts f = {
		.what = ra_notification(a),
		.self = a->self,
		.told_state = a->told.state,
		.plan = a->plan,
	};

	if (ra_check_name(a) != OCF_SUCCESS)
		return OCF_SUCCESS;
	f.peer_was_stopped = ra_exists(a, F_PEER_GONE) || ra_exists(a, F_LEAVING);
	if (decide_notify(&f) == NOTIFY_ASK_REMUSD) {
		if (ra_awaits_promotion(a) || !ra_answers(a))
			return OCF_SUCCESS;
		ra_notice_resumed(a);
		if (ra_awaits_promotion(a))
			return OCF_SUCCESS;
		f.peer = a->s.peer;
		f.backup = a->s.role == ROLE_IS_BACKUP;
		f.spare_nodes = ra_is_of_many(a);
	}
	carry_out(a, decide_notify(&f));
	return OCF_SUCCESS;
}
