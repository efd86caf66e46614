/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Frames are judged as their receiver would; any bytes are safe. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <linux/if_tun.h>
#include <stdlib.h>
#include <string.h>

#include "coalesce.h"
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

/* ---- towards the guest ---- */

#define ALL_OFFLOADS (TUN_F_CSUM | TUN_F_TSO4 | TUN_F_TSO6)
#define FRAMES 50

static struct frame {
	uint8_t at[COALESCE_HEAD_MAX + SEGMENT];
	size_t bytes;
} sent[FRAMES];
static uint8_t stream[FRAMES * SEGMENT], joined[COALESCE_BYTES_MAX];

static struct frame flat(const struct offload *o, size_t i)
{
	struct offload_frame f;
	struct frame out = { 0 };

	offload_frame(o, i, 0, &f);
	memcpy(out.at, f.head, f.head_bytes);
	memcpy(out.at + f.head_bytes, f.payload, f.payload_bytes);
	out.bytes = f.head_bytes + f.payload_bytes;
	return out;
}

/* Fills `sent` with the segments of a packet, of which the last has PSH. */
static struct offload send_stream(bool ipv6, size_t bytes)
{
	struct virtio_net_hdr h =
		make(ipv6 ? VIRTIO_NET_HDR_GSO_TCPV6 : VIRTIO_NET_HDR_GSO_TCPV4, ipv6);
	struct offload o;
	size_t frames;

	memcpy(stream, packet + 4, sizeof(packet) - 4); /* without the VLAN tag */
	h.csum_start -= 4;
	memcpy(stream + 14 + 6, ipv6 ? "\6\x40\0\0" : "\x40\0\x40\6", 5);
	stream[h.csum_start + 13] = 0x18;
	frames = offload_begin(&o, &h, stream, bytes);
	memset(sent, 0, sizeof(sent));
	for (size_t i = 0; i < frames; i++)
		sent[i] = flat(&o, i);
	return o;
}

/* The number of frames in the first packet.  Segmentation must give them back. */
static size_t join(unsigned int offloads)
{
	struct virtio_net_hdr h;
	struct coalesce c;
	struct offload o;
	size_t n = 1;

	coalesce_begin(&c, memcpy(joined, sent[0].at, sent[0].bytes), sent[0].bytes, offloads);
	for (; coalesce_is_open(&c); n++) {
		memcpy(joined + c.bytes, sent[n].at + c.head_bytes, c.segment_bytes);
		if (!coalesce_add(&c, sent[n].at, sent[n].bytes))
			break;
	}
	h = coalesce_end(&c);
	assert_int_equal(offload_begin(&o, &h, joined, c.bytes), n);
	for (size_t i = 0; i < n; i++) {
		struct frame back = flat(&o, i);

		assert_int_equal(back.bytes, sent[i].bytes);
		assert_memory_equal(back.at, sent[i].at, back.bytes);
	}
	return n;
}

static void segments_are_joined(void **state)
{
	(void)state;
	for (int ipv6 = 0; ipv6 < 2; ipv6++) {
		size_t tcp_at = send_stream(ipv6, PAYLOAD).transport_at, bytes = PAYLOAD - tcp_at;
		const uint8_t *ip = joined + 14;

		assert_int_equal(join(ALL_OFFLOADS), 4);
		assert_int_equal(ipv6 ? word(ip + 4) : word(ip + 2) - 20, bytes);
		assert_int_equal(word(joined + tcp_at + 16) % 0xffff,
				 ((ipv6 ? sum(ip + 8, 32) : sum(ip + 12, 8)) + 6 + bytes) % 0xffff);
		assert_int_equal(join(TUN_F_CSUM | (ipv6 ? TUN_F_TSO4 : TUN_F_TSO6)), 1);
		assert_int_equal(join(TUN_F_TSO4 | TUN_F_TSO6), 1);
		send_stream(ipv6, sizeof(stream));
		assert_int_equal(join(ALL_OFFLOADS), COALESCE_BYTES_MAX / SEGMENT);
	}
}

static void a_damaged_segment_is_left_to_the_guest(void **state)
{
	(void)state;
	for (size_t n = 0; n < 4; n++) {
		struct frame *f = &sent[n / 2 * 2];

		send_stream(n % 2, PAYLOAD);
		for (size_t bit = 0; bit < 1600; bit++) {
			f->at[bit / 8] ^= 1 << bit % 8;
			assert_int_equal(join(ALL_OFFLOADS), n / 2 + 1);
			f->at[bit / 8] ^= 1 << bit % 8;
		}
		while (--f->bytes > 0)
			assert_int_equal(join(ALL_OFFLOADS), n / 2 + 1);
	}
}

static void only_the_next_segment_is_joined(void **state)
{
	static const size_t fields[] = { 0, 2, 4, 8, 13, 14, 18, 31 }; /* of TCP's header */
	struct offload o = send_stream(false, PAYLOAD);

	(void)state;
	for (size_t i = 0; i < 4; i++) {
		sent[2] = flat(&o, i);
		assert_int_equal(join(ALL_OFFLOADS), i == 2 ? 4 : 2);
	}
	for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++) {
		stream[o.transport_at + fields[i]] ^= 4;
		sent[2] = flat(&o, 2);
		assert_int_equal(join(ALL_OFFLOADS), 2);
		stream[o.transport_at + fields[i]] ^= 4;
	}
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(segments_are_valid),
		cmocka_unit_test(fragments_follow_each_other),
		cmocka_unit_test(frames_stay_inside_any_packet),
		cmocka_unit_test(segments_are_joined),
		cmocka_unit_test(a_damaged_segment_is_left_to_the_guest),
		cmocka_unit_test(only_the_next_segment_is_joined),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
