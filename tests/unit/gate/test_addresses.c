/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The addresses that a guest has sent from. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "addresses.h"
#include "own_frames.h"

static const uint8_t nic[MAC_BYTES] = { 2, 0, 0, 0, 0, 0 };

static struct own_frame from(unsigned int host, uint8_t vlan)
{
	const struct address a = { .source = { 2, 0, 0, 0, (uint8_t)(host >> 8), (uint8_t)host },
				   .tags = { vlan != 0 ? 0x81 : 0, 0, 0, vlan } };

	return own_frame_announcement(&a);
}

static void send_frame(struct addresses *a, struct own_frame f)
{
	addresses_sent(a, nic, f.bytes, f.len);
}

static void count_one(void *ctx, const struct address *address)
{
	(void)address;
	++*(int *)ctx;
}

static int count(const struct addresses *a)
{
	int n = 0;

	addresses_each(a, nic, count_one, &n);
	return n;
}

static void each_is_listed_once_until_it_is_heard_elsewhere(void **state)
{
	struct own_frame urgent = from(1, 5);
	struct addresses a = { 0 };
	int vlans = 0;

	(void)state;
	urgent.bytes[14] = 0xe0;
	send_frame(&a, from(0, 0));
	send_frame(&a, from(0, 5));
	send_frame(&a, from(1, 0));
	send_frame(&a, from(1, 5));
	send_frame(&a, urgent);
	assert_int_equal(count(&a), 4);
	addresses_each_vlan(&a, nic, count_one, &vlans);
	assert_int_equal(vlans, 2);
	addresses_received(&a, nic, urgent.bytes, urgent.len);
	assert_int_equal(count(&a), 3);
}

static void a_flood_evicts_none_that_is_in_use(void **state)
{
	struct addresses a = { 0 }, copy = { 0 };
	uint8_t packed[ADDRESSES_BYTES_MAX];

	(void)state;
	for (unsigned int host = 1; host <= 20000; host++) {
		send_frame(&a, from(host, 0));
		send_frame(&a, from(1, 0));
	}
	assert_int_equal(a.changes, 20000);
	assert_int_equal(addresses_pack(&a, packed), sizeof(packed));
	assert_int_equal(addresses_unpack(&copy, packed, sizeof(packed)), 0);
	assert_int_equal(addresses_unpack(&copy, packed, 21), -EBADMSG);
	assert_memory_equal(a.set, copy.set, sizeof(a.set));
}

static void a_cut_frame_is_read_within_its_bounds(void **state)
{
	const struct own_frame f = from(1, 5);
	struct addresses a = { 0 };

	(void)state;
	for (size_t len = 1; len <= f.len; len++) {
		uint8_t *cut = malloc(len);

		addresses_sent(&a, nic, memcpy(cut, f.bytes, len), len);
		free(cut);
		assert_int_equal(count(&a), 1 + (len >= 14) + (len >= 18));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_is_listed_once_until_it_is_heard_elsewhere),
		cmocka_unit_test(a_flood_evicts_none_that_is_in_use),
		cmocka_unit_test(a_cut_frame_is_read_within_its_bounds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
