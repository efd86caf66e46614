/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Frames are judged as their receiver would; any bytes are safe. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "offload.h"

#define PAYLOAD 5001
#define SEGMENT 1400
#define IP_AT 18 /* after a VLAN tag */

static uint8_t packet[8192];
static unsigned int seed = 1;

static size_t word(const uint8_t *p)
{
	return (size_t)p[0] << 8 | p[1];
}

static size_t sum(const uint8_t *p, size_t bytes)
{
	size_t all = 0;

	for (size_t i = 0; i < bytes; i++)
		all += (size_t)p[i] << (i % 2 == 0 ? 8 : 0);
	return all;
}

static struct virtio_net_hdr make(uint8_t kind, bool ipv6)
{
	uint16_t transport = IP_AT + (ipv6 ? 40 : 20);

	for (size_t i = 0; i < sizeof(packet); i++)
		packet[i] = (uint8_t)rand_r(&seed);
	memcpy(packet + 12, ipv6 ? "\x81\0\0\1\x86\xdd\x60" : "\x81\0\0\1\x08\0\x45", 8);
	memset(packet + transport + 4, 0xff, 10); /* the sequence number wraps; all flags */
	packet[transport + 12] = 8 << 4;
	return (struct virtio_net_hdr){ .flags = VIRTIO_NET_HDR_F_NEEDS_CSUM,
					.gso_type = kind,
					.gso_size = SEGMENT,
					.csum_start = transport,
					.csum_offset = 6 };
}

static void check_segments(uint8_t kind, bool ipv6)
{
	struct virtio_net_hdr h = make(kind, ipv6);
	bool tcp = kind != OFFLOAD_GSO_UDP_L4;
	size_t head = tcp ? 32 : 8;
	struct offload_frame f;
	struct offload o;

	assert_int_equal(offload_begin(&o, &h, packet, h.csum_start + head + PAYLOAD), 4);
	for (size_t i = 0; i < 4; i++) {
		const uint8_t *ip = f.head + IP_AT, *t = f.head + h.csum_start;
		size_t bytes = i < 3 ? SEGMENT : PAYLOAD % SEGMENT, pseudo;

		offload_frame(&o, i, 0, &f);
		assert_ptr_equal(f.payload, packet + f.head_bytes + i * SEGMENT);
		assert_int_equal(f.payload_bytes, bytes);
		assert_int_equal(ipv6 ? word(ip + 4) : word(ip + 2) - 20, head + bytes);
		assert_true(ipv6 || sum(ip, 20) % 0xffff == 0);
		pseudo = (ipv6 ? sum(ip + 8, 32) : sum(ip + 12, 8)) + (tcp ? 6 : 17) + head + bytes;
		assert_int_equal((pseudo + sum(t, head) + sum(f.payload, bytes)) % 0xffff, 0);
		if (!tcp)
			continue;
		assert_int_equal(word(t + 4) << 16 | word(t + 6), (uint32_t)(i * SEGMENT - 1));
		assert_int_equal(t[13] & 1, i == 3); /* FIN */
	}
}

static void segments_are_valid(void **state)
{
	(void)state;
	check_segments(VIRTIO_NET_HDR_GSO_TCPV4, false);
	check_segments(VIRTIO_NET_HDR_GSO_TCPV6, true);
	check_segments(OFFLOAD_GSO_UDP_L4, false);
	check_segments(OFFLOAD_GSO_UDP_L4, true);
}

static void fragments_follow_each_other(void **state)
{
	struct offload_frame f;
	struct offload o;

	(void)state;
	for (size_t n = 0; n < 8; n++) {
		size_t i = n % 4, more = i < 3;
		struct virtio_net_hdr h = make(VIRTIO_NET_HDR_GSO_UDP, n >= 4);

		assert_int_equal(offload_begin(&o, &h, packet, h.csum_start + (size_t)PAYLOAD), 4);
		offload_frame(&o, i, 7, &f);
		assert_ptr_equal(f.payload, packet + h.csum_start + i * SEGMENT);
		assert_int_equal(word(f.head + IP_AT + (n >= 4 ? 42 : 6)),
				 n >= 4 ? i * SEGMENT | more : i * SEGMENT / 8 | more << 13);
	}
}

static void frames_stay_inside_any_packet(void **state)
{
	(void)state;
	for (int n = 0; n < 3000; n++) {
		struct virtio_net_hdr h = make((uint8_t)(n % 7), n % 2 == 0);
		size_t bytes = 1 + (size_t)rand_r(&seed) % 400, frames;
		uint8_t *exact = malloc(bytes);
		struct offload_frame f;
		struct offload o;

		h.gso_size = (uint16_t)(rand_r(&seed) % 64);
		((uint8_t *)&h)[(size_t)rand_r(&seed) % sizeof(h)] = packet[0];
		packet[rand_r(&seed) % 80] = packet[1];
		assert_non_null(exact);
		frames = offload_begin(&o, &h, memcpy(exact, packet, bytes), bytes);
		for (size_t i = 0; i < frames; i++) {
			offload_frame(&o, i, 0, &f);
			assert_true(f.head_bytes <= sizeof(f.head));
			assert_true(f.payload >= exact &&
				    f.payload + f.payload_bytes <= exact + bytes);
		}
		free(exact);
	}
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(segments_are_valid),
		cmocka_unit_test(fragments_follow_each_other),
		cmocka_unit_test(frames_stay_inside_any_packet),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
