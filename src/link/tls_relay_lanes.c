/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tls_relay_lanes.c - see tls_relay_lanes.h. */
#include "tls_relay_lanes.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "tls_flow.h"
#include "tls_relay.h"
#include "util.h"

struct relay {
	const int *fd;
	struct tls_lanes lanes;
	struct thread_pool *pool;
	struct tls_flow *in, *out; /* from the peer; to it */
	struct tls_said said;
};

#define WHY(r) (r)->said.why, sizeof((r)->said.why)

static void say(struct relay *r, int rc)
{
	r->said.rc = rc;
	(void)!send(r->fd[TLS_RELAY_WORDS], &r->said, sizeof(r->said), MSG_NOSIGNAL);
}

static int fail(struct relay *r, int rc)
{
	return set_err(WHY(r), rc, "%s", strerror(-rc));
}

/* ---- the handshake, which remusd's timer ends by closing ---- */

/* Reads (POLLIN) or writes (POLLOUT) exactly these bytes. */
static int transfer(struct relay *r, short way, uint8_t *data, size_t bytes)
{
	struct pollfd p[] = {
		{ .fd = r->fd[TLS_RELAY_PEER], .events = way },
		{ .fd = r->fd[TLS_RELAY_WORDS] },
	};

	while (bytes > 0) {
		ssize_t n = way == POLLIN ? recv(p[0].fd, data, bytes, MSG_DONTWAIT) :
					    send(p[0].fd, data, bytes, MSG_DONTWAIT | MSG_NOSIGNAL);

		if (n == 0)
			return set_err(WHY(r), -ECONNRESET, "the connection was cut");
		if (n > 0) {
			data += n;
			bytes -= (size_t)n;
		} else if ((errno != EAGAIN || poll(p, 2, -1) < 0) && errno != EINTR) {
			return fail(r, -errno);
		} else if (p[1].revents != 0) {
			return fail(r, -ECANCELED);
		}
	}
	return 0;
}

static int read_chunk(struct relay *r, uint8_t *chunk)
{
	int rc = transfer(r, POLLIN, chunk, TLS_CHUNK_HEADER_BYTES);
	ssize_t n = rc < 0 ? rc : tls_chunk_bytes(chunk, WHY(r));

	return n < 0 ? (int)n :
		       transfer(r, POLLIN, chunk + TLS_CHUNK_HEADER_BYTES,
				(size_t)n - TLS_CHUNK_HEADER_BYTES);
}

/* Reads a chunk for each lane, if `reads`, and only then writes the answers: so the two sides
 * never write at the same time.  Each lane must come to `expected`. */
static int flight(struct relay *r, bool reads, int expected)
{
	static uint8_t chunk[TLS_CHUNK_MAX], answers[TLS_LANES * TLS_CHUNK_MAX];
	size_t end = 0;

	for (unsigned int i = 0; i < TLS_LANES; i++) {
		int rc = reads ? read_chunk(r, chunk) : 0;
		size_t bytes;

		if (rc < 0)
			return rc;
		rc = tls_lane_handshake(&r->lanes.lane[i], reads ? chunk : NULL, answers + end,
					&bytes, WHY(r));
		if (rc != 0 && rc != -EAGAIN)
			return rc;
		if (rc != expected)
			return set_err(WHY(r), -EPROTO, "TLS: invalid handshake of a lane");
		end += bytes;
	}
	return transfer(r, POLLOUT, answers, end);
}

static int shake_hands(struct relay *r, struct tls *first, enum tls_side side)
{
	int rc = tls_lanes_init(&r->lanes, first, side, WHY(r));

	if (rc == 0)
		rc = flight(r, side == TLS_SERVER, -EAGAIN);
	return rc < 0 ? rc : flight(r, true, 0);
}

/* ---- bytes ---- */

/* Without threads the link still works, and remusd logs the line. */
static int make_flows(struct relay *r, unsigned int threads)
{
	struct tls_flow_params p = {
		.lanes = &r->lanes,
		.from = r->fd[TLS_RELAY_PEER],
		.to = r->fd[TLS_RELAY_PLAIN],
		.threads = (unsigned int)min_u64(threads, TLS_LANES),
	};
	int rc = thread_pool_new(&r->pool, p.threads);

	if (rc < 0) {
		set_err(WHY(r), rc, "cannot start threads for TLS: %s; encrypting with one",
			strerror(-rc));
		p.threads = 1;
	}
	p.pool = r->pool;
	rc = tls_flow_new(&r->in, &p);
	p.encrypts = true;
	p.from = r->fd[TLS_RELAY_PLAIN];
	p.to = r->fd[TLS_RELAY_PEER];
	if (rc == 0)
		rc = tls_flow_new(&r->out, &p);
	return rc < 0 ? fail(r, rc) : 0;
}

static struct pollfd poll_for(int fd, const struct tls_flow *reader, const struct tls_flow *writer)
{
	short events = (short)((tls_flow_wants_input(reader) ? POLLIN : 0) |
			       (tls_flow_has_output(writer) ? POLLOUT : 0));

	/* An end that nothing can be done about now would wake us again and again. */
	return (struct pollfd){ .fd = events != 0 ? fd : -1, .events = events };
}

static void wait_for_more(const struct relay *r)
{
	struct pollfd p[] = {
		poll_for(r->fd[TLS_RELAY_PEER], r->in, r->out),
		poll_for(r->fd[TLS_RELAY_PLAIN], r->out, r->in),
	};

	(void)poll(p, 2, -1); /* after a failure, the caller comes here again */
}

static void end_in_order(struct relay *r)
{
	char word = 0;

	if (recv(r->fd[TLS_RELAY_WORDS], &word, 1, MSG_DONTWAIT) == 1 && word == TLS_BYE)
		tls_flow_bye(r->out);
}

static void relay(struct relay *r)
{
	int rc;

	for (;;) {
		bool moved = tls_flow_step(r->in);

		/* After a failed write, what the peer said before is still passed on. */
		rc = tls_flow_write_error(r->out);
		if (rc < 0 && !moved && !tls_flow_has_output(r->in)) {
			rc = fail(r, rc);
			break;
		}
		moved |= tls_flow_step(r->out);
		rc = tls_flow_result(r->out, WHY(r));
		if (rc == 0) {
			end_in_order(r);
			return;
		}
		/* A lane that has read a bad record refuses to write: the reason is the reader's. */
		if (tls_flow_result(r->in, NULL, 0) != -EAGAIN) {
			rc = tls_flow_result(r->in, WHY(r));
			break;
		}
		if (moved && !(tls_flow_is_empty(r->in) && tls_flow_is_empty(r->out)))
			continue;
		if (rc != -EAGAIN && !tls_flow_has_output(r->in))
			break;
		wait_for_more(r);
	}
	say(r, rc);
}

void tls_relay_lanes(struct tls *first, enum tls_side side, unsigned int threads, const int *fd)
{
	struct relay r = { .fd = fd };
	int rc = shake_hands(&r, first, side);

	if (rc == 0)
		rc = make_flows(&r, threads);
	say(&r, rc);
	if (rc == 0)
		relay(&r);
	tls_flow_free(r.in);
	tls_flow_free(r.out);
	thread_pool_free(r.pool);
	tls_lanes_free(&r.lanes);
}
