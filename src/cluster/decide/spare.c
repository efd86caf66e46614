/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spare.c - a VM that can be protected becomes so (S13).
 *
 * To Pacemaker, a backup whose link, disk or memory fails is an instance that runs.  So the primary
 * bans that node for a while, if another one could take its place.  A node whose start has failed is
 * tried again.  A replica that could take over is given up only for a node that has just passed the checks
 * of a start.  The same ban brings an instance to the node that can boot a stopped VM.
 */
#include "phases.h"

/* A switch may restart within this time, and a replacement costs a full sync. */
#define USELESS_S 25
/* A ban lasts longer while it helps: a preference may draw the instance back. */
#define BAN_S 60
#define HELPFUL_BAN_S 600
#define CHECK_HOLDS_S 60
/* For Pacemaker to follow an offer.  One of the two instances waits longer, so that only one leaves. */
#define OFFER_S 10
#define SECOND_OFFER_S 35

static void note_no_bans(struct turn *t)
{
	t->r.banned_s = 0;
}

void ra_drop_bans(struct turn *t)
{
	if (!ra_is(t, CLUSTER_CIB_READ))
		return;
	SUCCEED(t);
	EACH_OF(node, ra_nodes(t, NODES_AVOIDED))
		AND_STEP(t, STEP_CONSTRAIN, .name = TEXT(t, AVOID_INFIX "%s", NAME(t, node)));
	AND_THEN(t, note_no_bans);
}

void ra_ban_peer(struct turn *t)
{
	t->r.banned_s = t->now_s;
	t->r.notes.useless_peer = 0;
	t->r.notes.spares_asked_s = 0;
	STEP(t, STEP_STORE_RECORD, .complaint = "nobody would lift a ban");
	AND_STEP(t, STEP_CONSTRAIN, .name = TEXT(t, AVOID_INFIX "%s", NAME(t, t->peer)),
		 .nodes = t->peer, .text = "-INFINITY");
}

/* Those on which Pacemaker could start an instance. */
static node_set free_nodes(struct turn *t)
{
	node_set idle = ra_other_nodes(t) & ra_nodes(t, NODES_STOPPED) &
			~ra_nodes(t, NODES_START_FAILED) & ~ra_nodes(t, NODES_DISCOURAGED);

	if (idle == 0 || !ra_is(t, CLUSTER_STATUS_READ))
		return 0;
	idle &= ~ra_nodes(t, NODES_UNAVAILABLE);
	return idle != 0 && !ra_is(t, VM_IS_UNMANAGED) ? idle : 0;
}

bool ra_has_free_node(struct turn *t)
{
	return free_nodes(t) != 0;
}

/* ---- a stopped VM, whose instances are on the wrong nodes ---- */

/* The node whose ticket keeps this instance from a boot. */
static node_set newer_holder(struct turn *t)
{
	struct newest_ticket newest;

	if (ra_uses_witnesses(t))
		return t->s->ticket_allows == ALLOWS_NOT ? t->s->ticket_holder : 0;
	if (t->s->state != BACKUP_EMPTY || t->r.told.score != SCORE_NEVER ||
	    !ra_has_spare_nodes(t) || ra_is_newer(t, FILE_EFFECTIVE, UNINVITED_S))
		return 0;
	if (ra_read(t, SOURCE_CLUSTER_TICKET)->cluster_ticket == NULL)
		return 0;
	newest = ra_newest_ticket(t, &t->s->ticket, t->facts->cluster_ticket);
	return newest.is_behind ? newest.ticket.holder : 0;
}

/* A node offers itself only when it is probed or stopped (ra_offer()).  A superseded primary may have
 * kept it from that, or a peer that was stopped in the same moment. */
static void invite_holder(struct turn *t)
{
	node_set holder = is_guest(t->s->state) ? 0 : newer_holder(t);

	/* The holder's score would have the instance with the replica restarted, again and again. */
	if (holder == 0 || ra_nodes(t, NODES_WITH_GUEST) != 0 ||
	    ra_nodes(t, NODES_WITH_REPLICA) != 0 ||
	    !(holder & ra_nodes(t, NODES_STOPPED) & ~ra_nodes(t, NODES_WITH_SCORE)))
		return;
	LOG(t, LOG_INFO, "%s ran the VM last, and is to get an instance", NAME(t, holder));
	STEP(t, STEP_SCORE, .score = SCORE_OFFER, .nodes = holder);
}

/* Neither instance can run the guest, and a node that may has no instance. */
static bool offer_waits(struct turn *t)
{
	return t->s->state == BACKUP_EMPTY && t->r.told.score == SCORE_NEVER &&
	       ra_has_spare_nodes(t) && ra_nodes(t, NODES_WITH_GUEST) == 0 &&
	       (t->peer & ra_nodes(t, NODES_WITH_BACKUP) & ~ra_nodes(t, NODES_WITH_REPLICA) &
		~ra_nodes(t, NODES_WITH_SCORE) & ~ra_nodes(t, NODES_AVOIDED)) &&
	       (ra_nodes(t, NODES_WITH_SCORE) & ra_nodes(t, NODES_STOPPED)) != 0 &&
	       (ra_nodes(t, NODES_WITH_SCORE) & free_nodes(t)) != 0 &&
	       ra_nodes(t, NODES_UNCLEAN) == 0 && ra_is(t, CLUSTER_HAS_QUORUM);
}

