/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A timerfd rings for the first of them.  One that is due joins the queue of its priority.  Each
 * queue has a descriptor that is always readable, and is polled while the queue is not empty; so
 * timers take their turns by priority, as libqb's do.
 *
 * libqb's own timers are not used, because each of them allocates (timerlist_add_duration() in
 * include/tlist.h), and a lost timer leaves its owner waiting for ever.  The two system calls here,
 * timerfd_settime() and EPOLL_CTL_MOD, allocate nothing.
 */
#include "resting_timer.h"

#include <errno.h>
#include <poll.h>
#include <qb/qbdefs.h>
#include <qb/qblist.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "util.h"

/* No handle of libqb's has it: their upper half is a result of random() (loop_timerlist.c). */
#define OURS (UINT64_C(1) << 63)
#define NEVER UINT64_MAX
#define PRIORITIES (QB_LOOP_HIGH + 1)

struct timer {
	struct qb_list_head list;
	uint64_t due_ns;
	qb_loop_timer_handle handle;
	enum qb_loop_priority priority;
	qb_loop_timer_dispatch_fn fn;
	void *data;
};

struct queue {
	int fd;
	struct qb_list_head timers;
};

static struct {
	qb_loop_t *loop;
	int fd;
	uint64_t rings_ns, made;
	struct qb_list_head timers; /* not due yet, the soonest first */
	struct queue due[PRIORITIES];
	struct qb_list_head unused;
	struct timer pool[RESTING_TIMERS_MAX];
} all;

/* NEVER stops it.  Setting a timerfd also resets its count, so it need not be read. */
static void ring_at(uint64_t ns)
{
	struct itimerspec at = { 0 };

	if (ns != NEVER)
		at.it_value = (struct timespec){ (time_t)(ns / QB_TIME_NS_IN_SEC),
						 (long)(ns % QB_TIME_NS_IN_SEC) };
	timerfd_settime(all.fd, TFD_TIMER_ABSTIME, &at, NULL);
	all.rings_ns = ns;
}

static void move_to_end(struct timer *t, struct qb_list_head *list)
{
	qb_list_del(&t->list);
	qb_list_add_tail(&t->list, list);
}

static int32_t on_turn(int32_t fd, int32_t events, void *data);

static void poll_queue(enum qb_loop_priority priority)
{
	struct queue *q = &all.due[priority];

	qb_loop_poll_mod(all.loop, priority, q->fd, qb_list_empty(&q->timers) ? 0 : POLLIN, q,
			 on_turn);
}

static void make_due(struct timer *t)
{
	move_to_end(t, &all.due[t->priority].timers);
	poll_queue(t->priority);
}

static void run_first(struct queue *q)
{
	struct timer *t = qb_list_first_entry(&q->timers, struct timer, list), was = *t;

	move_to_end(t, &all.unused);
	was.fn(was.data);
}

static int32_t on_turn(__attribute__((unused)) int32_t fd, __attribute__((unused)) int32_t events,
		       void *data)
{
	struct queue *q = data;

	if (!qb_list_empty(&q->timers))
		run_first(q);
	poll_queue((enum qb_loop_priority)(q - all.due));
	return 0;
}

/* A punctual timer of the highest priority runs at once, which saves three system calls.  A late one
 * takes its turn, so that input which came during a stall is read before a timeout. */
static int32_t on_ring(__attribute__((unused)) int32_t fd, __attribute__((unused)) int32_t events,
		       __attribute__((unused)) void *data)
{
	uint64_t now = now_mono_ns(), next = NEVER;
	struct queue *high = &all.due[QB_LOOP_HIGH];
	bool at_once = false;

	while (!qb_list_empty(&all.timers)) {
		struct timer *t = qb_list_first_entry(&all.timers, struct timer, list);

		if (t->due_ns > now) {
			next = t->due_ns;
			break;
		}
		if (t->priority == QB_LOOP_HIGH && qb_list_empty(&high->timers) &&
		    now - t->due_ns < NS_PER_MS) {
			move_to_end(t, &high->timers);
			at_once = true;
		} else {
			make_due(t);
		}
	}
	ring_at(next);
	if (at_once)
		run_first(high);
	return 0;
}

static void unwatch(qb_loop_t *loop, int fd)
{
	if (fd < 0)
		return;
	qb_loop_poll_del(loop, fd);
	close(fd);
}

static void unwatch_all(qb_loop_t *loop)
{
	unwatch(loop, all.fd);
	for (int p = 0; p < PRIORITIES; p++)
		unwatch(loop, all.due[p].fd);
}

