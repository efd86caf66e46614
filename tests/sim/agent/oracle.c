/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * oracle.c - what must hold at every moment.  admin.c judges the end of a schedule.
 *
 *  - The last current copy of a VM ends only by a fault or by an order, and no guest boots while
 *    such a copy exists.  A copy is current if it has all that clients have seen.
 *  - Clients see only a current guest.  That excludes a second guest and a stale replica alike.
 *  - Without a fault, a stop or demotion waits only while a guest shuts down.
 */
#include "cluster_world.h"

/* A fault is known to the cluster after this time at the latest. */
#define NOTICE_MS (5 * SECOND)
#define IDLE_MS (10 * SECOND)

static bool is_ending(const struct instance *i)
{
	return is(i->running, "stop") || is(i->running, "demote");
}

static bool may_end(const struct instance *i)
{
	return i->vm->may_end || i->node->leaving || (i->has_old_order && is_ending(i));
}

static bool is_current(const struct instance *i, const struct copy *c)
{
	if (c->kind == REPLICA &&
	    (i->ticket.state != TICKET_PROTECTED || !is(i->ticket.backup, i->node->name)))
		return false;
	return c->kind != NO_COPY && c->seen == i->vm->seen;
}

static const struct instance *find_copy(struct vm *v)
{
	EACH_INSTANCE(i, v)
		if (is_current(i, &i->d.copy) || (is_kept(i) && is_current(i, &i->kept)))
			return i;
	return NULL;
}

void oracle_boots(struct instance *i)
{
	const struct instance *other = find_copy(i->vm);

	if (other != NULL && i->vm->lives && !i->vm->may_end)
		violate("ended: %s boots on %s, although %s has a copy", i->vm->name, i->node->name,
			other->node->name);
	i->d.copy.seen = ++i->vm->seen;
}

void oracle_sees(struct instance *i)
{
	if (i->d.copy.seen != i->vm->seen)
		violate("twice: clients see %s on %s, although it has gone on elsewhere",
			i->vm->name, i->node->name);
	i->d.copy.seen = ++i->vm->seen;
	i->vm->lives = true;
}

void oracle_copy_ended(struct instance *i, enum cause cause)
{
	struct vm *v = i->vm;

	if (cause == BY_FAULT)
		v->struck_ms = world.now_ms;
	if (!v->lives || find_copy(v) != NULL)
		return;
	v->lives = false;
	tell("%s has no copy any more", v->name);
	if (cause == BY_FAULT || may_end(i))
		return;
	/* Pacemaker has planned with the copy that the fault took. */
	if (v->struck_ms != 0 && world.planned_ms <= v->struck_ms + NOTICE_MS &&
	    world.now_ms <= v->struck_ms + 2 * NOTICE_MS)
		counts->unlucky++;
	else
		violate("ended: the last copy of %s is gone from %s", v->name, i->node->name);
}

void oracle_pressed(struct instance *i)
{
	if (!may_end(i))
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
	world.planned_ms = world.now_ms;
	EACH_VM(v) {
		EACH_INSTANCE(i, v)
			i->has_old_order = i->node->isolated && is_ending(i) && may_end(i);
		v->may_end = v->disabled;
	}
}

static void watch_stops(struct vm *v)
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

void oracle_tick(void)
{
	EACH_VM(v)
		watch_stops(v);
}
