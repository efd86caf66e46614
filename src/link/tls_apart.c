/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tls_apart.c - see tls_apart.h: who has the session.  Its process is in tls_relay.c. */
#include <errno.h>
#include <linux/sockios.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tls_relay.h"
#include "util.h"

struct tls_apart {
	struct apart_worker *worker;
	int plain, words;
	bool began, up, over;
	struct tls_said said; /* what it said last; when `over`, why */
};

static int begin(struct tls_apart *t, struct apart *a, unsigned int threads, enum tls_side side,
		 int fd, const char *identity, const uint8_t *psk, size_t psk_bytes)
{
	struct tls_relay_task task = {
		.side = side,
		.threads = threads,
		.identity_bytes = (uint32_t)strlen(identity),
		.psk_bytes = (uint32_t)psk_bytes,
	};
	int ends[TLS_RELAY_FDS] = { fd, -1, -1 }, plain[2], words[2], rc;

	if (task.identity_bytes > sizeof(task.words) ||
	    psk_bytes > sizeof(task.words) - task.identity_bytes)
		return -EMSGSIZE;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, plain) < 0)
		return -errno;
	t->plain = plain[0];
	ends[TLS_RELAY_PLAIN] = plain[1];
	/* Best effort.  The kernel doubles it: one batch is written while another is read. */
	for (size_t i = 0; i < 2; i++)
		(void)setsockopt(plain[i], SOL_SOCKET, SO_SNDBUF, &(int){ TLS_BATCH_BYTES },
				 sizeof(int));
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, words) < 0) {
		rc = -errno;
		close(plain[1]);
		return rc;
	}
	t->words = words[0];
	ends[TLS_RELAY_WORDS] = words[1];
	memcpy(task.words, identity, task.identity_bytes);
	memcpy(task.words + task.identity_bytes, psk, psk_bytes);
	rc = apart_begin(&t->worker, a, tls_relay, &task, sizeof(task), ends, TLS_RELAY_FDS);
	explicit_bzero(&task, sizeof(task));
	close(plain[1]);
	close(words[1]);
	return rc;
}

int tls_apart_create(struct tls_apart **out, struct apart *a, unsigned int threads,
		     enum tls_side side, int fd, const char *identity, const uint8_t *psk,
		     size_t psk_bytes, char *err, size_t err_bytes)
{
	struct tls_apart *t = calloc(1, sizeof(*t));
	int rc = -ENOMEM;

	*out = NULL;
	if (t != NULL) {
		t->plain = t->words = -1;
		rc = begin(t, a, threads, side, fd, identity, psk, psk_bytes);
	}
	if (rc < 0) {
		tls_apart_destroy(t);
		return set_err(err, err_bytes, rc, "cannot start the TLS process: %s",
			       strerror(-rc));
	}
	*out = t;
	return 0;
}

int tls_apart_fd(const struct tls_apart *t)
{
	return t->up ? t->plain : t->words;
}

static void say(const struct tls_apart *t, char word)
{
	(void)!send(t->words, &word, 1, MSG_NOSIGNAL | MSG_DONTWAIT);
}

/* -EAGAIN: it has said nothing. */
static int listen_to(struct tls_apart *t)
{
	ssize_t n = recv(t->words, &t->said, sizeof(t->said), MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return -EAGAIN;
	t->said.why[sizeof(t->said.why) - 1] = '\0';
	if (n == sizeof(t->said) && t->said.rc <= 0 && t->said.rc > -4096)
		return 0;
	t->said.rc = set_err(t->said.why, sizeof(t->said.why), -ECONNRESET,
			     "the TLS process of this connection has exited");
	return 0;
}

int tls_apart_handshake(struct tls_apart *t, char *err, size_t err_bytes)
{
	int rc;

	if (!t->began)
		say(t, TLS_GO);
	t->began = true;
	rc = listen_to(t);
	if (rc < 0)
		return rc;
	if (t->said.rc < 0)
		return set_err(err, err_bytes, t->said.rc, "%s", t->said.why);
	if (t->said.why[0] != '\0')
		qb_log(LOG_WARNING, "%s", t->said.why);
	t->up = true;
	return 0;
}

/* It has closed; what it said before is the reason. */
static int ended(struct tls_apart *t, char *err, size_t err_bytes)
{
	if (!t->over && listen_to(t) == -EAGAIN)
		t->said.rc = set_err(t->said.why, sizeof(t->said.why), -ECONNRESET,
				     "the connection was cut");
	t->over = true;
	return t->said.rc == 0 ? 0 : set_err(err, err_bytes, t->said.rc, "%s",
					     t->said.why);
}

ssize_t tls_apart_send(struct tls_apart *t, const void *data, size_t bytes, char *err,
		       size_t err_bytes)
{
	ssize_t n = send(t->plain, data, bytes, MSG_NOSIGNAL | MSG_DONTWAIT);
	int rc;

	if (n > 0)
		return n;
	if (errno == EAGAIN || errno == EINTR)
		return -EAGAIN;
	rc = ended(t, err, err_bytes);
	return rc != 0 ? rc : set_err(err, err_bytes, -EPIPE, "%s", strerror(EPIPE));
}

ssize_t tls_apart_recv(struct tls_apart *t, void *data, size_t bytes, char *err,
		       size_t err_bytes)
{
	ssize_t n = recv(t->plain, data, bytes, MSG_DONTWAIT);

	if (n > 0)
		return n;
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return -EAGAIN;
	return ended(t, err, err_bytes);
}

size_t tls_apart_unsent(const struct tls_apart *t)
{
	int bytes = 0;

	return ioctl(t->plain, SIOCOUTQ, &bytes) < 0 || bytes < 0 ? 0 : (size_t)bytes;
}

void tls_apart_bye(struct tls_apart *t)
{
	say(t, TLS_BYE);
}

void tls_apart_destroy(struct tls_apart *t)
{
	if (t == NULL)
		return;
	if (t->plain >= 0)
		close(t->plain);
	if (t->words >= 0)
		close(t->words);
	apart_release(t->worker); /* it sends what it still has */
	free(t);
}
