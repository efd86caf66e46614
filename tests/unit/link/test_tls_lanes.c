/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lanes and flows: data arrives in order, and nothing passes a chunk that is out of place. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <gnutls/gnutls.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tls_flow.h"
#include "tls_relay.h"
#include "util.h"

#define FULL ((size_t)TLS_CHUNK_DATA_MAX)
#define CHUNKS 80u
#define DATA_BYTES (CHUNKS * FULL)
#define ROOM ((size_t)2 * CHUNKS * TLS_CHUNK_MAX)
#define THREADS 3u
#define BAD 27u /* the place of a fault */
#define ERR err, sizeof(err)

struct bytes {
	size_t n;
	uint8_t at[ROOM];
};

struct link {
	struct tls_lanes client, server;
};

static const uint8_t key[32] = { 7 };
static char err[300];
static struct thread_pool *pool;
static struct link one, other;
static struct bytes data, wire, got;
static uint8_t chunks[CHUNKS][TLS_CHUNK_MAX];
static bool narrow; /* a flow's output takes a part of a chunk at a time */

static void pair(int fd[2])
{
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fd), 0);
}

/* Several batches must wait for threads to overlap.  Only root may exceed net.core.wmem_max. */
static void set_room(int fd, int bytes)
{
	if (setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof(bytes)) < 0)
		assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes)), 0);
}

static void append(struct bytes *b, const uint8_t *from, size_t n)
{
	assert_true(n <= ROOM - b->n);
	memcpy(b->at + b->n, from, n);
	b->n += n;
}

static size_t size_of(const uint8_t *chunk)
{
	return (size_t)tls_chunk_bytes(chunk, ERR);
}

static void connect_lane(struct tls_lane *client, struct tls_lane *server)
{
	static uint8_t a[TLS_CHUNK_MAX], b[TLS_CHUNK_MAX];
	size_t n;

	assert_int_equal(tls_lane_handshake(client, NULL, a, &n, ERR), -EAGAIN);
	assert_int_equal(tls_lane_handshake(server, a, b, &n, ERR), -EAGAIN);
	assert_int_equal(tls_lane_handshake(client, b, a, &n, ERR), 0);
	assert_int_equal(tls_lane_handshake(server, a, b, &n, ERR), 0);
	assert_int_equal(n, 0);
}

static struct tls *first_session(enum tls_side side, int fd)
{
	struct tls *t;

	assert_int_equal(tls_create(&t, side, fd, "db", key, sizeof(key), ERR), 0);
	assert_int_equal(tls_lanes_offer(t, ERR), 0);
	return t;
}

/* Up to the lanes' handshakes. */
static void derive(struct link *l)
{
	struct tls *client, *server;
	int fd[2];

	pair(fd);
	client = first_session(TLS_CLIENT, fd[0]);
	server = first_session(TLS_SERVER, fd[1]);
	assert_int_equal(tls_handshake(client, ERR), -EAGAIN);
	assert_int_equal(tls_handshake(server, ERR), -EAGAIN);
	assert_int_equal(tls_handshake(client, ERR), 0);
	assert_int_equal(tls_handshake(server, ERR), 0);
	assert_true(tls_lanes_agreed(client) && tls_lanes_agreed(server));
	assert_int_equal(tls_lanes_init(&l->client, client, TLS_CLIENT, ERR), 0);
	assert_int_equal(tls_lanes_init(&l->server, server, TLS_SERVER, ERR), 0);
	tls_destroy(client);
	tls_destroy(server);
	close(fd[0]);
	close(fd[1]);
}

static void connect_link(struct link *l)
{
	tls_lanes_free(&l->client);
	tls_lanes_free(&l->server);
	derive(l);
	for (unsigned int i = 0; i < TLS_LANES; i++)
		connect_lane(&l->client.lane[i], &l->server.lane[i]);
}

static bool take(int fd, struct bytes *out)
{
	ssize_t n = recv(fd, out->at + out->n, ROOM - out->n, 0);

	out->n += n > 0 ? (size_t)n : 0;
	return n > 0;
}

