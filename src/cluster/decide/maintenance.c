/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * maintenance.c - the hooks do for a pair what Pacemaker does not while it leaves the VM alone.
 *
 * It then runs no monitor, restarts no instance, and in maintenance-mode fences no node either
 * (needs_fencing() in lib/pacemaker/pcmk_scheduler.c, 2.1.5 to 3.0).  A plain guest would serve on.  One
 * without witnesses first needs a proof that its backup will not take over afterwards:
 *
 *	the backup's node is a member	it has received the ticket `alone` (alone.c)
 *	it has left without notice	it is fenced, on this agent's request
 */
#include "phases.h"

/* A primary's own agent has told of a lost link by then. */
#define TOLD_S 5

bool ra_is_left_alone(struct turn *t)
{
	return (ra_nodes(t, NODES_IN_MAINTENANCE) & t->peer) || ra_is(t, VM_IS_UNMANAGED);
}

static void after_fencing(struct turn *t)
{
	EXIT_HOOK(t, is_done(t) ? HOOK_AGAIN_SOON : HOOK_AGAIN);
}

/* For the hook `cut`, whose next round finds the node fenced.  That takes long, so the queue is left. */
void ra_fence_lost_peer(struct turn *t)
{
	if (ra_uses_witnesses(t) || !ra_may_run_alone(t) || !ra_is(t, CLUSTER_FENCES) ||
	    !(ra_nodes(t, NODES_UNCLEAN) & t->peer) || !ra_is_left_alone(t) ||
	    !ra_is(t, CLUSTER_HAS_QUORUM) || (ra_nodes(t, NODES_BEING_FENCED) & t->peer))
		return;
	LOG(t, LOG_WARNING,
	    "%s is lost during maintenance, and the guest's output waits: fencing it",
	    NAME(t, t->peer));
	STEP(t, STEP_UNLOCK, .lock = LOCK_QUEUE);
	STEP(t, STEP_FENCE, .nodes = t->peer);
	THEN(t, after_fencing);
}

/* The peer's remusd and its watcher are both gone, or hang.  Its guest may be preserved, so it still counts
 * as one, unless the witnesses have moved the ticket.  If it lives, its next report sets this right. */
void ra_correct_peer_state(struct turn *t)
{
	if (t->s->link_up || is_within(t, t->r.notes.unlinked_s, TOLD_S) ||
	    !(ra_nodes(t, NODES_PROTECTED) & t->peer) || !ra_is_left_alone(t))
		return;
	LOG(t, LOG_WARNING, "%s calls the VM protected, but has no link to this node",
	    NAME(t, t->peer));
	TELL(t, TOPIC_STATE,
	     is_guest(t->s->state) ? ra_state_name[INSTANCE_FAILED] : "primary silent",
	     .nodes = t->peer);
}
