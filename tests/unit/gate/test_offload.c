/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Frames are judged as their receiver would; any bytes are safe. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <errno.h>
#include <linux/if_tun.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include "offload.h"
#include "packet_socket.h"
#include "pause/sink.h"
#include "tap_preload.h"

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

static void add_bytes(void *ctx, __attribute__((unused)) const void *frame, size_t len)
{
	*(size_t *)ctx += len;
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
		offload_cut(&h, memcpy(exact, packet, bytes), bytes, OFFLOAD_ALL, add_bytes,
			    &(size_t){ 0 });
		assert_memory_equal(exact, packet, bytes);
		frames = offload_begin(&o, &h, exact, bytes);
		for (size_t i = 0; i < frames; i++) {
			offload_frame(&o, i, 0, &f);
			assert_true(f.head_bytes <= sizeof(f.head));
			assert_true(f.payload >= exact &&
				    f.payload + f.payload_bytes <= exact + bytes);
		}
		free(exact);
	}
}

#define HEAD (IP_AT + 20 + 32)

static void a_verified_packet_is_cut_too(__attribute__((unused)) void **state)
{
	struct virtio_net_hdr h = make(VIRTIO_NET_HDR_GSO_TCPV4, false);
	size_t all = 0, last = 0;

	h.flags = VIRTIO_NET_HDR_F_DATA_VALID;
	h.csum_start = h.csum_offset = 0;
	assert_true(offload_cut(&h, packet, HEAD + PAYLOAD, OFFLOAD_ALL, add_bytes, &all));
	assert_true(offload_cut(&h, packet, HEAD + PAYLOAD, OFFLOAD_LAST, add_bytes, &last));
	assert_int_equal(all, 4 * HEAD + PAYLOAD);
	assert_int_equal(last, HEAD + PAYLOAD % SEGMENT);
}

/* ---- QEMU's end of the gate's socket ---- */

static uint8_t buffer[4096 + 65536];
static int gate, qemu;

bool sink_takes(__attribute__((unused)) int fd, __attribute__((unused)) const struct iovec *parts,
		__attribute__((unused)) int n, __attribute__((unused)) ssize_t *taken)
{
	return false;
}

static void set_offloads(int fd, uintptr_t offloads)
{
	int rc = -1;

	assert_true(tap_ioctl(fd, TUNSETOFFLOAD, (void *)offloads, &rc));
	assert_int_equal(rc, 0);
}

static void plug(int mode)
{
	int pair[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0, pair), 0);
	gate = pair[0];
	qemu = pair[1];
	packet_mode_set(qemu, mode);
	set_offloads(qemu, PACKET_OFFLOADS);
}

static int unplug(__attribute__((unused)) void **state)
{
	return close(gate) | close(qemu);
}

static struct virtio_net_hdr send_from(int fd, uint8_t kind)
{
	struct virtio_net_hdr h = make(kind, false);
	const struct iovec parts[] = { { &h, sizeof(h) },
				       { packet, HEAD + PAYLOAD },
				       { &h, sizeof(h) } };

	assert_int_equal(writev(fd, parts + (fd == gate), 2), sizeof(h) + HEAD + PAYLOAD);
	return h;
}

static void expect_datagrams(int fd, int count, size_t first_bytes)
{
	assert_int_equal(read(fd, buffer, sizeof(buffer)), first_bytes);
	while (read(fd, buffer, sizeof(buffer)) > 0)
		count--;
	assert_int_equal(count, 1);
}

static void tcp_passes_whole_and_udp_in_frames(__attribute__((unused)) void **state)
{
	struct virtio_net_hdr h;

	plug(PACKETS_OFFERED);
	h = send_from(qemu, VIRTIO_NET_HDR_GSO_TCPV4);
	expect_datagrams(gate, 1, HEAD + PAYLOAD + sizeof(h));
	assert_memory_equal(buffer, packet, HEAD + PAYLOAD);
	assert_memory_equal(buffer + HEAD + PAYLOAD, &h, sizeof(h));
	h = send_from(gate, VIRTIO_NET_HDR_GSO_TCPV4);
	expect_datagrams(qemu, 1, sizeof(h) + HEAD + PAYLOAD);
	assert_memory_equal(buffer, &h, sizeof(h));
	assert_memory_equal(buffer + sizeof(h), packet, HEAD + PAYLOAD);
	send_from(qemu, OFFLOAD_GSO_UDP_L4);
	expect_datagrams(gate, 4, IP_AT + 28 + SEGMENT + sizeof(h));
}