static int watch_all(qb_loop_t *loop)
{
	int rc;

	for (int p = 0; p < PRIORITIES; p++) {
		all.due[p].fd = -1;
		qb_list_init(&all.due[p].timers);
	}
	all.fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
	rc = all.fd < 0 ? -errno
			: qb_loop_poll_add(loop, QB_LOOP_HIGH, all.fd, POLLIN, NULL, on_ring);
	for (int p = 0; rc == 0 && p < PRIORITIES; p++) {
		struct queue *q = &all.due[p];

		q->fd = eventfd(1, EFD_CLOEXEC);
		rc = q->fd < 0 ? -errno
			       : qb_loop_poll_add(loop, (enum qb_loop_priority)p, q->fd, 0, q,
						  on_turn);
	}
	return rc;
}

int resting_timers_begin(qb_loop_t *loop)
{
	int rc = watch_all(loop);

	if (rc < 0) {
		unwatch_all(loop);
		return rc;
	}
	all.loop = loop;
	all.rings_ns = NEVER;
	qb_list_init(&all.timers);
	qb_list_init(&all.unused);
	for (size_t i = 0; i < ARRAY_LEN(all.pool); i++)
		qb_list_add_tail(&all.pool[i].list, &all.unused);
	return 0;
}

void resting_timers_end(void)
{
	if (all.loop != NULL)
		unwatch_all(all.loop);
	all.loop = NULL;
}

static void wait_for(struct timer *t, uint64_t ns)
{
	uint64_t now = now_mono_ns();
	struct qb_list_head *at;

	t->due_ns = now + min_u64(ns, NEVER - now);
	qb_list_for_each(at, &all.timers)
		if (qb_list_entry(at, struct timer, list)->due_ns > t->due_ns)
			break;
	move_to_end(t, at);
	/* Also to a later time: a timer that is put off again and again must not wake the process. */
	t = qb_list_first_entry(&all.timers, struct timer, list);
	if (t->due_ns != all.rings_ns)
		ring_at(t->due_ns);
}

static int32_t resting_timer_add(qb_loop_t *loop, enum qb_loop_priority priority, uint64_t ns,
				 void *data, qb_loop_timer_dispatch_fn fn,
				 qb_loop_timer_handle *out)
{
	struct timer *t;

	if (all.loop == NULL || loop != all.loop || qb_list_empty(&all.unused)) {
		int32_t rc = qb_loop_timer_add(loop, priority, ns, data, fn, out);

		if (rc < 0) /* most callers can do nothing about it */
			qb_log(LOG_CRIT, "cannot set a timer: %s: timeouts and retries may be "
			       "missed; restart this process", strerror(-rc));
		return rc;
	}
	t = qb_list_first_entry(&all.unused, struct timer, list);
	*t = (struct timer){ .list = t->list, .handle = OURS | ++all.made, .priority = priority,
			     .fn = fn, .data = data };
	if (ns == 0)
		make_due(t);
	else
		wait_for(t, ns);
	*out = t->handle;
	return 0;
}

static bool drop_from(struct qb_list_head *list, qb_loop_timer_handle handle)
{
	struct qb_list_head *at;

	qb_list_for_each(at, list) {
		struct timer *t = qb_list_entry(at, struct timer, list);

		if (t->handle == handle) {
			move_to_end(t, &all.unused);
			return true;
		}
	}
	return false;
}

static void resting_timer_del(qb_loop_t *loop, qb_loop_timer_handle handle)
{
	if ((handle & OURS) == 0)
		qb_loop_timer_del(loop, handle);
	else if (all.loop != NULL && !drop_from(&all.timers, handle))
		for (int p = 0; p < PRIORITIES; p++)
			drop_from(&all.due[p].timers, handle);
}

static void on_due(void *data)
{
	struct loop_timer *t = data;
	qb_loop_timer_dispatch_fn fn = t->fn;

	t->fn = NULL;
	fn(t->data);
}

int loop_timer_set(struct loop_timer *t, qb_loop_t *loop, enum qb_loop_priority priority,
		   uint64_t ns, void *data, qb_loop_timer_dispatch_fn fn)
{
	int rc;

	loop_timer_cancel(t);
	rc = resting_timer_add(loop, priority, ns, t, on_due, &t->handle);
	t->loop = loop;
	t->fn = rc == 0 ? fn : NULL;
	t->data = data;
	return rc;
}

void loop_timer_cancel(struct loop_timer *t)
{
	if (loop_timer_armed(t))
		resting_timer_del(t->loop, t->handle);
	t->fn = NULL;
}
