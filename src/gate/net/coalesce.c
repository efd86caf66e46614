/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "coalesce.h"

#include <linux/if_ether.h>
#include <linux/if_tun.h>

#include "packet_fields.h"

#define IPV4_DONT_FRAGMENT 0x4000
#define TCP_FLAGS_AT 13
#define TCP_PSH 0x08
#define TCP_ACK 0x10

/* 0: it is no TCP, or not of a kind that the receiver takes. */
static size_t find_tcp(const uint8_t *frame, unsigned int offloads)
{
	const uint8_t *ip = frame + ETH_HLEN;
	size_t type = (offloads & TUN_F_CSUM) != 0 ? get16(ip - 2) : 0;

	if (type == ETH_P_IPV6 && (offloads & TUN_F_TSO6) != 0 && ip[0] >> 4 == 6 &&
	    ip[6] == IPPROTO_TCP)
		return ETH_HLEN + IPV6_BYTES;
	if (type == ETH_P_IP && (offloads & TUN_F_TSO4) != 0 && ip[0] == 0x45 &&
	    ip[9] == IPPROTO_TCP && get16(ip + 6) == IPV4_DONT_FRAGMENT)
		return ETH_HLEN + IPV4_BYTES;
	return 0;
}

/* The receiver checks nothing in a joined packet.  A padded frame fails by its length. */
static bool is_intact(const struct coalesce *c, const uint8_t *head, const uint8_t *payload,
		      size_t payload_bytes)
{
	size_t tcp_head_bytes = c->head_bytes - c->tcp_at, bytes = tcp_head_bytes + payload_bytes;
	const uint8_t *ip = head + ETH_HLEN;

	if (c->ipv6 ?
		    get16(ip + 4) != bytes :
		    get16(ip + 2) != IPV4_BYTES + bytes || fold(sum(ip, IPV4_BYTES)) != UINT16_MAX)
		return false;
	return fold(sum_pseudo_header(ip, c->ipv6, IPPROTO_TCP, bytes) +
		    sum(head + c->tcp_at, tcp_head_bytes) + sum(payload, payload_bytes)) ==
	       UINT16_MAX;
}

void coalesce_begin(struct coalesce *c, uint8_t *packet, size_t bytes, unsigned int offloads)
{
	*c = (struct coalesce){ .packet = packet, .bytes = bytes };
	if (bytes <= COALESCE_HEAD_MAX || (c->tcp_at = find_tcp(packet, offloads)) == 0)
		return;
	c->ipv6 = c->tcp_at == ETH_HLEN + IPV6_BYTES;
	c->head_bytes = c->tcp_at + (size_t)(packet[c->tcp_at + 12] >> 4) * 4;
	c->segment_bytes = bytes - c->head_bytes;
	if (c->head_bytes >= c->tcp_at + TCP_BYTES && packet[c->tcp_at + TCP_FLAGS_AT] == TCP_ACK &&
	    is_intact(c, packet, packet + c->head_bytes, c->segment_bytes))
		c->segments = 1;
}

bool coalesce_is_open(const struct coalesce *c)
{
	return c->segments > 0 && c->packet[c->tcp_at + TCP_FLAGS_AT] == TCP_ACK &&
	       c->bytes == c->head_bytes + c->segments * c->segment_bytes &&
	       c->bytes + c->segment_bytes <= COALESCE_BYTES_MAX;
}

/* Only the length, the ID, the checksums and PSH are a segment's own. */
static bool is_next(const struct coalesce *c, const uint8_t *head)
{
	uint8_t expected[COALESCE_HEAD_MAX], *ip = expected + ETH_HLEN, *tcp = expected + c->tcp_at;

	memcpy(expected, c->packet, c->head_bytes);
	if (c->ipv6) {
		put16(ip + 4, get16(head + ETH_HLEN + 4));
	} else {
		put32(ip + 2, get32(head + ETH_HLEN + 2));
		put16(ip + 10, get16(head + ETH_HLEN + 10));
	}
	put32(tcp + 4, get32(c->packet + c->tcp_at + 4) + c->bytes - c->head_bytes);
	tcp[TCP_FLAGS_AT] = TCP_ACK | (head[c->tcp_at + TCP_FLAGS_AT] & TCP_PSH);
	put16(tcp + TCP_CHECKSUM_AT, get16(head + c->tcp_at + TCP_CHECKSUM_AT));
	return memcmp(expected, head, c->head_bytes) == 0;
}

bool coalesce_add(struct coalesce *c, const uint8_t *head, size_t bytes)
{
	if (bytes <= c->head_bytes || bytes > c->head_bytes + c->segment_bytes ||
	    !is_next(c, head) || !is_intact(c, head, c->packet + c->bytes, bytes - c->head_bytes))
		return false;
	c->packet[c->tcp_at + TCP_FLAGS_AT] = head[c->tcp_at + TCP_FLAGS_AT];
	c->bytes += bytes - c->head_bytes;
	c->segments++;
	return true;
}

struct virtio_net_hdr coalesce_end(const struct coalesce *c)
{
	uint8_t *ip = c->packet + ETH_HLEN;
	uint16_t partial;

	if (c->segments < 2)
		return (struct virtio_net_hdr){ 0 };
	put_ip_length(ip, c->ipv6, c->bytes - ETH_HLEN);
	partial = fold(sum_pseudo_header(ip, c->ipv6, IPPROTO_TCP, c->bytes - c->tcp_at));
	memcpy(c->packet + c->tcp_at + TCP_CHECKSUM_AT, &partial, sizeof(partial));
	return (struct virtio_net_hdr){
		.flags = VIRTIO_NET_HDR_F_NEEDS_CSUM,
		.gso_type = c->ipv6 ? VIRTIO_NET_HDR_GSO_TCPV6 : VIRTIO_NET_HDR_GSO_TCPV4,
		.hdr_len = (uint16_t)c->head_bytes,
		.gso_size = (uint16_t)c->segment_bytes,
		.csum_start = (uint16_t)c->tcp_at,
		.csum_offset = TCP_CHECKSUM_AT,
	};
}
