/* SPDX-License-Identifier: GPL-2.0-or-later */
/* own_frames.c - see own_frames.h. */
#include "own_frames.h"

#include <string.h>

#include "packet_fields.h"

#define SHORTEST_FRAME 60
#define PUT(f, ...) \
	put(f, (const uint8_t[]){ __VA_ARGS__ }, sizeof((const uint8_t[]){ __VA_ARGS__ }))

static const uint8_t broadcast[MAC_BYTES] = { 0xff, 0xff, 0xff, 0xff, 0xff, 0xff };
static const uint8_t querier[MAC_BYTES] = { 0x02, 'r', 'e', 'm', 'u', 's' };

static void put(struct own_frame *f, const uint8_t *bytes, size_t n)
{
	memcpy(f->bytes + f->len, bytes, n);
	f->len += n;
}

/* Up to the type.  `vlan` may be NULL. */
static struct own_frame begin(const uint8_t *to, const uint8_t *from, const struct address *vlan)
{
	struct own_frame f = { 0 };

	put(&f, to, MAC_BYTES);
	put(&f, from, MAC_BYTES);
	for (size_t at = 0; vlan != NULL && at < sizeof(vlan->tags) && vlan->tags[at] != 0; at += 4)
		put(&f, vlan->tags + at, 4);
	return f;
}

static struct own_frame padded(struct own_frame f)
{
	if (f.len < SHORTEST_FRAME)
		f.len = SHORTEST_FRAME;
	return f;
}

struct own_frame own_frame_announcement(const struct address *from)
{
	struct own_frame f = begin(broadcast, from->source, from);

	PUT(&f, 0x80, 0x35, 0, 1, 0x08, 0x00, MAC_BYTES, 4, 0, 3); /* request reverse */
	put(&f, from->source, MAC_BYTES);
	f.len += 4;
	put(&f, from->source, MAC_BYTES);
	return padded(f);
}

struct own_frame own_frame_igmp_query(const struct address *in)
{
	struct own_frame f = begin((const uint8_t[]){ 0x01, 0, 0x5e, 0, 0, 1 }, querier, in);
	uint8_t *ip = f.bytes + f.len + 2, *igmp = ip + 24;

	PUT(&f, 0x08, 0x00);
	PUT(&f, 0x46, 0xc0, 0, 36, 0, 0, 0x40, 0, 1, 2, 0, 0); /* TTL 1, IGMP */
	PUT(&f, 0, 0, 0, 0, 224, 0, 0, 1, 0x94, 4, 0, 0);      /* addresses, router alert */
	PUT(&f, 0x11, 1, 0, 0, 0, 0, 0, 0, 2, 125, 0, 0);      /* the default QRV and QQIC */
	put_checksum(ip + 10, sum(ip, 24));
	put_checksum(igmp + 2, sum(igmp, 12));
	return padded(f);
}

struct own_frame own_frame_mld_query(const struct address *in)
{
	struct own_frame f = begin((const uint8_t[]){ 0x33, 0x33, 0, 0, 0, 1 }, querier, in);
	uint8_t *ip = f.bytes + f.len + 2, *mld = ip + 48;

	PUT(&f, 0x86, 0xdd);
	PUT(&f, 0x60, 0, 0, 0, 0, 36, 0, 1); /* hop-by-hop options, hop limit 1 */
	PUT(&f, 0xfe, 0x80, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff);
	PUT(&f, 0xff, 0x02, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1);
	PUT(&f, 58, 0, 5, 2, 0, 0, 1, 0); /* ICMPv6, router alert */
	PUT(&f, 130, 0, 0, 0, 0, 100, 0, 0);
	f.len += 16; /* all groups */
	PUT(&f, 2, 125, 0, 0);
	put_checksum(mld + 2, sum_pseudo_header(ip, true, IPPROTO_ICMPV6, 28) + sum(mld, 28));
	return f;
}

static struct own_frame begin_tagged(const uint8_t *to, const uint8_t *from, uint16_t tag)
{
	struct own_frame f = begin(to, from, NULL);

	if (tag != 0)
		PUT(&f, 0x81, 0x00, (uint8_t)(tag >> 8), (uint8_t)tag);
	return f;
}

/* What follows `start` after the addresses and an optional tag, if `bytes` do; else NULL. */
static const uint8_t *body_of(const uint8_t *frame, size_t len, const uint8_t *start,
			      size_t start_bytes, size_t bytes, uint16_t *tag)
{
	size_t at = (size_t)2 * MAC_BYTES;

	*tag = 0;
	if (len >= at + 4 && frame[at] == 0x81 && frame[at + 1] == 0x00) {
		*tag = (uint16_t)((frame[at + 2] & 0x0f) << 8 | frame[at + 3]);
		at += 4;
	}
	if (len < at + start_bytes + bytes || memcmp(frame + at, start, start_bytes) != 0)
		return NULL;
	return frame + at + start_bytes;
}

static const uint8_t ping_start[] = {
	OWN_FRAME_PING_TYPE >> 8, OWN_FRAME_PING_TYPE & 0xff, 'r', 'e', 'm', 'u', 's',
};

struct own_frame own_frame_ping(const uint8_t *to, const uint8_t *from, uint16_t tag,
				bool is_answer)
{
	struct own_frame f = begin_tagged(to, from, tag);

	put(&f, ping_start, sizeof(ping_start));
	PUT(&f, is_answer);
	return padded(f);
}

bool own_frame_read_ping(const uint8_t *frame, size_t len, struct heard_ping *out)
{
	const uint8_t *body = body_of(frame, len, ping_start, sizeof(ping_start), 1, &out->tag);

	if (body == NULL)
		return false;
	out->to = frame;
	out->from = frame + MAC_BYTES;
	out->is_answer = body[0] != 0;
	return true;
}

bool own_frame_read_arp(const uint8_t *frame, size_t len, struct heard_arp *out)
{
	static const uint8_t start[] = { 0x08, 0x06, 0, 1, 0x08, 0x00, MAC_BYTES, 4, 0 };
	const uint8_t *body = body_of(frame, len, start, sizeof(start), 21, &out->tag);

	if (body == NULL)
		return false;
	out->is_reply = body[0] == 2;
	out->from = body + 1;
	out->from_ip = out->from + MAC_BYTES;
	out->to = out->from_ip + 4;
	out->to_ip = out->to + MAC_BYTES;
	return true;
}

struct own_frame own_frame_arp_probe(const uint8_t *from, uint16_t tag, const uint8_t ip[4])
{
	struct own_frame f = begin_tagged(broadcast, from, tag);

	PUT(&f, 0x08, 0x06, 0, 1, 0x08, 0x00, MAC_BYTES, 4, 0, 1);
	put(&f, from, MAC_BYTES);
	f.len += 4 + MAC_BYTES;
	put(&f, ip, 4);
	return padded(f);
}

/* Some routers broadcast it. */
bool own_frame_is_arp_reply(const uint8_t *frame, size_t len, const uint8_t *to,
			    const uint8_t ip[4])
{
	static const uint8_t reply[] = { 0x08, 0x06, 0, 1, 0x08, 0x00, MAC_BYTES, 4, 0, 2 };

	return len >= 42 && memcmp(frame + 12, reply, sizeof(reply)) == 0 &&
	       memcmp(frame + 28, ip, 4) == 0 &&
	       (memcmp(frame, to, MAC_BYTES) == 0 || memcmp(frame, broadcast, MAC_BYTES) == 0);
}
