/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_conn_stall.c - stall_ms of conn.h: is the peer busy, is its host dead, or were we stopped? */
#include "conn_world.h"

#include <linux/filter.h>

#include "peer_host.h"

#define HEARTBEAT_MS UINT64_C(50)
#define TIMEOUT_MS (getenv("REMUS_VALGRIND") != NULL ? 1000u : 300u)

static struct owner server;
static struct conn_listener *listener;
static struct raw peer;

static bool has_counted(void *count)
{
	return *(int *)count > 0;
}

/* The peer says nothing after the handshake. */
static void start(uint32_t stall_ms)
{
	struct conn_params p = params_of(&server);
	struct sockaddr_in address;

	memset(&server, 0, sizeof(server));
	listener = listen_at(&p, &address);
	raw_connect(&peer, &address);
	raw_tls(&peer, TLS_CLIENT);
	pumped = &peer;
	run_until(has_counted, &server.ups);
	conn_set_times(server.c, HEARTBEAT_MS, TIMEOUT_MS, stall_ms);
}

/* TCP acknowledges no segment that the socket's filter drops. */
static void kill_host(void)
{
	struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
	struct sock_fprog program;

	memset(&program, 0, sizeof(program));
	program.len = 1;
	program.filter = &drop;
	assert_int_equal(
		setsockopt(peer.fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)), 0);
}

static uint64_t ms_until_down(uint64_t since_ns)
{
	run_until(has_counted, &server.downs);
	assert_int_equal(server.down_rc, -ETIMEDOUT);
	raw_close(&peer);
	conn_listener_close(listener);
	return (now_mono_ns() - since_ns) / NS_PER_MS;
}

static void a_busy_peer_gets_the_stall_time(void **state)
{
	uint64_t began_ns = now_mono_ns();
	uint32_t stall_ms = 8 * TIMEOUT_MS;

	(void)state;
	start(stall_ms);
	assert_true(ms_until_down(began_ns) >= stall_ms);
	assert_non_null(strstr(server.why, "although its host responds"));
}

static void a_dead_host_does_not(void **state)
{
	(void)state;
	start(60000);
	kill_host();
	assert_true(ms_until_down(now_mono_ns()) < 30000);
	assert_null(strstr(server.why, "although"));
}

static void a_wait_does_not_hide_a_dead_host(void **state)
{
	uint64_t began_ns = now_mono_ns();

	(void)state;
	start(0);
	conn_wait(server.c);
	while (now_mono_ns() - began_ns < 3 * NS_PER_MS * TIMEOUT_MS)
		settle();
	assert_int_equal(server.downs, 0);
	kill_host();
	assert_true(ms_until_down(now_mono_ns()) < 30000);
}

static void host_is_probed_after_our_stall(uint32_t ms)
{
	uint8_t frame[WIRE_SMALL_MAX];
	struct wire_ack ack = { .epoch = 1 };
	uint64_t woke_ns;

	start(60000);
	settle();
	usleep(ms * 1000); /* the stall */
	woke_ns = now_mono_ns();
	kill_host();
	assert_int_equal(conn_send(server.c, frame, wire_put_ack(frame, &ack)), 0);
	conn_flush(server.c);
	assert_true(ms_until_down(woke_ns) >= (PEER_HOST_PROBES - 1) * HEARTBEAT_MS);
}

static void our_own_stall_does_not_count_against_the_host(void **state)
{
	(void)state;
	host_is_probed_after_our_stall(2 * TIMEOUT_MS);
	host_is_probed_after_our_stall(TIMEOUT_MS - 3 * HEARTBEAT_MS / 2);
}

/* With so many bytes waiting in the socket, a second after the last acknowledgement. */
static bool is_alive(struct peer_host *h, uint64_t acked_bytes, uint64_t waiting_bytes)
{
	const uint64_t now_ns = 5000 * NS_PER_MS;
	struct conn_flow flow = { .acked_bytes = acked_bytes,
				  .waiting_bytes = waiting_bytes,
				  .last_ack_ms = 1000,
				  .mtu = 1500 };

	peer_host_update(h, &flow, now_ns);
	return h->alive_ns == now_ns;
}

static void only_heartbeats_that_reach_the_socket_count(void **state)
{
	struct peer_host h = { 0 };

	(void)state;
	for (int i = 0; i < 10; i++) /* the TLS helper stalls */
		assert_true(is_alive(&h, 100, 46));
	assert_true(is_alive(&h, 100, 460));
	assert_true(is_alive(&h, 100, 506));
	assert_false(is_alive(&h, 100, 552));
	assert_int_equal(h.alive_ns, 4000 * NS_PER_MS);
	assert_true(is_alive(&h, 146, 552));
}

static void a_full_socket_does_not_hide_a_dead_host(void **state)
{
	struct peer_host h = { 0 };

	(void)state;
	for (int i = 1; i < PEER_HOST_PROBES; i++)
		assert_true(is_alive(&h, 100, 1 << 20));
	assert_false(is_alive(&h, 100, 1 << 20));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_busy_peer_gets_the_stall_time, set_up, take_down),
		cmocka_unit_test_setup_teardown(a_dead_host_does_not, set_up, take_down),
		cmocka_unit_test_setup_teardown(a_wait_does_not_hide_a_dead_host, set_up,
						take_down),
		cmocka_unit_test_setup_teardown(our_own_stall_does_not_count_against_the_host,
						set_up, take_down),
		cmocka_unit_test(only_heartbeats_that_reach_the_socket_count),
		cmocka_unit_test(a_full_socket_does_not_hide_a_dead_host),
	};
	int failed;

	open_log();
	failed = run_twice(tests);
	qb_log_fini();
	return failed;
}
