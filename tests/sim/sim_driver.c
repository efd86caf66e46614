/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sim_driver.c - driver.h around the model of a guest: answers come late, and
 * now and then say no. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "sim_guest.h"
#include "util.h"

bool guest_runs(const struct node *n)
{
	return n->vm != NULL && n->driver != NULL &&
	       n->driver->phase >= G_LOADING;
}

/* ---- answers ---- */

static void answer(void *data, uint64_t call);

static void answer_later(struct driver *d)
{
	world_at(rnd_delay(world.k.driver_ns), d->n, answer, d, d->call);
}

static bool fails(void)
{
	return world.faults && one_in(world.k.driver_fails);
}

static void become_empty(struct driver *d)
{
	d->phase = G_EMPTY;
	d->call++;
	d->runs = d->tracking = d->dying = false;
	d->failed_suspends = 0;
	guest_memory_shut(d);
}

static void answer_start(struct driver *d)
{
	bool standby = d->phase == G_PREPARING;
	void (*done)(void *, int, const char *) =
		standby ? d->ev->standby : d->ev->running;

	if (fails()) {
		become_empty(d);
		done(d->ctx, -EIO, "the model did not start");
		return;
	}
	d->phase = standby ? G_STANDBY : G_RUNNING;
	done(d->ctx, 0, "");
}

static void answer_suspend(struct driver *d)
{
	if (fails()) {
		d->phase = G_RUNNING;
		d->ev->suspended(d->ctx, -EIO, "the model did not suspend");
		check_failed_suspend(d);
		return;
	}
	d->failed_suspends = 0;
	d->phase = G_SAVING;
	d->runs = d->ahead = false;
	answer_later(d);
	d->ev->suspended(d->ctx, 0, "");
}

static void answer_save(struct driver *d)
{
	size_t bytes;

	if (fails()) {
		d->phase = G_RUNNING;
		guest_goes(d);
		d->ev->device_state(d->ctx, -EIO, NULL, 0, "not saved");
		return;
	}
	bytes = guest_save(d);
	d->phase = G_SUSPENDED;
	if (d->ahead)
		guest_goes(d);
	if (fails() && one_in(4)) /* more than anybody takes */
		bytes = SIZE_MAX / 2;
	d->ev->device_state(d->ctx, 0, d->device, bytes, "");
}

static void answer_resume(struct driver *d)
{
	if (fails() && one_in(10)) { /* it is tried again */
		answer_later(d);
		return;
	}
	d->phase = G_RUNNING;
	d->pause.ended = world.now;
	d->ev->resumed(d->ctx, 0, "");
}

static void answer(void *data, uint64_t call)
{
	struct driver *d = data;

	if (call != d->call)
		return;
	if (d->dying) {
		become_empty(d);
		d->ev->gone(d->ctx, 1, "");
		return;
	}
	switch (d->phase) {
	case G_BOOTING:
	case G_PREPARING:
	case G_LOADING: answer_start(d); break;
	case G_SUSPENDING: answer_suspend(d); break;
	case G_SAVING: answer_save(d); break;
	case G_RESUMING: answer_resume(d); break;
	default: break;
	}
}

/* Dies by itself: the answer that is outstanding says so, or gone() does. */
static void guest_ends(struct node *n, const char *why)
{
	struct driver *d = n->driver;
	enum guest_phase was = d->phase;
	bool is_off = strcmp(why, DRIVER_POWERED_OFF) == 0;

	if (was == G_EMPTY || d->dying)
		return;
	say("%s: the guest dies by itself", n->name);
	if (is_off || n->vm->end_wanted)
		n->ended_in = n->disk.generation;
	become_empty(d);
	if (was == G_PREPARING)
		d->ev->standby(d->ctx, -EIO, "died");
	else if (was == G_BOOTING || was == G_LOADING)
		d->ev->running(d->ctx, -EIO, "died");
	else
		d->ev->gone(d->ctx, is_off ? 0 : -1, why);
}

void guest_crash(struct node *n)
{
	guest_ends(n, "died");
}

/* ---- driver_ops ---- */

static int sim_create(struct driver **out, const struct vm_config *cfg,
		      qb_loop_t *loop, const struct driver_events *ev,
		      void *ctx, char *err, size_t err_bytes)
{
	struct node *n = node_of_loop(loop);
	struct driver *d = calloc(1, sizeof(*d));

	(void)cfg;
	(void)err;
	(void)err_bytes;
	if (d == NULL || page_bitmap_init(&d->dirty, world.k.npages) < 0)
		abort();
	d->n = n;
	d->ev = ev;
	d->ctx = ctx;
	guest_memory_new(d);
	n->driver = d;
	*out = d;
	return 0;
}

