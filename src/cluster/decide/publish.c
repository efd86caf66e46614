/* SPDX-License-Identifier: GPL-2.0-or-later */
/* publish.c - what the agent tells the cluster.  Only a change is told, because each one makes Pacemaker
 * drop its transition and plan again. */
#include "phases.h"

#define STATISTICS_EVERY_S 60
#define FIRST_STATISTICS_S 10
#define NEW_PEER_S 30

void ra_delete_attributes(struct turn *t, enum topic first, enum topic last)
{
	for (enum topic topic = first; topic <= last; topic++)
		TELL(t, topic, NULL);
	if (last < TOPIC_UNPROTECTED)
		return;
	t->r.told.has_statistics = false;
	STEP(t, STEP_WRITE_STATISTICS);
}

void ra_advise(struct turn *t, enum topic topic, const char *text)
{
	TELL(t, topic, text != NULL ? text : "", .warning = text);
}

void ra_add_advice(struct turn *t, const char *text)
{
	t->m.advice = t->m.advice != NULL ? TEXT(t, "%s; %s", t->m.advice, text) : text;
}

void ra_request_transition(struct turn *t)
{
	TELL(t, TOPIC_RETRY, "true");
	AND_STEP(t, STEP_TELL, .topic = TOPIC_RETRY);
}

/* For a cold boot after the cluster has lost its latest ticket.  Pacemaker probes each node that joins,
 * before it starts an instance (pcmk__probe_rsc_on_node(), 2.1.5 to 3.0). */
void ra_tell_own_ticket(struct turn *t, const struct claim *ticket)
{
	TELL(t, TOPIC_OWN_TICKET, ra_ticket_text(t, ticket));
	ra_note_meeting(t, ticket);
}

/* ---- the state ---- */

static void log_change(struct turn *t, enum instance_state before)
{
	if (t->s->state == GUEST_PROTECTION_OFF)
		LOG(t, LOG_INFO, "protection is switched off");
	else if (before == GUEST_PROTECTED && is_guest(t->s->state) && !t->s->protection_off)
		LOG(t, LOG_WARNING, "protection lost: %s", ra_reason(t));
	else if (t->s->state == GUEST_PROTECTED)
		LOG(t, LOG_INFO, "protected by %s, generation %" PRIu64, NAME(t, t->peer),
		    t->s->ticket.generation);
	else if (t->s->state == INSTANCE_FAILED)
		LOG(t, LOG_ERR, "failed: %s", ra_reason(t));
	else
		LOG(t, LOG_INFO, "%s", ra_state_name[t->s->state]);
}

static void notice_arrival(struct turn *t, enum instance_state before)
{
	if (is_backup(before) && !t->m.is_promoting &&
	    (t->s->resumed_by == RESUMED_BY_WITNESSES ||
	     (ra_uses_witnesses(t) && !ra_awaits_promotion(t)) ||
	     ra_config(t, CONFIG_RUNNING)->names_client_takeover)) {
		LOG(t, LOG_WARNING,
		    "%s took over with the witnesses' consent: waiting for its promotion",
		    NAME(t, t->self));
		ra_set_promotion(t, TOOK_OVER);
	}
	/* The spare nodes' offers end.  The probe after a refusal leaves their scores, or Pacemaker would
	 * make the refused plan again. */
	if (!t->call->is_probe || !ra_has_refused(t))
		THEN(t, ra_score_spare_nodes, .score = SCORE_NONE);
}

static void note_state(struct turn *t)
{
	t->r.told.state = t->arg.state;
}

static void tell_state(struct turn *t, enum instance_state state)
{
	TELL(t, TOPIC_STATE, ra_state_name[state]);
	AND_THEN(t, note_state, .state = state);
}

