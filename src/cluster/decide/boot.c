/* SPDX-License-Identifier: GPL-2.0-or-later */
/* boot.c - whether this node may run the guest, by a cold boot or from its checkpoint.  PROMOTION in
 * ocf_remus_vm(7) is the contract. */
#include "last_holder.h"
#include "phases.h"

#define NO_CHECKPOINT "no checkpoint to resume from, and "
#define YES ((struct verdict){ .answer = VERDICT_YES, .why = "" })
#define NO(t, ...) ((struct verdict){ .answer = VERDICT_NO, .why = TEXT(t, __VA_ARGS__) })
#define NOT_YET(t, ...) ((struct verdict){ .answer = VERDICT_WAIT, .why = TEXT(t, __VA_ARGS__) })

/* "the cluster knows alone(alpha) of generation 3, beta none of 2" */
static const char *both_tickets(struct turn *t, node_set owner, const struct claim *newer)
{
	return TEXT(t, "%s knows %s of generation %" PRIu64 ", %s %s of %" PRIu64,
		    owner != 0 ? NAME(t, owner) : "the cluster", ra_ticket_name(t, newer),
		    newer->generation, NAME(t, t->self), ra_ticket_name(t, &t->s->ticket),
		    t->s->ticket.generation);
}

/* No other node reports a copy, and the cluster's ticket can be read into *ticket. */
static struct verdict is_down(struct turn *t, struct claim *ticket)
{
	node_set guest = ra_nodes(t, NODES_WITH_GUEST) & ~t->self;
	node_set replica = ra_nodes(t, NODES_WITH_REPLICA) & ~t->self;

	if (guest != 0)
		return NO(t, "%s runs on %s: pcs resource move brings it here", t->call->vm,
			  NAME(t, guest));
	if (replica != 0)
		return NO(t, "%s holds a checkpoint of %s: promote it there", NAME(t, replica),
			  t->call->vm);
	if (ra_read(t, SOURCE_CLUSTER_TICKET)->cluster_ticket == NULL)
		return NO(
			t,
			NO_CHECKPOINT
			"the cluster's ticket cannot be read: see cibadmin --query; then pcs resource cleanup %s",
			t->call->resource);
	*ticket = *t->facts->cluster_ticket;
	return YES;
}

/* The ticket `none` names no node.  Its holder has the same, unless it has lost its state. */
static bool third_node_had_part(struct turn *t, const struct claim *newest)
{
	if (!ra_has_spare_nodes(t))
		return false;
	if (newest->state != TICKET_NONE)
		return ((newest->holder | newest->backup) & ~(t->self | t->peer)) != 0;
	if (t->peer != 0 && ra_ticket_of(t, t->peer)->generation > 0)
		return !ra_same_ticket(ra_ticket_of(t, t->peer), newest);
	EACH_OF(node, ra_other_nodes(t) & ~t->peer)
		if (ra_ticket_of(t, node)->generation >= newest->generation ||
		    (ra_ticket_of(t, node)->generation == 0 && !ra_is_member(t, node)))
			return true;
	return false;
}

/* These disks have all that the peer's had, or an administrator has chosen them.  remusd has compared
 * them with the peer's only.  It prefers new disks to blank ones, but a ticket shows that the guest
 * has run since. */
static bool disks_outdo_peer(struct turn *t, const struct claim *newest)
{
	return t->s->disks_boot == BOOTS_ONLY_HERE && !t->s->disks_are_new &&
	       !third_node_had_part(t, newest);
}

/* The ticket names only the holder's latest backup, if any.  These may have been one after this node.
 * Witnesses know of each that was called protected, so with them an absent node is not waited for. */
static node_set later_backups(struct turn *t)
{
	node_set found = 0;

	if (!ra_has_spare_nodes(t))
		return 0;
	EACH_OF(node, ra_other_nodes(t) & ~t->peer) {
		const struct claim *its = ra_ticket_of(t, node);

		if (its->generation > 0 ? ra_compare_tickets(its, &t->s->ticket) >= 0 :
					  !ra_uses_witnesses(t) && !ra_is_member(t, node))
			found |= node;
	}
	return found;
}

