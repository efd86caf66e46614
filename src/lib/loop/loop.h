/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * loop.h - "call me from the loop, soon": a qb_loop job that is not late.
 *
 * libqb (2.0) lets a job that was added from a job, a timer or a descriptor
 * wait for up to 50 ms when nothing else is ready; a timer of 0 ns is run in
 * the next turn.  An epoch has no 50 ms to wait.
 */
#ifndef REMUS_LOOP_H
#define REMUS_LOOP_H

#include <qb/qbloop.h>
#include <stdbool.h>

#include "resting_timer.h"

/* The one loop of a process that has to survive a lack of memory: it has resting_timer.h, and room
 * for its descriptors.  0 or -errno. */
int loop_new(qb_loop_t **out);
void loop_free(qb_loop_t *loop);

struct loop_soon {
	qb_loop_t *loop;
	void (*fn)(void *data);
	void *data;
	struct loop_timer timer;
};

void loop_soon_init(struct loop_soon *s, qb_loop_t *loop,
		    void (*fn)(void *data), void *data);
/* Have fn called once, from the loop; calls before that add nothing.  0 or
 * -errno. */
int loop_soon(struct loop_soon *s);
/* Not any more.  Harmless when nothing is due. */
void loop_soon_cancel(struct loop_soon *s);

/* Ends the polling of *fd, closes it, and sets it to -1; unless it is that already. */
void loop_close(qb_loop_t *loop, int *fd);

/* A descriptor that is polled now and then.  To begin polling needs the kernel's memory
 * (epoll_ctl(2)); without that it is tried again, so that no caller has an error to handle. */
struct loop_watch {
	qb_loop_t *loop;
	enum qb_loop_priority priority;
	qb_loop_poll_dispatch_fn fn;
	void *data;
	int fd, events;
	bool polled;
	struct loop_timer retry;
};

void loop_watch_init(struct loop_watch *w, qb_loop_t *loop, enum qb_loop_priority priority,
		     qb_loop_poll_dispatch_fn fn, void *data);
/* Replaces what was polled before.  `events` 0: nothing; do that before closing `fd`. */
void loop_watch(struct loop_watch *w, int fd, int events);

#endif
