/* SPDX-License-Identifier: GPL-2.0-or-later */
/* shutdown.c - the guest powers itself down.  It has the time of the demotion, and then that of the
 * stop; shutdown_timeout limits both. */
#include "phases.h"

/* How much of its timeout a stop keeps for ending the guest by force; one that times out is fenced. */
#define FORCE_S 20
#define STILL_RUNS "the guest has not powered down"

int64_t ra_stop_deadline(struct turn *t)
{
	return t->call->started_s + t->m.timeout_s -
	       at_most(t->m.timeout_s / 2, FORCE_S + ra_freeing_s(t));
}

static bool is_off(struct turn *t)
{
	return ra_answers(t, STATUS_S) && !is_guest(t->s->state);
}

/* The attribute stays until the next clean shutdown on this node. */
static void report_forced_off(struct turn *t, bool by_remusd)
{
	const struct config_facts *c = ra_config(t, CONFIG_FILE);

	if (!c->skips_shutdown)
		ra_advise(
			t, TOPIC_FORCED_OFF,
			TEXT(t,
			     "%.16sZ the guest did not power down in time and was ended by force: "
			     "make it obey its power button, or raise %s",
			     ra_read(t, SOURCE_DATE)->date,
			     by_remusd || c->limits_shutdown ?
				     "shutdown_timeout" :
				     "the timeout of the operation stop"));
}

/* ---- the last writes ---- */

/* A peer that reads the cluster's ticket does not resume the guest.  Witnesses move the ticket themselves. */
static void exclude_peer(struct turn *t)
{
	if (ra_uses_witnesses(t) && !ra_is_alone(t))
		DECLINE(t, "the witnesses have not excluded the peer");
	else
		THEN(t, ra_record_ticket, .ticket = ra_alone(t, t->self));
}

/* The peer may never have learnt that it lacks them. */
void ra_record_last_writes(struct turn *t)
{
	if (t->s->last_writes == WRITES_ONLY_HERE)
		THEN(t, exclude_peer);
}

static void await_off(struct turn *t)
{
	if (!is_off(t) && !ra_wait(t, HANGS_S, POLL_MS))
		DECLINE(t, STILL_RUNS);
}

/* After a failure, which stands unless writes to shared disks were held and are written now. */
static void release_held_writes(struct turn *t)
{
	if (!ra_answers(t, STATUS_S) || t->s->last_writes != WRITES_HELD ||
	    (!ra_is_member(t, t->peer) && !ra_is_fenced(t, t->peer)))
		return;
	THEN(t, exclude_peer);
	AND_STEP(t, STEP_REQUEST, .request = DO_ALONE);
	AND_THEN(t, await_off);
}

/* ---- the button ---- */

static void report_end(struct turn *t)
{
	if (ra_answers(t, STATUS_S))
		THEN(t, ra_record_last_writes);
	if (t->last.forced)
		report_forced_off(t, true);
	else
		TELL(t, TOPIC_FORCED_OFF, NULL);
	SUCCEED(t);
}

/* For a demotion without a stop, and for a remusd that lacks the command shutdown.  Succeeds. */
void ra_press_and_end(struct turn *t)
{
	ra_destroy(t, DESTROY_BY_BUTTON, t->arg.deadline_s - t->now_s + 1);
	EITHER(t, report_end, release_held_writes);
}

static void confirm_off(struct turn *t)
{
	if (!is_off(t)) {
		DECLINE(t, STILL_RUNS);
		return;
	}
	THEN(t, ra_record_last_writes);
	if (t->s->state == INSTANCE_FAILED) /* it went off between two presses */
		REQUEST(t, DO_DEMOTE, .complaint = "demote");
	TELL(t, TOPIC_FORCED_OFF, NULL);
	SUCCEED(t);
}

