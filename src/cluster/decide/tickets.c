/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tickets.c - asks last_holder.h which ticket is the newest, and keeps the cluster's copy of it. */
#include "last_holder.h"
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

static struct ticket named(const struct turn *t, const struct claim *c)
{
	return ticket_make(c->generation, c->state, NAME(t, c->holder), NAME(t, c->backup));
}

#define NAMELESS(c) (&(struct ticket){ .generation = (c)->generation, .state = (c)->state })

int ra_compare_tickets(const struct claim *a, const struct claim *b)
{
	return ticket_cmp(NAMELESS(a), NAMELESS(b));
}

bool ra_same_ticket(const struct claim *a, const struct claim *b)
{
	return ra_compare_tickets(a, b) == 0 && a->holder == b->holder && a->backup == b->backup;
}

/* `of` is NULL, or has the nodes' tickets by their bits. */
static struct newest_ticket judge(const struct turn *t, const struct claim *own,
				  const struct claim *cluster, const struct claim *of)
{
	struct holder_facts f = { .has_cluster = true, .of_cluster = named(t, cluster) };
	struct newest_ticket n = { .ticket = *cluster };
	const struct claim *claim[VM_NODES_MAX] = { own };
	node_set node[VM_NODES_MAX] = { t->self };
	struct last_holder last;

	f.nodes = 1;
	for (node_set other = 1; of != nullptr && other != 0; other <<= 1, of++)
		if (other != t->self && of->generation != 0 && f.nodes != VM_NODES_MAX) {
			claim[f.nodes] = of;
			node[f.nodes++] = other;
		}
	for (unsigned int i = 0; i < f.nodes; i++)
		f.node[i] = (struct node_ticket){ .name = NAME(t, node[i]),
						  .answers = true,
						  .ticket = named(t, claim[i]) };
	last = last_holder_judge(&f);
	for (unsigned int i = 0; i < f.nodes; i++)
		if (last.known_by == f.node[i].name)
			n = (struct newest_ticket){ .ticket = *claim[i], .owner = node[i] };
	for (unsigned int i = 0; i < f.nodes; i++)
		if (last.outdoes_holder == f.node[i].name)
			n.outdoes_holder = node[i];
	n.has_run = last.generation != 0;
	n.is_behind = last_holder_excludes_self(&last, &f.node[0]);
	n.is_leftover = last.self_is_leftover;
	return n;
}

const struct claim *ra_ticket_of(struct turn *t, node_set node)
{
	return &ra_read(t, SOURCE_NODE_TICKETS)->node_ticket[__builtin_ctzll(node)];
}

uint64_t ra_pair_generation(struct turn *t, node_set node)
{
	const struct claim *its = ra_ticket_of(t, node);
	const bool is_pair = (its->holder | its->backup) == (node | t->self) && its->backup != 0;

	return is_pair && ra_compare_tickets(its, &t->s->ticket) >= 0 ? its->generation : 0;
}

struct newest_ticket ra_newest_ticket(struct turn *t, const struct claim *own,
				      const struct claim *cluster)
{
	return judge(t, own, cluster, ra_read(t, SOURCE_NODE_TICKETS)->node_ticket);
}

bool ra_is_behind(const struct turn *t, const struct claim *own, const struct claim *cluster)
{
	const struct newest_ticket n = judge(t, own, cluster, nullptr);

	return n.is_behind && n.owner == 0;
}

bool ra_is_behind_cluster(struct turn *t)
{
	const struct claim *cluster = ra_read(t, SOURCE_CLUSTER_TICKET)->cluster_ticket;
	const struct claim *own = ra_read(t, SOURCE_STORED_TICKET)->stored_ticket;

	return cluster != NULL && own != NULL && own->generation > 0 &&
	       ra_is_behind(t, own, cluster);
}

static bool has_missed(const struct claim *cluster, const struct claim *ticket)
{
	return last_holder_is_news(NAMELESS(ticket), NAMELESS(cluster));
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
	    ra_is_behind(t, &t->s->ticket, cluster))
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
 *
 * With more nodes, a majority has the ticket, but may all lose power before they have stored it.
 */

static bool disks_follow_cib(struct turn *t)
{
	return !ra_uses_witnesses(t) && !ra_config(t, CONFIG_RUNNING)->shares_disks;
}

void ra_note_link(struct turn *t)
{
	if (t->s->link_up && t->s->has_disks && disks_follow_cib(t))
		TELL(t, TOPIC_MET, "true");
}

/* Of two nodes that join, the one that is probed later knows of both. */
void ra_note_meeting(struct turn *t, const struct claim *own)
{
	node_set peer = disks_follow_cib(t) && !ra_has_spare_nodes(t) ?
				ra_other_nodes(t) & ra_nodes(t, NODES_JOINED) :
				0;
	const struct claim *cluster, *theirs;

	if (peer == 0 || (cluster = ra_read(t, SOURCE_CLUSTER_TICKET)->cluster_ticket) == NULL)
		return;
	theirs = ra_ticket_of(t, peer);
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
	return (ra_nodes(t, NODES_REPORTING) & t->peer) || ra_ticket_of(t, t->peer)->generation > 0;
}

/* It has told its ticket then, if it has one.  A promotion does not wait for that probe (notify.c). */
static bool has_been_probed(struct turn *t, node_set node)
{
	return node & (ra_nodes(t, NODES_REPORTING) | ra_nodes(t, NODES_STOPPED) |
		       ra_nodes(t, NODES_NOT_INSTALLED));
}

/* Under another ticket than protected(), the peer could not have booted without this node either. */
const char *ra_why_awaits_peer(struct turn *t)
{
	struct claim newest;
	node_set partner = t->peer;

	if (t->s->state != BACKUP_EMPTY || !t->s->has_disks || !disks_follow_cib(t) ||
	    t->call->parameters.cold_boot != COLD_BOOT_WHEN_NO_STATE ||
	    (!ra_has_spare_nodes(t) && (!ra_may_race(t) || peer_can_tell(t))) ||
	    ra_read(t, SOURCE_CLUSTER_TICKET)->cluster_ticket == NULL)
		return NULL;
	newest = ra_newest_ticket(t, &t->s->ticket, t->facts->cluster_ticket).ticket;
	if (newest.state != TICKET_PROTECTED || (ra_nodes(t, NODES_MET) & t->self))
		return NULL;
	if (ra_has_spare_nodes(t)) {
		const node_set pair = newest.holder | newest.backup;

		partner = pair & ~t->self;
		if (!(pair & t->self) || has_been_probed(t, partner))
			return NULL;
	}
	return TEXT(
		t,
		"waits for %s, which may have run %s while %s was away; only if it is lost for good, "
		"'pcs resource update %s cold_boot=always' boots here, and loses what it wrote",
		NAME(t, partner), t->call->vm, NAME(t, t->self), t->call->resource);
}