static void a_guest_without_offloads_gets_frames(__attribute__((unused)) void **state)
{
	plug(PACKETS_OFFERED);
	set_offloads(qemu, 0);
	send_from(gate, VIRTIO_NET_HDR_GSO_TCPV4);
	send_from(gate, VIRTIO_NET_HDR_GSO_TCPV4);
	expect_datagrams(qemu, 8, PACKET_TAIL_BYTES + HEAD + SEGMENT);
	assert_int_equal(sum(buffer, PACKET_TAIL_BYTES), 0);
	assert_memory_equal(buffer + PACKET_TAIL_BYTES + HEAD, &packet[HEAD + 3 * SEGMENT],
			    PAYLOAD % SEGMENT);
}

static void an_older_remusd_gets_frames(__attribute__((unused)) void **state)
{
	plug(PACKETS_CUT);
	send_from(qemu, VIRTIO_NET_HDR_GSO_TCPV4);
	expect_datagrams(gate, 4, HEAD + SEGMENT);
	assert_int_equal(send(gate, packet, 60, 0), 60);
	expect_datagrams(qemu, 1, PACKET_TAIL_BYTES + 60);
}

static void a_second_queue_reads_only_for_a_first_that_does_not(
	__attribute__((unused)) void **state)
{
	int second;

	plug(PACKETS_OFFERED);
	second = dup(qemu);
	set_offloads(second, PACKET_OFFLOADS);
	for (int i = 0; i < 3; i++)
		send_from(gate, VIRTIO_NET_HDR_GSO_TCPV4);
	for (int i = 0; i < 2; i++) {
		assert_true(read(qemu, buffer, sizeof(buffer)) > PAYLOAD);
		assert_int_equal(read(second, buffer, sizeof(buffer)), -1);
	}
	assert_true(read(second, buffer, sizeof(buffer)) > PAYLOAD);
	close(second);
}

static bool is_stopped;
bool runstate_is_running(void);

bool runstate_is_running(void)
{
	return !is_stopped;
}

static void no_packet_waits_in_a_stopped_machine(__attribute__((unused)) void **state)
{
	static uint8_t zeroes[100];

	plug(PACKETS_OFFERED);
	while (send(qemu, zeroes, sizeof(zeroes), 0) > 0)
		continue;
	for (int i = 0; i < 2; i++) {
		is_stopped = i == 0;
		assert_int_equal(send(qemu, zeroes, sizeof(zeroes), 0), -1);
		assert_int_equal(errno, is_stopped ? ENOBUFS : EAGAIN);
		assert_int_equal(writev(qemu, &(struct iovec){ zeroes, sizeof(zeroes) }, 1), -1);
		assert_int_equal(errno, is_stopped ? ENOBUFS : EAGAIN);
	}
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(segments_are_valid),
		cmocka_unit_test(fragments_follow_each_other),
		cmocka_unit_test(frames_stay_inside_any_packet),
		cmocka_unit_test(a_verified_packet_is_cut_too),
		cmocka_unit_test_teardown(tcp_passes_whole_and_udp_in_frames, unplug),
		cmocka_unit_test_teardown(a_guest_without_offloads_gets_frames, unplug),
		cmocka_unit_test_teardown(no_packet_waits_in_a_stopped_machine, unplug),
		cmocka_unit_test_teardown(an_older_remusd_gets_frames, unplug),
		cmocka_unit_test_teardown(a_second_queue_reads_only_for_a_first_that_does_not,
					  unplug),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
