/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clock_jump.c - see clock_jump.h.  The kernel cancels a timer of
 * TFD_TIMER_CANCEL_ON_SET when CLOCK_REALTIME changes otherwise than by the
 * passing of time (timerfd_create(2)): its descriptor becomes readable at once.
 */
#include "clock_jump.h"

#include <errno.h>
#include <poll.h>
#include <qb/qblog.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

struct clock_jump {
	qb_loop_t *loop;
	int fd;
	void (*jumped)(void *ctx);
	void *ctx;
};

/* In the year 2255: a clock may be set to 2038 by mistake, and would make the
 * timer due each time that it is armed.  The kernel's last second is 9223372035
 * (KTIME_SEC_MAX). */
#define NEVER_S INT64_C(9000000000)

static int arm(int fd)
{
	const struct itimerspec never = { .it_value.tv_sec = NEVER_S };

	return timerfd_settime(fd, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET,
			       &never, NULL) < 0
		       ? -errno
		       : 0;
}

static int32_t on_readable(int32_t fd, int32_t revents, void *data)
{
	struct clock_jump *j = data;
	uint64_t n;

	(void)revents;
	if (read(fd, &n, sizeof(n)) < 0) {
		if (errno != ECANCELED)
			return 0;
		if (arm(fd) < 0)
			qb_log(LOG_ERR, "cannot set a timer: clock jumps are no longer detected");
	} /* else it is due: armed again, it would be so for ever */
	j->jumped(j->ctx);
	return 0;
}

int clock_jump_watch(struct clock_jump **out, qb_loop_t *loop,
		     void (*jumped)(void *ctx), void *ctx)
{
	struct clock_jump *j = calloc(1, sizeof(*j));
	int rc = -ENOMEM;

	*out = NULL;
	if (j == NULL)
		return rc;
	j->loop = loop;
	j->jumped = jumped;
	j->ctx = ctx;
	j->fd = timerfd_create(CLOCK_REALTIME, TFD_NONBLOCK | TFD_CLOEXEC);
	rc = j->fd < 0 ? -errno : arm(j->fd);
	if (rc == 0)
		rc = qb_loop_poll_add(loop, QB_LOOP_HIGH, j->fd, POLLIN, j,
				      on_readable);
	if (rc == 0) {
		*out = j;
		return 0;
	}
	if (j->fd >= 0)
		close(j->fd);
	free(j);
	return rc;
}

void clock_jump_free(struct clock_jump *j)
{
	if (j == NULL)
		return;
	qb_loop_poll_del(j->loop, j->fd);
	close(j->fd);
	free(j);
}
