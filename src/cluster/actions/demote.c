/* SPDX-License-Identifier: GPL-2.0-or-later */
/* demote.c - the guest leaves this node, by a handover or for good; or it must not, although Pacemaker
 * demotes it.  decide_leave.h says which. */
#include <inttypes.h>

#include "agent/agent_priv.h"

/* How long a demotion waits for a sync to complete.  No other transition begins meanwhile. */
#define SYNC_GRACE_S 3
/* A guest that has just resumed has cold caches and waiting clients.  For so long it does not share
 * the processors with notifications, its promotion and a resync. */
#define HEAD_START_MS 200

/* All but the first and the last come with why. */
enum leaving { GUEST_HAS_LEFT, GUEST_STAYS, LEAVING_FAILED, LEAVING_REFUSED };

static bool peer_follows(const struct agent *a)
{
	return decide_one_of(a->s.peer, a->plan.promotes);
}

/* By the cluster: nothing was taken away. */
static void note_demoted(struct agent *a)
{
	ra_notes_read(a);
	a->told.state = SEEN_DEMOTED;
	ra_notes_write(a);
}

/* ---- the handover ---- */

/* Only a protected guest can be handed over: a sync that is under way gets the time that there is. */
enum handover ra_hand_over(struct agent *a)
{
	int64_t seconds = a->timeout_s > 1 ? a->timeout_s / 2 : 1, end = ra_now(a) + seconds;

	for (;;) {
		enum agent_reply reply = ra_request_within(a, DO_DEMOTE, seconds);
		bool had_link = a->s.link_up;

		if (reply == REPLY_DONE)
			return HANDOVER_DONE;
		if (reply != REPLY_REFUSED || !ra_status(a))
			return HANDOVER_FAILED;
		if (a->s.demote_obstacle[0] != '\0')
			return HANDOVER_UNFIT;
		if (!had_link || !ra_poll(a, end))
			return HANDOVER_FAILED;
	}
}

/* While the guest still runs; from here on each moment is one in which it does not. */
static void begin_move(struct agent *a)
{
	ra_stamp(a, F_MOVING, "");
	ra_set_score(a, SCORE_NEVER);
}

/* The peer resumes the guest at once.  The cluster knows its ticket before this demotion ends, so
 * this node's disks do not boot if the peer fails.  Not earlier: the guest might stay, and count
 * as superseded. */
static bool move_ahead(struct agent *a)
{
	const char *theirs = ra_text(a, "%" PRIu64 " alone(%s)", a->s.ticket.generation, a->s.peer);

	if (ra_request_within(a, DO_MOVE, a->timeout_s > 4 ? a->timeout_s / 4 : 1) != REPLY_DONE) {
		ra_log(a, LOG_WARNING, "%s has not resumed the guest yet: %s", a->s.peer, a->why);
		if (!ra_status(a) || a->s.role != ROLE_IS_BACKUP)
			return false;
	}
	if (!ra_judged(a))
		ra_remember_ticket(a, theirs);
	ra_sleep(a, HEAD_START_MS);
	return true;
}

/* The guest has stayed at its demotion.  Pacemaker now promotes the peer, which has a copy by now. */
void ra_hand_over_kept(struct agent *a)
{
	if (!ra_is_kept(a) || !ra_answers(a) || a->s.role != ROLE_IS_PRIMARY || !peer_follows(a))
		return;
	begin_move(a);
	if (ra_hand_over(a) == HANDOVER_DONE) {
		ra_remove(a, F_KEPT);
		note_demoted(a);
		return;
	}
	ra_remove(a, F_MOVING);
	/* The witnesses, or a ticket that is this node's alone, refuse the peer.  So does its own agent
	 * if it has no replica. */
	if (ra_status(a) && (ra_judged(a) || ra_is_alone(a) ||
			     !ra_says(a, a->s.peer, "state", SEEN_STANDBY) || !ra_kill_guest(a)))
		ra_publish(a);
}

/* ---- a guest that runs ---- */

static enum leaving begin_shutdown(struct agent *a)
{
	int64_t end = a->started_s + a->timeout_s - 5;

	ra_remove(a, F_DEAF);
	if (!decide_one_of(a->self, a->plan.stops))
		return ra_press_and_end(a, end) ? GUEST_HAS_LEFT : LEAVING_FAILED;
	if (ra_shut_down(a, end))
		return GUEST_HAS_LEFT;
	a->why = "the guest is still shutting down";
	return GUEST_STAYS;
}

/* Only if the peer keeps its instance. */
static void await_sync(struct agent *a)
{
	int64_t end = ra_now(a) + SYNC_GRACE_S;

	if (decide_one_of(a->s.peer, a->plan.active) && !decide_one_of(a->s.peer, a->plan.stops))
		while (a->s.syncing && a->s.link_up && ra_poll(a, end))
			continue;
}

static enum leaving let_guest_go(struct agent *a)
{
	const char *failure =
		ra_text(a, "%s cannot be reached, and resumes the guest from its last checkpoint",
			a->s.peer);
	struct answer answer;

