/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tickets.c - which ticket is the newest, and the cluster's copy of it. */
#include "phases.h"

const char *ra_ticket_name(const struct turn *t, const struct claim *ticket)
{
	if (ticket->state == TICKET_PROTECTED)
		return TEXT(t, "protected(%s,%s)", NAME(t, ticket->holder),
			    NAME(t, ticket->backup));
	return ticket->state == TICKET_ALONE ? TEXT(t, "alone(%s)", NAME(t, ticket->holder)) :
					       "none";
}

const char *ra_ticket_text(const struct turn *t, const struct claim *ticket)
{
	return TEXT(t, "%" PRIu64 " %s", ticket->generation, ra_ticket_name(t, ticket));
}

bool ra_is_alone(const struct turn *t)
{
	return t->s->ticket.state == TICKET_ALONE && t->s->ticket.holder == t->self;
}

struct claim ra_alone(const struct turn *t, node_set node)
{
	return (struct claim){ t->s->ticket.generation, TICKET_ALONE, node, 0 };
}

int ra_compare_tickets(const struct claim *a, const struct claim *b)
{
	static const int rank[] = { [TICKET_PROTECTED] = 0, [TICKET_NONE] = 1, [TICKET_ALONE] = 2 };

	if (a->generation != b->generation)
		return a->generation < b->generation ? -1 : 1;
	return rank[a->state] - rank[b->state];
}

bool ra_same_ticket(const struct claim *a, const struct claim *b)
{
	return ra_compare_tickets(a, b) == 0 && a->holder == b->holder && a->backup == b->backup;
}

bool ra_is_behind(node_set self, const struct claim *own, const struct claim *told)
{
	if (told->state != TICKET_ALONE || own->generation > told->generation)
		return ra_compare_tickets(own, told) < 0;
	/* A backup may know the holder's ticket and still lack its data.  The holder itself is behind
	 * only if it has lost its own ticket, and with it what it had. */
	return told->holder != self || (own->generation == 0 && told->generation > 1);
}

bool ra_is_behind_cluster(struct turn *t)
{
	const struct claim *cluster = ra_read(t, SOURCE_CLUSTER_TICKET)->cluster_ticket;
	const struct claim *own = ra_read(t, SOURCE_STORED_TICKET)->stored_ticket;

	return cluster != NULL && own != NULL && own->generation > 0 &&
	       ra_is_behind(t->self, own, cluster);
}

/* The cluster gets `none` when the guest has ended, after every `alone` of that generation. */
static bool has_missed(const struct claim *cluster, const struct claim *ticket)
{
	return cluster->state == TICKET_NONE ? ticket->generation > cluster->generation :
					       ra_compare_tickets(ticket, cluster) > 0;
}

/* Pacemaker confirms a change of its configuration before it writes it to disk (daemons/based/based_io.c,
 * 2.1.5 to 3.0).  After a power failure of all nodes, only a node's own ticket may tell of the last
 * takeover.  Of two holders in one generation neither may boot: an administrator decides. */
node_set ra_newest_ticket(struct turn *t, const struct claim *own, struct claim *ticket)
{
	const struct claim cluster = *ticket, *of = ra_read(t, SOURCE_NODE_TICKETS)->node_ticket;
	node_set owner = has_missed(&cluster, own) ? t->self : 0;

	if (owner != 0)
		*ticket = *own;
	for (node_set node = 1; node != 0; node <<= 1, of++)
		if (node != t->self && has_missed(&cluster, of) &&
		    (ra_compare_tickets(of, ticket) > 0 ||
		     (ra_compare_tickets(of, ticket) == 0 && ra_is_behind(t->self, own, of)))) {
			*ticket = *of;
			owner = node;
		}
	return owner;
}

/* A preserved copy is valid only with that peer. */
node_set ra_peer_by_ticket(struct turn *t)
{
	const struct claim *own = ra_read(t, SOURCE_STORED_TICKET)->stored_ticket;
	node_set pair = own != NULL ? own->holder | own->backup : 0;

	return pair & t->self ? pair & ~t->self : 0;
}

const char *ra_why_not_leading(struct turn *t)
{
	const struct claim *cluster;

	if (t->s->ticket.state != TICKET_PROTECTED || ra_uses_witnesses(t))
		return NULL;
	if (!ra_is(t, CLUSTER_CIB_READ))
		return "the CIB cannot be read";
	/* A value that is no ticket was not written by the peer. */
	cluster = ra_read(t, SOURCE_CLUSTER_TICKET)->cluster_ticket;
	if (cluster != NULL && cluster->state == TICKET_ALONE &&
	    ra_is_behind(t->self, &t->s->ticket, cluster))
		return TEXT(t, "%s has taken over", NAME(t, cluster->holder));
	return NULL;
}

static void note_ticket(struct turn *t)
{
	t->r.told.ticket = t->arg.ticket;
}

void ra_record_ticket(struct turn *t)
{
	if (ra_same_ticket(&t->arg.ticket, &t->r.told.ticket))
		SUCCEED(t);
	else
		STEP(t, STEP_RECORD_TICKET, .text = ra_ticket_text(t, &t->arg.ticket));
	AND_THEN(t, note_ticket, .ticket = t->arg.ticket);
}

