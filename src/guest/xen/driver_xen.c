/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_xen.c - see driver_xen.h.  Top to bottom: the stream that comes in,
 * checkpoints, what else is asked of a driver.
 */
#include "driver_xen.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "digest.h"
#include "driver_xen_priv.h"
#include "loop.h"
#include "util.h"
#include "xen_vif.h"

#define READ_BYTES ((size_t)1 << 20)
/* After so long without a checkpoint there is a live copy before the next. */
#define STALE_NS ((uint64_t)3000000000)

/* ---- the stream ---- */

static int on_event(void *ctx, const struct stream_event *ev)
{
	struct driver *d = ctx;

	if (ev->kind == STREAM_CHECKPOINT)
		d->checkpoint = true;
	return xen_image_event(d->image, ev);
}

/* It cannot be read any further.  The helper ends it; the guest goes on. */
static void break_stream(struct driver *d)
{
	const char *why = stream_parser_error(d->parser);

	if (d->image->err[0] != '\0')
		why = d->image->err;
	snprintf(d->why, sizeof(d->why), "the domain's stream: %s", why);
	d->broken = true;
	d->stream = XEN_STREAM_ENDING;
	d->settled = false;
	xen_tell(d, XEN_FINISH);
	xen_tell(d, XEN_RESUME);
}

/* Once in a pause.  The image does not change before the next one, so the guest need not wait for
 * what is made of it. */
static void tell_resume(struct driver *d)
{
	if (d->state != XEN_SUSPENDED || d->leaving || !d->ready || d->resume_told)
		return;
	d->resume_told = true;
	xen_tell(d, XEN_RESUME);
}

/* All of the epoch is here, and the guest stands still. */
static void got_checkpoint(struct driver *d)
{
	int rc;

	d->checkpoint = false;
	d->stream = XEN_STREAM_STEADY;
	d->settled = false; /* of the live copy: steady says as much */
	d->checkpoint_ns = now_mono_ns();
	d->overdue = false;
	if (d->state != XEN_SUSPENDING) { /* too late; its pages stay dirty */
		xen_tell(d, XEN_RESUME);
		return;
	}
	d->state = XEN_SUSPENDED;
	d->resume_told = false;
	d->ev->suspended(d->ctx, 0, "");
	if (d->state != XEN_SUSPENDED || d->leaving)
		return; /* it was killed */
	rc = xen_state_pack(d->image, d->config, &d->packed);
	if (rc == 0) {
		d->ev->device_state(d->ctx, 0, d->packed.data, d->packed.bytes,
				    "");
		return;
	}
	/* resumed() is not for them: the guest runs again by device_state() */
	snprintf(d->why, sizeof(d->why), "%s", strerror(-rc));
	tell_resume(d);
	d->state = XEN_GUEST_RUNS;
	d->ev->device_state(d->ctx, rc, NULL, 0, d->why);
}

static void take(struct driver *d, size_t bytes)
{
	if (d->broken || d->parser == NULL || !d->ready || d->leaving)
		return;
	/* A suspend waits for a round of the live copy, which may be of all memory. */
	if (d->state == XEN_SUSPENDING && !d->rebooting)
		d->since_ns = now_mono_ns();
	if (stream_parser_feed(d->parser, d->buffer, bytes) < 0)
		break_stream(d);
	else if (d->checkpoint)
		got_checkpoint(d);
}

static void drain(struct driver *d)
{
	ssize_t n = 1;

	while (n > 0 && d->pipe >= 0) {
		n = read(d->pipe, d->buffer, READ_BYTES);
		if (n > 0)
			take(d, (size_t)n);
	}
}

static int on_pipe(int32_t fd, int32_t revents, void *data)
{
	struct driver *d = data;
	ssize_t n;

	(void)revents;
	/* Not all at once: the first copy is all of memory. */
	n = read(fd, d->buffer, READ_BYTES);
	if (n > 0)
		take(d, (size_t)n);
	if (n == 0)
		xen_close_pipe(d); /* the helper has ended, and is reaped */
	return 0;
}

