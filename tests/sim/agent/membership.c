/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * membership.c - hosts boot and die, and corosync forms partitions of those that reach each other.
 *
 * Until corosync has noticed the loss of a member, no message passes in its partition.  Partitions
 * that merge go on with the configuration of the highest epoch.  Two nodes have two_node.  That
 * implies wait_for_all.
 */
#include <string.h>

#include "cluster_world.h"

#define TOKEN_MS 3000
#define CONSENSUS_MS 3600
#define DC_DEADTIME_MS (20 * SECOND)
#define WATCHDOG_MS (5 * SECOND)

struct partition *here;

bool sends(enum network net, const struct node *from, const struct node *to)
{
	if (from == to)
		return from->up;
	return from->up && to->up && from->frozen_ms == 0 && to->frozen_ms == 0 &&
	       from->side[net] == to->side[net] && (to->drops[net] & node_bit(from)) == 0;
}

bool connects(enum network net, const struct node *a, const struct node *b)
{
	return sends(net, a, b) && sends(net, b, a);
}

static size_t count(unsigned int set)
{
	return (size_t)__builtin_popcount(set);
}

/* Of lone nodes not the one that has just booted.  Its CIB may lack the last ticket, and would win the
 * merge after some changes: a limit in remus-safety(7). */
struct partition *largest_partition(void)
{
	const struct node *best = NULL;

	EACH_NODE(n)
		if (n->part != NULL &&
		    (best == NULL || count(n->part->members) > count(best->part->members) ||
		     (count(best->part->members) == 1 && n->booted_ms < best->booted_ms)))
			best = n;
	return best != NULL ? best->part : NULL;
}

bool is_member(const struct node *n)
{
	return (here->members & node_bit(n)) != 0;
}

bool has_quorum(void)
{
	bool may_vote = world.nodes > 2;

	EACH_NODE(n)
		may_vote |= is_member(n) && n->has_seen_all;
	return may_vote && !world.quorum_lost &&
	       (world.nodes == 2 || 2 * count(here->members) > world.nodes);
}

static unsigned int ring_of(const struct node *n)
{
	unsigned int set = 0;

	EACH_NODE(other)
		if (other->part != NULL && connects(RING, n, other))
			set |= node_bit(other);
	return set;
}

bool is_heard(const void *node)
{
	const struct node *n = node;

	return n->part != NULL && (n->part->members & ~ring_of(n)) == 0;
}

/* ---- new partitions ---- */

static void note_history(struct partition *p, const struct node *n)
{
	EACH_VM(v)
		memcpy(p->history[v - world.vm][n - world.node], v->on[n - world.node].history,
		       sizeof(p->history[0][0]));
	memcpy(p->plain[n - world.node], n->plain, sizeof(n->plain));
}

/* A DC stays in office; of several the oldest. */
static struct node *elect(unsigned int ring)
{
	struct node *dc = NULL;

	EACH_NODE(n)
		if ((ring & node_bit(n)) != 0 && (dc == NULL || n->booted_ms < dc->booted_ms))
			dc = n;
	return dc;
}

/* A node that has just booted knows nothing of the others. */
static bool knows_better(const struct partition *p, const struct partition *than)
{
	if (p->configuration.epoch != than->configuration.epoch)
		return p->configuration.epoch > than->configuration.epoch;
	return p->transition > than->transition;
}

static void inherit(struct partition *next, const struct node *dc)
{
	const struct partition *best = dc->part;

	next->members = ring_of(dc);
	EACH_NODE(n)
		if ((next->members & node_bit(n)) != 0 && knows_better(n->part, best))
			best = n->part;
	cib_copy(&next->configuration, &best->configuration);
	next->clean = best->clean & ~next->members;
	memcpy(next->history, best->history, sizeof(next->history));
	memcpy(next->plain, best->plain, sizeof(next->plain));
	EACH_NODE(n)
		if (n->part == best)
			note_history(next, n);
}

static void take_office(struct node *dc, const struct partition *next)
{
	bool stays = dc->part == &dc->own && dc->own.transition != 0;

	here = &dc->own;
	xmlFreeDoc(here->configuration.xml);
	here->configuration = next->configuration;
	here->members = next->members;
	here->clean = next->clean;
	memcpy(here->history, next->history, sizeof(here->history));
	memcpy(here->plain, next->plain, sizeof(here->plain));
	tell("the partition %x has the DC %s", here->members, dc->name);
	counts->partitions++;
	EACH_NODE(n) {
		if (!is_member(n)) {
			controller_lost(n);
			continue;
		}
		if (n != dc || !stays)
			controller_end(&n->own);
		n->part = here;
		n->heard_fencers &= here->members;
		n->has_seen_all |= count(here->members) == world.nodes;
	}
	if (!stays)
		controller_begin(dc, draw(50, SECOND));
	controller_abort();
}

static bool is_formed(const struct node *n)
{
	return n->part == NULL || n->part->members == ring_of(n);
}