/* Until the partition has a DC, the CIB still shows a lost node as online. */
static bool misses_a_node(struct turn *t)
{
	node_set expected = ra_nodes(t, NODES_ONLINE) | ra_nodes(t, NODES_UNCLEAN) | t->self;

	return !ra_is(t, CLUSTER_STATUS_READ) || (expected & ~ra_nodes(t, NODES_MEMBER));
}

/* Both sides of a split may have quorum then, and either may win the race to fence the other. */
bool ra_may_race(struct turn *t)
{
	return !ra_is(t, CLUSTER_NEVER_FENCES) &&
	       (__builtin_popcountll(ra_nodes(t, NODES_CONFIGURED)) == 2 ||
		ra_is(t, CLUSTER_IGNORES_QUORUM));
}

/* From the CIB that was read before the record, so a failover from a fenced node costs no query. */
node_set ra_rivals(struct turn *t)
{
	return ra_may_race(t) ? (ra_nodes(t, NODES_JOINED) | ra_nodes(t, NODES_LOST)) & ~t->self :
				0;
}

/* A change of the CIB waits while corosync forms a new membership, and then succeeds in the smaller
 * partition too.  When the partitions merge, the other one's configuration may win. */
void ra_check_record(struct turn *t)
{
	node_set cut_off = t->arg.nodes != 0 ? t->arg.nodes & ~ra_nodes(t, NODES_MEMBER) : 0;

	if (cut_off != 0 && misses_a_node(t))
		DECLINE(t, TEXT(t, "%s may not have the ticket, and may still fence %s",
				NAME(t, cut_off), NAME(t, t->self)));
	else if (t->arg.nodes != 0 || ra_is(t, CLUSTER_HAS_QUORUM) || !misses_a_node(t) ||
		 ra_is(t, CLUSTER_IGNORES_QUORUM))
		SUCCEED(t);
	else
		DECLINE(t, TEXT(t, "%s has lost quorum, so the other nodes may not have its ticket",
				NAME(t, t->self)));
}

/*
 * ---- a node that has been away ----
 *
 * A node that returns without its peer has a CIB and a ticket from before it left.  The peer may have
 * fenced it, and run alone.  The attribute `met` says that a node has caught up since; Pacemaker removes
 * it when that node leaves.  From then on, ra_check_record() keeps the peer from going on unnoticed.
 */

static bool disks_follow_cib(struct turn *t)
{
	return !ra_uses_witnesses(t) && !ra_has_spare_nodes(t) &&
	       !ra_config(t, CONFIG_RUNNING)->shares_disks;
}

void ra_note_link(struct turn *t)
{
	if (t->s->link_up && t->s->has_disks && disks_follow_cib(t))
		TELL(t, TOPIC_MET, "true");
}

/* Of two nodes that join, the one that is probed later knows of both. */
void ra_note_meeting(struct turn *t, const struct claim *own)
{
	node_set peer = disks_follow_cib(t) ? ra_other_nodes(t) & ra_nodes(t, NODES_JOINED) : 0;
	const struct claim *cluster, *theirs;

	if (peer == 0 || (cluster = ra_read(t, SOURCE_CLUSTER_TICKET)->cluster_ticket) == NULL)
		return;
	theirs = &ra_read(t, SOURCE_NODE_TICKETS)->node_ticket[__builtin_ctzll(peer)];
	if (own->generation > 0 && !has_missed(cluster, own))
		STEP(t, STEP_TELL, .topic = TOPIC_MET, .text = "true", .nodes = peer);
	if (theirs->generation > 0 && !has_missed(cluster, theirs))
		TELL(t, TOPIC_MET, "true");
}

/* A reinstalled peer has joined without the ticket that it may have had.  If it has an instance, the two
 * remusd compare their disks instead (boot_choice.h). */
static bool peer_can_tell(struct turn *t)
{
	if (!(ra_nodes(t, NODES_JOINED) & t->peer))
		return false;
	return (ra_nodes(t, NODES_REPORTING) & t->peer) ||
	       ra_read(t, SOURCE_NODE_TICKETS)->node_ticket[__builtin_ctzll(t->peer)].generation >
		       0;
}

/* Under another ticket than protected(), the peer could not have booted without this node either. */
const char *ra_why_awaits_peer(struct turn *t)
{
	struct claim newest;

	if (t->s->state != BACKUP_EMPTY || !t->s->has_disks || !disks_follow_cib(t) ||
	    t->call->parameters.cold_boot != COLD_BOOT_WHEN_NO_STATE || !ra_may_race(t) ||
	    peer_can_tell(t) || ra_read(t, SOURCE_CLUSTER_TICKET)->cluster_ticket == NULL)
		return NULL;
	newest = *t->facts->cluster_ticket;
	ra_newest_ticket(t, &t->s->ticket, &newest);
	if (newest.state != TICKET_PROTECTED || (ra_nodes(t, NODES_MET) & t->self))
		return NULL;
	return TEXT(
		t,
		"waits for %s, which may have run %s while %s was away; only if it is lost for good, "
		"'pcs resource update %s cold_boot=always' boots here, and loses what it wrote",
		NAME(t, t->peer), t->call->vm, NAME(t, t->self), t->call->resource);
}
