/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * refusal.c - the agent refuses a demotion or stop that would end the last copy (S10).
 *
 * No score keeps an instance on a node that is banned, drained or full.  A failure with on-fail=block
 * does: Pacemaker leaves that instance alone, does not let its node shut down, and still places the second
 * instance, which it promotes only under a colocation (notify.c).  See unpack_rsc_op_failure() and
 * process_rsc_state() in lib/pengine/unpack.c of 2.1.5 to 3.0.  Other failures must be recovered as usual, so
 * on-fail=block is set for this one only.  held.c looks after the blocked instance.
 *
 * Where the ticket leads, a node without quorum refuses too.  What its partition writes into the
 * configuration may be lost at the merge, and a failed stop without on-fail=block has the node fenced.
 * So there it stays on the stop, and is taken off for a stop that has really failed.
 */
#include "phases.h"

/* ---- where the guest is to go ---- */

/* Pacemaker would start an instance on `node` in place of the refused one, but a blocked instance leaves no
 * room for that.  So a constraint moves the backup there, once in a refusal. */
static void move_backup(struct turn *t, node_set node)
{
	t->r.hold.has_preferred = true;
	STEP(t, STEP_CONSTRAIN, .name = PREFERENCE_SUFFIX, .nodes = node, .text = "INFINITY");
	if (ra_is(t, CLUSTER_PINS_INSTANCES))
		AND_THEN(t, ra_ban_peer);
}

/* Pacemaker has planned again without the spare nodes' scores, and still does not promote the backup: a
 * constraint for the promoted role excludes its node. */
static void replace_unpromotable_backup(struct turn *t)
{
	const struct transition *plan = &t->m.plan;
	node_set starts = plan->starts & ~t->self & ~t->peer;

	/* A node without a promotion score is not promoted in any plan, so the start alone may have to tell. */
	if (starts & plan->promotes)
		t->r.hold.wanted = starts & plan->promotes;
	else if (t->r.hold.wanted == 0)
		t->r.hold.wanted = starts;
	if (t->r.hold.has_preferred || t->r.hold.circumstances == 0 || starts == 0 ||
	    t->s->state != GUEST_PROTECTED || (plan->promotes & t->peer))
		return;
	LOG(t, LOG_INFO, "Pacemaker does not promote %s, so %s takes its place", NAME(t, t->peer),
	    NAME(t, t->r.hold.wanted));
	move_backup(t, t->r.hold.wanted);
}

static bool had_replica(struct turn *t, node_set node)
{
	const struct claim *its =
		&ra_read(t, SOURCE_NODE_TICKETS)->node_ticket[__builtin_ctzll(node)];

	return (its->holder | its->backup) & node;
}

/* A node with a previous replica needs only what has changed.  That pays only if the disks that are left
 * outweigh the memory that would be sent again. */
static void prefer_previous_replica(struct turn *t)
{
	if (t->r.hold.has_preferred || !t->s->syncing ||
	    t->s->disks_differ_bytes <= t->s->sync_done_pages * 4096 ||
	    !ra_config(t, CONFIG_RUNNING)->keeps_former_copies || t->peer == 0 ||
	    had_replica(t, t->peer))
		return;
	EACH_OF(node, t->m.plan.starts & ~t->self)
		if (!t->r.hold.has_preferred && had_replica(t, node)) {
			LOG(t, LOG_INFO, "%s has a previous replica, and syncs in place of %s",
			    NAME(t, node), NAME(t, t->peer));
			move_backup(t, node);
		}
}

void ra_drop_preference(struct turn *t)
{
	if (ra_is(t, VM_HAS_PREFERENCE))
		STEP(t, STEP_CONSTRAIN, .name = PREFERENCE_SUFFIX);
}

/* ---- opt-in clusters ---- */

static void set_listing(struct turn *t, node_set node, const char *score)
{
	STEP(t, STEP_CONSTRAIN, .name = TEXT(t, LISTING_INFIX "%s", NAME(t, node)), .nodes = node,
	     .text = score);
}

