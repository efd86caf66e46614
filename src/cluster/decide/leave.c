/* SPDX-License-Identifier: GPL-2.0-or-later */
/* leave.c - Pacemaker demotes or stops an instance: may the guest, or its replica, end here?  Only an
 * order to stop the VM shuts a guest down.  No other plan ends the last copy (S10). */
#include "phases.h"

#define NO_QUORUM "the node has no quorum"
#define DEPENDENCY "a resource that is ordered before it is disabled"

struct copy ra_copy_by_status(struct turn *t)
{
	return (struct copy){
		.peer = t->peer,
		.is_guest = is_guest(t->s->state),
		.is_replica = t->s->state == BACKUP_STANDBY,
		.is_protected = t->s->state == GUEST_PROTECTED,
		.link_up = t->s->link_up,
		.is_alone = ra_is_alone(t),
		.peer_is_unfit = ra_peer_is_unfit(t),
		.peer_lacks_score = unfit_for_switchover(t->s->unfit_kind),
	};
}

/* remusd stores a ticket before it acts on it, so the file tells the most that this node can hold. */
struct copy ra_copy_by_ticket(struct turn *t)
{
	const struct claim *own = ra_read(t, SOURCE_STORED_TICKET)->stored_ticket;
	bool holds = own == NULL || own->holder == t->self;

	return (struct copy){
		.peer = ra_peer_by_ticket(t) != 0 ? ra_peer_by_ticket(t) : t->peer,
		.is_guest = holds,
		.is_replica = !holds && own->backup == t->self,
		.is_alone = own == NULL || (holds && own->state == TICKET_ALONE),
	};
}

bool ra_remains(const struct turn *t, node_set node)
{
	return node & (t->m.plan.active | t->m.plan.promotes) &
	       ~(t->m.plan.stops | t->m.plan.starts);
}

/* The transition alone is no proof: it may be old, and a blocked guest ends with its node (held.c). */
bool ra_keeps_guest(struct turn *t, node_set node)
{
	return (node & t->m.plan.promoted & ~t->m.plan.demotes) &&
	       !(node & ra_nodes(t, NODES_LEAVING)) && (node & ra_nodes(t, NODES_WITH_GUEST));
}

static bool leaves_no_instance(const struct turn *t, node_set peer)
{
	return !ra_remains(t, peer) && t->m.plan.starts == 0;
}

/* As in `pcs cluster stop --all`, which counts as an order to stop the VM. */
bool ra_is_last_to_leave(struct turn *t, node_set peer)
{
	return (ra_nodes(t, NODES_LEAVING) & t->self) && leaves_no_instance(t, peer);
}

/* Witnesses take the place of quorum.  Nor does a lone guest need it once all other nodes have left
 * in good order. */
static bool has_authority(struct turn *t, const struct copy *c)
{
	return t->s->ticket_leads || ra_is(t, CLUSTER_HAS_QUORUM) ||
	       (c->is_guest && c->is_alone && ra_nodes(t, NODES_OFFLINE_CLEAN) != 0 &&
		ra_nodes(t, NODES_UNCLEAN) == 0);
}

/* A refusal would have the node fenced, or keep the disabled resource from stopping. */
static const char *reason_to_suspend(struct turn *t, const struct copy *c)
{
	if (!has_authority(t, c))
		return NO_QUORUM;
	return ra_order(t) == ORDER_DEPENDENCY && leaves_no_instance(t, c->peer) ? DEPENDENCY :
										   NULL;
}

static bool peer_takes_guest(struct turn *t, const struct copy *c)
{
	enum vm_order order = ra_order(t);
	/* Otherwise nobody would run the guest.  A replica gets its score once the guest has left. */
	bool is_wanted = (ra_nodes(t, NODES_LEAVING) & t->self) || (t->m.plan.promotes & c->peer) ||
			 order == ORDER_STOP || order == ORDER_PAUSE || c->peer_lacks_score;

	if (!is_wanted || !ra_remains(t, c->peer) || c->is_alone || c->peer_is_unfit)
		return false;
	/* The peer may have died since it answered this transition's notification. */
	return (c->is_protected || ra_could_resume(t, c->peer)) &&
	       (c->link_up || !c->handover_failed);
}

