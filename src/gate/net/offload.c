/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "offload.h"

#include <linux/if_ether.h>

#include "packet_fields.h"

#define UDP_BYTES 8
#define FRAGMENT_BYTES 8
#define TCP_FIN_PSH 0x09
#define TCP_CWR 0x80
#define IPV4_MORE_FRAGMENTS 0x2000
#define SEGMENT_BYTES_MIN 8
#define JUMBO_BYTES 9018

/* The guest has put the sum of the pseudo-header into the field. */
static bool complete_checksum(const struct offload *o, const struct virtio_net_hdr *h)
{
	if ((h->flags & VIRTIO_NET_HDR_F_NEEDS_CSUM) == 0)
		return true;
	if ((size_t)h->csum_start + h->csum_offset + 2 > o->bytes)
		return false;
	put_checksum(o->packet + h->csum_start + h->csum_offset,
		     sum(o->packet + h->csum_start, o->bytes - h->csum_start));
	return true;
}

/* A packet whose checksums a NIC has verified comes without the place of its transport header
 * (virtio_net_hdr_from_skb() in Linux). */
static bool find_ip(struct offload *o)
{
	size_t type = ETH_P_8021Q, ip_bytes;

	for (size_t at = ETH_HLEN; type == ETH_P_8021Q || type == ETH_P_8021AD; at += 4) {
		if (at + IPV4_BYTES > o->bytes)
			return false;
		type = get16(o->packet + at - 2);
		o->ip_at = at;
	}
	o->ipv6 = type == ETH_P_IPV6;
	ip_bytes = o->ipv6 ? IPV6_BYTES : (size_t)(o->packet[o->ip_at] & 15) * 4;
	if (o->transport_at == 0)
		o->transport_at = o->ip_at + ip_bytes;
	if (ip_bytes < IPV4_BYTES || o->transport_at + UDP_BYTES > o->bytes)
		return false;
	return o->ipv6 ? o->ip_at + ip_bytes <= o->transport_at :
			 type == ETH_P_IP && o->ip_at + ip_bytes == o->transport_at;
}

static bool find_payload(struct offload *o, const struct virtio_net_hdr *h)
{
	switch (o->kind) {
	case VIRTIO_NET_HDR_GSO_TCPV4:
	case VIRTIO_NET_HDR_GSO_TCPV6:
		if (o->transport_at + TCP_BYTES > o->bytes)
			return false;
		o->payload_at =
			o->transport_at + (size_t)(o->packet[o->transport_at + 12] >> 4) * 4;
		return o->payload_at >= o->transport_at + TCP_BYTES;
	case OFFLOAD_GSO_UDP_L4:
		o->payload_at = o->transport_at + UDP_BYTES;
		return true;
	case VIRTIO_NET_HDR_GSO_UDP: /* one datagram in IP fragments */
		o->payload_at = o->ipv6 ? o->ip_at + IPV6_BYTES : o->transport_at;
		o->segment_bytes -= o->segment_bytes % 8;
		return complete_checksum(o, h);
	default:
		return false;
	}
}

size_t offload_begin(struct offload *o, const struct virtio_net_hdr *h, uint8_t *packet,
		     size_t bytes)
{
	*o = (struct offload){ .packet = packet,
			       .bytes = bytes,
			       .kind = h->gso_type & ~(unsigned int)VIRTIO_NET_HDR_GSO_ECN,
			       .transport_at = h->csum_start,
			       .segment_bytes = h->gso_size };
	if (o->kind == VIRTIO_NET_HDR_GSO_NONE) {
		o->segment_bytes = bytes;
		return bytes > 0 && complete_checksum(o, h);
	}
	if (!find_ip(o) || !find_payload(o, h) || o->segment_bytes < SEGMENT_BYTES_MIN ||
	    o->payload_at > OFFLOAD_HEAD_MAX || o->payload_at >= bytes)
		return 0;
	return (bytes - o->payload_at + o->segment_bytes - 1) / o->segment_bytes;
}