/* The scheduler aborts over a blocked promoted instance on a node that no location constraint names
 * (add_promotion_priority_to_node_score() of 3.0).  A ban names the node, and means the same. */
void ra_list_refusing_node(struct turn *t)
{
	bool is_listed = ra_nodes(t, NODES_LISTED_AS_BANNED) & t->self;

	if (ra_is(t, CLUSTER_CIB_READ) && ra_is(t, VM_IS_LEFT_OUT) != is_listed)
		set_listing(t, t->self, is_listed ? NULL : "-INFINITY");
}

void ra_drop_listings(struct turn *t)
{
	EACH_OF(node, ra_nodes(t, NODES_LISTED_AS_BANNED) & ~ra_nodes(t, NODES_DEMOTE_FAILED) &
			      ~ra_nodes(t, NODES_STOP_FAILED))
		set_listing(t, node, NULL);
}

/* ---- what is waited for ---- */

static const char *guest_waits_for(struct turn *t)
{
	const struct remusd_status *s = t->s;

	if (s->state == GUEST_PROTECTED)
		return TEXT(t, "Pacemaker to promote %s: see pcs constraint", NAME(t, t->peer));
	if (s->state == GUEST_PROTECTION_OFF)
		return TEXT(t, "protection to be switched on: remusctl protect %s --on",
			    t->call->vm);
	if (s->state != GUEST_SYNCING)
		return TEXT(
			t,
			"a backup: allow the VM on another node, or shut it down with pcs resource disable %s",
			t->call->resource);
	if (ra_peer_is_unfit(t))
		return TEXT(t, "a backup that can run it: %s",
			    s->demote_obstacle != NULL ? s->demote_obstacle : s->unfit);
	return TEXT(t, "the sync to %s: memory %" PRId64 " %%%s%s", NAME(t, t->peer),
		    s->sync_total_pages > 0 ? 100 * s->sync_done_pages / s->sync_total_pages : 0,
		    s->has_disks ?
			    TEXT(t, ", %" PRId64 " MB of disks left", s->disks_differ_bytes >> 20) :
			    "",
		    s->reason != NULL ? TEXT(t, " (%s)", s->reason) : "");
}

void ra_tell_wait(struct turn *t, enum instance_state state)
{
	const char *self = NAME(t, t->self), *text;

	if (state == INSTANCE_SILENT)
		text = TEXT(
			t,
			"remusd on %s may have the last copy, and the cluster waits for it to respond: "
			"repair what stalls it, or discard that copy with pcs resource disable %s",
			self, t->call->resource);
	else if (is_backup(state))
		text = TEXT(
			t,
			"the replica on %s may be the last copy, and waits for its promotion or its "
			"primary: see remusctl status %s there",
			self, t->call->vm);
	else
		text = TEXT(t, "the guest is to leave %s, and waits for %s", self,
			    guest_waits_for(t));
	TELL(t, TOPIC_WAITS, text);
}

/* ---- the refusal ---- */

static const char *what_stays(struct turn *t, enum instance_state state)
{
	if (is_guest(state))
		return TEXT(t, "the guest keeps running on %s until another node can take it",
			    NAME(t, t->self));
	if (state == INSTANCE_SILENT)
		return TEXT(
			t,
			"remusd does not respond on %s, and is not killed: it may have the last copy",
			NAME(t, t->self));
	return TEXT(t, "the replica stays on %s: it may be the last copy", NAME(t, t->self));
}

static void announce_refusal(struct turn *t)
{
	enum instance_state state = ra_answers(t, HANGS_S) ? t->s->state : INSTANCE_SILENT;

	THEN(t, state == INSTANCE_SILENT ? ra_publish_silence : ra_publish);
	ra_tell_wait(t, state);
	/* A constraint for the promoted role makes Pacemaker plan to promote a node that has no instance
	 * yet, instead of the one with the replica.  A negative score does not affect placement
	 * (pcmk__add_promotion_scores() in lib/pacemaker/pcmk_sched_promotable.c of 2.1.5 to 3.0). */
	THEN(t, ra_score_spare_nodes, .score = SCORE_NEVER);
	THEN(t, prefer_previous_replica);
	THEN(t, replace_unpromotable_backup);
	THEN(t, ra_list_refusing_node);
	STEP(t, STEP_RUN_HOOK, .text = "held");
	FAIL(t, OCF_ERR_GENERIC, "%s (see remusctl list --cluster)", what_stays(t, state));
}