/* With witnesses, the cluster's ticket is only a copy of theirs (S12). */
static struct verdict tickets_allow(struct turn *t, struct claim *newest)
{
	const struct newest_ticket n = ra_newest_ticket(t, &t->s->ticket, newest);
	const char *vm = t->call->vm;

	*newest = n.ticket;
	if (n.is_leftover)
		return NO(t, LEFTOVER_ADVICE, NAME(t, t->self));
	if (t->s->ticket_allows == ALLOWS_UNKNOWN)
		return NOT_YET(t,
			       NO_CHECKPOINT
			       "no majority of the witnesses responds: see remusctl status %s",
			       vm);
	if (t->call->parameters.cold_boot == COLD_BOOT_ALWAYS)
		return YES;
	if (t->s->ticket_allows == ALLOWS_NOT)
		return NO(
			t,
			NO_CHECKPOINT
			"by the witnesses, another node may have had %s last: see remusctl status %s",
			vm, vm);
	if (ra_why_awaits_peer(t) != NULL)
		return NO(t, NO_CHECKPOINT "it %s", ra_why_awaits_peer(t));
	if (!n.is_behind || disks_outdo_peer(t, newest))
		return YES;
	return NO(t,
		  NO_CHECKPOINT
		  "another node had %s last: %s (cold_boot=always boots it here anyway)",
		  vm, both_tickets(t, n.owner, newest));
}

static struct verdict has_newest_data(struct turn *t, struct claim *newest)
{
	struct verdict v;

	if (t->call->parameters.cold_boot == COLD_BOOT_NEVER)
		return NO(
			t, NO_CHECKPOINT
			"cold_boot=never: boot it by hand, as ocf_remus_vm(7) says, or set cold_boot=when-no-state");
	v = is_down(t, newest);
	if (v.answer == VERDICT_YES)
		v = tickets_allow(t, newest);
	if (v.answer != VERDICT_YES)
		return v;
	if (t->s->disks_boot == BOOTS_LATER)
		return NOT_YET(t, "%s", t->s->disks_boot_why);
	if (t->s->disks_boot == BOOTS_NOT ||
	    (t->s->disks_boot == BOOTS_IF_ALONE &&
	     ((ra_read(t, SOURCE_INSTANCES)->instances | ra_nodes(t, NODES_REPORTING)) & ~t->self)))
		return NO(t, "%s", t->s->disks_boot_why);
	return YES;
}

/* With requires=nothing, Pacemaker starts and promotes while a node is unclean. */
bool ra_is_gone(struct turn *t, node_set node)
{
	return ra_is_surely_stopped(t, node) && !(ra_nodes(t, NODES_UNCLEAN) & node);
}

/* Not if this transition has stopped it, as after a failed start. */
static bool will_report(struct turn *t, node_set node)
{
	const struct transition *plan = &t->m.plan;

	if (node & plan->starts)
		return true;
	return (node & plan->active) &&
	       !((node & plan->stops) && (node & ra_nodes(t, NODES_STOPPED)));
}

/* The witnesses confirm that this node ran the guest alone, so no other node can hold a ticket.  They know
 * nothing of another site, which may have got a geo ticket since this node lost its quorum. */
static bool witnesses_exclude_others(struct turn *t)
{
	return t->s->ticket_leads && t->s->ticket_allows == ALLOWS &&
	       t->s->ticket.state == TICKET_ALONE && t->s->ticket.holder == t->self &&
	       ra_is(t, CLUSTER_CIB_READ) && !ra_is(t, CLUSTER_USES_GEO_TICKETS);
}

/* A node that reports no state may still run the guest.  A report can be late on a busy node. */
static struct verdict silent_nodes_have_no_guest(struct turn *t)
{
	node_set others = ra_other_nodes(t) != 0 ? ra_other_nodes(t) : t->peer;

