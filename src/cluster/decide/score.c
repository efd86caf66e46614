/* SPDX-License-Identifier: GPL-2.0-or-later */
/* score.c - a node's promotion score, as ocf_remus_vm(7) lists them, and that the cluster keeps it. */
#include "phases.h"

#define CHECK_EVERY_S 60

static bool has_changed_disks(const struct turn *t, node_set node)
{
	return t->s->unfit_kind == UNFIT_DISKS_CHANGED && (t->s->unfit_node & node);
}

static bool is_better_on_peer(struct turn *t)
{
	const struct remusd_status *s = t->s;

	if (s->link_up && s->ticket.holder == t->self && (s->ticket.backup & t->peer) &&
	    (s->wants_move || has_changed_disks(t, t->self)))
		return true;
	/* The link has failed too.  Where the ticket leads, the backup takes over by itself. */
	if (s->storage_proof == STORAGE_LACKING && !s->ticket_leads && ra_could_resume(t, t->peer))
		return true;
	/* A switchover needs no third vote, which "protected" does. */
	if (s->disks_fail && (s->state == GUEST_PROTECTED || s->peer_resumes))
		return true;
	return s->state == GUEST_PROTECTED && s->witnesses == WITNESSES_LOST &&
	       (ra_nodes(t, NODES_REACHING_WITNESSES) & t->peer) &&
	       (ra_nodes(t, NODES_WITH_REPLICA) & t->peer);
}

/* A node that its witnesses have fenced returns with the score of a protected primary.  The node that
 * took over stays above that until the cluster has heard from the other. */
static int of_guest(struct turn *t)
{
	if (ra_is_alone(t) ||
	    (t->r.told.score == SCORE_ONLY_COPY && (ra_nodes(t, NODES_WITH_GUEST) & t->peer)))
		return SCORE_ONLY_COPY;
	return is_better_on_peer(t) ? SCORE_BETTER_THERE : SCORE_PRIMARY;
}

/* With requires=nothing, Pacemaker promotes a backup as soon as corosync loses the primary, which may
 * well serve on.  A whole pair costs no query until a promotion is planned. */
static bool primary_may_serve_unseen(struct turn *t)
{
	bool is_planned = t->call->action == ACTION_NOTIFY && (t->m.plan.promotes & t->self);

	return (is_planned || !t->s->link_up || t->r.told.score == SCORE_NEVER) &&
	       !ra_is_gone(t, t->peer);
}

static int of_replica(struct turn *t)
{
	if (t->s->ticket_leads &&
	    (t->s->ticket_allows == ALLOWS_UNKNOWN || primary_may_serve_unseen(t)))
		return SCORE_NEVER;
	if (has_changed_disks(t, t->peer))
		return SCORE_STANDBY;
	/* While the primary is there, no location constraint may prefer an unfit backup. */
	if (unfit_for_switchover(t->s->unfit_kind))
		return t->s->link_up ? SCORE_NEVER : SCORE_LAST_RESORT;
	/* Below a primary whose disks fail too, or the guest would move back and forth. */
	if (t->s->disks_fail || t->s->storage_proof == STORAGE_LACKING)
		return SCORE_LAST_RESORT;
	return SCORE_STANDBY;
}

int ra_score(struct turn *t)
{
	int base;

	if (is_guest(t->s->state))
		return of_guest(t);
	if (t->s->state == BACKUP_STANDBY)
		return of_replica(t);
	if (t->s->state != BACKUP_EMPTY || ra_could_boot(t).answer != VERDICT_YES)
		return SCORE_NEVER;
	/* Above the offer of a node without an instance, or the instance would move there. */
	base = ra_has_spare_nodes(t) ? SCORE_OFFER : 0;
	if (t->s->ticket.holder & t->self)
		return base + SCORE_BOOT_HOLDER;
	return base + (t->s->sorts_before_peer ? SCORE_BOOT_FIRST : SCORE_BOOT);
}

static void note_score(struct turn *t)
{
	t->r.told.score = t->arg.score;
}

void ra_set_score(struct turn *t)
{
	if (t->arg.score == t->r.told.score)
		return;
	STEP(t, STEP_SCORE, .score = t->arg.score);
	AND_THEN(t, note_score, .score = t->arg.score);
}

/* A host that was rolled back shows only when two remusd compare their disks.  So before a boot, the
 * other instance goes to the node that has had the guest together with this one. */
static void invite_partner(struct turn *t)
{
	if (t->s->ticket.generation == 0 || t->peer == 0)
		return;
	EACH_OF(node,
		ra_other_nodes(t) & ra_nodes(t, NODES_STOPPED) & ~ra_nodes(t, NODES_WITH_SCORE))
		if (ra_pair_generation(t, node) > ra_pair_generation(t, t->peer)) {
			LOG(t, LOG_INFO, "%s had a part in the last run, and is to get an instance",
			    NAME(t, node));
			STEP(t, STEP_SCORE, .score = SCORE_OFFER, .nodes = node);
		}
}

