/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A timerfd rings for the first of them.  One that is due becomes a timer of libqb's, of no
 * length, and so takes its turn by its priority.
 */
#include "resting_timer.h"

#include <errno.h>
#include <poll.h>
#include <qb/qbdefs.h>
#include <qb/qblist.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "util.h"

/* No handle of libqb's has it: their upper half is a result of random() (loop_timerlist.c). */
#define OURS (UINT64_C(1) << 63)
#define SHORT_NS 10000 /* over before a process has fallen asleep */
#define NEVER UINT64_MAX

struct timer {
	struct qb_list_head list;
	uint64_t due_ns;
	qb_loop_timer_handle handle;
	qb_loop_timer_handle turn; /* libqb's, once it is due; else 0 */
	enum qb_loop_priority priority;
	qb_loop_timer_dispatch_fn fn;
	void *data;
};

static struct {
	qb_loop_t *loop;
	int fd;
	uint64_t rings_ns, made;
	struct qb_list_head timers; /* the soonest first */
} all;

/* For one that was deleted it rings in vain, which is cheaper than to set it each time. */
static void ring_by(uint64_t ns)
{
	const struct itimerspec at = { .it_value = { (time_t)(ns / QB_TIME_NS_IN_SEC),
						     (long)(ns % QB_TIME_NS_IN_SEC) } };

	if (ns < all.rings_ns && timerfd_settime(all.fd, TFD_TIMER_ABSTIME, &at, NULL) == 0)
		all.rings_ns = ns;
}

static void drop(struct timer *t)
{
	if (t->turn != 0)
		qb_loop_timer_del(all.loop, t->turn);
	qb_list_del(&t->list);
	free(t);
}

static void on_turn(void *data)
{
	struct timer *t = data, was = *t;

	t->turn = 0;
	drop(t);
	was.fn(was.data);
}

static int32_t on_ring(int32_t fd, __attribute__((unused)) int32_t events,
		       __attribute__((unused)) void *data)
{
	uint64_t times, now;
	struct qb_list_head *at;

	if (read(fd, &times, sizeof(times)) < 0) /* it has been set anew */
		return 0;
	all.rings_ns = NEVER;
	now = now_mono_ns();
	qb_list_for_each(at, &all.timers) {
		struct timer *t = qb_list_entry(at, struct timer, list);

		if (t->turn != 0)
			continue;
		if (t->due_ns > now ||
		    qb_loop_timer_add(all.loop, t->priority, 0, t, on_turn, &t->turn) != 0) {
			t->turn = 0;
			ring_by(t->due_ns);
			break;
		}
	}
	return 0;
}

void resting_timers_begin(qb_loop_t *loop)
{
	int fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
	int rc = fd < 0 ? -errno : qb_loop_poll_add(loop, QB_LOOP_HIGH, fd, POLLIN, NULL, on_ring);

	if (rc < 0) {
		qb_log(LOG_WARNING, "cannot create a timerfd (%s): waiting costs more CPU time",
		       strerror(-rc));
		if (fd >= 0)
			close(fd);
		return;
	}
	all.loop = loop;
	all.fd = fd;
	all.rings_ns = NEVER;
	qb_list_init(&all.timers);
}

void resting_timers_end(void)
{
	struct qb_list_head *at, *next;

	if (all.loop == NULL)
		return;
	qb_list_for_each_safe(at, next, &all.timers)
		drop(qb_list_entry(at, struct timer, list));
	qb_loop_poll_del(all.loop, all.fd);
	close(all.fd);
	all.loop = NULL;
}

int32_t resting_timer_add(qb_loop_t *loop, enum qb_loop_priority priority, uint64_t ns, void *data,
			  qb_loop_timer_dispatch_fn fn, qb_loop_timer_handle *out)
{
	struct timer *t = NULL;
	struct qb_list_head *at;
	uint64_t now;

	if (all.loop != NULL && loop == all.loop && ns > SHORT_NS)
		t = malloc(sizeof(*t));
	if (t == NULL) {
		int32_t rc = qb_loop_timer_add(loop, priority, ns, data, fn, out);

		if (rc < 0) /* most callers can do nothing about it */
			qb_log(LOG_CRIT, "cannot set a timer: %s: timeouts and retries may be "
			       "missed; restart this process", strerror(-rc));
		return rc;
	}
	now = now_mono_ns();
	*t = (struct timer){ .due_ns = now + min_u64(ns, NEVER - now), .handle = OURS | ++all.made,
			     .priority = priority, .fn = fn, .data = data };
	qb_list_for_each(at, &all.timers)
		if (qb_list_entry(at, struct timer, list)->due_ns > t->due_ns)
			break;
	qb_list_add_tail(&t->list, at);
	ring_by(t->due_ns);
	if (out != NULL)
		*out = t->handle;
	return 0;
}

void resting_timer_del(qb_loop_t *loop, qb_loop_timer_handle handle)
{
	struct qb_list_head *at;

	if ((handle & OURS) == 0) {
		qb_loop_timer_del(loop, handle);
		return;
	}
	qb_list_for_each(at, &all.timers) {
		struct timer *t = qb_list_entry(at, struct timer, list);

		if (t->handle == handle) {
			drop(t);
			return;
		}
	}
}