/* All inherit before any changes, for two may inherit from one. */
static void reform(void)
{
	static struct partition next[NODES_MAX];

	memset(next, 0, sizeof(next));
	EACH_NODE(n)
		EACH_NODE(other)
			if (n->part != NULL &&
			    (ring_of(n) & ~n->part->members & node_bit(other)) != 0)
				n->joins[other - world.node]++;
	EACH_NODE(n)
		if (!is_formed(n) && next[elect(ring_of(n)) - world.node].members == 0)
			inherit(&next[elect(ring_of(n)) - world.node], elect(ring_of(n)));
	EACH_NODE(n)
		if (next[n - world.node].members != 0)
			take_office(n, &next[n - world.node]);
	world.reforms_ms = 0;
}

/* ---- power ---- */

/* A host takes longer to boot than corosync takes to miss it. */
void node_boot(struct node *n)
{
	EACH_NODE(other)
		if (other->part != NULL && (other->part->members & node_bit(n)) != 0)
			return;
	if (n->up || n == world.absent)
		return;
	tell("%s boots", n->name);
	n->up = true;
	n->booted_ms = world.now_ms;
	witness_start(n);
	if (n >= world.node + world.nodes)
		return;
	n->leaving = n->has_seen_all = n->had_quorum = false;
	n->attributes = n->resets_ms = 0;
	EACH_VM(v)
		memset(instance_of(v->name, n)->history, 0, sizeof(v->on[0].history));
	n->part = &n->own;
	n->own.members = node_bit(n);
	n->own.clean = 0;
	memset(n->own.history, 0, sizeof(n->own.history));
	memset(n->own.plain, 0, sizeof(n->own.plain));
	memset(n->plain, 0, sizeof(n->plain));
	memset(n->veto, 0, sizeof(n->veto));
	memset(n->joins, 0, sizeof(n->joins));
	cib_copy(&n->own.configuration, &n->on_disk);
	controller_begin(n, DC_DEADTIME_MS);
}

static void end_programs(struct node *n, enum cause cause)
{
	if (n->part == NULL)
		return;
	note_history(n->part, n);
	controller_end(&n->own);
	n->part = NULL;
	for (struct task *t = task_next(NULL); t != NULL; t = task_next(t))
		t->killed |= t->node == n;
	for (size_t k = n->files; k-- > 0;)
		if (!begins(n->file[k].path, "/etc/"))
			file_remove(n, n->file[k].path);
	EACH_VM(v) {
		struct instance *i = instance_of(v->name, n);

		i->running = NULL;
		remusd_end(i, cause);
	}
}

void node_power_off(struct node *n, enum cause cause)
{
	if (!n->up)
		return;
	tell("%s is off", n->name);
	n->up = false;
	n->frozen_ms = 0;
	witness_kill(n);
	end_programs(n, cause);
}

void node_is_clean(struct node *n)
{
	here->clean |= node_bit(n);
	memset(here->plain[n - world.node], 0, sizeof(here->plain[0]));
	EACH_VM(v)
		memset(here->history[v - world.vm][n - world.node], 0, sizeof(here->history[0][0]));
}

static void leave(struct task *t)
{
	struct node *n = node_named(t->argv.word[0]);

	if (!is_heard(n))
		return;
	here = n->part;
	cib_copy(&n->on_disk, &here->configuration);
	end_programs(n, BY_SHUTDOWN);
	node_is_clean(n);
	reform();
	witness_stop(t, n);
	if (n->part == NULL)
		node_power_off(n, BY_SHUTDOWN);
}

void node_leaves(struct node *n)
{
	words_add(&task_new(leave, NULL, NULL)->argv, "%s", n->name);
}

/* ---- time ---- */

/* True once, when `holds` has been true for so long. */
static bool lasts(bool holds, uint64_t *until_ms, uint64_t low_ms, uint64_t high_ms)
{
	bool is_over = holds && *until_ms != 0 && world.now_ms >= *until_ms;

	if (!holds || is_over)
		*until_ms = 0;
	else if (*until_ms == 0)
		*until_ms = world.now_ms + draw(low_ms, high_ms);
	return is_over;
}

void membership_tick(void)
{
	bool formed = true, heard = true;

	EACH_NODE(n) {
		here = n->part;
		if (here == NULL)
			continue;
		formed &= is_formed(n);
		heard &= is_heard(n);
		if (lasts(n->on_disk.epoch != here->configuration.epoch, &n->saves_ms, 1,
			  2 * SECOND))
			cib_copy(&n->on_disk, &here->configuration);
		n->had_quorum |= has_quorum();
		if (lasts(world.sbd && n->had_quorum && !has_quorum(), &n->resets_ms, WATCHDOG_MS,
			  WATCHDOG_MS)) {
			oracle_fault(n, AGE_WITNESSES_MS);
			node_power_off(n, BY_WATCHDOG);
		}
	}
	if (lasts(!formed, &world.reforms_ms, heard ? 200 : TOKEN_MS,
		  heard ? 2 * SECOND : TOKEN_MS + CONSENSUS_MS))
		reform();
}