static void publish_state(struct turn *t)
{
	enum instance_state before = t->r.told.state, state = t->s->state;
	/* Output may have waited already, for a backup that was too slow. */
	int64_t wait_s = t->call->parameters.reconnect_wait_s - t->s->output_held_ms / 1000;

	if (state == before)
		return;
	log_change(t, before);
	if (is_guest(before) && is_backup(state)) /* the witnesses have let the peer go on */
		STEP(t, STEP_RUN_HOOK, .text = "taken");
	if (!is_guest(before) && is_guest(state))
		notice_arrival(t, before);
	t->r.told.statistics_s = t->now_s - STATISTICS_EVERY_S + FIRST_STATISTICS_S;
	if (!is_guest(state) || before == GUEST_PROTECTION_OFF)
		t->r.told.unprotected_s = 0;
	tell_state(t, state);
	/* A sync with the same peer may follow a merge of two partitions. */
	if (state == GUEST_SYNCING && !is_within(t, t->r.notes.peer_replaced_s, NEW_PEER_S))
		THEN(t, ra_refresh_if_lost);
	if (state == GUEST_WAITING && ra_may_run_alone(t))
		STEP(t, STEP_RUN_HOOK, .text = "cut", .pause_s = wait_s > 1 ? wait_s : 1);
	/* A backup has none of these, and a takeover would wait for their deletion. */
	if (!is_guest(state) && !is_backup(before) && t->call->action != ACTION_START)
		ra_delete_attributes(t, TOPIC_UNPROTECTED_SINCE, TOPIC_DISKS_DIFFER);
}

/* ---- a running guest ---- */

static void tell_number(struct turn *t, enum topic topic, int64_t number)
{
	TELL(t, topic, TEXT(t, "%" PRId64, number));
}

static void tell_unprotected(struct turn *t)
{
	const struct told *told = &t->r.told;

	/* check_statistics() judges all names by this one, so none becomes private before it. */
	if (!told->has_statistics && !t->call->parameters.shows_statistics &&
	    told->unprotected_s != 0)
		tell_number(t, TOPIC_EPOCH, t->s->epoch_committed);
	TELL(t, TOPIC_UNPROTECTED,
	     told->unprotected_s != 0 ? TEXT(t, "%" PRId64, told->unprotected_date) : NULL);
	STEP(t, STEP_WRITE_STATISTICS);
}

/* The first request for a name makes it private or not for as long as any node's attrd runs
 * (attrd_create_attribute()).  So the CIB may not show what the parameter `attributes` asks for: after a
 * change of that, or after an upgrade from 0.4.0, whose names are all private. */
static void check_statistics(struct turn *t)
{
	bool is_wanted = t->call->parameters.shows_statistics;

	if (t->r.writes_statistics || !ra_is(t, CLUSTER_CIB_READ) ||
	    ra_is(t, VM_SHOWS_STATISTICS) == is_wanted)
		return;
	if (is_wanted)
		t->r.writes_statistics = ra_is(t, CLUSTER_TAKES_STATUS_EDITS);
	else
		STEP(t, STEP_HIDE_STATISTICS);
}

static void tell_statistics(struct turn *t)
{
	const struct remusd_status *s = t->s;
	int64_t tenths = (int64_t)(s->ratio * 10 + 0.05);

	t->r.told.statistics_s = t->now_s;
	if (t->r.told.has_statistics)
		check_statistics(t);
	else if (t->call->parameters.shows_statistics) /* the first check comes soon */
		t->r.told.statistics_s -= STATISTICS_EVERY_S - FIRST_STATISTICS_S;
	t->r.told.has_statistics = true;
	TELL(t, TOPIC_PEER, NAME(t, t->peer));
	TELL(t, TOPIC_STATS,
	     TEXT(t, "lag %" PRId64 " ms, pause %.1f ms, ratio %.0f", s->lag_ms,
		  (double)s->pause_us_p99 / 1000, s->ratio));
	tell_number(t, TOPIC_EPOCH, s->epoch_committed);
	tell_number(t, TOPIC_LAG, s->lag_ms);
	TELL(t, TOPIC_RATIO, TEXT(t, "%" PRId64 ".%" PRId64, tenths / 10, tenths % 10));
	tell_number(t, TOPIC_PAUSE, s->pause_us_p99);
	if (s->recovers)
		tell_number(t, TOPIC_RECOVERIES, s->recoveries);
	if (s->has_disks)
		tell_number(t, TOPIC_DISKS_DIFFER, s->disks_differ_bytes >> 20);
	tell_unprotected(t);
}

