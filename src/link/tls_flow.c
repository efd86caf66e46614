/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tls_flow.c - see tls_flow.h.
 *
 * Batches are numbered as they are read, and pass each later stage in that order.  A stage's state
 * belongs to the thread whose turn it is.  Between two rounds everything belongs to the owner.
 */
#include "tls_flow.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "util.h"

#define BATCH_CHUNKS ((unsigned int)(TLS_BATCH_BYTES / TLS_CHUNK_DATA_MAX))
#define ROUND_BATCHES 32u /* then the owner serves the other direction */
#define WHY_BYTES 200

enum { STAGE_WRITE = TLS_LANES, STAGES }; /* after the lanes */

struct piece {
	const uint8_t *in;
	size_t in_bytes;
	ssize_t result; /* of its lane */
};

struct batch {
	unsigned int number, first_lane, n_pieces;
	struct piece pieces[BATCH_CHUNKS];
	char why[TLS_LANES][WHY_BYTES];
	unsigned int at, end; /* iov[at..end) waits */
	struct iovec iov[BATCH_CHUNKS];
	uint8_t in[BATCH_CHUNKS * TLS_CHUNK_MAX];
	uint8_t out[BATCH_CHUNKS][TLS_CHUNK_MAX];
};

struct end {
	bool reached;
	int rc;
	char why[WHY_BYTES];
};

struct tls_flow {
	struct tls_flow_params p;

	pthread_mutex_t reading;
	unsigned int batches_read, round_end, next_lane;
	const uint8_t *rest; /* read but not cut; in the last batch's `in` */
	size_t rest_bytes;
	bool closed; /* `from` */
	int read_rc;
	struct end input;

	pthread_mutex_t lock;
	pthread_cond_t turned;
	unsigned int turn[STAGES]; /* under `lock`: the number of the batch */
	atomic_bool round_over;

	/* STAGE_WRITE */
	struct batch *unsent[TLS_LANES]; /* the oldest first */
	unsigned int n_unsent;
	bool congested; /* the last batch did not fit the socket at once */
	int write_rc;
	struct end output; /* a lane's failure, or the closing alert */

	struct batch batches[]; /* one for each thread */
};

/* ---- reading ---- */

static size_t read_bytes(struct tls_flow *f, struct batch *b)
{
	size_t room = f->p.encrypts ? TLS_BATCH_BYTES : sizeof(b->in), have = f->rest_bytes;
	ssize_t n;

	if (have > 0)
		memmove(b->in, f->rest, have);
	if (f->closed || have == room)
		return have;
	n = recv(f->p.from, b->in + have, room - have, MSG_DONTWAIT);
	if (n > 0)
		return have + (size_t)n;
	f->closed = n == 0 || (errno != EAGAIN && errno != EINTR);
	f->read_rc = n < 0 && f->closed ? -errno : 0;
	return have;
}

/* The size of the next piece; 0: it is not complete; or -errno. */
static ssize_t piece_bytes(struct tls_flow *f)
{
	ssize_t n;

	if (f->p.encrypts)
		return (ssize_t)min_u64(f->rest_bytes, TLS_CHUNK_DATA_MAX);
	if (f->rest_bytes < TLS_CHUNK_HEADER_BYTES)
		return 0;
	n = tls_chunk_bytes(f->rest, f->input.why, WHY_BYTES);
	return n > (ssize_t)f->rest_bytes ? 0 : n;
}

static void end_input(struct tls_flow *f, int rc)
{
	struct end *e = &f->input;

	e->reached = true;
	/* remusd's end is orderly even as ECONNRESET, which only says that it left data unread. */
	if (rc < 0 || f->p.encrypts)
		e->rc = rc;
	else if (f->read_rc < 0)
		e->rc = set_err(e->why, WHY_BYTES, f->read_rc, "%s", strerror(-f->read_rc));
	else
		e->rc = set_err(e->why, WHY_BYTES, -ECONNRESET, "the connection was cut");
}