int xen_read_pipe(struct driver *d, int fd)
{
	int rc;

	d->pipe = fd;
	rc = fcntl(fd, F_SETFL, O_NONBLOCK) < 0 ? -errno :
	     qb_loop_poll_add(d->loop, QB_LOOP_HIGH, fd, POLLIN, d, on_pipe);
	if (rc < 0) {
		close(fd);
		d->pipe = -1;
	}
	return rc;
}

void xen_close_pipe(struct driver *d)
{
	loop_close(d->loop, &d->pipe);
}

static int begin_stream(struct driver *d)
{
	stream_parser_free(d->parser);
	d->parser = stream_parser_new(on_event, d);
	if (d->parser == NULL)
		return -ENOMEM;
	xen_image_restart(d->image);
	d->broken = d->checkpoint = d->settled = d->again = false;
	xen_tell(d, XEN_SAVE);
	d->stream = XEN_STREAM_LIVE;
	d->why[0] = '\0';
	return 0;
}

void xen_settled(struct driver *d)
{
	d->settled = d->stream == XEN_STREAM_LIVE;
}

void xen_overdue(struct driver *d)
{
	if (d->state != XEN_SUSPENDING || d->stream == XEN_STREAM_ENDING)
		return;
	d->overdue = true;
	d->state = XEN_GUEST_RUNS;
	d->ev->suspended(d->ctx, -ETIME, "the guest does not suspend: it may be booting, or "
			 "wait for its own network storage, see remus-xen(7)");
}

void xen_resumed(struct driver *d)
{
	if (d->state != XEN_RESUMING_GUEST)
		return;
	d->state = XEN_GUEST_RUNS;
	d->ev->resumed(d->ctx, 0, "");
}

/* All of it is in the pipe when this is said: what is still in there is of the
 * old stream. */
void xen_saved(struct driver *d, int rc, const char *why)
{
	bool again = d->again, asked = d->state == XEN_SUSPENDING;

	drain(d);
	if (d->leaving || !d->ready)
		return;
	d->stream = XEN_STREAM_NONE;
	d->settled = d->overdue = false;
	if (rc == 0 && again && !d->broken) {
		rc = begin_stream(d);
		why = "cannot start a new stream";
		if (rc == 0 && asked)
			xen_tell(d, XEN_SUSPEND);
		if (rc == 0)
			return;
	}
	if (!d->broken)
		snprintf(d->why, sizeof(d->why), "%s", why);
	qb_log(LOG_ERR, "%s: %s", d->cfg->name, d->why);
	d->again = false;
	if (asked) {
		d->state = XEN_GUEST_RUNS;
		d->ev->suspended(d->ctx, d->no_emulator ? -ENODEV : -EIO, d->why);
	}
}

/* The next helper's stream brings all pages again, and the image tells which have changed. */
void xen_stream_lost(struct driver *d)
{
	d->stream = XEN_STREAM_NONE;
	d->settled = d->overdue = false;
	d->again = true;
	if (d->state == XEN_RESUMING_GUEST && d->rebooting) {
		xen_resumed(d);
	} else if (d->state == XEN_SUSPENDING) {
		d->state = XEN_GUEST_RUNS;
		d->ev->suspended(d->ctx, -EAGAIN, d->rebooting ? "the guest reboots" : d->error);
	}
}

/* ---- dirty pages ---- */

static bool has_guest(const struct driver *d)
{
	return d->state >= XEN_GUEST_RUNS && !d->leaving;
}

/* A stream that is wanted begins as soon as a helper is ready for it. */
static int begin_if_due(struct driver *d, char *err, size_t err_bytes)
{
	int rc = 0;

	if (d->stream == XEN_STREAM_NONE && d->again && d->ready && d->state == XEN_GUEST_RUNS)
		rc = begin_stream(d);
	return rc < 0 ? set_err(err, err_bytes, rc, "cannot start a stream: %s", strerror(-rc)) : 0;
}

static int track_start(struct driver *d, char *err, size_t err_bytes)
{
	int rc;

	if (!has_guest(d))
		return set_err(err, err_bytes, -ENOTCONN, "no guest runs");
	d->again |= d->stream == XEN_STREAM_NONE;
	rc = begin_if_due(d, err, err_bytes);
	d->tracking |= rc == 0;
	return rc;
}

