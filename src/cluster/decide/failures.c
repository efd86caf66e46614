/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * failures.c - removes from Pacemaker's list the failures that are over.
 *
 * A cleanup erases all of an instance's history, and until the next probe Pacemaker takes a running
 * guest for stopped.  So the agent deletes just the failure's entry and its count.  The node's
 * controller still remembers the entry, and lists it again for a new DC (build_active_RAs() in
 * daemons/controld/controld_execd.c of 2.1.5 to 3.0).  By then a later result has cleared it.
 *
 * From 2.1.7, each such deletion causes an election, which undoes it.  There the hook "forgive" cleans up
 * after all.  An action cannot, because a cleanup waits for the action that runs.
 */
#include "phases.h"

static bool has_two_copies(const struct turn *t)
{
	return t->s->link_up && (t->s->state == GUEST_PROTECTED || t->s->state == BACKUP_STANDBY);
}

/* In the background, because it may have to wait until the failure is listed. */
void ra_forgive_later(struct turn *t)
{
	if (has_two_copies(t) && t->r.passing != 0)
		STEP(t, STEP_RUN_HOOK, .text = "forgive");
}

static void postpone(struct turn *t)
{
	t->r.passing |= t->arg.nodes;
}

/* A DC that has given up fencing a node would not probe the instance again. */
static void clean_up(struct turn *t)
{
	if (ra_nodes(t, NODES_UNCLEAN) != 0)
		DECLINE(t, "a node is not fenced yet");
	else
		STEP(t, STEP_CLEAN_UP, .nodes = t->arg.nodes);
}

/* A failure that never shows was removed by somebody else. */
static void forgive_node(struct turn *t)
{
	const struct facts *f = ra_read(t, SOURCE_FAILURES);

	if (ra_is(t, CLUSTER_STATUS_READ) && !(f->passing_listed & t->arg.nodes)) {
		ra_wait(t, LISTED_S, 1000);
	} else if (f->passing_listed & f->passing_recovered & t->arg.nodes) {
		if (ra_is(t, CLUSTER_UNDOES_EDITS))
			THEN(t, clean_up, .nodes = t->arg.nodes);
		else
			STEP(t, STEP_UNLIST_FAILURE, .nodes = t->arg.nodes);
		OR_ELSE(t, postpone, .nodes = t->arg.nodes);
	} else {
		THEN(t, postpone, .nodes = t->arg.nodes);
	}
}

/* A failure of another kind stays until somebody has seen it. */
void ra_forgive(struct turn *t)
{
	if (!ra_answers(t, STATUS_S) || !has_two_copies(t))
		return;
	EACH_OF(node, t->r.passing)
		THEN(t, forgive_node, .nodes = node);
	if (ra_is(t, CLUSTER_UNDOES_EDITS))
		EACH_OF(node, ra_nodes(t, NODES_RELISTED) & ~t->r.passing)
			THEN(t, clean_up, .nodes = node);
	t->r.passing = 0;
}

void ra_forgive_monitor(struct turn *t)
{
	if (ra_nodes(t, NODES_MONITOR_FAILED) & t->self)
		STEP(t, STEP_UNLIST_FAILURE, .nodes = t->self);
}

/* Pacemaker cancels a monitor for maintenance, or for a demotion that it may drop again.  That leaves the
 * monitor's failure listed (controld_delete_action_history()), which the scheduler then takes for a
 * monitor that runs (process_recurring() in unpack.c; seen with 2.1.5).  Without the entry it starts one. */
void ra_revive_monitor(struct turn *t)
{
	if (t->s->is_primary && (t->r.passing & t->self) &&
	    (ra_nodes(t, NODES_UNMONITORED) & t->self) && !ra_is(t, CLUSTER_UNDOES_EDITS))
		STEP(t, STEP_UNLIST_FAILURE, .nodes = t->self);
}

/* Each deletion makes the CIB be read anew. */
static void unlist_if_relisted(struct turn *t)
{
	if (ra_nodes(t, NODES_RELISTED) & t->arg.nodes)
		STEP(t, STEP_UNLIST_FAILURE, .nodes = t->arg.nodes);
}

void ra_forgive_again(struct turn *t)
{
	if (!has_two_copies(t))
		return;
	if (!ra_is(t, CLUSTER_UNDOES_EDITS))
		EACH_OF(node, ra_nodes(t, NODES_RELISTED))
			THEN(t, unlist_if_relisted, .nodes = node);
	else if (t->s->is_primary && ra_nodes(t, NODES_RELISTED) != 0)
		STEP(t, STEP_RUN_HOOK, .text = "forgive");
}
