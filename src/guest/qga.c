/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qga.c - see qga.h.
 *
 * The connection stays open between exchanges.  It is replaced only when the agent does not answer
 * a synchronisation, so no reply that is awaited gets lost.  That drops the requests that have piled
 * up, and QEMU tells the guest again that the host is connected (chr_event() in
 * hw/char/virtio-console.c): a Linux guest that has missed this cannot write to the port.
 */
#include "qga.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "qga_wire.h"
#include "resting_timer.h"
#include "unix_connect.h"
#include "util.h"

#define READ_BYTES 16384 /* for each turn of the loop: checkpoints come first */

struct qga {
	qb_loop_t *loop;
	char *path;
	qga_done_fn *done;
	void *ctx;
	int fd;
	uint32_t id;
	struct qga_request request;
	bool polls, sent;
	struct loop_timer timer;
	struct qga_wire wire;
};

struct qga *qga_new(qb_loop_t *loop, const char *path, qga_done_fn *done, void *ctx)
{
	struct qga *q = calloc(1, sizeof(*q));

	if (q == NULL)
		return NULL;
	q->loop = loop;
	q->done = done;
	q->ctx = ctx;
	q->fd = -1;
	/* The guest may still owe a reply to the remusd from which it was taken over. */
	q->id = (uint32_t)now_mono_ns();
	q->path = strdup(path);
	if (q->path != NULL)
		return q;
	free(q);
	return NULL;
}

void qga_cancel(struct qga *q)
{
	loop_timer_cancel(&q->timer);
	if (q->polls)
		qb_loop_poll_del(q->loop, q->fd);
	q->polls = false;
}

static void disconnect(struct qga *q)
{
	qga_cancel(q);
	if (q->fd >= 0)
		close(q->fd);
	q->fd = -1;
}

void qga_free(struct qga *q)
{
	if (q == NULL)
		return;
	disconnect(q);
	free(q->path);
	free(q);
}

static void fail(struct qga *q, int rc, const char *why)
{
	qga_cancel(q);
	q->done(q->ctx, q->sent ? rc : -EHOSTDOWN, NULL, why);
}

static void on_timeout(void *data)
{
	struct qga *q = data;

	if (!q->sent)
		disconnect(q);
	fail(q, -ETIMEDOUT, "the guest agent does not respond");
}

static int arm(struct qga *q, uint32_t ms)
{
	return loop_timer_set(&q->timer, q->loop, QB_LOOP_LOW, ms * NS_PER_MS, q, on_timeout);
}

static void send_command(struct qga *q)
{
	char line[QGA_REQUEST_BYTES];
	int n = snprintf(line, sizeof(line), "{\"execute\":\"%s\"}\n", q->request.command);

	q->sent = arm(q, q->request.reply_ms) == 0 &&
		  send(q->fd, line, (size_t)n, MSG_NOSIGNAL) > 0;
	if (!q->sent)
		fail(q, -EIO, "cannot write to the guest agent's channel");
}

static void deliver(struct qga *q)
{
	char why[QGA_ERROR_BYTES];
	json_t *value;
	int rc = qga_wire_reply(&q->wire, &value, why);

	qga_cancel(q);
	q->done(q->ctx, rc, value, why);
	json_decref(value);
}

static int32_t on_readable(int32_t fd, int32_t revents, void *data)
{
	struct qga *q = data;
	uint8_t buf[READ_BYTES];
	ssize_t n = read(fd, buf, sizeof(buf));

	(void)revents;
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	if (n <= 0) {
		disconnect(q);
		fail(q, -ECONNRESET, "QEMU has closed the guest agent's channel");
		return 0;
	}
	switch (qga_wire_take(&q->wire, buf, (size_t)n)) {
	case QGA_MORE:
		break;
	case QGA_SYNCED:
		send_command(q);
		break;
	case QGA_REPLIED:
		deliver(q);
		break;
	case QGA_TOO_MUCH:
		fail(q, -EMSGSIZE, "the guest agent sends too much");
		break;
	}
	return 0;
}

int qga_ask(struct qga *q, const struct qga_request *r)
{
	char line[QGA_REQUEST_BYTES];
	size_t bytes;
	int rc;

	qga_cancel(q);
	if (q->fd < 0)
		q->fd = unix_connect(q->path, SOCK_STREAM);
	if (q->fd < 0)
		return q->fd;
	q->request = *r;
	q->sent = false;
	bytes = qga_wire_begin(&q->wire, ++q->id, line);
	if (send(q->fd, line, bytes, MSG_NOSIGNAL) < 0) {
		rc = -errno;
		disconnect(q);
		return rc;
	}
	rc = qb_loop_poll_add(q->loop, QB_LOOP_LOW, q->fd, POLLIN, q, on_readable);
	q->polls = rc == 0;
	if (rc == 0)
		rc = arm(q, r->sync_ms);
	if (rc != 0)
		qga_cancel(q);
	return rc;
}
