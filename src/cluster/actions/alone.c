/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alone.c - a guest without a connected backup: it gets one, and by a proof it goes on meanwhile. */
#include "agent/agent_priv.h"
#include "decide_protect.h"

/* How long remusd may take to notice that its peer is gone. */
#define NOTICE_S 15

bool ra_stays_unprotected(struct agent *a)
{
	struct protect_facts f = { .self = a->self, .off = a->s.protection_off };
	struct answer answer = { 0 };

	f.held = f.off && ra_exists(a, F_HELD);
	for (decide_protect(&f, &answer); same(answer.code, "need"); decide_protect(&f, &answer))
		if (same(answer.value, "leaving"))
			f.leaving = ra_leaving(a);
		else
			f.unmanaged = ra_is_unmanaged(a) ? MAYBE_YES : MAYBE_NO;
	if (!same(answer.code, "switch-on"))
		return same(answer.code, "rest");
	ra_log(a, LOG_WARNING, "switching protection on: %s", answer.why);
	if (ra_request(a, DO_PROTECT_ON))
		a->s.protection_off = false;
	else
		ra_log(a, LOG_WARNING, "cannot switch protection on: %s", a->why);
	return a->s.protection_off;
}

/* No harm if it has begun already.  The status shows what keeps it, and each monitor asks again. */
void ra_seek_protection(struct agent *a)
{
	if (!ra_request(a, DO_PROTECT))
		ra_log(a, LOG_DEBUG, "protection does not begin: %s", a->why);
}

/* First the cluster, then the output: whoever looks for the newest state after this must know.
 * Witnesses keep that themselves, and may refuse. */
static bool release_output(struct agent *a)
{
	bool breaks_tie = same(a->s.ticket_allows, "if-fenced") && ra_is_fenced(a, a->s.peer);
	if (!ra_still_leads(a)) {
		ra_log(a, LOG_WARNING, "the output waits: %s", a->why);
		return false;
	}
	if ((!ra_judged(a) &&
	     (!ra_remember_alone(a, a->s.ticket.generation) || ra_is_outvoted(a))) ||
	    ra_request_within(a, breaks_tie ? DO_ALONE_FENCED : DO_ALONE,
			      ra_judged(a) ? STATUS_S : 0) != REPLY_DONE) {
		ra_log(a, LOG_WARNING, "cannot continue without a backup: %s", a->why);
		return false;
	}
	ra_log(a, LOG_WARNING, "continues without a backup: %s is gone", a->s.peer);
	ra_status(a);
	return true;
}

/* The cluster has stopped or fenced the peer.  The output goes once remusd has noticed, too. */
static void go_alone(struct agent *a, int64_t seconds)
{
	int64_t end = ra_now(a) + seconds;

	while (same(a->value[P_ALONE], "run") && a->s.role == ROLE_IS_PRIMARY && !a->s.runs_alone &&
	       !decide_one_of(a->s.ticket_allows, "unknown no"))
		if ((!a->s.link_up && release_output(a)) || !ra_poll(a, end))
			return;
}

void ra_peer_is_gone(struct agent *a)
{
	if (a->s.role != ROLE_IS_PRIMARY)
		return;
	if (!ra_is_gone_for_sure(a, a->s.peer)) {
		if (!a->s.ticket_leads)
			ra_log(a, LOG_WARNING,
			       "%s is unreachable, and there is no fencing or no quorum: the output waits",
			       a->s.peer);
		return;
	}
	ra_mark(a, F_PEER_GONE, "");
	go_alone(a, a->s.ticket_leads ? 0 : NOTICE_S); /* then remusd asks by itself */
}

/* The notification is lost when a transition is cut short, by the end of the fencing, say.  Then the
 * fact can still be seen. */
void ra_look_for_peer(struct agent *a)
{
	if (a->s.runs_alone)
		return;
	if (ra_exists(a, F_PEER_GONE))
		go_alone(a, 0);
	else if (ra_is_fenced(a, a->s.peer) || ra_has_stopped(a, a->s.peer))
		ra_peer_is_gone(a);
}

void ra_attend_primary(struct agent *a)
{
	if (a->s.link_up)
		return;
	if (!ra_stays_unprotected(a))
		ra_seek_protection(a);
	ra_look_for_peer(a);
}