static void expect(const struct driver *d, bool ok, const char *call)
{
	if (!ok)
		violate("driver: %s in phase %d on %s", call, d->phase,
			d->n->name);
}

static int sim_boot(struct driver *d, const int *net_fd, char *err, size_t err_bytes)
{
	(void)net_fd;
	if (!effect(d->n))
		return 0;
	expect(d, d->phase == G_EMPTY, "boot");
	if (fails() || (world.k.disks && !disk_load(d->n, d->head.disk)))
		return set_err(err, err_bytes, -EIO, "no boot today");
	guest_memory_open(d, false);
	guest_boot(d);
	outside_boot(d->head.state);
	world.n->boots++;
	d->phase = G_BOOTING;
	d->call++;
	answer_later(d);
	guest_goes(d);
	return 0;
}

static int sim_standby(struct driver *d, const int *net_fd, char *err,
		       size_t err_bytes)
{
	(void)net_fd;
	if (!effect(d->n))
		return 0;
	expect(d, d->phase == G_EMPTY, "standby");
	if (fails())
		return set_err(err, err_bytes, -EIO, "no standby today");
	guest_memory_open(d, true);
	d->phase = G_PREPARING;
	d->call++;
	answer_later(d);
	return 0;
}

static uint8_t *sim_ram(struct driver *d)
{
	return d->phase == G_EMPTY ? NULL : d->ram;
}

static uint64_t sim_npages(struct driver *d)
{
	(void)d;
	return world.k.npages;
}

static int sim_track_start(struct driver *d, char *err, size_t err_bytes)
{
	if (fails())
		return set_err(err, err_bytes, -EIO, "no tracking today");
	page_bitmap_clear_all(&d->dirty);
	d->tracking = true;
	return 0;
}

static int sim_collect(struct driver *d, struct page_bitmap *dirty)
{
	expect(d, d->tracking, "collect");
	if (fails())
		return -EIO;
	page_bitmap_or(dirty, &d->dirty);
	page_bitmap_clear_all(&d->dirty);
	for (uint64_t i = rnd(world.k.false_dirty + 1); i > 0; i--)
		page_bitmap_set(dirty, rnd(world.k.npages));
	return 0;
}

static const char *sim_tracker_name(struct driver *d)
{
	return d->tracking ? "exact" : "none";
}

static int sim_suspend(struct driver *d)
{
	check_suspend(d);
	if (!effect(d->n))
		return 0;
	expect(d, d->phase == G_RUNNING, "suspend");
	memset(&d->pause, 0, sizeof(d->pause));
	d->pause.began = world.now;
	if (fails())
		return -EIO;
	d->phase = G_SUSPENDING;
	d->call++;
	answer_later(d);
	return 0;
}

static bool sim_idle(struct driver *d)
{
	d->pause.idle |= one_in(20);
	return d->pause.idle;
}

/* The model's guest writes at its own pace all the same, as devices do. */
static int sim_slow(struct driver *d, uint32_t run_ppm)
{
	expect(d, run_ppm > 0 && run_ppm <= 1000000, "slow");
	return fails() ? -EOPNOTSUPP : 0;
}

static void sim_resume_ahead(struct driver *d)
{
	if (effect(d->n))
		d->ahead = true;
}

static int sim_resume(struct driver *d)
{
	if (!effect(d->n))
		return 0;
	expect(d, d->phase == G_SUSPENDED, "resume");
	d->phase = G_RESUMING;
	d->call++;
	if (!d->runs)
		guest_goes(d);
	answer_later(d);
	return 0;
}

static int sim_activate(struct driver *d, const void *device, size_t bytes,
			char *err, size_t err_bytes)
{
	struct head h;

	(void)err;
	(void)err_bytes;
	if (!effect(d->n))
		return 0;
	expect(d, d->phase == G_STANDBY, "activate");
	if (!guest_whole(d, device, bytes, &h) || !guest_has_disk(d, &h))
		return 0;
	d->head = h;
	outside_resume(d->n, h.state);
	world.n->failovers++;
	world.n->witness_takeovers += d->n->vm->resumed_by != NULL &&
				      !standby_handed_over(d->n->vm->standby);
	d->phase = G_LOADING;
	d->call++;
	answer_later(d);
	guest_goes(d);
	return 0;
}

static void sim_announce(struct driver *d)
{
	(void)d;
}

static void power_off(void *data, uint64_t life)
{
	struct node *n = data;

	if (n->life == life)
		guest_ends(n, DRIVER_POWERED_OFF);
}

