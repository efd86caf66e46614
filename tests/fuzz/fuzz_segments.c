/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_segments.c - any bytes as Ethernet frames.
 *
 * A frame is kept exactly when a second reading of it, by the C library's structures, finds a TCP
 * segment that wants a reply.  It comes out unchanged, and once.
 */
#include <net/ethernet.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>

#include "../unit/segment_frames.h"
#include "fuzz_input.h"
#include "segments.h"

/* Narrows the input to the IP packet's payload.  False: that is no whole TCP segment. */
static bool find_tcp(struct input *in, unsigned int ether_type)
{
	struct input peek = *in;
	size_t head, total;
	struct ip6_hdr v6;
	struct iphdr v4;

	if (ether_type == ETHERTYPE_IP) {
		input_bytes(&peek, &v4, sizeof(v4));
		head = v4.ihl * sizeof(uint32_t);
		total = ntohs(v4.tot_len);
		if (v4.version != 4 || v4.protocol != IPPROTO_TCP || head < sizeof(v4) ||
		    (ntohs(v4.frag_off) & (IP_MF | IP_OFFMASK)) != 0)
			return false;
	} else {
		input_bytes(&peek, &v6, sizeof(v6));
		head = sizeof(v6);
		total = head + ntohs(v6.ip6_plen);
		if (ether_type != ETHERTYPE_IPV6 || v6.ip6_vfc >> 4 != 6 ||
		    v6.ip6_nxt != IPPROTO_TCP)
			return false;
	}
	if (head > total || total > in->left)
		return false;
	*in = (struct input){ in->at + head, total - head };
	return true;
}

static bool wants_reply(const uint8_t *frame, size_t len)
{
	struct input in = { frame, len };
	struct ether_header ether;
	struct tcphdr tcp;
	size_t bytes;

	input_bytes(&in, &ether, sizeof(ether));
	if (len > SEGMENT_BYTES_MAX || !find_tcp(&in, ntohs(ether.ether_type)))
		return false;
	bytes = in.left;
	input_bytes(&in, &tcp, sizeof(tcp));
	return tcp.doff * sizeof(uint32_t) >= sizeof(tcp) && tcp.doff * sizeof(uint32_t) <= bytes &&
	       !tcp.rst && (tcp.syn || tcp.fin || tcp.doff * sizeof(uint32_t) < bytes);
}

struct given {
	const uint8_t *expected;
	size_t len;
	unsigned int frames, matches;
};

static void give(void *ctx, const void *frame, size_t len)
{
	struct given *g = ctx;

	CHECK(wants_reply(frame, len));
	g->frames++;
	g->matches += len == g->len && memcmp(frame, g->expected, len) == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct segments *one, *all;
	struct input in = { data, size };
	unsigned int kept = 0;
	struct given g = { .frames = 0 };

	if (one == NULL)
		CHECK((one = segments_new()) != NULL && (all = segments_new()) != NULL);
	while (in.left > 0) {
		struct given alone = { .frames = 0 };
		uint8_t *frame = input_chunk(&in, &alone.len);

		alone.expected = frame;
		segments_put(one, frame, alone.len, 1);
		segments_put(all, frame, alone.len, 1);
		segments_drain(one, 2, give, &alone);
		CHECK(alone.frames == wants_reply(frame, alone.len));
		CHECK(alone.matches == alone.frames);
		kept += alone.frames;
		free(frame);
	}
	segments_drain(all, 2, give, &g);
	CHECK(g.frames <= kept && g.frames <= SEGMENTS_MAX && (g.frames > 0) == (kept > 0));
	accepted = kept > 0;
	return 0;
}

static void make_seeds(void)
{
	uint8_t v6[14 + 40 + 20 + 3] = { [12] = 0x86, 0xdd, 0x60, [19] = 23, 6, [66] = 0x50, ACK };
	uint8_t frame[SEGMENT_BYTES_MAX];

	seed_chunk(frame, segment4(frame, 1000, SYN, 0, 0));
	seed_chunk(frame, segment4(frame, 1000, ACK, 5, 'a'));
	seed_chunk(frame, segment4(frame, 1001, RST, 0, 0));
	seed_end();
	seed_chunk(frame, segment4(frame, 1000, FIN, SEGMENT_BYTES_MAX - 54, 'b'));
	seed_end();
	seed_chunk(v6, sizeof(v6));
	seed_end();
}