static enum leave guest_leaves(struct turn *t, const struct copy *c, const char **why)
{
	const struct transition *plan = &t->m.plan;
	bool is_stop = t->call->action == ACTION_STOP, stops = is_stop || (plan->stops & t->self);
	bool can_hand_over = !is_stop && !c->handover_failed;

	/* For a planned switchover the plan suffices. */
	if (can_hand_over && c->is_protected && ra_remains(t, c->peer & plan->promotes))
		return LEAVE_HAND_OVER;
	/* The guest must not wait in a replica either: another site may change its data meanwhile. */
	if (ra_order(t) == ORDER_STOP && ra_is(t, VM_LACKS_GEO_TICKET))
		return LEAVE_SHUT_DOWN;
	/* Output is committed, so the peer's last checkpoint has all that clients have seen. */
	if (peer_takes_guest(t, c))
		return can_hand_over && c->link_up ? LEAVE_HAND_OVER : LEAVE_END;
	/* When two partitions merge, this node's score may be missing for a moment. */
	if (!stops && c->is_alone && (plan->promotes & c->peer) && ra_uses_witnesses(t)) {
		*why = TEXT(t, "%s has no complete replica", NAME(t, c->peer));
		return LEAVE_STAY;
	}
	if (ra_order(t) == ORDER_STOP)
		return LEAVE_SHUT_DOWN;
	/* Without quorum the peer might take over, with the button's press in its replica.  A peer that
	 * is drained but stays on refuses its own stop once it has the guest. */
	if ((has_authority(t, c) || c->is_alone) && ra_is_last_to_leave(t, c->peer))
		return can_hand_over && c->is_protected && !(ra_nodes(t, NODES_LEAVING) & c->peer) ?
			       LEAVE_HAND_OVER :
			       LEAVE_SHUT_DOWN;
	if ((plan->starts | plan->promotes) & t->self)
		*why = "Pacemaker restarts its instance";
	else if (stops)
		*why = reason_to_suspend(t, c);
	return *why != NULL ? LEAVE_STAY : LEAVE_REFUSE;
}

static bool guest_is_lost(struct turn *t, node_set peer)
{
	if ((t->s->handed_over && t->s->ticket_leads) || ra_is_fenced(t, peer) ||
	    ((ra_nodes(t, NODES_STOPPED) & peer) && !(ra_nodes(t, NODES_REPORTING) & peer)))
		return true;
	/* A stop follows all demotions, but a demotion may have left the guest running. */
	return (t->m.plan.demotes & peer) && !(ra_nodes(t, NODES_WITH_GUEST) & peer);
}

static enum leave replica_leaves(struct turn *t, const struct copy *c, const char **why)
{
	enum vm_order order = ra_order(t);
	bool may_run = order != ORDER_PAUSE && !(t->m.plan.starts & t->self);
	bool is_last = ra_is_last_to_leave(t, c->peer);

	is_last &= has_authority(t, c);
	/* This node has begun to shut down during the handover.  The guest is owed its own shutdown. */
	if (is_last && t->s->handed_over && order == ORDER_RUN)
		return LEAVE_TAKE_OVER;
	if (is_last || order == ORDER_STOP)
		return c->link_up && (t->m.plan.stops & c->peer) ? LEAVE_AWAIT_PEER : LEAVE_END;
	*why = reason_to_suspend(t, c);
	if (*why != NULL)
		return LEAVE_STAY;
	/* This stop is the proof by which a guest runs without a backup that it cannot reach. */
	if (ra_remains(t, c->peer) && ra_keeps_guest(t, c->peer))
		return LEAVE_END;
	if (may_run && !c->link_up && guest_is_lost(t, c->peer))
		return LEAVE_TAKE_OVER;
	/* Only a remusd that runs can take over, or keep the guest protected. */
	if (may_run && t->s->ticket_leads)
		return LEAVE_REFUSE;
	*why = "it may be the last copy";
	return LEAVE_STAY;
}

enum leave ra_leave(struct turn *t, struct copy c, const char **why_it_stays)
{
	*why_it_stays = NULL;
	if (c.is_guest)
		return guest_leaves(t, &c, why_it_stays);
	if (!c.is_replica || t->call->action != ACTION_STOP || (c.link_up && ra_remains(t, c.peer)))
		return LEAVE_END;
	return replica_leaves(t, &c, why_it_stays);
}
