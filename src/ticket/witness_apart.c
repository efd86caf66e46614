/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_apart.c - see witness_apart.h: the process, then who asks it. */
#include <config.h>

#include "witness_apart.h"

#ifdef HAVE_LIBCURL

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "jail.h"
#include "signals.h"
#include "util.h"

#define START_MS 10000
#define SOCKET_BYTES (2 * (int)sizeof(struct transfer_answer))

struct witness_apart {
	qb_loop_t *loop;
	int fd;
	pid_t pid;
	bool polled;
	const struct witness_apart_events *events;
	void *ctx;
	struct transfer_answer answer; /* the last one */
};

/* ---- the process ---- */

/* A file that only root may read, as a path that everybody may: `path`, or NULL when
 * there is none. */
static const char *copy_file(const char *from, char path[32])
{
	int in = open(from, O_RDONLY | O_CLOEXEC);
	int out = memfd_create("remus-ca", 0);
	char buf[4096];
	ssize_t n = -1;

	while (in >= 0 && out >= 0 && (n = read(in, buf, sizeof(buf))) > 0)
		if (write_fully(out, buf, (size_t)n) < 0)
			break;
	if (in >= 0)
		close(in);
	if (n != 0)
		return NULL;
	snprintf(path, 32, "/proc/self/fd/%d", out);
	return path;
}

static int begin_transfer(CURLM *multi, const struct transfer_request *q,
			  const char *ca_file, uint32_t timeout_ms)
{
	struct transfer *t = transfer_new(q, ca_file, timeout_ms);

	if (t == NULL)
		return -ENOMEM;
	if (curl_multi_add_handle(multi, transfer_easy(t)) == CURLM_OK)
		return 0;
	transfer_free(t);
	return -EIO;
}

static void send_answer(const struct transfer_answer *a)
{
	if (send(JAIL_FD, a, TRANSFER_BYTES(a), MSG_NOSIGNAL) < 0)
		_exit(errno != EPIPE);
}

static void take_request(CURLM *multi, const char *ca_file, uint32_t timeout_ms)
{
	static struct transfer_request q;
	static struct transfer_answer failed;
	ssize_t n = recv(JAIL_FD, &q, sizeof(q), MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0)
		_exit(0); /* remusd has ended */
	q.body[q.body_bytes] = '\0';
	failed.number = q.number;
	failed.rc = begin_transfer(multi, &q, ca_file, timeout_ms);
	if (failed.rc < 0)
		send_answer(&failed);
}

static void give_answers(CURLM *multi)
{
	CURLMsg *m;
	int left;

	while ((m = curl_multi_info_read(multi, &left)) != NULL) {
		struct transfer *t = transfer_of(m->easy_handle);
		CURLcode r = m->data.result;

		if (m->msg != CURLMSG_DONE)
			continue;
		send_answer(transfer_end(t, r));
		curl_multi_remove_handle(multi, transfer_easy(t));
		transfer_free(t);
	}
}

static void run_process(int fd, const struct witness_apart_config *c)
	__attribute__((noreturn));

