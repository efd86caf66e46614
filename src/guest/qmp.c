/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qmp.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "line_buffer.h"
#include "loop.h"
#include "resting_timer.h"
#include "unix_connect.h"
#include "util.h"

#define QMP_BUFFER_START 4096
#define QMP_OUT_MAX ((size_t)1 << 16)
/* Whose timer is so late was stopped itself, and QEMU with it, perhaps. */
#define OVERSLEPT_NS 1000000000u
#define RETRY_NS (10 * NS_PER_MS)

struct pending {
	uint64_t id;
	uint64_t deadline_ns, timeout_ns;
	const char *name;
	qmp_answer_fn fn;
};

struct qmp {
	qb_loop_t *loop;
	int fd;
	const struct qmp_ops *ops;
	void *ctx;

	/* A ring would save little: at most QMP_PENDING_MAX, mostly two. */
	struct pending pending[QMP_PENDING_MAX];
	size_t npending;
	uint64_t next_id;
	struct pending armed; /* sent but for its last byte; fn and name as given, id 0: none */

	uint64_t event_us;

	struct line_buffer in;
	bool unread; /* `in` has a complete line */
	char *out;
	size_t out_bytes;
	bool want_write;

	struct loop_timer timer;
	uint64_t timer_at_ns;
	struct loop_timer retry; /* after an error on this side */

	bool dead;	   /* closed() was given, or destroy() called */
	bool in_dispatch;  /* free only after the dispatcher is out */
	bool destroyed;
};

static int on_fd(int32_t fd, int32_t revents, void *data);

static void disconnect(struct qmp *q)
{
	if (q->fd >= 0) {
		loop_close(q->loop, &q->fd);
	}
	loop_timer_cancel(&q->timer);
	loop_timer_cancel(&q->retry);
}

static void on_retry(void *data)
{
	struct qmp *q = data;

	on_fd(q->fd, POLLIN | POLLOUT, q);
}

static void retry_later(struct qmp *q)
{
	if (!loop_timer_armed(&q->retry))
		loop_timer_set(&q->retry, q->loop, QB_LOOP_MED, RETRY_NS, q, on_retry);
}

static void fail(struct qmp *q, int rc, const char *why)
{
	if (q->dead)
		return;
	q->dead = true;
	disconnect(q);
	q->ops->closed(q->ctx, rc, why);
}

static void free_qmp(struct qmp *q)
{
	free(q->in.data);
	free(q->out);
	free(q);
}

/* ---- time-outs ---- */

static void on_timer(void *data);

static void arm_timer(struct qmp *q)
{
	uint64_t now = now_mono_ns();
	uint64_t at;

	if (loop_timer_armed(&q->timer) || q->npending == 0 || q->dead)
		return;
	at = q->pending[0].deadline_ns;
	q->timer_at_ns = at > now ? at : now;
	loop_timer_set(&q->timer, q->loop, QB_LOOP_MED, at > now ? at - now : 1, q, on_timer);
}

/* A host that was frozen says nothing of QEMU: its answer may lie there, or may
 * have had no time to be made. */
static void forgive(struct qmp *q, uint64_t now)
{
	if (now < q->timer_at_ns + OVERSLEPT_NS &&
	    (q->npending == 0 || q->pending[0].deadline_ns > now || q->ops->patient == NULL ||
	     !q->ops->patient(q->ctx)))
		return;
	for (size_t i = 0; i < q->npending; i++)
		q->pending[i].deadline_ns = now + q->pending[i].timeout_ns;
}

/* Left running when its command was answered: it looks at the oldest command
 * that is pending now, and sets itself anew.  So sending costs no timer. */
static void on_timer(void *data)
{
	uint64_t now = now_mono_ns();
	struct qmp *q = data;
	char why[160];

	forgive(q, now);
	if (q->npending > 0 && q->pending[0].deadline_ns <= now) {
		set_err(why, sizeof(why), 0,
			"QEMU did not answer '%s' in time",
			q->pending[0].name);
		q->in_dispatch = true;
		fail(q, -ETIMEDOUT, why);
		q->in_dispatch = false;
		if (q->destroyed)
			free_qmp(q);
		return;
	}
	arm_timer(q);
}

/* ---- input ---- */

static void answer(struct qmp *q, const json_t *msg)
{
	const json_t *id = json_object_get(msg, "id");
	const json_t *error = json_object_get(msg, "error");
	const char *text = json_string_value(json_object_get(error, "desc"));
	struct pending p;
	char why[512] = "";

	if (q->npending == 0 ||
	    (id != NULL && (uint64_t)json_integer_value(id) !=
	     q->pending[0].id)) {
		fail(q, -EPROTO, "QEMU sent an unexpected reply");
		return;
	}
	p = q->pending[0];
	q->npending--;
	memmove(q->pending, q->pending + 1, q->npending * sizeof(p));
	if (error != NULL)
		set_err(why, sizeof(why), 0, "QEMU refuses '%s': %s", p.name,
			text == NULL ? "?" : text);
	if (p.fn != NULL)
		p.fn(q->ctx, error == NULL ? 0 : -EREMOTEIO,
		     json_object_get(msg, "return"), why);
	else if (error != NULL)
		qb_log(LOG_WARNING, "%s", why);
}

