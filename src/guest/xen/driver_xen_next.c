/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_xen_next.c - which child the driver starts next, when, and what it waits for meanwhile.
 *
 * The end of every child, and of every pause between two tries, leads to xen_next().  That starts
 * nothing while a predecessor lives, so one process at a time works on the domain.
 */
#include <errno.h>
#include <poll.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "driver_xen_priv.h"
#include "util.h"

#define SECOND_NS UINT64_C(1000000000)
/* The first retry comes at once; then the pause doubles, up to 6.4 s. */
#define RETRY_NS (SECOND_NS / 10)
#define RETRY_DOUBLINGS 6U

/* ---- children ---- */

/* The helper of a remusd that has crashed may still be at work.  The lock is on the log, which is
 * this process's output. */
static int run_helper(const void *arg, int words, int out, int in)
{
	struct xen_task t = *(const struct xen_task *)arg;

	if (xen_helper_lock(STDOUT_FILENO) < 0) {
		perror("cannot lock this log");
		return 1;
	}
	t.words = words;
	t.out = out;
	t.in = in;
	return xen_helper_run(&t);
}

struct xen_task xen_task_for(const struct driver *d, enum xen_job job)
{
	struct xen_task t = {
		.xen = d->xen,
		.job = job,
		.name = d->cfg->name,
		.memory_bytes = d->cfg->memory_bytes,
		.claim = d->claim == XEN_CLAIM_MARKED && d->domain_kept ? XEN_CLAIM_KEPT : d->claim,
		.domid = d->domid,
	};

	xen_disks_of(&t.disks, d->cfg, d->cfg->self);
	return t;
}

int xen_fork(struct driver *d, struct xen_child **out, const struct xen_task *task, int to,
	     int from, const struct xen_child_events *events)
{
	struct xen_child_params p = {
		.loop = d->loop,
		.log = d->log,
		.out = to,
		.in = from,
		.run = run_helper,
		.arg = task,
		.events = events,
		.ctx = d,
	};

	d->error[0] = '\0';
	return xen_child_start(out, &p, d->error, sizeof(d->error));
}

void xen_next(struct driver *d)
{
	if (d->resting || d->destroyer != NULL || d->writer != NULL)
		return;
	if (d->helper != NULL) {
		if (!d->dropped && !d->leaving)
			xen_feed_next(d);
	} else if (d->unswept) {
		xen_sweep(d);
	} else if (d->leaving) {
		xen_over(d);
	} else if (d->state == XEN_PREPARING) {
		xen_prepared(d);
	} else if (d->claim == XEN_CLAIM_GUEST || d->rebooting || d->takes_up) {
		xen_replace_helper(d);
	} else {
		xen_feed_next(d);
	}
}

/* ---- the clock ---- */

static int on_clock(int32_t fd, int32_t revents, void *data)
{
	struct driver *d = data;
	uint64_t rings;

	(void)revents;
	if (read(fd, &rings, sizeof(rings)) != sizeof(rings))
		return 0;
	d->resting = false;
	xen_next(d);
	return 0;
}

/* A timer of the loop's needs memory each time, and a retry must not fail to be scheduled. */
int xen_clock_open(struct driver *d)
{
	d->clock = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
	if (d->clock < 0)
		return -errno;
	return qb_loop_poll_add(d->loop, QB_LOOP_MED, d->clock, POLLIN, d, on_clock);
}

void xen_clock_close(struct driver *d)
{
	if (d->clock < 0)
		return;
	qb_loop_poll_del(d->loop, d->clock);
	close(d->clock);
}

static void rest(struct driver *d, uint64_t ns)
{
	struct itimerspec when = {
		.it_value = { .tv_sec = (time_t)(ns / SECOND_NS),
			      .tv_nsec = (long)(ns % SECOND_NS) },
	};

	d->resting = timerfd_settime(d->clock, 0, &when, NULL) == 0;
}

void xen_next_soon(struct driver *d)
{
	rest(d, 1);
}

void xen_try_again(struct driver *d, const char *what)
{
	char trouble[sizeof(d->trouble)];

	snprintf(trouble, sizeof(trouble), "%s: %.400s", what,
		 d->error[0] != '\0' ? d->error : "its helper has died");
	if (strcmp(trouble, d->trouble) != 0)
		qb_log(LOG_ERR, "%s: %s; retrying", d->cfg->name, trouble);
	memcpy(d->trouble, trouble, sizeof(trouble));
	rest(d, d->tries == 0 ? 1 : RETRY_NS << min_u64(d->tries - 1, RETRY_DOUBLINGS));
	d->tries++;
}

void xen_succeeded(struct driver *d)
{
	d->tries = 0;
	d->trouble[0] = '\0';
}

/* ---- the status ---- */

static const char *awaited(const struct driver *d)
{
	if (d->state == XEN_PREPARING && d->copy != NULL)
		return "the preserved checkpoint to be read";
	if (d->leaving || d->state == XEN_PREPARING)
		return "Xen's helper to remove the domain";
	if (d->rebooting || d->state == XEN_BOOTING)
		return "Xen to create the domain";
	if (d->state == XEN_ACTIVATING)
		return "Xen to restore the domain";
	if (d->state >= XEN_GUEST_RUNS && !d->ready)
		return "a new helper for the domain";
	if (d->state == XEN_SUSPENDING)
		return "the guest to suspend";
	return d->state == XEN_RESUMING_GUEST ? "Xen to resume the domain" : NULL;
}

/* Xen frees and allocates a domain's memory page by page, and tells no progress. */
static uint64_t usual_ns(const struct driver *d)
{
	bool by_size = (d->powered_off || d->rebooting) && d->trouble[0] == '\0';

	return SECOND_NS + (by_size ? (d->cfg->memory_bytes >> 30) * (SECOND_NS / 2) : 0);
}

const char *xen_waits_for(struct driver *d)
{
	const char *what = awaited(d);

	if (d->no_emulator && !d->leaving)
		return XEN_EMULATOR_DIED;
	if (d->refuses[0] != '\0')
		return d->refuses;
	if (what == NULL || now_mono_ns() - d->since_ns < usual_ns(d))
		return "";
	if (d->trouble[0] == '\0')
		return what;
	snprintf(d->waits, sizeof(d->waits), "%s (%s)", what, d->trouble);
	return d->waits;
}
