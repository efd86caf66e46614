/* SPDX-License-Identifier: GPL-2.0-or-later */
/* shutdown.c - the guest powers itself down.  It has the time of the demotion, and then that of the
 * stop; shutdown_timeout in the definition is an upper limit to both. */
#include "agent/agent_priv.h"

/* How much of its timeout a stop keeps for ending the guest by force; one that times out is fenced. */
#define FORCE_S 20

int64_t ra_stop_deadline(const struct agent *a)
{
	return a->started_s + a->timeout_s -
	       (a->timeout_s / 2 < FORCE_S ? a->timeout_s / 2 : FORCE_S);
}

static const char *limit(struct agent *a)
{
	return definition_value(a->pool, ra_definition(a), "shutdown_timeout");
}

static bool is_off(struct agent *a)
{
	return ra_status(a) && !runs_guest(a);
}

/* The attribute stays until the next clean shutdown on this node. */
static void report_forced_off(struct agent *a, bool by_remusd)
{
	const char *timeout = limit(a);

	/* The guest is known to ignore the button. */
	if (timeout[0] == '0' && strspn(timeout, DIGITS ".") == 1)
		return;
	ra_advise(
		a, "forced-off",
		ra_text(a,
			"%s the guest did not power down in time and was ended by force: make it obey "
			"its power button, or raise %s",
			ra_date(a, a->ops->date_s(a->ctx)),
			by_remusd || timeout[0] != '\0' ? "shutdown_timeout" :
							  "the timeout of the operation stop"));
}

/* ---- the last writes ---- */

/* Only while the cluster still treats this node as promoted.  Witnesses move the ticket themselves. */
static bool exclude_peer(struct agent *a)
{
	return (!ra_judged(a) || ra_is_alone(a)) && ra_remember_alone(a, a->s.ticket.generation);
}

/* The peer may never have learnt that it lacks them. */
void ra_record_last_writes(struct agent *a)
{
	if (same(a->s.last_writes, "here"))
		exclude_peer(a);
}

/* Shared disks get them once the peer cannot resume the guest.  A peer that reads the cluster's ticket
 * refuses to.  True: they were held, and are written now. */
static bool write_held(struct agent *a)
{
	int64_t end;

	if (!ra_status(a) || !same(a->s.last_writes, "held") ||
	    (!ra_is_member(a, a->s.peer) && !ra_is_fenced(a, a->s.peer)) || !exclude_peer(a) ||
	    !ra_request(a, DO_ALONE))
		return false;
	for (end = ra_now(a) + HANGS_S; !is_off(a);)
		if (!ra_wait(a, end, POLL_MS))
			return false;
	return true;
}

/* ---- the button ---- */

/* For a demotion without a stop, and for a remusd that refuses the command shutdown. */
bool ra_press_and_end(struct agent *a, int64_t end)
{
	struct discarded d = ra_discard(a, STEP_END, end - ra_now(a) + 1);
	const char *why = a->why;

	if (d.reply != REPLY_DONE)
		return write_held(a) || ra_because(a, "%s", why);
	if (ra_status(a))
		ra_record_last_writes(a);
	if (d.forced)
		report_forced_off(a, true);
	else
		ra_untell(a, "forced-off");
	return true;
}

static bool finish(struct agent *a)
{
	if (!is_off(a))
		return false;
	ra_record_last_writes(a);
	/* It went off between two presses. */
	if (a->s.failed && !ra_request(a, DO_DEMOTE))
		ra_log(a, LOG_WARNING, "demote: %s", a->why);
	ra_untell(a, "forced-off");
	return true;
}

bool ra_shut_down(struct agent *a, int64_t end)
{
	if (ra_exists(a, F_DEAF) && !is_off(a) && !write_held(a))
		return false;
	/* Each request presses again, which a guest that was still booting needs. */
	while (ra_status(a) && runs_guest(a)) {
		enum agent_reply reply;
		int64_t began;

		/* The backup's stop may have come first, and the guest may need its output. */
		if (!a->s.link_up)
			ra_look_for_peer(a);
		began = ra_now(a);
		if (began >= end)
			return false;
		reply = ra_request_within(a, DO_SHUTDOWN, end - began);
		if (reply == REPLY_DONE || write_held(a))
			break;
		if (reply != REPLY_REFUSED)
			return false;
		if (limit(a)[0] != '\0') {
			ra_mark(a, F_DEAF, "");
			return false;
		}
		if (ra_now(a) - began <= 1 && !is_off(a))
			return ra_press_and_end(a, end);
	}
	return finish(a);
}

void ra_shut_down_for_good(struct agent *a)
{
	struct ticket t;

	if (!ra_shut_down(a, ra_stop_deadline(a))) {
		struct discarded d = ra_discard(a, STEP_OFF, HANGS_S);

		/* The order was withdrawn meanwhile. */
		if (d.reply == REPLY_NO_PERMIT)
			return;
		if (d.older)
			exclude_peer(a);
		report_forced_off(a, false);
		ra_until_nothing(a, HANGS_S);
	}
	/* What ended here for good, nobody else had later. */
	if (ra_stored_ticket(a, &t) && t.generation > 0 && t.state == TICKET_NONE)
		ra_remember_ticket(a, ra_ticket_text(a, &t));
}