/* Passes `in` through a flow, `step` bytes at a time at most.  Returns the flow's result. */
static int pump(struct tls_lanes *lanes, bool encrypts, unsigned int threads, size_t step,
		const struct bytes *in, struct bytes *out)
{
	struct tls_flow_params p = { lanes, encrypts, -1, -1, pool, threads };
	int from[2], to[2], rc;
	struct tls_flow *f;
	size_t at = 0;

	pair(from);
	pair(to);
	set_room(from[0], (int)ROOM);
	set_room(to[0], narrow ? 1 : (int)ROOM);
	p.from = from[1];
	p.to = to[0];
	assert_int_equal(tls_flow_new(&f, &p), 0);
	out->n = 0;
	while ((rc = tls_flow_result(f, ERR)) == -EAGAIN) {
		ssize_t n = send(from[0], in->at + at, min_u64(step, in->n - at), MSG_NOSIGNAL);
		struct pollfd ready = { .fd = from[1], .events = POLLIN };

		at += n > 0 ? (size_t)n : 0;
		if (at == in->n)
			shutdown(from[0], SHUT_WR);
		if (tls_flow_step(f))
			continue;
		/* A relay would sleep now: it must neither spin nor wait for ever. */
		assert_false(tls_flow_wants_input(f) && poll(&ready, 1, 0) > 0);
		assert_true(take(to[1], out) || (tls_flow_wants_input(f) && at < in->n));
	}
	take(to[1], out);
	if (encrypts && rc == 0)
		tls_flow_bye(f);
	take(to[1], out);
	tls_flow_free(f);
	for (size_t i = 0; i < 2; i++) {
		close(from[i]);
		close(to[i]);
	}
	return rc;
}

static void assert_got(size_t bytes)
{
	assert_int_equal(got.n, bytes);
	assert_int_equal(memcmp(got.at, data.at, bytes), 0);
}

static void round_trip(unsigned int sender, unsigned int receiver, size_t step)
{
	assert_int_equal(pump(&one.client, true, sender, step, &data, &wire), 0);
	assert_int_equal(pump(&one.server, false, receiver, step, &wire, &got), 0);
	assert_got(data.n);
}

static void data_arrives_with_any_threads(void **state)
{
	(void)state;
	for (unsigned int i = 0; i < 4; i++) {
		connect_link(&one);
		narrow = i == 3;
		round_trip(i == 0 ? 1 : THREADS, i == 1 ? 1 : THREADS, ROOM);
	}
	narrow = false;
}

static atomic_uint lane_0_records;

/* Lane 1 holds up the first batch until another thread has taken the second through lane 0. */
static ssize_t slow_push(gnutls_transport_ptr_t ptr, const void *record, size_t bytes)
{
	const unsigned int two_batches = 2 * TLS_BATCH_BYTES / FULL / TLS_LANES;
	uint64_t deadline = now_mono_ns() + 60000 * NS_PER_MS;
	struct tls_lane *l = ptr;

	if (l == &one.client.lane[0])
		lane_0_records++;
	else
		while (lane_0_records < two_batches && now_mono_ns() < deadline)
			(void)poll(NULL, 0, 1);
	if (now_mono_ns() >= deadline)
		abort(); /* cmocka cannot fail in another thread */
	memcpy(l->out, record, bytes);
	l->out += bytes;
	l->out_room -= bytes;
	return (ssize_t)bytes;
}

static void a_batch_waits_for_the_one_before(void **state)
{
	(void)state;
	connect_link(&one);
	for (size_t i = 0; i < 2; i++)
		gnutls_transport_set_push_function(tls_session(one.client.lane[i].tls), slow_push);
	round_trip(THREADS, THREADS, ROOM);
}

static void little_data_needs_no_pool(void **state)
{
	struct thread_pool *real = pool;

	(void)state;
	pool = NULL;
	connect_link(&one);
	data.n = 300;
	round_trip(THREADS, THREADS, 1); /* torn at every byte */
	connect_link(&one);
	data.n = TLS_FLOW_SHARED_BYTES - 1024;
	round_trip(THREADS, THREADS, ROOM);
	data.n = DATA_BYTES;
	pool = real;
}

static void keys_are_updated_in_passing(void **state)
{
	const uint8_t soon[8] = { [5] = 0xff, [6] = 0xff, [7] = 0xfc };
	uint8_t now[8];

	(void)state;
	connect_link(&one);
	for (unsigned int i = 0; i < TLS_LANES; i++) {
		gnutls_record_set_state(tls_session(one.client.lane[i].tls), 0, soon);
		gnutls_record_set_state(tls_session(one.server.lane[i].tls), 1, soon);
	}
	round_trip(THREADS, THREADS, ROOM);
	assert_int_equal(gnutls_record_get_state(tls_session(one.server.lane[0].tls), 1, NULL, NULL,
						 NULL, now),
			 0);
	assert_int_equal(now[4] | now[5], 0); /* a new key counts from 0 */
}