/* The date is missing after ra_forget_told(), and in the record of an older agent. */
static void publish_protection(struct turn *t)
{
	struct told *told = &t->r.told;

	if (t->s->state == GUEST_PROTECTED) {
		if (told->unprotected_s == 0)
			return;
		told->unprotected_s = told->unprotected_date = 0;
		TELL(t, TOPIC_UNPROTECTED_SINCE, NULL);
	} else {
		if (told->unprotected_s == 0)
			told->unprotected_s = t->now_s;
		else if (told->unprotected_date != 0)
			return;
		told->unprotected_date =
			ra_read(t, SOURCE_DATE)->date_s - (t->now_s - told->unprotected_s);
		TELL(t, TOPIC_UNPROTECTED_SINCE, pool_date(t->facts->pool, told->unprotected_date));
	}
	tell_unprotected(t);
}

static void publish_guest(struct turn *t)
{
	const struct told *told = &t->r.told;

	if (!ra_same_ticket(&t->s->ticket, &told->ticket)) {
		if (ra_why_not_leading(t) == NULL)
			THEN(t, ra_record_ticket, .ticket = t->s->ticket);
		else
			LOG(t, LOG_WARNING, "cannot record the ticket in the cluster: %s",
			    ra_why_not_leading(t));
	}
	publish_protection(t);
	/* After a loss of protection, Pacemaker may be busy with other guests' takeovers. */
	if (!is_within(t, told->unprotected_s, GRACE_S) &&
	    !is_within(t, told->statistics_s, STATISTICS_EVERY_S))
		tell_statistics(t);
}

/* ---- all of it ---- */

static const char *disks_advice(struct turn *t)
{
	const char *why = ra_why_disks_defer(t);

	if (why == NULL)
		why = t->s->disks_conflict;
	if (why == NULL)
		why = ra_why_awaits_peer(t);
	return why != NULL ? why : ra_why_lacks_state(t);
}

void ra_publish(struct turn *t)
{
	const struct remusd_status *s = t->s;

	if (ra_is_between_daemons(t))
		return;
	if (s->link_up)
		t->r.notes.peer_is_gone = false;
	ra_notice_move(t);
	if (s->witnesses == WITNESSES_LOST)
		TELL(t, TOPIC_WITNESSES, "lost", .warning = "no majority of the witnesses answers");
	if (s->witnesses == WITNESSES_REACHED)
		TELL(t, TOPIC_WITNESSES, "reached");
	THEN(t, ra_rate);
	TELL(t, TOPIC_UNFIT_KIND, s->own_unfit_kind);
	ra_advise(t, TOPIC_UNFIT, s->unfit);
	ra_advise(t, TOPIC_UNREACHABLE, s->unreachable);
	ra_advise(t, TOPIC_DISKS, disks_advice(t));
	ra_note_link(t);
	if (s->verified != NULL && s->link_up)
		TELL(t, TOPIC_VERIFIED, s->verified,
		     .warning =
			     s->verified_equal ?
				     NULL :
				     TEXT(t,
					  "verification of the disks: %s (see remusctl status %s)",
					  s->verified, t->call->vm));
	THEN(t, publish_state);
	if (is_guest(s->state))
		THEN(t, publish_guest);
	THEN(t, ra_follow_ticket);
}

/* For a cluster that may have forgotten it all.  A cleanup does not restart the time without
 * protection. */
void ra_forget_told(struct turn *t)
{
	t->r.told = (struct told){ .unprotected_s = t->r.told.unprotected_s };
}

void ra_publish_anew(struct turn *t)
{
	t->r.told = (struct told){ 0 };
	THEN(t, ra_publish);
}

/* remusd may have completed a replica just before it hung, and then no other node may boot the VM. */
void ra_publish_silence(struct turn *t)
{
	if (t->r.told.state != BACKUP_STANDBY && ra_read(t, SOURCE_PRESENCE)->presence.has_remusd &&
	    ra_copy_by_ticket(t).is_replica)
		tell_state(t, BACKUP_STANDBY);
}

/* remusd has gone without a stop.  The score comes first, because it decides. */
void ra_publish_end(struct turn *t)
{
	const bool was_backup = is_backup(t->r.told.state);

	t->r.told = (struct told){ .state = INSTANCE_GONE };
	THEN(t, ra_set_score, .score = SCORE_NEVER);
	if (t->arg.is_failure)
		ra_report_own_failure(t, !was_backup);
	TELL(t, TOPIC_STATE, ra_state_name[INSTANCE_FAILED]);
	ra_delete_attributes(t, TOPIC_WITNESSES, TOPIC_VERIFIED);
	ra_delete_attributes(t, TOPIC_UNPROTECTED_SINCE, TOPIC_DISKS_DIFFER);
}