static void run_process(int fd, const struct witness_apart_config *c)
{
	const char *ca_file = c->ca_file;
	struct curl_waitfd way = { .fd = JAIL_FD, .events = CURL_WAIT_POLLIN };
	static struct transfer_answer a;
	char copy[32];
	CURLM *multi;
	int running;

	if (c->secret != NULL)
		explicit_bzero((void *)(uintptr_t)c->secret, c->secret_bytes);
	if (jail_begin("remusd-http", fd) < 0 ||
	    curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		_exit(1);
	multi = curl_multi_init();
	if (ca_file != NULL && copy_file(ca_file, copy) != NULL)
		ca_file = copy;
	a.rc = multi == NULL ? -ENOMEM : jail_confine(a.why, sizeof(a.why));
	send_answer(&a);
	if (a.rc < 0)
		_exit(1);
	for (;;) {
		curl_multi_perform(multi, &running);
		give_answers(multi);
		way.revents = 0;
		curl_multi_poll(multi, &way, 1, 60000, NULL);
		if (way.revents != 0)
			take_request(multi, ca_file, c->timeout_ms);
	}
}

/* ---- who asks ---- */

/* 1: an answer is in a->answer; -EAGAIN; 0: there will be none any more. */
static int read_answer(struct witness_apart *a)
{
	struct transfer_answer *w = &a->answer;
	ssize_t n = recv(a->fd, w, sizeof(*w), MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return -EAGAIN;
	if (n < (ssize_t)offsetof(struct transfer_answer, body) ||
	    w->body_bytes > WITNESS_ANSWER_MAX ||
	    (size_t)n != TRANSFER_BYTES(w))
		return 0;
	w->why[sizeof(w->why) - 1] = '\0';
	w->auth[sizeof(w->auth) - 1] = '\0';
	w->body[w->body_bytes] = '\0';
	if (w->rc > 0 || w->rc < -4095)
		w->rc = -EIO;
	return 1;
}

static int32_t on_fd(int32_t fd, int32_t revents, void *data)
{
	struct witness_apart *a = data;
	int got = read_answer(a);

	(void)fd;
	(void)revents;
	if (got == 1) {
		a->events->answered(a->ctx, &a->answer);
	} else if (got == 0) {
		void (*gone)(void *ctx) = a->events->gone;
		void *ctx = a->ctx;

		witness_apart_free(a);
		gone(ctx);
	}
	return 0;
}

int witness_apart_post(struct witness_apart *a,
		       const struct transfer_request *q)
{
	return send(a->fd, q, TRANSFER_BYTES(q), MSG_NOSIGNAL | MSG_DONTWAIT) <
			       0
		       ? -EAGAIN /* if it has ended, gone() comes */
		       : 0;
}

void witness_apart_kill(struct witness_apart *a)
{
	kill(a->pid, SIGKILL);
}

static int wait_for_start(struct witness_apart *a, char *err, size_t err_bytes)
{
	struct pollfd p = { .fd = a->fd, .events = POLLIN };
	int n;

	do {
		n = poll(&p, 1, START_MS);
	} while (n < 0 && errno == EINTR);
	if (n != 1 || read_answer(a) != 1)
		return set_err(err, err_bytes, -EIO, "the sandbox process does not start");
	return a->answer.rc == 0 ? 0 : set_err(err, err_bytes, a->answer.rc,
					       "%s", a->answer.why);
}

static int start(struct witness_apart *a, const struct witness_apart_config *c,
		 char *err, size_t err_bytes)
{
	int ends[2], bytes = SOCKET_BYTES, rc;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return set_err(err, err_bytes, -errno, "%s", strerror(errno));
	/* The longest answer is one message. */
	setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));
	a->fd = ends[0];
	a->pid = signals_fork();
	if (a->pid == 0)
		run_process(ends[1], c);
	rc = a->pid < 0 ? set_err(err, err_bytes, -errno, "cannot fork: %s",
				  strerror(errno))
			: 0;
	close(ends[1]);
	if (rc == 0)
		rc = wait_for_start(a, err, err_bytes);
	return rc;
}

int witness_apart_new(struct witness_apart **out,
		      const struct witness_apart_config *c, qb_loop_t *loop,
		      char *err, size_t err_bytes)
{
	struct witness_apart *a = calloc(1, sizeof(*a));
	int rc;

	*out = NULL;
	if (a == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	a->loop = loop;
	a->fd = -1;
	a->events = c->events;
	a->ctx = c->ctx;
	rc = start(a, c, err, err_bytes);
	if (rc == 0) {
		rc = qb_loop_poll_add(loop, QB_LOOP_MED, a->fd, POLLIN, a,
				      on_fd);
		a->polled = rc == 0;
		if (rc < 0)
			set_err(err, err_bytes, rc, "%s", strerror(-rc));
	}
	if (rc < 0)
		witness_apart_free(a);
	else
		*out = a;
	return rc;
}

void witness_apart_free(struct witness_apart *a)
{
	if (a == NULL)
		return;
	if (a->polled)
		qb_loop_poll_del(a->loop, a->fd);
	if (a->fd >= 0)
		close(a->fd);
	if (a->pid > 0) {
		kill(a->pid, SIGKILL);
		waitpid(a->pid, NULL, 0);
	}
	free(a);
}

#else
typedef int witness_apart_is_empty; /* ISO C wants something in a file */
#endif