/* Returns the bytes in the batch's pieces.  With 0 there is no batch. */
static size_t read_batch(struct tls_flow *f, struct batch *b)
{
	ssize_t n = 0;

	f->rest_bytes = read_bytes(f, b);
	f->rest = b->in;
	for (b->n_pieces = 0; b->n_pieces < BATCH_CHUNKS && (n = piece_bytes(f)) > 0;) {
		b->pieces[b->n_pieces++] = (struct piece){ .in = f->rest, .in_bytes = (size_t)n };
		f->rest += n;
		f->rest_bytes -= (size_t)n;
	}
	if (b->n_pieces > 0) { /* an end after them is found again */
		b->number = f->batches_read++;
		b->first_lane = f->next_lane;
		f->next_lane = (f->next_lane + b->n_pieces) % TLS_LANES;
	} else if (n < 0 || f->closed) {
		end_input(f, (int)n);
	}
	return (size_t)(f->rest - b->in);
}

/* ---- the lanes ---- */

/* The lane's pieces, up to a failure or the closing alert. */
static void run_lane(struct tls_flow *f, struct batch *b, unsigned int lane)
{
	unsigned int first = (lane + TLS_LANES - b->first_lane) % TLS_LANES;
	struct tls_lane *l = &f->p.lanes->lane[lane];
	char *why = b->why[first];

	for (unsigned int i = first; i < b->n_pieces; i += TLS_LANES) {
		struct piece *p = &b->pieces[i];
		uint8_t *out = b->out[i];

		if (f->p.encrypts)
			p->result = tls_lane_encrypt(l, p->in, p->in_bytes, out, why, WHY_BYTES);
		else
			p->result = tls_lane_decrypt(l, p->in, out, why, WHY_BYTES);
		if (p->result <= 0)
			return;
	}
}

/* ---- writing ---- */

/* Nothing after the first failure is passed on, whatever the other lanes made of it. */
static void collect(struct end *e, struct batch *b)
{
	b->at = b->end = 0;
	for (unsigned int i = 0; i < b->n_pieces && !e->reached; i++) {
		ssize_t n = b->pieces[i].result;

		if (n > 0)
			b->iov[b->end++] = (struct iovec){ b->out[i], (size_t)n };
		else if (n < 0)
			e->rc = set_err(e->why, WHY_BYTES, (int)n, "%s", b->why[i % TLS_LANES]);
		e->reached = n <= 0;
	}
}

static void advance(struct batch *b, size_t bytes)
{
	while (b->at < b->end && bytes >= b->iov[b->at].iov_len)
		bytes -= b->iov[b->at++].iov_len;
	if (bytes > 0) {
		b->iov[b->at].iov_base = (uint8_t *)b->iov[b->at].iov_base + bytes;
		b->iov[b->at].iov_len -= bytes;
	}
}

/* False: the socket is full. */
static bool write_batch(struct tls_flow *f, struct batch *b)
{
	while (f->write_rc == 0 && b->at < b->end) {
		struct msghdr m = { .msg_iov = b->iov + b->at, .msg_iovlen = b->end - b->at };
		ssize_t n = sendmsg(f->p.to, &m, MSG_NOSIGNAL | MSG_DONTWAIT);

		if (n >= 0)
			advance(b, (size_t)n);
		else if (errno == EAGAIN)
			return false;
		else if (errno != EINTR)
			f->write_rc = -errno;
	}
	return true;
}

/* True: at least one batch is done. */
static bool write_unsent(struct tls_flow *f)
{
	unsigned int done = 0;

	while (done < f->n_unsent && write_batch(f, f->unsent[done]))
		done++;
	f->n_unsent -= done;
	for (unsigned int i = 0; i < f->n_unsent; i++)
		f->unsent[i] = f->unsent[i + done];
	return done > 0;
}

static void pass_on(struct tls_flow *f, struct batch *b)
{
	collect(&f->output, b);
	f->congested = f->n_unsent > 0 || !write_batch(f, b);
	if (f->congested)
		f->unsent[f->n_unsent++] = b;
	/* So an unsent batch is not read into again. */
	if (f->congested || f->output.reached || f->write_rc != 0)
		atomic_store(&f->round_over, true);
}

/* ---- a round ---- */

static void carry(struct tls_flow *f, struct batch *b)
{
	pthread_mutex_lock(&f->lock);
	for (unsigned int stage = 0; stage < STAGES; stage++) {
		while (f->turn[stage] != b->number)
			pthread_cond_wait(&f->turned, &f->lock);
		pthread_mutex_unlock(&f->lock);
		if (stage == STAGE_WRITE)
			pass_on(f, b);
		else
			run_lane(f, b, stage);
		pthread_mutex_lock(&f->lock);
		f->turn[stage]++;
		pthread_cond_broadcast(&f->turned);
	}
	pthread_mutex_unlock(&f->lock);
}

