/* SPDX-License-Identifier: GPL-2.0-or-later */
/* publish.c - what the agent tells the cluster: attributes, and the newest ticket.  Only a change is
 * told, because each one makes Pacemaker drop its transition and think again. */
#include <inttypes.h>
#include <stdlib.h>

#include "agent/agent_priv.h"

#define NUMBERS_EVERY_S 60
#define FIRST_NUMBERS_S 10 /* at first there is little to tell */
#define NUMBERS_DELAY_S 5
/* How long a peer counts as new. */
#define REPLACED_S 30
/* How often a backup that stays out of reach is given up anew. */
#define CUT_AGAIN_S "30"

/* ---- attributes ---- */

/* The caller's a->why stays. */
static bool change(struct agent *a, const char *const *argv)
{
	const char *why = a->why;
	bool done = ra_do(a, argv);

	if (!done)
		ra_log(a, LOG_WARNING, "cannot change the attribute %s: %s", argv[2], a->why);
	a->why = why;
	return done;
}

bool ra_tell(struct agent *a, const char *topic, const char *value, int delay_s)
{
	return change(a, WORDS("attrd_updater", "-n", ra_attribute_name(a, topic), "-B", value,
			       "-d", ra_text(a, "%d", delay_s)));
}

bool ra_untell(struct agent *a, const char *topics)
{
	bool done = true;

	EACH_ITEM(topic, a->pool, topics, " ")
		done &= change(a, WORDS("attrd_updater", "-n", ra_attribute_name(a, topic), "-D"));
	return done;
}

/* For scripts, which ask attrd_updater.  The first request for a name decides whether it stays out of
 * the CIB, even a deletion (attrd_create_attribute(), 2.1.5 to 3.0). */
void ra_tell_privately(struct agent *a, const char *topic, const char *value)
{
	const char *name = ra_attribute_name(a, topic);

	change(a, value != NULL ? WORDS("attrd_updater", "-n", name, "--private", "-U", value) :
				  WORDS("attrd_updater", "-n", name, "--private", "-D"));
}

void ra_untell_guest(struct agent *a)
{
	ra_untell(a, "unprotected_since peer stats recoveries");
	EACH_ITEM(topic, a->pool, "unprotected epoch lag_ms ratio pause_p99_us disks_differ_mb",
		  " ")
		ra_tell_privately(a, topic, NULL);
}

bool ra_advise(struct agent *a, const char *topic, const char *text)
{
	if (text[0] == '\0')
		return ra_untell(a, topic);
	ra_log(a, LOG_WARNING, "%s", text);
	return ra_tell(a, topic, text, 0);
}

void ra_request_transition(struct agent *a)
{
	if (ra_tell(a, "retry", "true", 0))
		ra_untell(a, "retry");
}

/* ---- tickets ---- */

bool ra_remember_ticket(struct agent *a, const char *ticket)
{
	ra_notes_read(a);
	if (same(ticket, a->told.ticket))
		return true;
	if (!ra_do(a, WORDS("crm_attribute", "--type", "crm_config", "--set-name", "remus",
			    "--name", ra_attribute_name(a, "ticket"), "--update", ticket))) {
		ra_log(a, LOG_WARNING, "cannot record the ticket in the cluster: %s", a->why);
		return false;
	}
	a->told.ticket = ticket;
	ra_notes_write(a);
	return true;
}

bool ra_remember_alone(struct agent *a, uint64_t generation)
{
	return ra_remember_ticket(a, ra_text(a, "%" PRIu64 " alone(%s)", generation, a->self));
}

/* For a cold boot after the cluster has lost its latest ticket.  A probe does this: Pacemaker probes
 * each node that joins, and before it starts an instance (pcmk__probe_rsc_on_node() in
 * lib/pacemaker/pcmk_sched_probes.c).  A private attribute stays out of the CIB and so aborts no
 * transition (daemons/attrd/attrd_cib.c); both from 2.1.5 to 3.0. */
void ra_tell_own_ticket(struct agent *a, const struct ticket *t)
{
	if (!ra_do(a, WORDS("attrd_updater", "--private", "-n", ra_attribute_name(a, "own-ticket"),
			    "-U", ra_ticket_text(a, t))))
		ra_log(a, LOG_WARNING, "cannot report the ticket of %s: %s", a->self, a->why);
}

/* ---- the status; the caller of each has read the notes ---- */

static void note(struct agent *a, const char **told, const char *value)
{
	*told = value;
	ra_notes_write(a);
}

static void tell_witnesses(struct agent *a)
{
	const char *now = a->s.witnesses;

	if (same(now, a->told.witnesses) || !decide_one_of(now, "lost reached"))
		return;
	if (same(now, "lost"))
		ra_log(a, LOG_WARNING, "no majority of the witnesses answers");
	if (ra_tell(a, "witnesses", now, 0))
		note(a, &a->told.witnesses, now);
}

