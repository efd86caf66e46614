/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * oracle.c - what must hold at every moment.  course.c judges the end of a schedule.
 *
 *  - The last current copy of a VM ends only by a fault or by an order, and no guest boots while
 *    such a copy exists.  A copy is current if it has all that clients have seen.
 *  - Clients see only a current guest.  That excludes a second guest and a stale replica alike.
 *  - A guest boots and serves only from disks with every acknowledged write, unless an
 *    administrator has accepted the loss.  A protected guest's backup has them too.
 *  - The death of a primary whose status says "protected" is survived.
 *  - Under gentle faults the guest keeps serving.
 *  - Without a fault, a stop or demotion waits only while a guest shuts down.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster_world.h"

/* A fault is known to the cluster after this time at the latest. */
#define NOTICE_MS (8 * SECOND)
#define SILENCE_MS (15 * SECOND)
#define IDLE_MS (10 * SECOND)
/* Pacemaker starts an instance, and the slowest sync ends, in so much of a veto's time. */
#define BACKUP_MS (90 * SECOND)

static bool is_ending(const struct instance *i)
{
	return is(i->running, "stop") || is(i->running, "demote");
}

static bool may_end(const struct instance *i)
{
	return i->vm->disabled || i->is_ordered;
}

static bool is_current(const struct instance *i, const struct copy *c)
{
	bool takes_over = i->d.activating || (c == &i->kept && is(i->ticket.holder, i->node->name));

	if (c->kind == REPLICA && !takes_over &&
	    (i->ticket.state != TICKET_PROTECTED || !is(i->ticket.backup, i->node->name)))
		return false;
	return c->kind != NO_COPY && c->seen == i->vm->seen;
}

static const struct instance *find_copy(struct sim_vm *v)
{
	EACH_INSTANCE(i, v)
		if (is_current(i, &i->d.copy) || (is_kept(i) && is_current(i, &i->kept)))
			return i;
	return NULL;
}

bool has_all_writes(const struct instance *i)
{
	uint64_t region[REGIONS];

	images_read(i, region);
	return memcmp(region, i->vm->region, sizeof(region)) == 0;
}

bool any_node_has(struct sim_vm *v, bool all_writes, const struct node *except)
{
	EACH_INSTANCE(i, v)
		if (i->node != except && images_are_usable(i) && (!all_writes || has_all_writes(i)))
			return true;
	return false;
}

void oracle_host_forgot(void)
{
	world.meddled = true;
	EACH_VM(v)
		v->destroyed |= !any_node_has(v, true, NULL);
}

/* ---- what a node could know before it boots ---- */

static uint64_t last_write(const struct instance *i)
{
	uint64_t region[REGIONS], last = 0;

	images_read(i, region);
	for (size_t k = 0; k < REGIONS; k++)
		last = max_u64(last, region[k]);
	return last;
}

/* The nodes' record of each other lags by one exchange, which the model has each second.  A guest
 * writes once in a tick. */
static bool is_visibly_older(const struct instance *i, const struct instance *than)
{
	return images_are_usable(than) && last_write(than) > last_write(i) + 2 * SECOND / TICK_MS;
}

/* Its remusd could answer: a host that has not joined the cluster yet has none. */
static bool reaches(const struct instance *i, const struct instance *other)
{
	return connects(RING, i->node, other->node) &&
	       connects(REPLICATION, i->node, other->node) && drives_work(other->node) &&
	       !other->node->leaving && other->node->part == i->node->part;
}

static struct ticket clusters_ticket(const struct instance *i)
{
	const char *text = i->node->part->configuration.ticket[i->vm - world.vm];
	char *state, holder[2] = "", backup[2] = "";
	const uint64_t generation = strtoull(text, &state, 10);

	if (sscanf(state, " alone(%1s", holder) == 1)
		return ticket_make(generation, TICKET_ALONE, holder, "");
	if (sscanf(state, " protected(%1s,%1s", holder, backup) == 2)
		return ticket_make(generation, TICKET_PROTECTED, holder, backup);
	return ticket_make(generation, TICKET_NONE, "", "");
}

static struct ticket newest_in_reach(const struct instance *i)
{
	struct ticket newest = clusters_ticket(i);

	EACH_INSTANCE(other, i->vm)
		if (reaches(i, other) && ticket_cmp(&other->ticket, &newest) > 0)
			newest = other->ticket;
	for (const struct node *n = world.node; n < world.node + world.hosts; n++) {
		const struct ticket *t = witness_ticket_for(i, n);

		if (t != nullptr && ticket_cmp(t, &newest) > 0)
			newest = *t;
	}
	return newest;
}

/*
 * A ticket is decided before its holder stores it, and a holder may die before its guest writes.  So a
 * holder that is one move behind, or has no newer disks than its backup, need not have been rolled back.
 */
static bool could_know_of_loss(const struct instance *i)
{
	const struct ticket newest = newest_in_reach(i);
	const struct instance *holder;

	EACH_INSTANCE(other, i->vm)
		if (reaches(i, other) && is_visibly_older(i, other))
			return true;
	if (newest.state == TICKET_NONE)
		return false;
	if (is(newest.holder, i->node->name) || is(newest.backup, i->node->name))
		return newest.generation > i->ticket.generation + 1;
	holder = instance_of(i->vm->name, node_named(newest.holder));
	return !reaches(i, holder) || !images_are_usable(holder) || is_visibly_older(holder, i);
}