/* A guest that was still booting needs another press. */
static void press_again(struct turn *t)
{
	if (ra_config(t, CONFIG_FILE)->limits_shutdown)
		t->r.notes.ignores_button = true;
	else
		THEN(t,
		     t->now_s - t->m.heard_s <= 1 && !is_off(t) ? ra_press_and_end : ra_shut_down,
		     .deadline_s = t->arg.deadline_s);
}

static void after_failed_press(struct turn *t)
{
	THEN(t, release_held_writes);
	EITHER(t, confirm_off, t->last.reply == REPLY_REFUSED ? press_again : NULL,
	       .deadline_s = t->arg.deadline_s);
}

static void press(struct turn *t)
{
	if (t->now_s >= t->arg.deadline_s) {
		DECLINE(t, STILL_RUNS);
		return;
	}
	t->m.heard_s = t->now_s;
	REQUEST(t, DO_SHUTDOWN, .timeout_s = t->arg.deadline_s - t->now_s);
	EITHER(t, confirm_off, after_failed_press, .deadline_s = t->arg.deadline_s);
}

/* Succeeds if the guest is off. */
void ra_shut_down(struct turn *t)
{
	if (!ra_answers(t, STATUS_S) || is_off(t)) {
		THEN(t, confirm_off);
	} else if (t->r.notes.ignores_button) {
		DECLINE(t, STILL_RUNS);
		THEN(t, release_held_writes);
		AND_THEN(t, confirm_off);
	} else {
		/* The backup's stop may have come first, and the guest may need its output. */
		if (!t->s->link_up)
			THEN(t, ra_look_for_peer);
		THEN(t, press, .deadline_s = t->arg.deadline_s);
	}
}

/* The guest was shut down here, so this node's disks are the newest. */
static void record_shutdown(struct turn *t)
{
	const struct claim *own = ra_read(t, SOURCE_STORED_TICKET)->stored_ticket;

	if (own != NULL && own->generation > 0 && own->state == TICKET_NONE)
		THEN(t, ra_record_ticket, .ticket = *own);
}

static void after_power_off(struct turn *t)
{
	if (t->last.reply == REPLY_NO_PERMIT)
		return; /* the order was withdrawn meanwhile */
	if (t->last.older)
		THEN(t, exclude_peer);
	if (t->arg.text != NULL)
		ra_advise(t, TOPIC_FORCED_OFF,
			  TEXT(t, "%.16sZ %s", ra_read(t, SOURCE_DATE)->date, t->arg.text));
	else
		report_forced_off(t, false);
	THEN(t, ra_await_absence, .timeout_s = HANGS_S);
	THEN(t, record_shutdown);
}

/* text: the cause, unless the guest has ignored its button. */
static void power_off(struct turn *t)
{
	ra_destroy(t, DESTROY_BY_POWER_OFF, HANGS_S);
	THEN(t, after_power_off, .text = t->arg.text);
}

void ra_shut_down_for_good(struct turn *t)
{
	THEN(t, ra_shut_down, .deadline_s = ra_stop_deadline(t));
	EITHER(t, record_shutdown, power_off);
}

/*
 * For the hooks.  Without its geo ticket a guest is shut down like a disabled one, but Pacemaker cannot do
 * that with one that it has not promoted, or that is blocked while fencing fails (held.c).  And
 * loss-policy=fence orders the guest's end at once, which a takeover or the fencing guard would undo.
 */
void ra_obey_geo_ticket(struct turn *t)
{
	const bool is_ahead = t->r.promotion == RESUMED || t->r.promotion == TOOK_OVER;

	if (!is_guest(t->s->state) || (t->s->link_up && !is_ahead) ||
	    !ra_is(t, VM_LACKS_GEO_TICKET) || ra_is(t, VM_IS_UNMANAGED))
		return;
	if (is_ahead || ra_is(t, VM_HAS_DEADMAN_ORDER) ||
	    (t->r.hold.refusal != NO_REFUSAL && ra_nodes(t, NODES_UNCLEAN) != 0))
		THEN(t, power_off,
		     .text = "the guest was ended by force: its site has lost a geo ticket");
}
