/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_peer_msg.c - requests between two stores: what is accepted is what an encoder writes. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "held.h"
#include "peer_msg.h"

#define AT STORE_FRAME_HEADER_BYTES

static uint8_t frame[STORE_FRAME_MAX], again[STORE_FRAME_MAX];

/* From a buffer of exactly that size, for the sanitizers. */
static void judge(size_t bytes)
{
	uint8_t *payload = malloc(bytes + (bytes == 0));
	const struct store_frame f = { .type = STORE_FRAME_STATE,
				       .payload = payload,
				       .payload_bytes = bytes };
	struct peer_msg m;

	assert_non_null(payload);
	memcpy(payload, frame + AT, bytes);
	if (peer_msg_get(&f, &m) == 0) {
		assert_true(m.disk < HELD_DISKS_MAX && m.op < PEER_OPS);
		assert_true(m.at <= INT64_MAX && m.number <= INT64_MAX);
		assert_true(m.data_bytes <= PEER_MSG_DATA_MAX);
		assert_int_equal(peer_msg_put(again, &m), AT + bytes);
		assert_memory_equal(again + AT, payload, bytes);
	}
	free(payload);
}

static void a_request_has_these_bytes(void **state)
{
	static const uint8_t want[] = { 27, 2, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0,
					0,  2, 0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, 0, 0, 0 };
	const struct peer_msg m = {
		.op = PEER_GROW, .disk = 2, .id = 7, .at = 512, .number = 1024
	};
	struct store_frame f;
	struct peer_msg got;

	(void)state;
	assert_int_equal(store_frame_get(frame, peer_msg_put(frame, &m), &f), 0);
	assert_int_equal(f.payload_bytes, sizeof(want));
	assert_memory_equal(f.payload, want, sizeof(want));
	assert_int_equal(peer_msg_get(&f, &got), 0);
	assert_true(!got.reply && got.disk == 2 && got.id == 7 && got.at == 512 &&
		    got.number == 1024);
}

static void damaged_messages(void **state)
{
	unsigned int seed = 1;

	(void)state;
	for (unsigned int i = 0; i < 20000; i++) {
		const struct peer_msg m = { .reply = i % 2 == 0,
					    .id = i,
					    .data = (const uint8_t *)"text",
					    .data_bytes = 4 };
		size_t bytes = peer_msg_put(frame, &m) - AT;

		for (int k = rand_r(&seed) % 3; k > 0; k--)
			frame[AT + (size_t)rand_r(&seed) % bytes] ^=
				(uint8_t)(1u << rand_r(&seed) % 8);
		judge(i % 5 == 0 ? (size_t)rand_r(&seed) % bytes : bytes);
	}
	peer_msg_put(frame, &(struct peer_msg){ .id = 1 });
	judge(STORE_FRAME_MAX - AT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_has_these_bytes),
		cmocka_unit_test(damaged_messages),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
