/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * failover.c - would the cluster fail the guest over if this node died now (S11)?
 *
 * If not, FILE_OBSTACLE says why, and remusd withholds "protected" (src/vm/report/vm_cluster.c).  Nothing
 * else changes: the backup keeps its replica, and a switchover works.  Where the ticket leads, the backup
 * takes over by itself and no constraint ends its guest, so only a reset of its node matters.
 */
#include "cluster_obstacle.h"
#include "phases.h"

#define JUDGE_EVERY_S 18
#define WITH_WITNESSES_EVERY_S 38
/* Each monitor looks whether an obstacle has gone, unless that takes the scheduler. */
#define OBSTACLE_EVERY_S 5
/* The watcher gives the monitor so long to come first. */
#define MONITOR_S 6
#define SILENT_S 60 /* for which a CIB that cannot be read changes nothing */

static const char *quorum_obstacle(struct turn *t)
{
	if (ra_is(t, CLUSTER_IGNORES_QUORUM))
		return nullptr;
	if (!ra_is(t, CLUSTER_HAS_QUORUM))
		return "the cluster has no quorum: start its other nodes";
	if (!ra_is(t, CLUSTER_QUORUM_NEEDS_NODE))
		return nullptr;
	return TEXT(t, "the cluster would lose its quorum with %s: start its other nodes",
		    NAME(t, t->self));
}

static const char *fencing_obstacle(struct turn *t)
{
	const node_set unclean = ra_nodes(t, NODES_LOST) != 0 ? ra_nodes(t, NODES_UNCLEAN) : 0;

	if (ra_is(t, CLUSTER_NEVER_FENCES))
		return "fencing is off: create a fence device, and set stonith-enabled=true";
	if (!ra_is(t, CLUSTER_CAN_FENCE_NODE))
		return TEXT(t, "no fence device is for %s: see 'pcs stonith config'",
			    NAME(t, t->self));
	if (unclean == 0)
		return nullptr;
	return TEXT(t, "the cluster waits for the fencing of %s: see 'pcs status'",
		    NAME(t, unclean));
}

/* The scheduler is asked only if doctor objects to something, and can tell only once the backup has its
 * score. */
static const char *constraint_obstacle(struct turn *t)
{
	struct instance_notes *notes = &t->r.notes;

	if (ra_read(t, SOURCE_CONSTRAINTS)->constraint_objections == nullptr)
		notes->is_constrained = false;
	else if (ra_nodes(t, NODES_WITH_SCORE) & t->peer)
		notes->is_constrained = !(ra_nodes(t, NODES_HEIRS) & t->peer);
	else
		notes->judged_s = 0;
	if (!notes->is_constrained)
		return nullptr;
	return TEXT(t, "a constraint keeps Pacemaker from promoting %s: see 'remusctl doctor'",
		    NAME(t, t->peer));
}

static const char *obstacle(struct turn *t)
{
	const char *why;

	if (t->s->ticket_leads)
		return ra_is(t, CLUSTER_RESETS_MINORITY) ? quorum_obstacle(t) : nullptr;
	if (ra_is_left_alone(t))
		return OBSTACLE_MAINTENANCE ": end it, or give the VM witnesses";
	why = fencing_obstacle(t);
	if (why == nullptr)
		why = quorum_obstacle(t);
	if (why == nullptr && t->s->link_up &&
	    (ra_nodes(t, NODES_JOINED) & (t->self | t->peer)) == t->self)
		why = TEXT(t, "%s is not in the cluster: run 'pcs cluster start' there",
			   NAME(t, t->peer));
	return why != nullptr ? why : constraint_obstacle(t);
}

static void note(struct turn *t, const char *why)
{
	if (why != nullptr)
		STEP(t, STEP_NOTE_OBSTACLE, .text = why,
		     .complaint = "cannot tell remusd that the VM would not fail over");
	else if (ra_exists(t, FILE_OBSTACLE))
		STEP(t, STEP_REMOVE, .file = FILE_OBSTACLE);
}

/* After a promotion, so that a verdict precedes the first "protected", and whenever the link changes.
 * `remusctl adopt` runs the guest before it has a resource. */
void ra_judge_failover(struct turn *t)
{
	const int64_t judged_s = t->r.notes.judged_s;

	if (!is_guest(t->s->state)) {
		note(t, nullptr);
	} else if (!ra_is(t, CLUSTER_CIB_READ)) {
		if (!t->s->ticket_leads && judged_s != 0 && !is_within(t, judged_s, SILENT_S) &&
		    !ra_exists(t, FILE_OBSTACLE))
			note(t, "Pacemaker does not respond: see 'pcs status'");
	} else {
		t->r.notes.judged_s = t->now_s;
		note(t, ra_is(t, VM_IS_CONFIGURED) ? obstacle(t) : nullptr);
	}
}

void ra_judge_failover_if_due(struct turn *t)
{
	const bool may_have_gone = ra_exists(t, FILE_OBSTACLE) && !t->r.notes.is_constrained;
	int64_t every_s = t->s->ticket_leads ? WITH_WITNESSES_EVERY_S : JUDGE_EVERY_S;

	if (may_have_gone)
		every_s = OBSTACLE_EVERY_S;
	if (t->call->action == ACTION_LOOK)
		every_s += MONITOR_S;
	if (t->s->is_primary && t->s->link_up && !is_within(t, t->r.notes.judged_s, every_s))
		THEN(t, ra_judge_failover);
}