/* A boot replaces those tickets, so the last look is before its beginning. */
static void watch_evidence(struct sim_vm *v)
{
	EACH_INSTANCE(i, v)
		if (world.rolled_back && i->d.pid != 0 && !runs(i) && !i->d.asks &&
		    !is(i->running, "promote"))
			i->loss_shows = could_know_of_loss(i);
}

/* Reinstalled hosts alone, with a cluster that was configured anew, cannot tell this from a first boot. */
static bool nobody_remembers(struct sim_vm *v)
{
	EACH_INSTANCE(i, v)
		if (i->node->up && (!i->node->is_new || i->ticket.generation > 1))
			return false;
	return true;
}

static bool rollback_is_unseen(const struct instance *booting)
{
	return world.rolled_back && !booting->loss_shows && images_are_usable(booting);
}

/* ---- guests ---- */

/* The disks that a guest uses are the truth from here on. */
static void judge_disks(struct instance *i, const char *verb)
{
	struct sim_vm *v = i->vm;

	if (has_all_writes(i))
		return;
	if (v->may_lose_writes)
		counts->ordered_loss++;
	else if (!runs(i) && v->destroyed && rollback_is_unseen(i))
		counts->destroyed++;
	else if (!runs(i) && (rollback_is_unseen(i) || nobody_remembers(v)))
		counts->unseen_rollback++;
	else
		violate("lost: %s %s on %s without acknowledged writes", v->name, verb,
			i->node->name);
	images_read(i, v->region);
}

void oracle_boots(struct instance *i)
{
	const struct instance *other = find_copy(i->vm);

	if (other != NULL && i->vm->lives && !may_end(other)) {
		/* No status shows a copy that is preserved on a node without an instance. */
		if (i->vm->may_lose_writes && other->d.pid == 0)
			counts->ordered_loss++;
		else
			violate("ended: %s boots on %s, although %s has a copy", i->vm->name,
				i->node->name, other->node->name);
	}
	judge_disks(i, "boots");
	i->has_foreign_data = false;
	i->d.copy.seen = ++i->vm->seen;
}

void oracle_sees(struct instance *i, struct instance *backup)
{
	struct sim_vm *v = i->vm;
	/* Most writes go to one region, so the others stay as they are for long. */
	unsigned int region = pick(12) == 0 ? (unsigned int)pick(REGIONS) : 0;

	if (i->d.copy.seen != v->seen && !v->may_lose_writes)
		violate("twice: clients see %s on %s, although it has gone on elsewhere", v->name,
			i->node->name);
	judge_disks(i, "serves");
	if (backup != NULL && !has_all_writes(backup))
		violate("unprotected: the disks of %s on its backup %s lack acknowledged writes",
			v->name, backup->node->name);
	i->d.copy.seen = v->region[region] = ++v->seen;
	images_write(i, backup, region, v->seen);
	if (backup != NULL)
		backup->d.copy.seen = v->seen;
	v->lives = true;
	v->may_lose_writes = v->destroyed = false;
	v->served_ms = world.now_ms;
	v->promised_ms = 0;
}

/* The count of what excuses the end of the last copy; NULL: nothing does. */
static uint64_t *excuse(const struct instance *i, enum cause cause)
{
	if (cause == BY_WATCHDOG)
		return &counts->watchdog;
	if (world.gentle)
		return NULL;
	if (cause == BY_LATE_FENCING)
		return i->vm->backable_ms < BACKUP_MS ? &counts->veto_over : NULL;
	if (cause == BY_OVERTAKEN_FENCING)
		return &counts->overtaken;
	if (cause == BY_FENCING && !world.witnesses)
		return &counts->unguarded;
	if (i->node->leaving)
		return &counts->host_shutdown;
	/* The cluster has counted on the copy that a fault took. */
	if (i->vm->struck_ms != 0 && world.now_ms <= i->vm->struck_ms + NOTICE_MS)
		return &counts->unlucky;
	return NULL;
}

/* Its ticket has superseded a replica that the peer preserves, though clients have seen nothing since. */
static bool was_suspended_alone(const struct instance *i)
{
	return i->kept.kind == GUEST && i->kept.seen == i->vm->seen &&
	       i->ticket.state == TICKET_ALONE && is(i->ticket.holder, i->node->name);
}

void oracle_copy_ended(struct instance *i, enum cause cause)
{
	struct sim_vm *v = i->vm;
	uint64_t *count;

	if (cause == BY_FAULT || cause == BY_WATCHDOG || cause == BY_LATE_FENCING ||
	    cause == BY_OVERTAKEN_FENCING)
		v->struck_ms = i->struck_ms = world.now_ms;
	if (!v->lives ||
	    (find_copy(v) != NULL && !(cause == BY_SHUTDOWN && was_suspended_alone(i))))
		return;
	v->lives = false;
	tell("%s has no copy any more", v->name);
	if (cause == BY_FAULT || may_end(i) || world.over)
		return;
	count = excuse(i, cause);
	v->promised_ms = 0;
	if (count != NULL)
		++*count;
	else if (cause == BY_FENCING || cause == BY_LATE_FENCING)
		violate("fenced: the last copy of %s is switched off on %s", v->name,
			i->node->name);
	else
		violate("ended: the last copy of %s is gone from %s", v->name, i->node->name);
}