static void tell_advice(struct agent *a, const char *topic, const char *now, const char **told)
{
	if (!same(now, *told) && ra_advise(a, topic, now))
		note(a, told, now);
}

/* When the disks were last verified, and the result: it changes once for each pass. */
static void tell_verified(struct agent *a)
{
	const struct remusd_status *s = &a->s;
	const char *now = ra_text(a, "%" PRId64 " %s", s->verify_completed_at, s->verify_result);

	if (!same(s->verify_state, "idle") || !s->link_up || s->verify_completed_at <= 0 ||
	    same(now, a->told.verified) ||
	    !ra_tell(a, "verified",
		     ra_text(a, "%s %s", ra_date(a, s->verify_completed_at), s->verify_result),
		     NUMBERS_DELAY_S))
		return;
	if (!same(s->verify_result, "equal"))
		ra_log(a, LOG_WARNING, "verification of the disks: %s (see remusctl status %s)",
		       s->verify_result, a->name);
	note(a, &a->told.verified, now);
}

static void tell_number(struct agent *a, const char *topic, int64_t number)
{
	ra_tell_privately(a, topic, ra_text(a, "%" PRId64, number));
}

static void tell_numbers(struct agent *a)
{
	const struct remusd_status *s = &a->s;
	const char *ratio = ra_text(a, "%.2f", s->ratio);

	ra_tell(a, "peer", s->peer, NUMBERS_DELAY_S);
	ra_tell(a, "stats",
		ra_text(a, "lag %" PRId64 " ms, pause %.1f ms, ratio %.0f", s->lag_ms,
			(double)s->pause_us_p99 / 1000, s->ratio),
		NUMBERS_DELAY_S);
	tell_number(a, "epoch", s->epoch_committed);
	tell_number(a, "lag_ms", s->lag_ms);
	ra_tell_privately(a, "ratio", pool_part(a->pool, ratio, strlen(ratio) - 1));
	tell_number(a, "pause_p99_us", s->pause_us_p99);
	if (s->recovery[0] != '\0' && !same(s->recovery, "off"))
		ra_tell(a, "recoveries", ra_text(a, "%" PRId64, s->recoveries), NUMBERS_DELAY_S);
	if (ra_has_disks(a))
		tell_number(a, "disks_differ_mb", s->disks_differ_bytes >> 20);
}

/* One line for people, when protection comes or goes. */
static void log_change(struct agent *a, const char *before)
{
	const struct remusd_status *s = &a->s;

	if (same(a->seen, SEEN_OFF)) {
		ra_log(a, LOG_INFO, "protection is switched off");
	} else if (same(before, SEEN_PROTECTED) && is_primary(a->seen)) {
		if (!s->protection_off)
			ra_log(a, LOG_WARNING, "protection lost: %s", ra_reason(a));
	} else if (same(a->seen, SEEN_PROTECTED)) {
		ra_log(a, LOG_INFO, "protected by %s, generation %" PRIu64, s->peer,
		       s->ticket.generation);
	} else if (s->failed) {
		ra_log(a, LOG_ERR, "failed: %s", s->reason);
	} else {
		ra_log(a, LOG_INFO, "%s", a->seen);
	}
}

/* The guest has come or gone without an action of Pacemaker's. */
static void follow_role(struct agent *a, const char *before)
{
	/* The witnesses had the peer go on, and this node was frozen or cut off.  Its Pacemaker still
	 * reports a promoted instance, and of two that one would be demoted. */
	if (is_primary(before) && is_backup(a->seen))
		ra_run_hook(a, WORDS("taken"));
	/* The same from the other side.  By its score this node is to be promoted. */
	if (is_backup(before) && is_primary(a->seen) && !a->promoting &&
	    (same(a->s.resumed_by, "witnesses") || (ra_judged(a) && !ra_is_kept(a)) ||
	     same(ra_conf(a, "takeover"), "clients"))) {
		ra_log(a, LOG_WARNING,
		       "%s took over with the witnesses' consent: waiting for its promotion",
		       a->self);
		ra_stamp(a, F_KEPT, "took over");
	}
	/* Somebody runs it: where no instance is, none is asked for any more.  The probe after a
	 * refusal leaves the scores of ra_hold(), or Pacemaker would make the refused plan again. */
	if (!is_primary(before) && is_primary(a->seen) && !(a->probe && ra_was_held(a)))
		ra_score_spare_nodes(a, "-D");
}