	EACH_OF(node, others & ~ra_nodes(t, NODES_REPORTING)) {
		if (will_report(t, node) && (!t->s->ticket_leads || ra_is_gone(t, node)))
			return NOT_YET(
				t,
				"%s has not said yet what it holds of %s: try again by pcs resource cleanup %s",
				NAME(t, node), t->call->vm, t->call->resource);
		if (!ra_is_gone(t, node) && (ra_is_member(t, node) || !witnesses_exclude_others(t)))
			return NO(
				t,
				"%s is unreachable, and there is no fencing or no quorum: %s may run there; start it, or fence it",
				NAME(t, node), t->call->vm);
	}
	return YES;
}

/* Where the ticket leads, Pacemaker would promote without quorum or fencing, and the promotion fail. */
struct verdict ra_could_boot(struct turn *t)
{
	struct verdict v = has_newest_data(t, &(struct claim){ 0 });

	if (v.answer != VERDICT_YES || !t->s->ticket_leads)
		return v;
	v = silent_nodes_have_no_guest(t);
	return v.answer == VERDICT_NO ? v : YES;
}

/* With witnesses, remusd's status says this. */
const char *ra_why_lacks_state(struct turn *t)
{
	const struct claim *cluster;

	if (t->s->state != BACKUP_EMPTY || t->s->ticket.generation != 0 || t->s->link_up ||
	    (t->s->disks_boot != BOOTS && t->s->disks_boot != BOOTS_ONLY_HERE) ||
	    ra_uses_witnesses(t) || t->call->parameters.cold_boot != COLD_BOOT_WHEN_NO_STATE ||
	    (ra_nodes(t, NODES_WITH_GUEST) | ra_nodes(t, NODES_WITH_REPLICA)) != 0)
		return NULL;
	cluster = ra_read(t, SOURCE_CLUSTER_TICKET)->cluster_ticket;
	if (cluster == NULL || cluster->holder != t->self || ra_could_boot(t).answer != VERDICT_NO)
		return NULL;
	return TEXT(
		t,
		"%s ran %s last, but has lost its state; if the guest stays down, 'pcs resource "
		"update %s cold_boot=always' boots it, and loses what the disks lack",
		NAME(t, t->self), t->call->vm, t->call->resource);
}

/* remusd sees blank disks there, and only the cluster's ticket says that they had the guest. */
static bool peer_has_lost_state(struct turn *t)
{
	const bool is_left_to_ticket = t->s->disks_boot == BOOTS ||
				       (t->s->disks_boot == BOOTS_ONLY_HERE && t->s->disks_are_new);

	return is_left_to_ticket && t->s->has_disks && !ra_uses_witnesses(t) &&
	       t->call->parameters.cold_boot == COLD_BOOT_WHEN_NO_STATE &&
	       (ra_nodes(t, NODES_REPORTING) & t->peer) &&
	       ra_ticket_of(t, t->peer)->generation == 0;
}

/* The peer ran the guest last, and has forgotten a pair that another node's ticket records. */
static const char *why_peer_is_rolled_back(struct turn *t)
{
	struct newest_ticket n;
	struct claim cluster;

	if (!t->s->has_disks || ra_is_newer(t, FILE_EFFECTIVE, UNINVITED_S) ||
	    is_down(t, &cluster).answer != VERDICT_YES)
		return nullptr;
	n = ra_newest_ticket(t, &t->s->ticket, &cluster);
	if (n.outdoes_holder == 0 || n.ticket.holder != t->peer)
		return nullptr;
	if (n.outdoes_holder != t->self)
		return TEXT(
			t,
			"%s was rolled back, and %s has newer disks: 'crm_resource --ban -r %s -N %s' "
			"gives it an instance",
			NAME(t, t->peer), NAME(t, n.outdoes_holder), t->call->resource,
			NAME(t, t->self));
	if (!n.is_behind || t->s->disks_boot != BOOTS || ra_uses_witnesses(t))
		return nullptr;
	return TEXT(
		t,
		"%s ran %s last, but was rolled back: 'remusctl source %s' on %s boots there, and "
		"loses what the guest wrote on %s alone",
		NAME(t, t->peer), t->call->vm, t->call->vm, NAME(t, t->self), NAME(t, t->peer));
}

