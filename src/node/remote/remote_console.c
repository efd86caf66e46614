/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remote_console.c - each request takes what was typed, and its reply has what the guest has printed. */
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "remote.h"
#include "thread.h"
#include "util.h"

#define ROUND_MS 30 /* so long a key may wait */
#define CALL_MS 3000
#define OUTPUT_BYTES 16384

enum { CONSOLE, CONSOLE_LOCK }; /* in held[] */

struct remote_console {
	struct remote *remote;
	int fd;
	pthread_t thread;
	char typed[1024]; /* what the guest has not taken yet */
	size_t typed_bytes;
};

static enum ctl_exit exchange(struct remote_console *c, char *err, size_t err_bytes)
{
	const struct console_request q = { .typed = { c->typed, c->typed_bytes } };
	MESSAGE_AUTO struct console_reply r = {};
	enum ctl_exit x = remote_call(c->remote, op_console(&q, &r), CALL_MS, err, err_bytes);
	const size_t taken = min_u64(r.taken, c->typed_bytes);

	c->typed_bytes -= taken;
	memmove(c->typed, c->typed + taken, c->typed_bytes);
	if (r.output.bytes > 0 && send(c->fd, r.output.data, r.output.bytes, MSG_NOSIGNAL) < 0)
		x = set_err(err, err_bytes, CTL_REFUSED, "cannot pass on the guest's output");
	return x;
}

/* After an error the command looks for the guest again, and reports what it finds. */
static void *relay(void *ctx)
{
	struct remote_console *c = ctx;
	struct pollfd user = { .fd = c->fd };
	char ignored[8];
	bool left;

	do {
		ssize_t n;

		left = poll(&user, 1, 0) > 0;
		n = recv(c->fd, c->typed + c->typed_bytes, sizeof(c->typed) - c->typed_bytes,
			 MSG_DONTWAIT);
		c->typed_bytes += n > 0 ? (size_t)n : 0;
	} while (exchange(c, ignored, sizeof(ignored)) == CTL_DONE && !left);
	shutdown(c->fd, SHUT_RDWR);
	return NULL;
}

static void release(struct remote_console *c)
{
	remote_close(c->remote);
	close(c->fd);
	free(c);
}

enum ctl_exit remote_console_open(struct remote_console **out, const struct ctl *ctl, int *fd,
				  char *err, size_t err_bytes)
{
	struct remote_console *c = calloc(1, sizeof(*c));
	enum ctl_exit x;
	int pair[2];

	if (c == NULL || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0) {
		free(c);
		return set_err(err, err_bytes, CTL_CANNOT_ASK, "%s", strerror(errno));
	}
	c->fd = pair[0];
	x = remote_open(&c->remote, ctl, err, err_bytes);
	if (x == CTL_DONE)
		x = exchange(c, err, err_bytes);
	if (x == CTL_DONE && thread_start(&c->thread, relay, c) < 0)
		x = set_err(err, err_bytes, CTL_CANNOT_ASK, "cannot start a thread");
	if (x == CTL_DONE) {
		*out = c;
		*fd = pair[1];
	} else {
		close(pair[1]);
		release(c);
	}
	return x;
}

void remote_console_close(struct remote_console *c)
{
	if (c == NULL)
		return;
	pthread_join(c->thread, NULL);
	release(c);
}

/* ---- the guest's node ---- */

static int connect_console(struct node_call *c)
{
	int fd = -1, lock = -1;
	enum ctl_exit x = ctl_console_open(&c->ctl, &fd, &lock, c->err, sizeof(c->err));

	node_session_release(c->session);
	c->session->held[CONSOLE] = x == CTL_DONE ? fd : 0;
	c->session->held[CONSOLE_LOCK] = lock;
	return node_result(c, x);
}

static int serve_console(struct node_call *c, const struct console_request *q,
			 struct console_reply *r)
{
	int rc = c->session->held[CONSOLE] > 0 ? 0 : connect_console(c);
	struct pollfd guest = { .fd = c->session->held[CONSOLE], .events = POLLIN };
	char output[OUTPUT_BYTES];
	ssize_t taken, n = 0;

	if (rc < 0)
		return rc;
	taken = send(guest.fd, q->typed.data, q->typed.bytes, MSG_NOSIGNAL | MSG_DONTWAIT);
	if (poll(&guest, 1, ROUND_MS) > 0 && (n = recv(guest.fd, output, sizeof(output), 0)) <= 0)
		return NODE_FAIL(c, -EPIPE, "the guest has left this node");
	r->taken = taken > 0 ? (uint64_t)taken : 0;
	r->output = (struct bytes){ message_copy(r, output, (size_t)n), (size_t)n };
	return 0;
}
NODE_DEFINE(console, "console", nullptr, 0);