static void make_fragment(const struct offload *o, struct offload_frame *f, size_t offset,
			  bool last, uint32_t id)
{
	uint8_t *ip = f->head + o->ip_at, *fragment = f->head + f->head_bytes;

	if (!o->ipv6) {
		put16(ip + 6, offset / 8 | (last ? 0 : IPV4_MORE_FRAGMENTS));
		return;
	}
	put16(fragment, (size_t)ip[6] << 8);
	put16(fragment + 2, offset | !last);
	put32(fragment + 4, id);
	ip[6] = IPPROTO_FRAGMENT;
	f->head_bytes += FRAGMENT_BYTES;
}

static void make_segment(const struct offload *o, struct offload_frame *f, size_t i, bool last)
{
	uint8_t *ip = f->head + o->ip_at, *transport = f->head + o->transport_at;
	size_t head_bytes = o->payload_at - o->transport_at, bytes = head_bytes + f->payload_bytes;
	bool udp = o->kind == OFFLOAD_GSO_UDP_L4;
	uint8_t *checksum = transport + (udp ? 6 : TCP_CHECKSUM_AT);

	if (!o->ipv6)
		put16(ip + 4, get16(ip + 4) + i);
	if (udp) {
		put16(transport + 4, bytes);
	} else {
		put32(transport + 4, get32(transport + 4) + i * o->segment_bytes);
		transport[13] &= (uint8_t)~((last ? 0 : TCP_FIN_PSH) | (i == 0 ? 0 : TCP_CWR));
	}
	put16(checksum, 0);
	put_checksum(checksum,
		     sum_pseudo_header(ip, o->ipv6, udp ? IPPROTO_UDP : IPPROTO_TCP, bytes) +
			     sum(transport, head_bytes) + sum(f->payload, f->payload_bytes));
}

void offload_frame(const struct offload *o, size_t i, uint32_t packet_id, struct offload_frame *f)
{
	size_t offset = i * o->segment_bytes, rest = o->bytes - o->payload_at - offset;
	bool last = rest <= o->segment_bytes;

	f->head_bytes = o->payload_at;
	f->payload = o->packet + o->payload_at + offset;
	f->payload_bytes = last ? rest : o->segment_bytes;
	if (o->kind == VIRTIO_NET_HDR_GSO_NONE)
		return;
	memcpy(f->head, o->packet, f->head_bytes);
	if (o->kind == VIRTIO_NET_HDR_GSO_UDP)
		make_fragment(o, f, offset, last, packet_id);
	else
		make_segment(o, f, i, last);
	put_ip_length(f->head + o->ip_at, o->ipv6, f->head_bytes - o->ip_at + f->payload_bytes);
}

bool offload_cut(const struct virtio_net_hdr *h, const uint8_t *packet, size_t bytes,
		 enum offload_frames which, void (*fn)(void *ctx, const void *frame, size_t len),
		 void *ctx)
{
	__attribute__((uninitialized)) uint8_t frame[JUMBO_BYTES];
	struct offload_frame f;
	struct offload o;
	size_t n;

	if (h->gso_type == VIRTIO_NET_HDR_GSO_NONE) {
		if (bytes > sizeof(frame))
			return false;
		if ((h->flags & VIRTIO_NET_HDR_F_NEEDS_CSUM) != 0) {
			packet = memcpy(frame, packet, bytes);
			if (offload_begin(&o, h, frame, bytes) == 0)
				return false;
		}
		fn(ctx, packet, bytes);
		return true;
	}
	/* offload_begin() writes nothing into TCP's segments. */
	n = offload_is_tcp(h) ? offload_begin(&o, h, (uint8_t *)(uintptr_t)packet, bytes) : 0;
	if (n == 0 || o.payload_at + o.segment_bytes > sizeof(frame))
		return false;
	for (size_t i = which == OFFLOAD_LAST ? n - 1 : 0; i < n; i++) {
		offload_frame(&o, i, 0, &f);
		memcpy(mempcpy(frame, f.head, f.head_bytes), f.payload, f.payload_bytes);
		fn(ctx, frame, f.head_bytes + f.payload_bytes);
	}
	return true;
}