/* A switch may cut both nodes off from their storage, and not from each other. */
static bool has_just_lost_storage(const struct node *n)
{
	return world.storage_on_link && n->side[REPLICATION] != 0 &&
	       world.now_ms < n->unplugged_ms + AGE_DISKS_MS;
}

/* A later fault releases the promise. */
void oracle_fault(const struct node *dying, uint64_t age_ms)
{
	EACH_VM(v) {
		const struct instance *i = dying != NULL ? instance_of(v->name, dying) : NULL;

		v->promised_ms = 0;
		if (i == NULL || !world.witnesses || !is(remusd_state(i), "protected") ||
		    is_hung(i) || may_end(i) || i->d.off_ms != 0)
			continue;
		counts->promises++;
		v->promised_ms = world.now_ms;
		v->unnoticed = world.now_ms < world.noticed_ms ||
			       has_just_lost_storage(i->d.peer->node);
	}
	if (age_ms != 0)
		world.noticed_ms = max_u64(world.noticed_ms, world.now_ms + age_ms + TICK_MS);
}

/* A backup whose host was switched off counts as one until the link times out. */
void oracle_gives_up(struct instance *i)
{
	if (!i->d.peer->node->up)
		i->vm->struck_ms = world.now_ms;
}

void oracle_promoted(struct instance *i, bool ok)
{
	i->failed_promotions = ok ? 0 : i->failed_promotions + 1;
	if (i->failed_promotions > 5 && world.witnesses)
		violate("two authorities: Pacemaker keeps promoting %s on %s in vain", i->vm->name,
			i->node->name);
}

/* An order that the action has begun to carry out holds like a planned one: it may press again. */
void oracle_pressed(struct instance *i)
{
	i->vm->was_shut_down = true;
	i->is_ordered |= i->vm->disabled && is_ending(i);
	if (!may_end(i) && !i->node->leaving)
		violate("ended: %s is shut down on %s without an order", i->vm->name,
			i->node->name);
}

/* A replica that is left has the guest's shutdown in it. */
void oracle_powered_off(struct instance *i)
{
	i->vm->lives = false;
}

/* An order that is taken back holds until Pacemaker plans again.  A node that is cut off
 * while it carries the order out cannot learn of that. */
void oracle_planned(void)
{
	EACH_VM(v) {
		bool disabled = vm_is_disabled(v);

		EACH_INSTANCE(i, v)
			if (is_member(i->node))
				i->is_ordered = disabled || (i->is_ordered && is_ending(i));
	}
}

static void watch_stops(struct sim_vm *v)
{
	bool shuts_down = false;

	EACH_INSTANCE(i, v)
		shuts_down |= is_ending(i) && i->d.copy.kind == GUEST && i->d.off_ms != 0;
	EACH_INSTANCE(i, v) {
		if (!is_ending(i) || !world.calm)
			i->idle_ms = 0;
		else if (!shuts_down && (i->idle_ms += TICK_MS) > IDLE_MS)
			violate("slow: the %s of %s on %s waits for nothing", i->running, v->name,
				i->node->name);
	}
}

static void watch_service(struct sim_vm *v)
{
	if (v->promised_ms != 0 && world.now_ms > v->promised_ms + SILENCE_MS) {
		if (v->unnoticed)
			counts->unnoticed++;
		else
			violate("unprotected: %s has not survived its primary", v->name);
		v->promised_ms = 0;
	}
	if (world.gentle && v->lives && world.now_ms > v->served_ms + SILENCE_MS + world.grace_ms)
		violate("silent: %s could serve, and does not", v->name);
}

/* The ticket's holder has died before clients saw anything of it, which no other node can know. */
static void watch_ticket(struct sim_vm *v)
{
	EACH_INSTANCE(i, v)
		if (v->lives && i->struck_ms != 0 && world.now_ms <= i->struck_ms + TICK_MS &&
		    !is_kept(i) && witnesses_grant_alone(i)) {
			counts->voided++;
			v->lives = false;
		}
}

/* With batch-limit=1 no instance starts beside a fencing. */
static void watch_lone_guest(struct sim_vm *v)
{
	const struct instance *guest = guest_of(v);
	bool could = false;

	if (guest != NULL && !is_protected(guest) && v->served_ms + SILENCE_MS > world.now_ms &&
	    !world.constrained && world.batch_limit != 1)
		EACH_NODE(n)
			could |= could_back_up(n, guest->node);
	v->backable_ms = could ? v->backable_ms + TICK_MS : 0;
}

void oracle_tick(void)
{
	EACH_VM(v) {
		watch_stops(v);
		watch_ticket(v);
		watch_evidence(v);
		watch_service(v);
		watch_lone_guest(v);
	}
}
