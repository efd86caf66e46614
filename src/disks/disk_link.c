/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_link.h"

#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "loop.h"
#include "unix_connect.h"

#define FROM_STORE 200u /* frame types from here on are no other node's business */

struct disk_link {
	int fd;
	struct loop_watch watch;
	bool listens;	  /* for what comes next */
	bool wants_room;
	bool over;	  /* down() has been told, or is about to be */
	struct loop_soon soon;
	const struct disk_link_events *events;
	void *ctx;
	bool telling, closed; /* by that event */
};

static void poll_again(struct disk_link *l)
{
	int events = (l->listens ? POLLIN : 0) | (l->wants_room ? POLLOUT : 0);

	loop_watch(&l->watch, l->fd, l->over ? 0 : events);
}

static void tell_down(void *data)
{
	struct disk_link *l = data;

	l->events->down(l->ctx);
}

static void is_over(struct disk_link *l)
{
	if (l->over)
		return;
	l->over = true;
	poll_again(l);
	loop_soon(&l->soon);
}

/* Where the store has closed a link that had more for it, Linux says ECONNRESET once, and then
 * hands out what the store had said before (unix_release_sock() in net/unix/af_unix.c): why. */
static ssize_t receive(const struct disk_link *l, void *buf, size_t bytes, int flags)
{
	ssize_t n = recv(l->fd, buf, bytes, flags | MSG_DONTWAIT);

	return n < 0 && errno == ECONNRESET ? recv(l->fd, buf, bytes, flags | MSG_DONTWAIT) : n;
}

/* The type of the next message; 0: there is none, or the link is over. */
static unsigned int next_type(struct disk_link *l)
{
	uint8_t head[STORE_FRAME_HEADER_BYTES];
	ssize_t n;

	if (l->over)
		return 0;
	n = receive(l, head, sizeof(head), MSG_PEEK);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	if (n != (ssize_t)sizeof(head) || head[4] == 0) {
		is_over(l);
		return 0;
	}
	return head[4];
}

/* An event has returned.  False: it has closed the link. */
static bool told(struct disk_link *l)
{
	bool closed = l->closed;

	l->telling = false;
	if (closed)
		free(l);
	return !closed;
}

/* A message of the store's own.  False: the link is closed, or over. */
static bool hear(struct disk_link *l)
{
	uint8_t buf[STORE_FRAME_HEADER_BYTES + STORE_FRAME_TEXT_MAX];
	ssize_t n = receive(l, buf, sizeof(buf), 0);
	struct store_frame f;

	if (n <= 0 || store_frame_get(buf, (size_t)n, &f) < 0) {
		is_over(l);
		return false;
	}
	l->telling = true;
	l->events->said(l->ctx, f.type, f.number, f.text);
	return told(l) && !l->over;
}

static void listen_on(struct disk_link *l)
{
	unsigned int type;

	while ((type = next_type(l)) >= FROM_STORE)
		if (!hear(l))
			return;
	l->listens = type == 0;
	poll_again(l);
	if (type != 0)
		l->events->frames(l->ctx);
}

static int32_t on_fd(int32_t fd, int32_t revents, void *data)
{
	struct disk_link *l = data;

	(void)fd;
	if ((revents & POLLOUT) != 0 && l->wants_room) {
		l->wants_room = false;
		poll_again(l);
		l->telling = true;
		l->events->room(l->ctx);
		if (!told(l))
			return 0;
	}
	if ((revents & ~POLLOUT) != 0 && l->listens)
		listen_on(l);
	return 0;
}

/* Without room for a whole frame nothing is taken by the kernel. */
static int send_frame(struct disk_link *l, unsigned int type, const uint8_t *payload,
		      size_t bytes)
{
	uint8_t head[STORE_FRAME_HEADER_BYTES];
	struct iovec iov[2] = { { head, sizeof(head) },
				{ (void *)(uintptr_t)payload, bytes } };
	struct msghdr m = { .msg_iov = iov, .msg_iovlen = 2 };

	store_frame_put_header(head, type, bytes);
	if (sendmsg(l->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0)
		return 0;
	return errno == EINTR ? -EAGAIN : -errno;
}

int disk_link_open(struct disk_link **out, qb_loop_t *loop, const char *path,
		   unsigned int role, uint64_t number,
		   const struct disk_link_events *events, void *ctx)
{
	uint8_t first[STORE_FRAME_SMALL_MAX];
	size_t bytes = store_frame_put(first, role, number);
	struct disk_link *l = calloc(1, sizeof(*l));
	int rc;

	if (l == NULL)
		return -ENOMEM;
	loop_watch_init(&l->watch, loop, QB_LOOP_HIGH, on_fd, l);
	l->events = events;
	l->ctx = ctx;
	loop_soon_init(&l->soon, loop, tell_down, l);
	l->fd = rc = unix_connect(path, SOCK_SEQPACKET);
	if (rc >= 0 && send(l->fd, first, bytes, MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
		rc = -errno;
	if (rc < 0) {
		disk_link_close(l);
		return rc;
	}
	l->listens = true;
	poll_again(l);
	*out = l;
	return 0;
}

void disk_link_close(struct disk_link *l)
{
	if (l == NULL)
		return;
	loop_soon_cancel(&l->soon);
	l->over = true;
	poll_again(l);
	if (l->fd >= 0)
		close(l->fd);
	l->closed = true;
	if (!l->telling)
		free(l);
}

unsigned int disk_link_peek(struct disk_link *l)
{
	unsigned int type = l->listens ? 0 : next_type(l);

	if (type != 0 && type < FROM_STORE)
		return type;
	/* What the store says itself comes from the loop. */
	l->listens = true;
	poll_again(l);
	return 0;
}

size_t disk_link_next(struct disk_link *l, uint8_t *buf, uint64_t *epoch)
{
	ssize_t n = receive(l, buf, STORE_FRAME_MAX, 0);
	struct store_frame f;

	*epoch = 0;
	if (n <= 0 || store_frame_get(buf, (size_t)n, &f) < 0) {
		is_over(l);
		return 0;
	}
	if (f.type == STORE_FRAME_END)
		*epoch = f.number;
	return (size_t)n;
}

int disk_link_put(struct disk_link *l, unsigned int type, const uint8_t *payload,
		  size_t bytes)
{
	int rc = l->over ? -EPIPE : send_frame(l, type, payload, bytes);

	if (rc == -EAGAIN) {
		l->wants_room = true;
		poll_again(l);
	} else if (rc < 0) {
		is_over(l);
	}
	return rc;
}

void disk_link_copy(struct disk_link *l)
{
	uint8_t frame[STORE_FRAME_SMALL_MAX];
	size_t bytes = store_frame_put(frame, STORE_FRAME_COPY, 0);

	/* The only frame that goes this way while its answer is awaited: it has room. */
	if (!l->over && send(l->fd, frame, bytes, MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
		is_over(l);
}
