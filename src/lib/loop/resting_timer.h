/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * resting_timer.h - timers of a qb_loop for which the process sleeps until they are due.
 *
 * libqb (2.0) sleeps whole milliseconds, rounded down (timerlist_msec_duration_to_expire() in
 * include/tlist.h), and polls without a break for the rest.  So each of its timers costs up to a
 * millisecond of a processor, often of the one on which the guest was about to answer.
 *
 * These are called like libqb's, and are libqb's on a loop that resting_timers_begin() was not
 * given.  One loop in a process, and its thread only; for dozens of timers, not thousands.
 */
#ifndef REMUS_RESTING_TIMER_H
#define REMUS_RESTING_TIMER_H

#include <qb/qbloop.h>
#include <stdbool.h>

/* So many can be set at once without an allocation, and so cannot fail.  Others are libqb's. */
#define RESTING_TIMERS_MAX 256

/* 0, or -errno: timers then work as libqb's. */
int resting_timers_begin(qb_loop_t *loop);
/* Before the loop is destroyed.  What is not over yet never comes. */
void resting_timers_end(void);

/* All zero, it is not armed.  An armed one must not be moved, overwritten or freed. */
struct loop_timer {
	qb_loop_t *loop;
	qb_loop_timer_handle handle;
	qb_loop_timer_dispatch_fn fn; /* NULL: not armed */
	void *data;
};

/* Replaces what was set before.  fn comes once, from the loop, never early; the timer is no longer
 * armed then, and fn may set or free it.  0; or -errno, which is logged, and it is not armed. */
int loop_timer_set(struct loop_timer *t, qb_loop_t *loop, enum qb_loop_priority priority,
		   uint64_t ns, void *data, qb_loop_timer_dispatch_fn fn);
/* fn does not come, even if it is due already.  Harmless if it is not armed. */
void loop_timer_cancel(struct loop_timer *t);

static inline bool loop_timer_armed(const struct loop_timer *t)
{
	return t->fn != NULL;
}

#endif