/* remusd does not know the other nodes' tickets. */
const char *ra_why_disks_defer(struct turn *t)
{
	const bool conflict = t->s->disks_conflict != nullptr;
	struct newest_ticket n;
	struct claim cluster;

	if (t->s->state != BACKUP_EMPTY || t->s->link_up || t->peer == 0)
		return nullptr;
	if (!conflict && !peer_has_lost_state(t))
		return why_peer_is_rolled_back(t);
	if (is_down(t, &cluster).answer != VERDICT_YES)
		return nullptr;
	n = ra_newest_ticket(t, &t->s->ticket, &cluster);
	if (n.ticket.holder == t->self || !n.is_behind || third_node_had_part(t, &n.ticket))
		return nullptr;
	if (later_backups(t) != 0)
		return TEXT(
			t,
			"%s ran %s last, but its disks cannot be used, and %s may have newer ones than "
			"%s: start it, and try it by 'crm_resource --ban -r %s -N %s'; otherwise "
			"'remusctl source %s' on %s boots there, and loses what its disks lack",
			NAME(t, t->peer), t->call->vm, NAME(t, later_backups(t)), NAME(t, t->self),
			t->call->resource, NAME(t, t->self), t->call->vm, NAME(t, t->self));
	if (conflict)
		return nullptr;
	return TEXT(t,
		    "%s ran %s last, but was reinstalled, and the disks of %s may be older: "
		    "'remusctl source %s' on %s boots there, and loses what they lack",
		    NAME(t, t->peer), t->call->vm, NAME(t, t->self), t->call->vm, NAME(t, t->self));
}

struct verdict ra_may_boot(struct turn *t)
{
	struct claim newest = { 0 };
	struct verdict v = has_newest_data(t, &newest);

	if (v.answer == VERDICT_YES)
		v = silent_nodes_have_no_guest(t);
	v.generation = newest.generation;
	return v;
}

/* The nodes' own tickets do not matter: the cluster loses a ticket only when all nodes lose power, and
 * no checkpoint survives that. */
struct verdict ra_may_activate(struct turn *t, bool waits_for_cib)
{
	const struct claim *cluster;

	/* After a cleanup, Pacemaker may promote this node before it has probed the guest's. */
	if (!ra_uses_witnesses(t) &&
	    (!ra_is(t, CLUSTER_CIB_READ) || (ra_nodes(t, NODES_MAYBE_PROMOTED) & t->peer))) {
		if (waits_for_cib && !ra_is(t, CLUSTER_CIB_READ))
			return NOT_YET(t, "the CIB cannot be read: see cibadmin --query");
		if (ra_nodes(t, NODES_WITH_GUEST) & t->peer)
			return NO(t, "%s still runs %s; pcs resource cleanup %s", NAME(t, t->peer),
				  t->call->vm, t->call->resource);
	}
	/* With requires=nothing or requires=quorum, a promotion does not wait for the fencing. */
	if (ra_peer_may_write(t) && ra_read(t, SOURCE_OPTIONS)->option[OPTION_REQUIRES].differs &&
	    !ra_is_fenced(t, t->peer))
		return NOT_YET(t, "%s has not been fenced: see pcs status", NAME(t, t->peer));
	/* A silent cluster is no reason to discard a checkpoint that this node's ticket allows. */
	cluster = ra_read(t, SOURCE_CLUSTER_TICKET)->cluster_ticket;
	if (cluster == NULL || !ra_is_behind(t, &t->s->ticket, cluster))
		return YES;
	return NO(t, "the checkpoint here is stale: %s; start the node that ran the VM last",
		  both_tickets(t, 0, cluster));
}

struct verdict ra_may_offer(struct turn *t, const struct claim *own)
{
	struct claim cluster = { 0 };
	struct verdict v = is_down(t, &cluster);
	struct newest_ticket n;

	if (v.answer != VERDICT_YES)
		return v;
	n = ra_newest_ticket(t, own, &cluster);
	if (!n.has_run && ra_config(t, CONFIG_FILE)->source != t->self)
		return NO(t, "%s has never run, and %s is not its source", t->call->vm,
			  NAME(t, t->self));
	if (n.is_behind || (n.has_run && own->generation == 0))
		return NO(t, "another node had %s last", t->call->vm);
	return YES;
}