static int collect(struct driver *d, struct page_bitmap *dirty)
{
	if (!d->tracking || d->image == NULL)
		return -EINVAL;
	page_bitmap_or(dirty, &d->image->dirty);
	page_bitmap_clear_all(&d->image->dirty);
	return 0;
}

static const char *tracker_name(struct driver *d)
{
	return d->tracking ? "log-dirty" : "none";
}

static int settled(struct driver *d, char *err, size_t err_bytes)
{
	if (!has_guest(d))
		return set_err(err, err_bytes, -ENOTCONN, "no guest runs");
	if (d->no_emulator || d->overdue)
		return 0;
	if (!d->ready || (d->stream == XEN_STREAM_NONE && d->again))
		return begin_if_due(d, err, err_bytes);
	if (d->stream == XEN_STREAM_NONE)
		return set_err(err, err_bytes, -EIO, "%s", d->why);
	if (d->stream == XEN_STREAM_STEADY && d->state == XEN_GUEST_RUNS &&
	    now_mono_ns() - d->checkpoint_ns > STALE_NS) {
		d->again = true;
		d->stream = XEN_STREAM_ENDING;
		xen_tell(d, XEN_FINISH);
	}
	return d->stream == XEN_STREAM_STEADY || d->settled;
}

/* ---- checkpoints ---- */

static int suspend(struct driver *d)
{
	int rc;

	if (d->state != XEN_GUEST_RUNS || d->leaving)
		return -EINVAL;
	if (!d->ready || d->no_emulator)
		return d->no_emulator ? -ENODEV : -EAGAIN;
	rc = d->stream == XEN_STREAM_NONE ? begin_stream(d) : 0;
	if (rc < 0)
		return rc;
	if (d->stream == XEN_STREAM_ENDING)
		d->again = true; /* it is said when the new stream begins */
	else if (!d->overdue)
		xen_tell(d, XEN_SUSPEND);
	d->state = XEN_SUSPENDING;
	d->since_ns = now_mono_ns();
	return 0;
}

/* Without a helper its successor is told.  A domain that is being ended answers with gone(). */
static int resume(struct driver *d)
{
	if (d->state != XEN_SUSPENDED)
		return -EINVAL;
	if (d->leaving)
		return 0;
	tell_resume(d);
	d->state = XEN_RESUMING_GUEST;
	d->since_ns = now_mono_ns();
	return 0;
}

/* ---- the rest ---- */

static uint8_t *ram(struct driver *d)
{
	if (d->image == NULL || d->state < XEN_STANDBY || d->state == XEN_BOOTING)
		return NULL;
	return d->image->pages;
}

static uint64_t npages(struct driver *d)
{
	return d->npages;
}

/* PV drivers do that by themselves when they resume. */
static void announce(struct driver *d)
{
	if (d->ready && d->has_emulated_nic)
		xen_tell(d, XEN_ANNOUNCE);
}

/* With on_reboot = "destroy" it would end the VM. */
static int reset(struct driver *d)
{
	if (!has_guest(d))
		return -EINVAL;
	if (d->no_reboot)
		return -EOPNOTSUPP;
	if (!d->ready)
		return -EBUSY;
	d->reset = XEN_RESET_DUE;
	xen_tell(d, XEN_RESET);
	return 0;
}

static int powerdown(struct driver *d)
{
	if (!has_guest(d))
		return -EINVAL;
	d->powerdown_due = true; /* also for the guest's next domain, or the helper's successor */
	if (d->ready)
		xen_tell(d, XEN_POWERDOWN);
	return 0;
}

static void get_fingerprint(struct driver *d, uint8_t out[16])
{
	memcpy(out, d->fingerprint, sizeof(d->fingerprint));
}

