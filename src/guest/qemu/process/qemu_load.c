/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_load.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PIPE_BYTES (1 << 20) /* so that most states go in one write */

static void drop(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

static void end_writing(struct qemu_load *l)
{
	if (l->watching)
		qb_loop_poll_del(l->loop, l->our_end);
	l->watching = false;
	drop(&l->our_end);
	free(l->data);
	l->data = NULL;
}

/* 1: there is more, 0: done, or nobody reads any more */
static int write_some(struct qemu_load *l)
{
	while (l->at < l->bytes) {
		ssize_t n = write(l->our_end, l->data + l->at,
				  l->bytes - l->at);

		if (n < 0 && errno == EAGAIN)
			return 1;
		if (n < 0 && errno != EINTR)
			return 0;
		if (n > 0)
			l->at += (size_t)n;
	}
	return 0;
}

static int on_room(int32_t fd, int32_t revents, void *data)
{
	struct qemu_load *l = data;

	(void)fd;
	(void)revents;
	if (write_some(l) == 0)
		end_writing(l);
	return 0;
}

void qemu_load_init(struct qemu_load *l, qb_loop_t *loop)
{
	memset(l, 0, sizeof(*l));
	l->loop = loop;
	l->qemu_end = l->our_end = -1;
}

int qemu_load_open(struct qemu_load *l)
{
	int fd[2];

	qemu_load_close(l);
	if (pipe2(fd, O_CLOEXEC) < 0)
		return -errno;
	l->qemu_end = fd[0];
	l->our_end = fd[1];
	fcntl(l->our_end, F_SETPIPE_SZ, PIPE_BYTES);
	/* Of our end only: the flag belongs to an end, not to the pipe. */
	if (fcntl(l->our_end, F_SETFL, O_NONBLOCK) < 0) {
		int rc = -errno;

		qemu_load_close(l);
		return rc;
	}
	return 0;
}

void qemu_load_given(struct qemu_load *l)
{
	drop(&l->qemu_end);
}

int qemu_load_write(struct qemu_load *l, uint8_t *data, size_t bytes)
{
	int rc = 0;

	if (l->our_end < 0 || l->data != NULL) {
		free(data);
		return -EINVAL;
	}
	l->data = data;
	l->bytes = bytes;
	l->at = 0;
	if (write_some(l) == 1)
		rc = qb_loop_poll_add(l->loop, QB_LOOP_HIGH, l->our_end,
				      POLLOUT, l, on_room);
	else
		end_writing(l);
	l->watching = l->data != NULL && rc == 0;
	if (rc < 0)
		end_writing(l);
	return rc;
}

void qemu_load_close(struct qemu_load *l)
{
	end_writing(l);
	drop(&l->qemu_end);
}