static void begin_refusal(struct turn *t)
{
	t->r.hold.refusal = t->call->action == ACTION_STOP ? STOP_REFUSED : DEMOTE_REFUSED;
	t->r.hold.refused_s = t->r.hold.linked_s = t->now_s;
	t->r.notes.handover_s = 0;
	STEP(t, STEP_WATCH);
	THEN(t, announce_refusal);
}

/* It ends the call.  The agenda goes on only if Pacemaker would not respect the refusal. */
void ra_refuse(struct turn *t)
{
	STEP(t, STEP_RENEW_HOOK, .complaint = "cannot prepare a refusal");
	AND_STEP(t, STEP_BLOCK, .name = t->call->action_name);
	AND_THEN(t, begin_refusal);
}

bool ra_has_refused(const struct turn *t)
{
	return t->r.hold.refusal != NO_REFUSAL || t->r.hold.circumstances != 0;
}

/* Only once the refusal is out of the history: else a refused stop has the node fenced. */
static void unblock_operation(struct turn *t)
{
	bool stop = t->arg.refusal == STOP_REFUSED;

	if (ra_is(t, stop ? VM_BLOCKS_STOP : VM_BLOCKS_DEMOTE) &&
	    ra_nodes(t, stop ? NODES_STOP_FAILED : NODES_DEMOTE_FAILED) == 0)
		STEP(t, STEP_UNBLOCK, .name = stop ? "stop" : "demote");
}

void ra_unblock(struct turn *t)
{
	THEN(t, unblock_operation, .refusal = DEMOTE_REFUSED);
	if (!ra_is(t, VM_FOLLOWS_TICKET))
		THEN(t, unblock_operation, .refusal = STOP_REFUSED);
}

void ra_block_stop_for_good(struct turn *t)
{
	if (ra_is(t, VM_FOLLOWS_TICKET) && !ra_is(t, VM_BLOCKS_STOP) &&
	    ra_nodes(t, NODES_STOP_FAILED) == 0)
		STEP(t, STEP_BLOCK, .name = "stop");
}

/* Pacemaker fences the `nodes` then.  The stop of another one may be a refusal, or become one. */
void ra_unblock_failed_stop(struct turn *t)
{
	if (t->arg.nodes != 0 && ra_is(t, VM_BLOCKS_STOP) &&
	    (ra_nodes(t, NODES_STOP_FAILED) & ~t->arg.nodes) == 0)
		STEP(t, STEP_UNBLOCK, .name = "stop");
}

/* An agent that Pacemaker has killed could not do that itself. */
void ra_unblock_timed_out_stop(struct turn *t)
{
	if (ra_is(t, VM_FOLLOWS_TICKET))
		THEN(t, ra_unblock_failed_stop, .nodes = ra_nodes(t, NODES_STOP_TIMED_OUT));
}

/* A later failure takes the refusal's place in the history.  The fail count of a stop is INFINITY
 * (update_failcount(), 2.1.5 to 3.0), and would keep the VM off this node with no failure listed. */
void ra_lift_refusal(struct turn *t)
{
	if (ra_nodes(t, NODES_STOP_COUNTED_ONLY) & t->self)
		STEP(t, STEP_CLEAN_UP, .nodes = t->self, .name = "stop");
	THEN(t, ra_unblock);
	THEN(t, ra_drop_preference);
	THEN(t, ra_drop_listings);
	TELL(t, TOPIC_WAITS, NULL);
}

/* For each action that shows the instance to be managed again. */
void ra_end_refusal(struct turn *t)
{
	if (!ra_has_refused(t) || !ra_is(t, CLUSTER_CIB_READ))
		return;
	t->r.hold = (struct hold){ 0 };
	THEN(t, ra_lift_refusal);
}