/* Pacemaker is not to try a promotion that would be refused for the shared disks. */
void ra_rate(struct turn *t)
{
	bool awaits_fencing = t->s->state == BACKUP_STANDBY && ra_exists(t, FILE_UNFENCED) &&
			      ra_peer_may_write(t);
	const int score = awaits_fencing ? SCORE_NEVER : ra_score(t);

	if (t->s->state == BACKUP_EMPTY && t->s->has_disks && score > SCORE_OFFER &&
	    score != t->r.told.score)
		THEN(t, invite_partner);
	THEN(t, ra_set_score, .score = score);
}

/*
 * ---- a score that the cluster has lost ----
 *
 * Two partitions that merge go on with the newer of their CIBs, which may be that of a node that has
 * thawed.  This node's score is missing there for a second or more, and nobody is promoted.
 */

static bool cib_lacks_score(struct turn *t)
{
	return ra_is(t, CLUSTER_CIB_READ) && ra_read(t, SOURCE_SCORE)->score != t->r.told.score;
}

/* A refresh is written by this node, beside the elected writer, and can undo a change that another
 * node makes at that moment (attrd_client_refresh() in daemons/attrd, seen in 2.1.5). */
void ra_refresh_if_lost(struct turn *t)
{
	if (t->r.told.score > 0 && cib_lacks_score(t))
		STEP(t, STEP_REFRESH_ATTRIBUTES);
	STEP(t, STEP_WAIT,
	     .pause_ms = 0); /* the rest of this action must not go by so early a CIB */
}

static void tell_score_again(struct turn *t)
{
	if (t->arg.round == 0)
		LOG(t, LOG_WARNING, "the cluster has lost the score of %s: setting it again",
		    NAME(t, t->self));
	STEP(t, STEP_SCORE, .score = t->r.told.score);
	STEP(t, STEP_REFRESH_ATTRIBUTES);
}

/* Before a demotion.  Pacemaker hears of the score before this notification ends, and plans again. */
void ra_await_score(struct turn *t)
{
	if (t->r.told.score > 0 && cib_lacks_score(t)) {
		tell_score_again(t);
		ra_wait(t, HEARD_S, POLL_MS);
	} else if (t->arg.round > 0) {
		STEP(t, STEP_WAIT, .pause_ms = NEW_PLAN_MS);
	}
}

static void await_lowered_score(struct turn *t)
{
	if (t->r.told.score != SCORE_NEVER)
		return;
	if (t->arg.round == 0)
		LOG(t, LOG_INFO, "%s does not have the ticket, and declines its promotion",
		    NAME(t, t->self));
	if (cib_lacks_score(t))
		ra_wait(t, HEARD_S, POLL_MS);
	else
		STEP(t, STEP_WAIT, .pause_ms = NEW_PLAN_MS);
}

/* The same before a promotion, where Pacemaker waits for neither quorum nor fencing. */
void ra_decline_promotion(struct turn *t)
{
	if (!ra_uses_witnesses(t) || !ra_answers(t, HANGS_S) || !t->s->ticket_leads ||
	    !t->s->is_backup)
		return;
	THEN(t, ra_publish);
	THEN(t, await_lowered_score);
}

void ra_check_score(struct turn *t)
{
	if (t->r.told.score <= 0 || is_within(t, t->r.told.score_checked_s, CHECK_EVERY_S))
		return;
	t->r.told.score_checked_s = t->now_s;
	THEN(t, ra_begin_cleanup_by_list);
	if (cib_lacks_score(t) && t->facts->score == SCORE_NONE)
		tell_score_again(t);
}

/* ---- nodes without an instance; their score counts after a probe (promotion_score_applies()) ---- */

/* A node that may boot the VM draws an instance away from one that may not.  But the remusd that has just
 * stopped may have known of a newer holder, which each offer would keep from its turn. */
void ra_offer(struct turn *t)
{
	const struct claim *own = ra_config(t, CONFIG_FILE)->has_spare_nodes ?
					  ra_read(t, SOURCE_STORED_TICKET)->stored_ticket :
					  NULL;

	if (own == NULL || ra_may_offer(t, own).answer != VERDICT_YES ||
	    (t->s->ticket_allows == ALLOWS_NOT && ra_is_member(t, t->s->ticket_holder))) {
		DECLINE(t, "this node needs no instance");
		return;
	}
	LOG(t, LOG_INFO, "%s ran the VM last, and requests an instance", NAME(t, t->self));
	STEP(t, STEP_SCORE, .score = SCORE_OFFER);
}

/* A connected peer has an instance even if the query has failed. */
void ra_score_spare_nodes(struct turn *t)
{
	if (ra_has_spare_nodes(t))
		EACH_OF(node, ra_other_nodes(t) & ~ra_nodes(t, NODES_REPORTING) &
				      ~(t->s->link_up ? t->peer : 0))
			STEP(t, STEP_SCORE, .score = t->arg.score, .nodes = node);
}
