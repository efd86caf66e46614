/* SPDX-License-Identifier: GPL-2.0-or-later */
/* From the packets of a guest's clients to the time of the next checkpoint. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <stdlib.h>

#include "packet_fields.h"
#include "util.h"
#include "when.h"

static struct clients clients;

static void segment(bool sent, unsigned int port, size_t data, uint64_t ms)
{
	uint8_t p[60] = { [12] = 8, [14] = 0x45, [23] = IPPROTO_TCP, [46] = 0x50 };

	put16(p + 16, 40 + data);
	put32(p + (sent ? 26 : 30), 0x0a000001);
	put32(p + (sent ? 30 : 26), 0x0a000002);
	put16(p + (sent ? 34 : 36), 80);
	put16(p + (sent ? 36 : 34), 40000 + port);
	(sent ? clients_sent : clients_received)(&clients, p, sizeof(p), ms * NS_PER_MS);
}

/* After a pause from 0 to 1 ms, in a guest that works. */
static uint64_t due_ms(void)
{
	const struct when w = {
		.adapts = true, .waits = true, .ended_ns = NS_PER_MS, .clients = clients.count
	};

	return when_next(&w) / NS_PER_MS;
}

static void close_epoch(uint64_t after_ns)
{
	clients_epoch_closed(&clients, clients.closed + 1, clients.period_ns + after_ns);
}

static int forget(__attribute__((unused)) void **state)
{
	memset(&clients, 0, sizeof(clients));
	return 0;
}

static void most_clients_are_answered_first(__attribute__((unused)) void **state)
{
	for (unsigned int i = 0; i < 80; i++) {
		segment(false, i, 1, 0);
		segment(true, i, 0, 0); /* an ACK is no reply */
	}
	assert_int_equal(due_ms(), 10);
	for (unsigned int i = 1; i < 60; i++) {
		segment(true, i, 1, i);
		assert_int_equal(due_ms(), min_u64(i + 10, 50));
	}
	segment(true, 60, 1, 60);
	assert_int_equal(due_ms(), 10);
}

static void only_a_client_that_asks_at_once_hurries(__attribute__((unused)) void **state)
{
	segment(true, 0, 1, 0);
	for (uint64_t rest_ms = 1; rest_ms < 8; rest_ms++) {
		close_epoch(CLIENTS_PERIOD_NS);
		clients_released(&clients, clients.closed, 0);
		segment(false, 0, 1, rest_ms);
		segment(true, 0, 1, rest_ms);
		assert_int_equal(due_ms(), rest_ms <= 3 ? 3 : 10);
	}
}

static void unanswered_requests_are_forgotten(__attribute__((unused)) void **state)
{
	unsigned int seed = 1;

	for (int i = 0; i < 20000; i++) {
		segment(rand_r(&seed) % 2 == 0, (unsigned int)rand_r(&seed) % 30, 1, 0);
		if (rand_r(&seed) % 20 == 0)
			close_epoch(CLIENTS_PERIOD_NS);
		assert_in_range(clients.count.asking, 0, 30);
	}
	segment(false, 31, 1, 0);
	close_epoch(CLIENTS_PERIOD_NS);
	close_epoch(1); /* short epochs do not age a request */
	assert_true(clients.count.asking > 0);
	close_epoch(CLIENTS_PERIOD_NS);
	assert_int_equal(clients.count.asking, 0);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(most_clients_are_answered_first, forget),
		cmocka_unit_test_setup(only_a_client_that_asks_at_once_hurries, forget),
		cmocka_unit_test_setup(unanswered_requests_are_forgotten, forget),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
