/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sim_when.c - what remus.conf(5) promises of the interval, checked whenever the daemon's
 * timer asks for a checkpoint, against the times that the guest has seen.
 */
#include "primary_priv.h"
#include "sim_guest.h"
#include "sim_store.h"
#include "util.h"

#define WAIT_NS (25 * MS) /* from the start of a pause, for a guest that works */
#define STALL_NS (500 * MS)
#define LATE_NS (2 * MS)

void __real_primary_feed(struct primary *p, enum epoch_event_type type);
void __wrap_primary_feed(struct primary *p, enum epoch_event_type type);
void __real_primary_output_waits(struct primary *p);
void __wrap_primary_output_waits(struct primary *p);

/* Timers are late by chance, and while a node is frozen. */
static bool is_punctual(const struct driver *d)
{
	return world.k.job_ns == 0 && world.faults && d->n->frozen_until < d->pause.began;
}

static void check(const struct driver *d)
{
	uint64_t stood = d->pause.ended - d->pause.began, earliest = d->pause.ended + 2 * stood;
	uint64_t latest = max_u64(max_u64(earliest, d->pause.began + WAIT_NS), d->pause.output);

	if (world.now < earliest && !d->pause.idle)
		violate("share: %s's guest works, and has not run twice as long as it stood",
			d->n->name);
	if (d->pause.output != 0 && world.now > latest + LATE_NS && is_punctual(d))
		violate("wait: output on %s has waited %llu ms too long", d->n->name,
			(unsigned long long)((world.now - latest) / MS));
}

static void check_fixed(const struct driver *d)
{
	if (d->pause.ended > d->pause.began &&
	    world.now < d->pause.ended + 2 * min_u64(d->pause.ended - d->pause.began, STALL_NS))
		violate("share: %s's guest has not run twice as long as it stood", d->n->name);
}

/* Output would otherwise wait for as long as the cause lasts. */
void check_failed_suspend(struct driver *d)
{
	const struct vm *vm = d->n->vm;

	if (d->n->crashed || vm->primary == NULL || vm_is_keeping(vm))
		return;
	if (++d->failed_suspends >= 2 && vm->primary->health.stuck[0] == '\0' &&
	    disks_waits_for(vm->env.disks)[0] == '\0')
		violate("wait: %s does not notice that it can make no checkpoint", d->n->name);
}

/* QEMU may flush the disks at once, and the store must know that the guest will not see the result. */
void check_suspend(const struct driver *d)
{
	const struct disks *disks = d->n->vm->env.disks;

	if (!d->n->crashed && disks != NULL && disks_ready(disks) &&
	    !stores[d->n->id].is_told_of_pause)
		violate("driver: the store of %s is not told of the suspend", d->n->name);
}

void __wrap_primary_feed(struct primary *p, enum epoch_event_type type)
{
	const struct driver *d = p->env->driver;

	if (type == EV_TICK && p->env->cfg->interval_auto && d->pause.ended != 0 &&
	    !d->n->crashed)
		check(d);
	if (type == EV_TICK && !p->env->cfg->interval_auto && !d->n->crashed)
		check_fixed(d);
	__real_primary_feed(p, type);
}

void __wrap_primary_output_waits(struct primary *p)
{
	struct driver *d = p->env->driver;

	if (d->phase != G_SUSPENDING) /* then it is of the epoch that ends */
		d->pause.output = world.now;
	__real_primary_output_waits(p);
}