	await_sync(a);
	answer = ra_decide_leave(a, HANDOVER_NOT_TRIED);
	if (same(answer.code, "hand-over")) {
		bool ahead = peer_follows(a) && a->s.peer_resumes && ra_peer_is_due(a);
		enum handover tried;

		if (peer_follows(a))
			begin_move(a);
		tried = ahead && move_ahead(a) ? HANDOVER_DONE : ra_hand_over(a);
		if (tried == HANDOVER_DONE)
			return GUEST_HAS_LEFT;
		failure = a->why;
		ra_remove(a, F_MOVING);
		answer = ra_status(a) ? ra_decide_leave(a, tried) :
					(struct answer){ .code = "end" };
	}
	if (same(answer.code, "shut-down"))
		return begin_shutdown(a);
	if (same(answer.code, "refuse"))
		return LEAVING_REFUSED;
	/* After "end" the stop that follows ends it. */
	a->why = same(answer.code, "stay") ? pool_copy(a->pool, answer.why) : failure;
	return same(answer.code, "stay") ? GUEST_STAYS : LEAVING_FAILED;
}

/* The cluster takes the peer for promoted too, and demotes this one of the two.  But the witnesses'
 * ticket is here, so that what the peer had is not seen any more; and it is no copy to go on from, or
 * else nobody would demote. */
static bool peer_is_mistaken(struct agent *a)
{
	const char *seen;

	if (!decide_one_of(a->s.peer, a->plan.promoted) || steps_down(a, a->s.peer) ||
	    decide_one_of(a->self, a->plan.stops) || !ra_judged(a))
		return false;
	/* A node that has just thawed learns in less that the ticket is not its own. */
	ra_sleep(a, 1000);
	if (!ra_status(a))
		return false;
	seen = ra_look(a);
	if (same(seen, SEEN_SENDING))
		return a->s.unfit[0] != '\0';
	return is_primary(seen) && !same(seen, SEEN_WAITING);
}

/* A failure would make Pacemaker stop the guest.  Until it is promoted again, which the score asks
 * for, monitor does not contradict. */
static int keep(struct agent *a, const char *why)
{
	ra_log(a, LOG_WARNING, "not demoted: %s", why);
	ra_stamp(a, F_KEPT, "");
	ra_publish(a);
	ra_remind(a);
	return OCF_SUCCESS;
}

static int failed(struct agent *a)
{
	const char *why = a->why;

	ra_unblock(a);
	return ra_fail(a, OCF_ERR_GENERIC, "demote: %s", why);
}

static int demoted(struct agent *a)
{
	note_demoted(a);
	/* The promotion waits, and the next monitor does the rest. */
	if (peer_follows(a))
		return OCF_SUCCESS;
	ra_end_hold(a);
	if (!ra_status(a))
		return OCF_SUCCESS;
	/* What ended here for good, nobody else had later. */
	if (a->s.ticket.state == TICKET_NONE)
		ra_remember_ticket(a, ra_ticket_text(a, &a->s.ticket));
	ra_publish(a);
	return OCF_SUCCESS;
}

static int demote_guest(struct agent *a)
{
	const char *why = ra_misled(a);

	if (why != NULL)
		return keep(a, why);
	if (peer_is_mistaken(a))
		return keep(a,
			    ra_text(a,
				    "the cluster treats %s as promoted too, but %s has the ticket",
				    a->s.peer, a->self));
	switch (let_guest_go(a)) {
	case GUEST_STAYS:
		why = a->why;
		ra_end_hold(a);
		/* The guest is well after all.  Without the failure, Pacemaker drops the restart. */
		if (decide_one_of(a->self, a->plan.starts))
			(void)ra_forgive_monitors(a); /* otherwise the stop preserves it */
		return keep(a, why);
	case LEAVING_REFUSED: /* without a refusal, the stop preserves it */
		return ra_hold(a) ? ra_refusal(a) : keep(a, "it is the last copy");
	case LEAVING_FAILED:
		return failed(a);
	default:
		return demoted(a);
	}
}

/* Nothing can be handed over from a hung remusd.  The stop that comes next could only kill it too. */
static int demote_silent(struct agent *a)
{
	if (ra_is_unaskable(a) && ra_hold(a))
		return ra_refusal(a);
	if (!ra_nothing_here(a)) {
		ra_end_watcher(a);
		if (ra_discard(a, STEP_KILL, 0).reply == REPLY_DONE)
			ra_until_nothing(a, 5);
		else if (ra_hold(a))
			return ra_refusal(a);
	}
	ra_unblock(a);
	return ra_no_answer(a);
}

int ra_on_demote(struct agent *a)
{
	int code = ra_check_name(a);

	if (code != OCF_SUCCESS)
		return code;
	if (!ra_answers(a) && !((ra_cannot_ask(a) || ra_may_be_last_copy(a)) &&
				ra_until_answers(a, a->timeout_s / 2)))
		return demote_silent(a);
	ra_await_restored(a);
	if (runs_guest(a))
		return demote_guest(a);
	if (a->s.role == ROLE_IS_PRIMARY)
		ra_record_last_writes(a);
	return a->s.failed && !ra_request(a, DO_DEMOTE) ? failed(a) : demoted(a);
}