/* Both are -1 where QEMU has no clock (docs/interop/qmp-spec). */
static uint64_t timestamp_us(const json_t *stamp)
{
	json_int_t s = json_integer_value(json_object_get(stamp, "seconds"));
	json_int_t us = json_integer_value(json_object_get(stamp, "microseconds"));

	return s < 0 || us < 0 ? 0 : (uint64_t)s * 1000000u + (uint64_t)us;
}

uint64_t qmp_event_us(const struct qmp *q)
{
	return q->event_us;
}

/* False: it has to be read again.  jansson does not report every allocation that fails. */
static bool one_line(struct qmp *q, const char *line, size_t bytes)
{
	json_error_t je;
	const char *event;
	json_t *msg;

	errno = 0;
	msg = json_loadb(line, bytes, 0, &je);
	if (errno == ENOMEM) {
		json_decref(msg);
		retry_later(q);
		return false;
	}
	if (!json_is_object(msg)) {
		json_decref(msg);
		fail(q, -EPROTO, "QEMU sent a line that is not a JSON object");
		return true;
	}
	event = json_string_value(json_object_get(msg, "event"));
	q->event_us = timestamp_us(json_object_get(msg, "timestamp"));
	if (event != NULL)
		q->ops->event(q->ctx, event, json_object_get(msg, "data"));
	else if (json_object_get(msg, "return") != NULL ||
		 json_object_get(msg, "error") != NULL)
		answer(q, msg);
	else if (json_object_get(msg, "QMP") == NULL) /* the greeting */
		fail(q, -EPROTO, "QEMU sent a message of unknown type");
	json_decref(msg);
	return true;
}

static bool is_blank(const char *line, size_t bytes)
{
	return bytes == 0 || (bytes == 1 && line[0] == '\r');
}

/* False: a complete line is left for later. */
static bool take_lines(struct qmp *q)
{
	const char *line;

	q->unread = false;
	while (!q->dead && !q->unread && (line = line_buffer_next(&q->in)) != NULL)
		q->unread = !is_blank(line, q->in.length) && !one_line(q, line, q->in.length);
	if (q->unread)
		line_buffer_put_back(&q->in);
	return !q->unread;
}

static bool make_room(struct qmp *q)
{
	size_t cap = q->in.room == 0 ? QMP_BUFFER_START : q->in.room * 2;
	char *p;

	if (q->in.bytes < q->in.room)
		return true;
	if (q->in.room >= QMP_LINE_MAX) {
		fail(q, -EMSGSIZE, "QEMU sent a line that is too long");
		return false;
	}
	p = realloc(q->in.data, cap);
	if (p == NULL)
		return false; /* the socket stays readable */
	q->in.data = p;
	q->in.room = cap;
	return true;
}

static void receive(struct qmp *q)
{
	bool more = !q->unread || take_lines(q);
	ssize_t n;

	/* A short read was all there is: the loop's poll tells of the rest. */
	while (more && !q->dead && make_room(q)) {
		n = recv(q->fd, q->in.data + q->in.bytes, q->in.room - q->in.bytes, MSG_DONTWAIT);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && !socket_is_closed(errno))
			return;
		if (n <= 0) {
			fail(q, n < 0 ? -errno : -ENOTCONN,
			     "QEMU closed its control connection");
			return;
		}
		q->in.bytes += (size_t)n;
		more = q->in.bytes == q->in.room;
		more &= take_lines(q);
	}
}

/* ---- output ---- */

static void flush_out(struct qmp *q)
{
	size_t at = 0;
	bool more;
	ssize_t n;

	while (at < q->out_bytes) {
		n = send(q->fd, q->out + at, q->out_bytes - at,
			 MSG_DONTWAIT | MSG_NOSIGNAL);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && !socket_is_closed(errno))
			break;
		if (n < 0) /* reading will say so, from the loop */
			at = q->out_bytes;
		else
			at += (size_t)n;
	}
	memmove(q->out, q->out + at, q->out_bytes - at);
	q->out_bytes -= at;
	more = q->out_bytes > 0;
	if (more == q->want_write)
		return;
	if (qb_loop_poll_mod(q->loop, QB_LOOP_HIGH, q->fd, POLLIN | (more ? POLLOUT : 0), q,
			     on_fd) == 0)
		q->want_write = more;
	else
		retry_later(q);
}

static int on_fd(__attribute__((unused)) int32_t fd, int32_t revents,
		 void *data)
{
	struct qmp *q = data;

	q->in_dispatch = true;
	if (revents & (POLLIN | POLLHUP | POLLERR))
		receive(q);
	if (!q->dead && (revents & POLLOUT))
		flush_out(q);
	q->in_dispatch = false;
	if (q->destroyed)
		free_qmp(q);
	return 0;
}