/* An offer is only a score, which stickiness or a location preference can outweigh.  Nothing outweighs
 * a ban. */
static void make_way(struct turn *t)
{
	int64_t *since_s = &t->r.notes.offer_s;

	if (!offer_waits(t)) {
		*since_s = 0;
	} else if (*since_s == 0) {
		*since_s = t->now_s;
	} else if (!is_within(t, *since_s, t->s->sorts_before_peer ? OFFER_S : SECOND_OFFER_S)) {
		*since_s = 0;
		LOG(t, LOG_WARNING, "%s cannot boot the VM, and makes way for a node that can",
		    NAME(t, t->peer));
		ra_ban_peer(t);
	}
}

/* ---- would an instance start on a spare?  Only its probe can tell. ---- */

static void tell_check(struct turn *t)
{
	const char *why = !is_done(t) ? t->last.why : t->call->parameters.any_error;

	if (why == NULL && !ra_has_room(t))
		why = "ram_dir lacks room for the guest's memory";
	if (why != NULL)
		LOG(t, LOG_WARNING, "%s cannot replace the backup: %s", NAME(t, t->self), why);
	TELL(t, TOPIC_START_CHECK, why == NULL ? CHECK_PASSED : CHECK_FAILED);
}

void ra_check_start_if_asked(struct turn *t)
{
	if (!ra_config(t, CONFIG_FILE)->has_spare_nodes ||
	    !(ra_nodes(t, NODES_ASKED_TO_CHECK) & t->self))
		return;
	THEN(t, ra_check_start);
	THEN(t, tell_check);
}

static bool spare_would_start(struct turn *t)
{
	if (is_within(t, t->r.notes.spares_asked_s, CHECK_HOLDS_S))
		return free_nodes(t) & ra_nodes(t, NODES_PASSED_CHECK);
	t->r.notes.spares_asked_s = t->now_s;
	EACH_OF(node, free_nodes(t)) {
		TELL(t, TOPIC_START_CHECK, CHECK_ASKED, .nodes = node);
		AND_STEP(t, STEP_REFRESH_NODE, .nodes = node);
	}
	return false;
}

/* ---- a backup that does not protect ---- */

/* A check that fails on the primary would fail with the next backup too, as for a deleted CD image. */
static bool may_give_up_peer(struct turn *t)
{
	if (ra_is_alone(t) || !(ra_nodes(t, NODES_WITH_REPLICA) & t->peer))
		return true;
	return t->s->unfit_node != t->self && spare_would_start(t);
}

/* The instance is stopped there, so the cleanup erases nothing of one that runs.  Starts that hang
 * until their timeout must not queue up, or they take all of Pacemaker's turns on that node. */
static void retry_refusals(struct turn *t)
{
	EACH_OF(node, ra_read(t, SOURCE_OLD_REFUSALS)->refused_long_ago &
			      ra_nodes(t, NODES_STOPPED) & ~ra_nodes(t, NODES_BUSY)) {
		if (ra_nodes(t, NODES_WITH_WORK_DUE) & node)
			continue;
		LOG(t, LOG_INFO, "%s has refused an instance, and is tried again", NAME(t, node));
		STEP(t, STEP_CLEAN_UP, .nodes = node, .name = "start");
	}
}

static void replace_useless_peer(struct turn *t)
{
	bool guest = is_guest(t->s->state);

	if (guest && (ra_is_alone(t) || t->s->link_up) &&
	    (ra_nodes(t, NODES_WITH_BACKUP) & t->peer) && ra_has_free_node(t) &&
	    may_give_up_peer(t)) {
		LOG(t, LOG_WARNING, "%s cannot be the backup (%s): another node takes its place",
		    NAME(t, t->peer), ra_reason(t));
		ra_ban_peer(t);
	} else if (!is_within(t, t->r.banned_s, BAN_S) &&
		   (guest || t->r.banned_s != 0 || ra_nodes(t, NODES_WITH_GUEST) == 0)) {
		THEN(t, ra_drop_bans);
	}
}

/* A new backup refuses the link while it reserves the memory, for up to a second for each gigabyte. */
static int64_t patience_s(struct turn *t)
{
	return USELESS_S + (t->s->link_up ? 0 : ra_ram_gib(t));
}

void ra_attend_spares(struct turn *t)
{
	/* A backup whose disks differ may have the right ones. */
	bool awaits_administrator = t->s->protection_off || t->s->disks_conflict != NULL ||
				    t->s->unfit_kind == UNFIT_DISKS_DIFFER;
	struct instance_notes *notes = &t->r.notes;

	THEN(t, invite_holder);
	THEN(t, make_way);
	if (awaits_administrator || (t->s->link_up && !ra_peer_is_unfit(t))) {
		/* A sync that fails again and again has a link most of the time. */
		if (awaits_administrator || !ra_is_alone(t))
			notes->useless_peer = 0;
		if (t->r.banned_s != 0 && !is_within(t, t->r.banned_s, HELPFUL_BAN_S))
			THEN(t, ra_drop_bans);
	} else if (notes->useless_peer != t->peer) {
		notes->useless_peer = t->peer;
		notes->useless_s = t->now_s;
	} else if (!is_within(t, notes->useless_s, patience_s(t))) {
		THEN(t, retry_refusals);
		THEN(t, replace_useless_peer);
	}
}
