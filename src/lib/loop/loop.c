/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "loop.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define DESCRIPTORS_RESERVED 64
#define WATCH_AGAIN_NS UINT64_C(200000000)

static int32_t never(int32_t fd, int32_t events, void *data)
{
	(void)fd;
	(void)events;
	(void)data;
	return 0;
}

/* libqb aborts if it cannot enlarge its table of descriptors (_poll_add_() in lib/loop_poll.c).
 * The table never shrinks, and an entry that was deleted is free from the loop's next turn on. */
static int reserve_descriptors(qb_loop_t *loop)
{
	int fd = eventfd(0, EFD_CLOEXEC), rc = fd < 0 ? -errno : 0;

	for (int i = 0; rc == 0 && i < DESCRIPTORS_RESERVED; i++) {
		rc = qb_loop_poll_add(loop, QB_LOOP_LOW, fd, 0, NULL, never);
		if (rc == 0)
			qb_loop_poll_del(loop, fd);
	}
	if (fd >= 0)
		close(fd);
	return rc;
}

/* qb_loop_create() hides a failure to poll its signal pipe, and the loop crashes at its first use
 * or its destruction (qb_loop_signals_create() in lib/loop_poll.c of 2.0). */
static int can_poll(void)
{
	struct epoll_event event = { .events = EPOLLIN };
	int epoll = epoll_create1(EPOLL_CLOEXEC), fd = epoll < 0 ? -1 : eventfd(0, EFD_CLOEXEC);
	int rc = fd < 0 || epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) < 0 ? -errno : 0;

	if (fd >= 0)
		close(fd);
	if (epoll >= 0)
		close(epoll);
	return rc;
}

int loop_new(qb_loop_t **out)
{
	int rc = can_poll();

	*out = rc < 0 ? NULL : qb_loop_create();
	if (*out == NULL)
		return rc < 0 ? rc : -ENOMEM;
	rc = reserve_descriptors(*out);
	if (rc == 0)
		rc = resting_timers_begin(*out);
	if (rc < 0)
		qb_loop_destroy(*out);
	return rc;
}

void loop_free(qb_loop_t *loop)
{
	resting_timers_end();
	qb_loop_destroy(loop);
}

void loop_watch_init(struct loop_watch *w, qb_loop_t *loop, enum qb_loop_priority priority,
		     qb_loop_poll_dispatch_fn fn, void *data)
{
	*w = (struct loop_watch){
		.loop = loop, .priority = priority, .fn = fn, .data = data, .fd = -1
	};
}

static void begin_polling(void *data)
{
	struct loop_watch *w = data;

	w->polled = qb_loop_poll_add(w->loop, w->priority, w->fd, w->events, w->data, w->fn) == 0;
	if (!w->polled)
		loop_timer_set(&w->retry, w->loop, w->priority, WATCH_AGAIN_NS, w, begin_polling);
}

static void end_polling(struct loop_watch *w)
{
	if (w->polled)
		qb_loop_poll_del(w->loop, w->fd);
	loop_timer_cancel(&w->retry);
	w->polled = false;
}

void loop_watch(struct loop_watch *w, int fd, int events)
{
	if (fd != w->fd || events == 0)
		end_polling(w);
	else if (w->polled && events != w->events)
		qb_loop_poll_mod(w->loop, w->priority, fd, events, w->data, w->fn);
	w->fd = fd;
	w->events = events;
	if (events != 0 && !w->polled && !loop_timer_armed(&w->retry))
		begin_polling(w);
}

void loop_close(qb_loop_t *loop, int *fd)
{
	if (*fd < 0)
		return;
	qb_loop_poll_del(loop, *fd);
	close(*fd);
	*fd = -1;
}
