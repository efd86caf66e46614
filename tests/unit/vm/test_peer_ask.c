/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_peer_ask.c - what a node learns of its peer before it boots a guest: the
 * peer is a listener that judges HELLOs as remusd does (handshake.h).
 */
#include <errno.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "conn.h"
#include "handshake.h"
#include "peer_ask.h"
#include "permit.h"

static qb_loop_t *loop;
static struct vm_config cfg;
static struct ticket ours;
static struct wire_hello theirs; /* what the peer says of itself */
static unsigned int stepped_down, calls;
static enum peer_says said;

/* ---- the node ---- */

static const struct ticket *our_ticket(const struct arbiter *a)
{
	(void)a;
	return &ours;
}

static void fingerprint(struct driver *d, uint8_t out[16])
{
	(void)d;
	memset(out, 7, 16);
}

static uint64_t machine(struct driver *d)
{
	(void)d;
	return 0;
}

static const struct arbiter_ops aops = { .ticket = our_ticket };
static const struct driver_ops dops = { .fingerprint = fingerprint,
					.machine = machine };

static void on_said(void *ctx, enum peer_says says)
{
	assert_ptr_equal(ctx, &calls);
	calls++;
	said = says;
	qb_loop_stop(loop);
}

static enum peer_says ask(void)
{
	struct env env = { .loop = loop, .cfg = &cfg, .self = 1,
			   .aops = &aops, .dops = &dops };
	struct peer_ask *a;

	calls = 0;
	assert_int_equal(peer_ask(&a, &env, on_said, &calls), 0);
	qb_loop_run(loop);
	assert_int_equal(calls, 1);
	return said;
}

/* ---- the peer ---- */

static void on_frame(void *ctx, struct conn *c, unsigned int type,
		     const uint8_t *payload, size_t len)
{
	struct wire_hello h;
	struct wire_refuse r;
	enum handshake_verdict v;
	uint8_t frame[WIRE_SMALL_MAX];

	(void)ctx;
	assert_int_equal(type, WIRE_HELLO);
	assert_int_equal(wire_get_hello(payload, len, &h), 0);
	v = handshake_judge(&theirs, &h, "b", &r);
	stepped_down += v == HANDSHAKE_STEP_DOWN;
	if (v == HANDSHAKE_OK)
		conn_send(c, frame, wire_put_hello(frame, &theirs));
	else
		conn_send(c, frame, wire_put_refuse(frame, &r));
}

static struct conn *asked; /* whoever is up is ours to close */

static void on_up(void *ctx, struct conn *c)
{
	(void)ctx;
	conn_close(asked);
	asked = c;
}

static void on_conn(void *ctx, struct conn *c)
{
	(void)ctx;
	(void)c;
}

static void on_down(void *ctx, struct conn *c, int rc, const char *why)
{
	(void)ctx;
	(void)rc;
	(void)why;
	if (asked == c)
		asked = NULL;
}

static const struct conn_ops peer_ops = { .up = on_up, .frame = on_frame,
					  .room = on_conn, .down = on_down };

static void they_are(enum wire_role role, enum wire_ticket_state state,
		     uint64_t generation)
{
	theirs = (struct wire_hello){
		.version_min = WIRE_VERSION_MIN,
		.version_max = WIRE_VERSION_MAX,
		.role = (uint8_t)role,
		.ticket_state = (uint8_t)state,
		.page_bytes = 4096,
		.npages = cfg.memory_bytes / 4096,
		.generation = generation,
	};
	strcpy(theirs.vm, cfg.name);
	strcpy(theirs.node, "a");
	fingerprint(NULL, theirs.fingerprint);
}

/* An address of the loopback that is free, for the peer. */
static void choose_address(void)
{
	struct sockaddr_in *a = (struct sockaddr_in *)&cfg.node[0].addr;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	cfg.node[0].addr_bytes = sizeof(*a);
	a->sin_family = AF_INET;
	a->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	assert_int_equal(bind(fd, (struct sockaddr *)a, sizeof(*a)), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)a,
				     &cfg.node[0].addr_bytes), 0);
	close(fd);
}

static int setup(void **state)
{
	(void)state;
	memset(&cfg, 0, sizeof(cfg));
	strcpy(cfg.name, "vm");
	strcpy(cfg.node[0].name, "a");
	strcpy(cfg.node[1].name, "b");
	cfg.memory_bytes = 1 << 24;
	cfg.key_bytes = 32;
	cfg.heartbeat_ms = 1000;
	cfg.link_timeout_ms = 20000;
	ours = (struct ticket){ .generation = 9, .state = TICKET_ALONE,
				.holder = "b" };
	stepped_down = 0;
	loop = qb_loop_create();
	choose_address();
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	conn_close(asked);
	asked = NULL;
	qb_loop_destroy(loop);
	return 0;
}

static void what_the_peer_is_decides(void **state)
{
	struct conn_params p = {
		.loop = loop,
		.psk_identity = cfg.name,
		.psk = cfg.key,
		.psk_bytes = cfg.key_bytes,
		.heartbeat_ms = cfg.heartbeat_ms,
		.timeout_ms = cfg.link_timeout_ms,
		.ops = &peer_ops,
	};
	struct conn_listener *l;
	char err[256];

	(void)state;
	assert_int_equal(conn_listen(&l, &p,
				     (struct sockaddr *)&cfg.node[0].addr,
				     cfg.node[0].addr_bytes, err, sizeof(err)),
			 0);
	/* It runs there: whatever the ticket, and however old. */
	they_are(WIRE_ROLE_PRIMARY, WIRE_TICKET_ALONE, 1);
	assert_int_equal(ask(), PEER_RUNS_IT);
	they_are(WIRE_ROLE_PRIMARY, WIRE_TICKET_PROTECTED, 4);
	assert_int_equal(ask(), PEER_RUNS_IT);
	/* It was told to start it, and has never had it before. */
	they_are(WIRE_ROLE_PRIMARY, WIRE_TICKET_NONE, 0);
	assert_int_equal(ask(), PEER_STARTS_IT);
	they_are(WIRE_ROLE_BACKUP, WIRE_TICKET_NONE, 0);
	assert_int_equal(ask(), PEER_HAS_NONE);
	they_are(WIRE_ROLE_BACKUP, WIRE_TICKET_PROTECTED, 4);
	assert_int_equal(ask(), PEER_HAS_NONE);
	/* A definition that differs: nobody knows. */
	they_are(WIRE_ROLE_PRIMARY, WIRE_TICKET_ALONE, 1);
	theirs.npages++;
	assert_int_equal(ask(), PEER_SILENT);
	/* To be asked never ended a guest. */
	assert_int_equal(stepped_down, 0);
	conn_listener_close(l);
}

static void nobody_there_is_silence(void **state)
{
	(void)state;
	assert_int_equal(ask(), PEER_SILENT);
}

#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(what_the_peer_is_decides),
		T(nobody_there_is_silence),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