/* Output may have waited already, for a backup that was too slow. */
static const char *reconnect_wait_left(struct agent *a)
{
	int64_t left = strtol(a->value[P_RECONNECT_WAIT], NULL, 10) - a->s.output_held_ms / 1000;

	return ra_text(a, "%" PRId64, left > 1 ? left : 1);
}

static void tell_state(struct agent *a)
{
	const char *before = a->told.state;

	log_change(a, before);
	follow_role(a, before);
	a->told.numbers = ra_now(a) - NUMBERS_EVERY_S + FIRST_NUMBERS_S;
	/* A guest that comes back here begins its time without protection anew. */
	if (!is_primary(a->seen) || same(before, SEEN_OFF))
		a->told.bare_since = 0;
	note(a, &a->told.state, ra_tell(a, "state", a->seen, 0) ? a->seen : before);
	/* A node that has just got the instance is no half of the cluster that comes back. */
	if (same(a->seen, SEEN_SENDING) && ra_stamped_within(a, F_REPLACED, REPLACED_S) == NULL)
		ra_remind_if_lost(a);
	if (same(a->seen, SEEN_WAITING) && same(a->value[P_ALONE], "run"))
		ra_run_hook(a, WORDS("cut", reconnect_wait_left(a), CUT_AGAIN_S));
	/* Else nothing is left of a guest, and a takeover may wait for this. */
	if (!is_primary(a->seen) && !is_backup(before) && !same(a->action, "start"))
		ra_untell_guest(a);
}

static void tell_protection(struct agent *a, int64_t now)
{
	bool is_protected = same(a->seen, SEEN_PROTECTED);

	if (is_protected == (a->told.bare_since == 0))
		return;
	a->told.bare_since = is_protected ? 0 : now;
	if (is_protected) {
		ra_untell(a, "unprotected_since");
		ra_tell_privately(a, "unprotected", NULL);
	} else {
		int64_t date_s = a->ops->date_s(a->ctx);

		ra_tell(a, "unprotected_since",
			ra_text(a, "%.16s:%02dZ", ra_date(a, date_s), (int)(date_s % 60)), 2);
		tell_number(a, "unprotected", date_s);
	}
	ra_notes_write(a);
}

static void tell_of_guest(struct agent *a)
{
	const char *ticket = ra_ticket_text(a, &a->s.ticket);
	int64_t now;

	if (!same(ticket, a->told.ticket)) {
		if (ra_still_leads(a))
			ra_remember_ticket(a, ticket);
		else
			ra_log(a, LOG_WARNING, "cannot record the ticket in the cluster: %s",
			       a->why);
	}
	now = ra_now(a);
	tell_protection(a, now);
	/* Pacemaker may be busy with other guests' takeovers. */
	if (a->told.bare_since != 0 && now - a->told.bare_since < GRACE_S)
		return;
	if (now - a->told.numbers >= NUMBERS_EVERY_S) {
		tell_numbers(a);
		a->told.numbers = now;
		ra_notes_write(a);
	}
}

void ra_publish(struct agent *a)
{
	ra_look(a);
	if (ra_is_guest_preserved(a))
		return;
	/* Here it is: whatever was proven is no more so. */
	if (a->s.link_up)
		ra_remove(a, F_PEER_GONE);
	ra_notes_read(a);
	ra_notice_resumed(a);
	tell_witnesses(a);
	ra_rate(a);
	tell_advice(a, "unfit", a->s.unfit, &a->told.unfit);
	tell_advice(a, "unreachable", a->s.unreachable, &a->told.unreachable);
	tell_advice(a, "disks", a->s.disks_conflict, &a->told.disks);
	tell_verified(a);
	if (!same(a->seen, a->told.state))
		tell_state(a);
	if (is_primary(a->seen))
		tell_of_guest(a);
	ra_follow_ticket(a);
}

/* It may have become a complete replica just before it hung, and then no other node may boot the VM. */
void ra_publish_silent(struct agent *a)
{
	ra_notes_read(a);
	if (!same(a->told.state, SEEN_STANDBY) && ra_has_remusd(a) &&
	    ra_copy_by_ticket(a).replica && ra_tell(a, "state", SEEN_STANDBY, 0))
		note(a, &a->told.state, SEEN_STANDBY);
}

/* What this node was good for, it is not any more.  First comes what decides, then what is shown. */
void ra_publish_gone(struct agent *a, bool as_failure)
{
	ra_notes_forget(a);
	ra_set_score(a, SCORE_NEVER);
	note(a, &a->told.state, SEEN_GONE);
	if (as_failure)
		ra_tell_failure(a, a->self);
	ra_tell(a, "state", SEEN_FAILED, 0);
	ra_untell(a, "witnesses unfit unreachable disks verified");
	ra_untell_guest(a);
}