static int make_fingerprint(struct driver *d, char *err, size_t err_bytes)
{
	char version[64], text[128];
	struct digest *g;
	uint64_t value;
	int rc = d->xen->version(version, sizeof(version), err, err_bytes);

	if (rc < 0)
		return rc;
	g = digest_new();
	if (g == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	/* Up to version 0.3.0, a backup would refuse such a domain only at the takeover. */
	d->several_interfaces = xen_vif_has_several(d->cfg->xl);
	snprintf(text, sizeof(text), "xen %s, device state %d%s", version,
		 XEN_STATE_VERSION, d->several_interfaces ? ", several interfaces" : "");
	digest_start(g);
	digest_bytes(g, text, strlen(text));
	value = digest_value(g);
	digest_free(g);
	memcpy(d->fingerprint, "xen\0\0\0\0\0", 8);
	memcpy(d->fingerprint + 8, &value, 8);
	return 0;
}

int driver_xen_create_on(struct driver **out, const struct xen_ops *xen,
			 const struct vm_config *cfg, qb_loop_t *loop,
			 const struct driver_events *ev, void *ctx, char *err,
			 size_t err_bytes)
{
	struct driver *d = calloc(1, sizeof(*d));
	int rc;

	if (d == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	d->xen = xen;
	d->cfg = cfg;
	d->loop = loop;
	d->ev = ev;
	d->ctx = ctx;
	d->pipe = d->feed = d->clock = -1;
	d->npages = xen_image_npages(cfg->memory_bytes);
	snprintf(d->log, sizeof(d->log), "%s/%s.xen.log", cfg->run_dir,
		 cfg->name);
	d->buffer = malloc(READ_BYTES);
	rc = d->buffer == NULL || page_bitmap_init(&d->unfed, d->npages) < 0
		     ? set_err(err, err_bytes, -ENOMEM,
			       "out of memory")
		     : make_fingerprint(d, err, err_bytes);
	if (rc == 0 && (rc = xen_clock_open(d)) < 0)
		set_err(err, err_bytes, rc, "cannot create a timer: %s", strerror(-rc));
	if (rc < 0) {
		xen_destroy(d);
		return rc;
	}
	*out = d;
	return 0;
}

static int create(struct driver **out, const struct vm_config *cfg,
		  qb_loop_t *loop, const struct driver_events *ev, void *ctx,
		  char *err, size_t err_bytes)
{
	return driver_xen_create_on(out, xen_libxl, cfg, loop, ev, ctx, err,
				    err_bytes);
}

static int next_tracker(struct driver *d, char *err, size_t err_bytes)
{
	(void)d;
	return set_err(err, err_bytes, -ENOENT, "driver xen has no other tracker");
}

const struct driver_ops driver_xen_ops = {
	.name = "xen",
	.create = create,
	.boot = xen_boot,
	.standby = xen_standby,
	.ram = ram,
	.npages = npages,
	.track_start = track_start,
	.collect = collect,
	.settled = settled,
	.tracker_name = tracker_name,
	.copies_ram = true,
	.outlives = true,
	.suspend = suspend,
	.suspend_briefly = suspend,
	.resume = resume,
	.hears_changes = true,
	.changes = xen_changes,
	.committed = xen_committed,
	.activate = xen_activate,
	.cancel_activate = xen_cancel_activate,
	.announce = announce,
	.powerdown = powerdown,
	.idle = driver_never,
	.reset = reset,
	.kill = xen_kill,
	.waits_for = xen_waits_for,
	.fingerprint = get_fingerprint,
	.keep = xen_keep,
	.use = xen_use,
	.machine = driver_no_machine,
	.seen = driver_no_machine,
	.unfit = xen_unfit,
	.rehearse = driver_no_rehearsal,
	.is_tried = xen_is_tried,
	.load_ahead = driver_no_load_ahead,
	.sleeps = driver_never,
	.wake = driver_no_wake,
	.peer_has_epoch = driver_no_peer,
	.tracker_reason = driver_no_reason,
	.next_tracker = next_tracker,
	.resume_ahead = tell_resume,
	.stood_us = driver_no_stood_us,
	.pause_by = driver_no_pause_by,
	.slow = driver_no_slow,
	.clock = driver_no_clock,
	.committed_ago = driver_ignores,
	.recover = driver_no_action,
	.leave_memory = driver_never,
	.unmap_ahead = driver_no_unmap,
	.resize_disk = driver_no_resize,
	.unreplicated = driver_no_reason,
	.unrestored = driver_no_reason,
	.hotplug = &driver_no_hotplug,
	.destroy = xen_destroy,
};