/* ---- faults ---- */

static void encrypt_all(struct tls_lanes *l)
{
	for (size_t i = 0; i < CHUNKS; i++)
		assert_true(tls_lane_encrypt(&l->lane[i % TLS_LANES], data.at + i * FULL, FULL,
					     chunks[i], ERR) > 0);
}

static void put(size_t from, size_t to)
{
	for (size_t i = from; i < to; i++)
		append(&wire, chunks[i], size_of(chunks[i]));
}

static int up_to_the_fault(void **state)
{
	(void)state;
	connect_link(&one);
	encrypt_all(&one.client);
	wire.n = 0;
	put(0, BAD);
	return 0;
}

static void assert_ends_at_the_fault(int rc)
{
	err[0] = '\0';
	assert_int_equal(pump(&one.server, false, THREADS, ROOM, &wire, &got), rc);
	assert_got(BAD * FULL);
	assert_true(err[0] != '\0');
}

static void goes_on_from(size_t chunk)
{
	put(chunk, CHUNKS);
	assert_ends_at_the_fault(-EPROTO);
}

static void a_chunk_is_dropped(void **state)
{
	(void)state;
	goes_on_from(BAD + 1);
}

static void a_chunk_of_each_lane_is_dropped(void **state)
{
	(void)state;
	goes_on_from(BAD + TLS_LANES);
}

static void a_chunk_is_doubled(void **state)
{
	(void)state;
	goes_on_from(BAD - 1);
}

static void a_chunk_of_each_lane_is_replayed(void **state)
{
	(void)state;
	goes_on_from(BAD - TLS_LANES);
}

static void two_chunks_are_swapped(void **state)
{
	(void)state;
	put(BAD + 1, BAD + 2);
	put(BAD, BAD + 1);
	goes_on_from(BAD + 2);
}

static void a_bit_is_flipped(void **state)
{
	(void)state;
	chunks[BAD][5000] ^= 1;
	goes_on_from(BAD);
}

static void put_header(size_t bytes)
{
	append(&wire, (uint8_t[]){ (uint8_t)bytes, (uint8_t)(bytes >> 8) }, TLS_CHUNK_HEADER_BYTES);
}

static void a_chunk_is_empty(void **state)
{
	(void)state;
	put_header(0);
	goes_on_from(BAD + 1);
}

static void a_chunk_is_too_long(void **state)
{
	(void)state;
	put_header(TLS_CHUNK_MAX - TLS_CHUNK_HEADER_BYTES + 1);
	goes_on_from(BAD);
}

/* If it were skipped, the next lane's valid record would take its place. */
static void a_chunk_has_half_a_record(void **state)
{
	(void)state;
	put_header(100);
	append(&wire, chunks[BAD] + TLS_CHUNK_HEADER_BYTES, 100);
	goes_on_from(BAD + 1);
}

static void a_chunk_has_more_than_a_record(void **state)
{
	size_t body = size_of(chunks[BAD]) - TLS_CHUNK_HEADER_BYTES;

	(void)state;
	put_header(body + 100);
	append(&wire, chunks[BAD] + TLS_CHUNK_HEADER_BYTES, body);
	append(&wire, chunks[BAD + TLS_LANES] + TLS_CHUNK_HEADER_BYTES, 100);
	goes_on_from(BAD + 1);
}

static void chunks_are_of_another_connection(void **state)
{
	(void)state;
	connect_link(&other);
	encrypt_all(&other.client);
	goes_on_from(BAD);
}

static void chunks_are_of_the_other_direction(void **state)
{
	(void)state;
	encrypt_all(&one.server);
	goes_on_from(BAD);
}

static void the_end_is_cut_off(void **state)
{
	(void)state;
	assert_ends_at_the_fault(-ECONNRESET);
}

static void the_last_chunk_is_torn(void **state)
{
	(void)state;
	append(&wire, chunks[BAD], size_of(chunks[BAD]) - 1);
	assert_ends_at_the_fault(-ECONNRESET);
}

static void the_closing_alert_comes_early(void **state)
{
	(void)state;
	wire.n += tls_lane_bye(&one.client.lane[BAD % TLS_LANES], wire.at + wire.n);
	assert_ends_at_the_fault(-EPROTO);
}