/* No schedule preserves a guest. */
static int sim_use(struct driver *d, const char *path)
{
	(void)d;
	return path == NULL ? 0 : -EOPNOTSUPP;
}

/* It may not listen. */
static int sim_powerdown(struct driver *d)
{
	if (!effect(d->n) || one_in(4))
		return 0;
	if (fails())
		return -EIO;
	world_at(rnd(world.k.link_timeout_ms * 2 * MS), d->n, power_off, d->n,
		 d->n->life);
	return 0;
}

static int sim_reset(struct driver *d)
{
	d->ev->was_reset(d->ctx, 0, "");
	return 0;
}

/* An epoch that was there, and was not started. */
static bool lost_at_takeover(const struct vm *vm)
{
	return vm->phase == VM_FAILED && vm->took_over &&
	       strcmp(vm->reason, "the committed epoch is gone") != 0;
}

static void sim_kill(struct driver *d, const struct discard_permit *permit)
{
	(void)permit;
	if (!effect(d->n) || d->dying)
		return;
	if (d->phase >= G_RUNNING && d->n->vm->phase == VM_ENDING &&
	    !operator_gave_up(d->n))
		violate("liveness: %s ends its guest, which nobody else has: "
			"%s", d->n->name, d->n->vm->reason);
	if (d->phase == G_STANDBY && !guest_runs(other(d->n)) &&
	    (standby_epoch(d->n->vm->standby) > 0 || lost_at_takeover(d->n->vm)) &&
	    !operator_gave_up(d->n))
		violate("S10: %s ends a standby that has the only epoch", d->n->name);
	if (guest_runs(d->n) && (d->n->vm->end_wanted || d->n->vm->phase == VM_STOPPING))
		d->n->ended_in = d->n->disk.generation;
	d->dying = true; /* and until it is dead it may run */
	d->call++;
	answer_later(d);
}

static void sim_fingerprint(struct driver *d, uint8_t out[16])
{
	(void)d;
	memset(out, 7, 16);
}

static void sim_destroy(struct driver *d)
{
	guest_memory_shut(d);
	page_bitmap_free(&d->dirty);
	free(d->device);
	d->n->driver = NULL;
	free(d);
}

static int sim_next_tracker(struct driver *d, char *err, size_t err_bytes)
{
	(void)d;
	return set_err(err, err_bytes, -ENOENT, "driver fake has no other tracker");
}

static int sim_keep(struct driver *d, char *path, char *err, size_t err_bytes)
{
	(void)d;
	(void)path;
	return set_err(err, err_bytes, -EOPNOTSUPP, "simulated memory is not preserved");
}

const struct driver_ops sim_driver_ops = {
	.name = "fake",
	.create = sim_create,
	.boot = sim_boot,
	.standby = sim_standby,
	.ram = sim_ram,
	.npages = sim_npages,
	.track_start = sim_track_start,
	.collect = sim_collect,
	.settled = driver_mapped_settled,
	.tracker_name = sim_tracker_name,
	.suspend = sim_suspend,
	.suspend_briefly = sim_suspend,
	.resume = sim_resume,
	.resume_ahead = sim_resume_ahead,
	.committed = driver_mapped_committed,
	.activate = sim_activate,
	.announce = sim_announce,
	.powerdown = sim_powerdown,
	.use = sim_use,
	.idle = sim_idle,
	.slow = sim_slow,
	.reset = sim_reset,
	.kill = sim_kill,
	.waits_for = driver_no_reason,
	.cancel_activate = driver_never,
	.fingerprint = sim_fingerprint,
	.machine = driver_no_machine,
	.seen = driver_no_machine,
	.unfit = driver_no_reason,
	.rehearse = driver_no_rehearsal,
	.is_tried = driver_no_trial,
	.load_ahead = driver_no_load_ahead,
	.sleeps = driver_never,
	.wake = driver_no_wake,
	.peer_has_epoch = driver_no_peer,
	.tracker_reason = driver_no_reason,
	.next_tracker = sim_next_tracker,
	.stood_us = driver_no_stood_us,
	.pause_by = driver_no_pause_by,
	.clock = driver_no_clock,
	.committed_ago = driver_ignores,
	.recover = driver_no_action,
	.changes = driver_ignores,
	.keep = sim_keep,
	.leave_memory = driver_never,
	.unmap_ahead = driver_no_unmap,
	.resize_disk = driver_no_resize,
	.unreplicated = driver_no_reason,
	.unrestored = driver_no_reason,
	.hotplug = &driver_no_hotplug,
	.destroy = sim_destroy,
};