/* Input for the other direction, an ACK perhaps, ends the round. */
static bool read_next(struct tls_flow *f, struct batch *b)
{
	struct pollfd other = { .fd = f->p.to, .events = POLLIN };
	bool more;

	pthread_mutex_lock(&f->reading);
	more = !atomic_load(&f->round_over) && f->batches_read != f->round_end &&
	       poll(&other, 1, 0) == 0 && read_batch(f, b) > 0;
	if (!more)
		atomic_store(&f->round_over, true);
	pthread_mutex_unlock(&f->reading);
	return more;
}

/* Batch 0 has been read.  thread_pool_share() begins with item 0, so nobody waits for it in vain. */
static void work(void *ctx, size_t item, size_t one)
{
	struct tls_flow *f = ctx;
	struct batch *b = &f->batches[item];

	(void)one;
	if (item == 0)
		carry(f, b);
	while (read_next(f, b))
		carry(f, b);
}

static bool has_ended(const struct tls_flow *f)
{
	return f->input.reached || f->output.reached;
}

bool tls_flow_step(struct tls_flow *f)
{
	size_t bytes;

	if (f->n_unsent > 0)
		return write_unsent(f);
	if (has_ended(f))
		return false;
	bytes = read_batch(f, &f->batches[0]);
	if (bytes == 0)
		return has_ended(f);
	/* Threads cannot help a link that is the limit.  They would only hide more bytes from
	 * remusd, which sizes its queue by what it sees (backlog.h). */
	if (bytes < TLS_FLOW_SHARED_BYTES || f->p.threads < 2 || f->congested) {
		carry(f, &f->batches[0]);
		return true;
	}
	f->round_end = f->batches_read + ROUND_BATCHES;
	atomic_store(&f->round_over, false);
	thread_pool_share(f->p.pool, f->p.threads, f->p.threads, 1, work, f);
	return true;
}

/* ---- the owner ---- */

int tls_flow_new(struct tls_flow **out, const struct tls_flow_params *p)
{
	struct tls_flow *f = calloc(1, sizeof(*f) + p->threads * sizeof(f->batches[0]));

	*out = f;
	if (f == NULL)
		return -ENOMEM;
	f->p = *p;
	pthread_mutex_init(&f->reading, NULL);
	pthread_mutex_init(&f->lock, NULL);
	pthread_cond_init(&f->turned, NULL);
	return 0;
}

void tls_flow_free(struct tls_flow *f)
{
	if (f == NULL)
		return;
	pthread_cond_destroy(&f->turned);
	pthread_mutex_destroy(&f->lock);
	pthread_mutex_destroy(&f->reading);
	free(f);
}

bool tls_flow_wants_input(const struct tls_flow *f)
{
	return f->n_unsent == 0 && !has_ended(f);
}

bool tls_flow_is_empty(const struct tls_flow *f)
{
	return tls_flow_wants_input(f) && f->rest_bytes == 0 && !f->closed && f->write_rc == 0;
}

bool tls_flow_has_output(const struct tls_flow *f)
{
	return f->n_unsent > 0;
}

int tls_flow_result(const struct tls_flow *f, char *err, size_t err_bytes)
{
	/* The output's end lies earlier in the stream. */
	const struct end *e = f->output.reached ? &f->output : &f->input;

	if (!e->reached || f->n_unsent > 0)
		return -EAGAIN;
	return e->rc == 0 ? 0 : set_err(err, err_bytes, e->rc, "%s", e->why);
}

int tls_flow_write_error(const struct tls_flow *f)
{
	return f->write_rc;
}

void tls_flow_bye(struct tls_flow *f)
{
	struct batch *b = &f->batches[0];
	size_t bytes = tls_lane_bye(&f->p.lanes->lane[f->next_lane], b->out[0]);

	b->iov[0] = (struct iovec){ b->out[0], bytes };
	b->at = 0;
	b->end = bytes > 0;
	(void)write_batch(f, b); /* if it fails, the peer sees a cut */
}