static void a_handshake_fits_one_lane_of_one_connection(void **state)
{
	size_t n;

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		struct link *l = i == 0 ? &one : &other;

		tls_lanes_free(&l->client);
		tls_lanes_free(&l->server);
		derive(l);
	}
	assert_int_equal(tls_lane_handshake(&one.client.lane[0], NULL, chunks[0], &n, ERR),
			 -EAGAIN);
	assert_int_equal(tls_lane_handshake(&one.server.lane[1], chunks[0], chunks[1], &n, ERR),
			 -EPROTO);
	assert_int_equal(tls_lane_handshake(&other.server.lane[0], chunks[0], chunks[1], &n, ERR),
			 -EPROTO);
}

/* ---- the relay ---- */

static void wait_for(int fd)
{
	assert_int_equal(poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, 60000), 1);
}

/* A peer agrees on lanes, sends these bytes and closes.  Returns the relay's verdict. */
static int handshake_after(const char *bytes, size_t n)
{
	struct tls_apart *server;
	struct apart *apart;
	struct tls *client;
	int fd[2], rc;

	assert_int_equal(apart_new(&apart, "test-apart", ERR), 0);
	pair(fd);
	assert_int_equal(tls_apart_create(&server, apart, THREADS, TLS_SERVER, fd[1], "db", key,
					  sizeof(key), ERR),
			 0);
	assert_int_equal(tls_apart_handshake(server, ERR), -EAGAIN);
	client = first_session(TLS_CLIENT, fd[0]);
	while ((rc = tls_handshake(client, ERR)) == -EAGAIN)
		wait_for(fd[0]);
	assert_int_equal(rc, 0);
	assert_true(tls_lanes_agreed(client));
	assert_int_equal(send(fd[0], bytes, n, 0), n);
	shutdown(fd[0], SHUT_WR);
	wait_for(tls_apart_fd(server));
	rc = tls_apart_handshake(server, ERR);
	tls_apart_destroy(server);
	tls_destroy(client);
	close(fd[0]);
	close(fd[1]);
	apart_free(apart);
	return rc;
}

static void a_bad_handshake_of_lanes_never_comes_up(void **state)
{
	(void)state;
	assert_int_equal(handshake_after("\x10\0torn", 6), -ECONNRESET);
	assert_int_equal(handshake_after("\xff\xff", 2), -EPROTO);
	assert_int_equal(handshake_after("\6\0forged", 8), -EPROTO);
}

static int begin(void **state)
{
	(void)state;
	for (data.n = 0; data.n < DATA_BYTES; data.n++)
		data.at[data.n] = (uint8_t)(data.n % 251 + data.n / FULL);
	return thread_pool_new(&pool, THREADS);
}

static int end(void **state)
{
	(void)state;
	tls_lanes_free(&one.client);
	tls_lanes_free(&one.server);
	tls_lanes_free(&other.client);
	tls_lanes_free(&other.server);
	thread_pool_free(pool);
	return 0;
}

#define FAULT(f) cmocka_unit_test_setup(f, up_to_the_fault)

int main(void)
{
	/* It forks, so it runs before there are threads. */
	const struct CMUnitTest relay[] = {
		cmocka_unit_test(a_bad_handshake_of_lanes_never_comes_up),
	};
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(data_arrives_with_any_threads),
		cmocka_unit_test(a_batch_waits_for_the_one_before),
		cmocka_unit_test(little_data_needs_no_pool),
		cmocka_unit_test(keys_are_updated_in_passing),
		cmocka_unit_test(a_handshake_fits_one_lane_of_one_connection),
		FAULT(a_chunk_is_dropped),
		FAULT(a_chunk_of_each_lane_is_dropped),
		FAULT(a_chunk_is_doubled),
		FAULT(a_chunk_of_each_lane_is_replayed),
		FAULT(two_chunks_are_swapped),
		FAULT(a_bit_is_flipped),
		FAULT(a_chunk_is_empty),
		FAULT(a_chunk_is_too_long),
		FAULT(a_chunk_has_half_a_record),
		FAULT(a_chunk_has_more_than_a_record),
		FAULT(chunks_are_of_another_connection),
		FAULT(chunks_are_of_the_other_direction),
		FAULT(the_end_is_cut_off),
		FAULT(the_last_chunk_is_torn),
		FAULT(the_closing_alert_comes_early),
	};
	int failed = cmocka_run_group_tests(relay, NULL, NULL);

	return failed + cmocka_run_group_tests(tests, begin, end);
}
