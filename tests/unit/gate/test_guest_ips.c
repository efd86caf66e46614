/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The IP addresses that a learning filter grants. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "addresses.h"
#include "packet_fields.h"

#define NOW 1000000u
#define DHCP_AT 42
enum { OFFER = 2, ACK = 5, NAK = 6 };

static const uint8_t nic[MAC_BYTES] = { 2, 0, 0, 0, 0, 1 }, other[MAC_BYTES] = { 2, 0, 0, 0, 0, 2 };

struct packet {
	uint8_t b[DHCP_AT + 240 + 10];
};

static struct packet from(const uint8_t *mac, uint32_t ip)
{
	struct packet p = { .b = { [12] = 0x08, [14] = 0x45 } };

	memcpy(p.b + MAC_BYTES, mac, MAC_BYTES);
	put32(p.b + 26, ip);
	return p;
}

static struct packet reply(const uint8_t *client, uint8_t type, uint32_t ip, uint32_t lease_s)
{
	struct packet p = from(other, 0x0a0000fe);

	p.b[23] = IPPROTO_UDP;
	put16(p.b + 34, 67);
	put16(p.b + 36, 68);
	put32(p.b + DHCP_AT + 16, ip);
	memcpy(p.b + DHCP_AT + 28, client, MAC_BYTES);
	memcpy(p.b + DHCP_AT + 240, (const uint8_t[]){ 0, 53, 1, type, 51, 4 }, 6);
	put32(p.b + DHCP_AT + 246, lease_s);
	return p;
}

static bool sends(struct guest_ips *g, enum ip_learning how, struct packet p)
{
	return guest_ips_sent(g, how, nic, p.b, sizeof(p.b));
}

static bool receives(struct guest_ips *g, enum ip_learning how, struct packet p)
{
	return guest_ips_received(g, how, nic, p.b, sizeof(p.b), NOW);
}

static void the_first_address_is_the_only_one(void **state)
{
	struct guest_ips g = { 0 };

	(void)state;
	assert_false(sends(&g, IP_LEARNING_NONE, from(nic, 0x0a000001)));
	assert_false(sends(&g, IP_LEARNING_ANY, from(nic, 0)));
	assert_false(sends(&g, IP_LEARNING_ANY, from(nic, 0xe0000001)));
	assert_false(sends(&g, IP_LEARNING_ANY, from(other, 0x0a000001)));
	assert_true(sends(&g, IP_LEARNING_ANY, from(nic, 0x0a000002)));
	assert_false(sends(&g, IP_LEARNING_ANY, from(nic, 0x0a000003)));
	assert_false(receives(&g, IP_LEARNING_ANY, reply(nic, ACK, 0x0a000004, 60)));
	assert_false(guest_ips_expire(&g, UINT64_MAX));
	assert_int_equal(guest_ips_of(&g, nic).n, 1);
	assert_int_equal(get32(guest_ips_of(&g, nic).ip[0]), 0x0a000002);
	assert_int_equal(guest_ips_of(&g, other).n, 0);

	assert_true(guest_ips_forget(&g, nic));
	assert_true(receives(&g, IP_LEARNING_ANY, reply(nic, OFFER, 0x0a000004, 60)));
}

static void only_a_lease_counts_until_it_expires(void **state)
{
	struct guest_ips g = { 0 };

	(void)state;
	assert_false(sends(&g, IP_LEARNING_DHCP, from(nic, 0x0a000001)));
	assert_false(sends(&g, IP_LEARNING_DHCP, reply(nic, ACK, 0x0a000001, 60)));
	assert_false(receives(&g, IP_LEARNING_DHCP, reply(nic, OFFER, 0x0a000001, 60)));
	assert_false(receives(&g, IP_LEARNING_DHCP, reply(nic, NAK, 0x0a000001, 60)));
	assert_false(receives(&g, IP_LEARNING_DHCP, reply(other, ACK, 0x0a000001, 60)));
	assert_true(receives(&g, IP_LEARNING_DHCP, reply(nic, ACK, 0x0a000001, 60)));
	assert_true(receives(&g, IP_LEARNING_DHCP, reply(nic, ACK, 0x0a000001, 90)));
	assert_true(receives(&g, IP_LEARNING_DHCP, reply(nic, ACK, 0x0a000002, UINT32_MAX)));
	assert_int_equal(g.n, 2);
	assert_false(guest_ips_expire(&g, NOW + 90));
	assert_true(guest_ips_expire(&g, NOW + 91));
	assert_int_equal(g.n, 1);
	assert_int_equal(get32(g.of[0].ip), 0x0a000002);

	for (uint32_t i = 10; i < 100; i++)
		assert_true(receives(&g, IP_LEARNING_DHCP, reply(nic, ACK, 0x0a000000 + i, i)));
	assert_int_equal(g.n, GUEST_IPS_PER_NIC);
	assert_int_equal(get32(g.of[0].ip), 0x0a000002);
}

static void a_cut_frame_is_read_within_its_bounds(void **state)
{
	const struct packet ack = reply(nic, ACK, 0x0a000001, 60), own = from(nic, 0x0a000001);

	(void)state;
	for (size_t len = 1; len <= sizeof(ack.b); len++) {
		struct guest_ips leased = { 0 }, first = { 0 };
		uint8_t *cut = malloc(len);

		memcpy(cut, ack.b, len);
		guest_ips_received(&leased, IP_LEARNING_DHCP, nic, cut, len, NOW);
		memcpy(cut, own.b, len);
		guest_ips_sent(&first, IP_LEARNING_ANY, nic, cut, len);
		free(cut);
		assert_int_equal(leased.n, len == sizeof(ack.b));
		assert_int_equal(first.n, len >= 34);
	}
}

static void they_reach_the_peer_beside_a_full_list(void **state)
{
	static struct addresses a, b;
	static uint8_t packed[ADDRESSES_BYTES_MAX];

	(void)state;
	for (unsigned int i = 0; i < 10000; i++) {
		struct packet p =
			from((const uint8_t[]){ 2, 1, 0, 0, (uint8_t)(i >> 8), (uint8_t)i }, 1);

		addresses_sent(&a, nic, p.b, sizeof(p.b));
	}
	receives(&a.ips, IP_LEARNING_DHCP, reply(nic, ACK, 0x0a000001, 60));
	assert_int_equal(addresses_pack(&a, packed), sizeof(packed));
	assert_int_equal(packed[0] & 1, 1); /* no NIC of version 0.4.0 takes it for its own */
	assert_int_equal(addresses_unpack(&b, packed, sizeof(packed)), 0);
	assert_memory_equal(&a.ips, &b.ips, sizeof(a.ips));
	assert_int_equal(addresses_unpack(&b, packed, 0), 0);
	assert_int_equal(b.ips.n, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_first_address_is_the_only_one),
		cmocka_unit_test(only_a_lease_counts_until_it_expires),
		cmocka_unit_test(a_cut_frame_is_read_within_its_bounds),
		cmocka_unit_test(they_reach_the_peer_beside_a_full_list),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