void qmp_wait(struct qmp *q, uint64_t us)
{
	struct pollfd p = { .fd = q->fd, .events = POLLIN };
	struct timespec ts = {
		.tv_sec = (time_t)(us / 1000000),
		.tv_nsec = (long)(us % 1000000) * 1000,
	};

	if (!q->dead && ppoll(&p, 1, &ts, NULL) > 0)
		on_fd(q->fd, p.revents, q);
}

/* Append one command to q->out; false when it does not fit.  `id` 0: without one. */
static bool put_command(struct qmp *q, const struct qmp_command *c,
			uint64_t id)
{
	json_t *msg = json_pack("{s:s}", "execute", c->name);
	size_t n = 0, room = QMP_OUT_MAX - q->out_bytes;

	if (msg != NULL &&
	    (id == 0 || json_object_set_new(msg, "id", json_integer((json_int_t)id)) == 0) &&
	    (c->args == NULL || json_object_set(msg, "arguments", c->args) == 0))
		n = json_dumpb(msg, q->out + q->out_bytes, room, JSON_COMPACT);
	json_decref(msg);
	if (n == 0 || n + 1 > room)
		return false;
	q->out_bytes += n;
	q->out[q->out_bytes++] = '\n';
	return true;
}

static struct pending as_pending(const struct qmp_command *c, uint64_t id)
{
	return (struct pending){
		.id = id,
		.timeout_ns = c->timeout_ms * UINT64_C(1000000),
		.name = c->name,
		.fn = c->fn,
	};
}

static void await(struct qmp *q, struct pending p, uint64_t now)
{
	p.deadline_ns = now + p.timeout_ns;
	q->pending[q->npending++] = p;
}

static int queue_commands(struct qmp *q, const struct qmp_command *cmd,
			  size_t n)
{
	size_t before = q->out_bytes;
	uint64_t now = now_mono_ns();

	if (q->dead)
		return -ENOTCONN;
	if (q->npending + n > QMP_PENDING_MAX || q->armed.id != 0)
		return -EBUSY;
	for (size_t i = 0; i < n; i++) {
		if (!put_command(q, &cmd[i], q->next_id + i)) {
			q->out_bytes = before;
			return -ENOMEM;
		}
	}
	for (size_t i = 0; i < n; i++)
		await(q, as_pending(&cmd[i], q->next_id++), now);
	return 0;
}

int qmp_send(struct qmp *q, const struct qmp_command *cmd, size_t n)
{
	int rc = queue_commands(q, cmd, n);

	for (size_t i = 0; i < n; i++)
		json_decref(cmd[i].args);
	if (rc < 0)
		return rc;
	flush_out(q);
	arm_timer(q);
	return 0;
}

/* A space carries it.  QEMU keeps the last descriptor that it has received (tcp_chr_recv() in
 * chardev/char-socket.c). */
int qmp_pass_fd(struct qmp *q, int fd)
{
	ssize_t n;

	if (q->dead)
		return -ENOTCONN;
	if (q->out_bytes > 0 || q->armed.id != 0)
		return -EBUSY;
	n = unix_send(q->fd, " ", 1, MSG_DONTWAIT, &fd, 1);
	return n < 0 ? (int)n : 0;
}

int qmp_arm(struct qmp *q, const struct qmp_command *cmd)
{
	size_t before = q->out_bytes;
	int rc = 0;

	if (q->dead)
		rc = -ENOTCONN;
	else if (q->armed.id != 0)
		rc = -EBUSY;
	else if (!put_command(q, cmd, 0)) /* each byte costs, and answers are in order */
		rc = -ENOMEM;
	json_decref(cmd->args);
	if (rc < 0) {
		q->out_bytes = before;
		return rc;
	}
	q->out_bytes -= 2; /* "}\n" */
	q->armed = as_pending(cmd, q->next_id++);
	flush_out(q);
	return 0;
}

int qmp_fire(struct qmp *q)
{
	if (q->dead)
		return -ENOTCONN;
	if (q->armed.id == 0 || q->npending == QMP_PENDING_MAX || q->out_bytes == QMP_OUT_MAX)
		return -EINVAL;
	q->out[q->out_bytes++] = '}';
	await(q, q->armed, now_mono_ns());
	q->armed.id = 0;
	flush_out(q);
	arm_timer(q);
	return 0;
}

int qmp_create(struct qmp **out, qb_loop_t *loop, int fd,
	       const struct qmp_ops *ops, void *ctx)
{
	struct qmp *q = calloc(1, sizeof(*q));
	int rc = -ENOMEM;

	if (q != NULL)
		q->out = malloc(QMP_OUT_MAX);
	if (q != NULL && q->out != NULL) {
		q->loop = loop;
		q->fd = fd;
		q->ops = ops;
		q->ctx = ctx;
		q->next_id = 1;
		rc = qb_loop_poll_add(loop, QB_LOOP_HIGH, fd, POLLIN, q, on_fd);
	}
	if (rc < 0) {
		if (q != NULL)
			free_qmp(q);
		close(fd);
		return rc;
	}
	*out = q;
	return 0;
}

void qmp_destroy(struct qmp *q)
{
	if (q == NULL)
		return;
	q->dead = true;
	disconnect(q);
	q->destroyed = true;
	if (!q->in_dispatch)
		free_qmp(q);
}
