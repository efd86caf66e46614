/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_apart.c - see witness_apart.h: the process, then who asks it. */
#include <config.h>

#include "witness_apart.h"

#ifdef HAVE_LIBCURL

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "jail.h"
#include "jailed.h"
#include "process_state.h"
#include "sandbox.h"
#include "util.h"

#define NAME "remusd-http"
#define SOCKET_BYTES (2 * (int)sizeof(struct transfer_answer))

/* The first message; a descriptor with it is a copy of ca_file. */
struct settings {
	uint32_t timeout_ms;
	char ca_file[PATH_MAX]; /* "": the system's */
};

struct witness_apart {
	qb_loop_t *loop;
	struct jailed process;
	bool polled; /* it takes requests */
	bool failure_logged; /* since a process last answered */
	uint64_t mark; /* process_state() */
	struct settings settings;
	const struct witness_apart_events *events;
	void *ctx;
	struct transfer_answer answer; /* the last one */
};

/* ---- the process ---- */

static int begin_transfer(CURLM *multi, const struct transfer_request *q,
			  const char *ca_file, uint32_t timeout_ms)
{
	struct transfer *t;
	int rc = transfer_new(&t, q, ca_file, timeout_ms);

	if (rc < 0)
		return rc;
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

static void run_process(void)
{
	struct curl_waitfd way = { .fd = JAIL_FD, .events = CURL_WAIT_POLLIN };
	static struct settings s;
	int fd[JAILED_FDS_MAX], fds = jailed_receive(&s, sizeof(s), fd), running;
	CURLM *multi;

	if (fds < 0 || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK ||
	    (multi = curl_multi_init()) == NULL)
		return;
	if (fds > 0)
		snprintf(s.ca_file, sizeof(s.ca_file), "/proc/self/fd/%d", fd[0]);
	/* The longest answer is one message. */
	setsockopt(JAIL_FD, SOL_SOCKET, SO_SNDBUF, &(int){ SOCKET_BYTES }, sizeof(int));
	for (;;) {
		curl_multi_perform(multi, &running);
		give_answers(multi);
		way.revents = 0;
		curl_multi_poll(multi, &way, 1, 60000, NULL);
		if (way.revents != 0)
			take_request(multi, s.ca_file[0] != '\0' ? s.ca_file : NULL,
				     s.timeout_ms);
	}
}

/* ---- who asks ---- */

/* 1: an answer is in a->answer; -EAGAIN; 0: there will be none any more. */
static int read_answer(struct witness_apart *a)
{
	struct transfer_answer *w = &a->answer;
	ssize_t n = recv(a->process.fd, w, sizeof(*w), MSG_DONTWAIT);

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

static void stop(struct witness_apart *a, int wait_ms)
{
	if (a->polled)
		qb_loop_poll_del(a->loop, a->process.fd);
	a->polled = false;
	(void)jailed_kill(&a->process, wait_ms); /* if not, jailed_start() refuses */
}

static void complain(struct witness_apart *a, const char *why)
{
	if (!a->failure_logged)
		qb_log(LOG_ERR, NAME ", which queries the witnesses: %s; starting another", why);
	a->failure_logged = true;
}

static void lose(struct witness_apart *a, const char *why)
{
	complain(a, why);
	stop(a, JAILED_DEATH_MS);
	a->events->gone(a->ctx);
}

static void hear_report(struct witness_apart *a)
{
	char why[JAILED_WHY_MAX];
	int rc = jailed_hear_report(&a->process, why);

	if (rc == 0)
		sandbox_inspect(SANDBOX_HTTP, a->process.pid);
	else if (rc != -EAGAIN)
		lose(a, why);
}

static void hear_answer(struct witness_apart *a)
{
	int got = read_answer(a);

	if (got == 1) {
		a->failure_logged = false;
		a->events->answered(a->ctx, &a->answer);
	} else if (got == 0) {
		lose(a, "it has exited");
	}
}

static int32_t on_fd(int32_t fd, int32_t revents, void *data)
{
	struct witness_apart *a = data;

	(void)fd;
	(void)revents;
	if (a->process.confined)
		hear_answer(a);
	else
		hear_report(a);
	return 0;
}

/* Of a file that only root may read, one that everybody may; or -errno. */
static int copy_file(const char *from)
{
	int in = open(from, O_RDONLY | O_CLOEXEC), out, rc;
	char buf[4096];
	ssize_t n;

	if (in < 0)
		return -errno;
	out = memfd_create("remus-ca", MFD_CLOEXEC);
	rc = out < 0 ? -errno : 0;
	while (rc == 0 && (n = read(in, buf, sizeof(buf))) != 0)
		rc = n < 0 ? -errno : write_fully(out, buf, (size_t)n);
	close(in);
	if (rc < 0 && out >= 0)
		close(out);
	return rc < 0 ? rc : out;
}

/* If the file itself is at fault, libcurl says so for each witness that needs it. */
static int send_settings(struct witness_apart *a)
{
	const struct settings *s = &a->settings;
	int ca = s->ca_file[0] != '\0' ? copy_file(s->ca_file) : -ENOENT, rc;

	if (ca < 0 && ca != -ENOENT && ca != -EACCES && ca != -EISDIR && ca != -ENOTDIR)
		return ca;
	rc = jailed_send(a->process.fd, s, sizeof(*s), &ca, ca >= 0);
	if (ca >= 0)
		close(ca);
	return rc;
}

/* The process has just been started. */
static int connect_to(struct witness_apart *a)
{
	int rc = send_settings(a);

	if (rc == 0)
		rc = qb_loop_poll_add(a->loop, QB_LOOP_MED, a->process.fd, POLLIN, a, on_fd);
	a->polled = rc == 0;
	if (rc < 0)
		stop(a, JAILED_DEATH_MS);
	return rc;
}

static int start_again(struct witness_apart *a)
{
	int rc;

	stop(a, 0);
	rc = jailed_start(&a->process, NAME, run_process);
	if (rc == 0)
		rc = connect_to(a);
	if (rc < 0)
		complain(a, strerror(-rc));
	return rc;
}

int witness_apart_post(struct witness_apart *a,
		       const struct transfer_request *q)
{
	if (!a->polled && start_again(a) < 0)
		return -EAGAIN;
	/* If it has ended, gone() comes. */
	return jailed_send(a->process.fd, q, TRANSFER_BYTES(q), NULL, 0) < 0 ? -EAGAIN : 0;
}

bool witness_apart_is_stopped(struct witness_apart *a)
{
	return a->polled && process_state(a->process.pid, &a->mark) == PROCESS_STOPPED;
}

void witness_apart_kill(struct witness_apart *a)
{
	if (a->polled)
		lose(a, "it does not respond");
}

int witness_apart_new(struct witness_apart **out,
		      const struct witness_apart_config *c, qb_loop_t *loop,
		      char *err, size_t err_bytes)
{
	struct witness_apart *a = calloc(1, sizeof(*a));
	char why[JAILED_WHY_MAX];
	int rc;

	*out = NULL;
	if (a == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	a->loop = loop;
	a->events = c->events;
	a->ctx = c->ctx;
	a->settings.timeout_ms = c->timeout_ms;
	snprintf(a->settings.ca_file, sizeof(a->settings.ca_file), "%s",
		 c->ca_file != NULL ? c->ca_file : "");
	rc = jailed_start_first(&a->process, NAME, run_process, why);
	if (rc == -ENOSYS) {
		free(a);
		return set_err(err, err_bytes, rc, "%s", why);
	}
	if (rc == 0 && connect_to(a) == 0 && a->process.confined) /* else the first post does it */
		sandbox_inspect(SANDBOX_HTTP, a->process.pid);
	*out = a;
	return 0;
}

void witness_apart_free(struct witness_apart *a)
{
	if (a == NULL)
		return;
	stop(a, JAILED_DEATH_MS);
	free(a);
}

#else
typedef int witness_apart_is_empty; /* ISO C wants something in a file */
#endif
