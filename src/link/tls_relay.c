/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tls_relay.c - see tls_relay.h. */
#include "tls_relay.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tls_lanes.h"
#include "tls_relay_lanes.h"

#define HALF_BYTES TLS_BATCH_BYTES

/* One direction: data[at..end) waits. */
struct half {
	size_t at, end;
	uint8_t data[HALF_BYTES];
};

struct relay {
	const int *fd;
	struct tls *tls;
	struct half in, out; /* from the peer; to it */
	bool peer_ready, plain_ready; /* by the last poll(), and not read since */
	bool in_over;	     /* `said` has why */
	bool deaf;	     /* remusd has closed: it reads nothing any more */
	bool out_over;	     /* and has sent its last */
	int out_rc;	     /* the peer takes nothing any more */
	struct tls_said said;
};

static void say(struct relay *r)
{
	(void)!send(r->fd[TLS_RELAY_WORDS], &r->said, sizeof(r->said), MSG_NOSIGNAL);
}

/* 0: nothing was said; -1: remusd has closed. */
static int word(struct relay *r, int flags)
{
	char w = 0;
	ssize_t n = recv(r->fd[TLS_RELAY_WORDS], &w, 1, flags);

	return n > 0 ? w : n < 0 && errno == EAGAIN ? 0 : -1;
}

static int shake_hands(struct relay *r)
{
	int rc;

	while ((rc = tls_handshake(r->tls, r->said.why, sizeof(r->said.why))) ==
	       -EAGAIN) {
		struct pollfd p[] = {
			{ .fd = r->fd[TLS_RELAY_PEER],
			  .events = tls_wants_write(r->tls) ? POLLOUT : POLLIN },
			{ .fd = r->fd[TLS_RELAY_WORDS] }, /* its end */
		};

		if (poll(p, 2, -1) < 0 && errno != EINTR)
			return -errno;
		if (p[1].revents != 0)
			return -ECANCELED;
	}
	return rc;
}

/* ---- bytes ---- */

static void took(struct half *h, size_t bytes)
{
	h->at += bytes;
	if (h->at == h->end)
		h->at = h->end = 0;
}

static void read_peer(struct relay *r)
{
	struct half *h = &r->in;

	while (!r->in_over && h->end < HALF_BYTES &&
	       (r->peer_ready || tls_pending(r->tls) || r->out_rc != 0)) {
		ssize_t n = tls_recv(r->tls, h->data + h->end, HALF_BYTES - h->end,
				     r->said.why, sizeof(r->said.why));

		r->peer_ready = false;
		if (n == -EAGAIN && r->out_rc == 0)
			return;
		if (n > 0) {
			h->end += (size_t)n;
			continue;
		}
		r->in_over = true;
		r->said.rc = n == -EAGAIN ? r->out_rc : (int)n;
	}
}

/* True: something moved. */
static bool move_in(struct relay *r)
{
	struct half *h = &r->in;
	ssize_t n;

	read_peer(r);
	if (h->at == h->end)
		return false;
	n = r->deaf ? (ssize_t)(h->end - h->at)
		    : send(r->fd[TLS_RELAY_PLAIN], h->data + h->at, h->end - h->at,
			   MSG_NOSIGNAL | MSG_DONTWAIT);
	if (n < 0)
		r->deaf = errno != EAGAIN && errno != EINTR;
	else
		took(h, (size_t)n);
	return n > 0 || r->deaf;
}

static bool has_output(const struct relay *r)
{
	return r->out.at < r->out.end || (r->out_rc == 0 && tls_unflushed(r->tls));
}

/* False: the peer's socket is full. */
static bool write_peer(struct relay *r)
{
	struct half *h = &r->out;
	ssize_t n = 0;

	while (r->out_rc == 0 && n >= 0 && h->at < h->end) {
		n = tls_send(r->tls, h->data + h->at, h->end - h->at, r->said.why,
			     sizeof(r->said.why));
		if (n > 0)
			took(h, (size_t)n);
	}
	if (r->out_rc == 0 && n >= 0)
		n = tls_flush(r->tls, r->said.why, sizeof(r->said.why));
	if (n == -EAGAIN)
		return false;
	if (n < 0)
		r->out_rc = (int)n; /* what the peer said before is still read */
	h->at = h->end = 0;
	return true;
}

static bool move_out(struct relay *r)
{
	struct half *h = &r->out;
	ssize_t n;

	if (!has_output(r) && !r->out_over && r->plain_ready) {
		r->plain_ready = false;
		n = recv(r->fd[TLS_RELAY_PLAIN], h->data, HALF_BYTES, MSG_DONTWAIT);
		if (n < 0 && (errno == EAGAIN || errno == EINTR))
			return false;
		r->out_over = n <= 0;
		h->end = n > 0 ? (size_t)n : 0;
	}
	return has_output(r) && write_peer(r);
}

static void wait_for_more(struct relay *r, int ms)
{
	bool to_peer = has_output(r), from_peer = r->in.at < r->in.end;
	struct pollfd p[] = {
		{ .fd = r->fd[TLS_RELAY_PEER],
		  .events = (short)((to_peer ? POLLOUT : 0) |
				    (r->in_over || r->in.end == HALF_BYTES ? 0 :
									     POLLIN)) },
		{ .fd = r->fd[TLS_RELAY_PLAIN],
		  .events = (short)((from_peer ? POLLOUT : 0) |
				    (to_peer || r->out_over ? 0 : POLLIN)) },
	};

	/* An end that nothing can be done about now would wake us again and again. */
	for (size_t i = 0; i < 2; i++)
		if (p[i].events == 0)
			p[i].fd = -1;
	poll(p, 2, ms);
	r->peer_ready = (p[0].revents & ~POLLOUT) != 0;
	r->plain_ready = (p[1].revents & ~POLLOUT) != 0;
}

static void relay(struct relay *r)
{
	tls_use_batches(r->tls);
	for (;;) {
		bool moved = move_in(r);

		moved |= move_out(r);
		if (r->out_over && !has_output(r))
			break;
		if (r->in_over && r->in.at == r->in.end) {
			say(r);
			return;
		}
		/* No descriptor tells of input that TLS holds, or of a failed write. */
		wait_for_more(r, moved && (tls_pending(r->tls) || r->out_rc != 0) ? 0 : -1);
	}
	if (r->out_rc == 0 && word(r, MSG_DONTWAIT) == TLS_BYE)
		tls_bye(r->tls);
}

void tls_relay(const void *data, const int *fd)
{
	const struct tls_relay_task *t = data;
	static struct relay r;
	char identity[TLS_APART_WORDS_MAX + 1];

	prctl(PR_SET_NAME, "remusd-tls");
	r.fd = fd;
	if (word(&r, 0) != TLS_GO)
		return;
	memcpy(identity, t->words, t->identity_bytes);
	identity[t->identity_bytes] = '\0';
	r.said.rc = tls_create(&r.tls, (enum tls_side)t->side, fd[TLS_RELAY_PEER],
			       identity, t->words + t->identity_bytes, t->psk_bytes,
			       r.said.why, sizeof(r.said.why));
	if (r.said.rc == 0 && t->threads > 1)
		r.said.rc = tls_lanes_offer(r.tls, r.said.why, sizeof(r.said.why));
	if (r.said.rc == 0)
		r.said.rc = shake_hands(&r);
	if (r.said.rc == 0 && tls_lanes_agreed(r.tls)) {
		tls_relay_lanes(r.tls, (enum tls_side)t->side, t->threads, fd);
		return;
	}
	say(&r);
	if (r.said.rc == 0)
		relay(&r);
}
