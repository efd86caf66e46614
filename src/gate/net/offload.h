/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * offload.h - what a NIC with offloads does to a packet: its checksum, and its segmentation (Virtio
 * 1.3, 5.1.6.2).  Pure; takes any bytes (S8).
 */
#ifndef REMUS_OFFLOAD_H
#define REMUS_OFFLOAD_H

#include <linux/virtio_net.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define OFFLOAD_HEAD_MAX 256
#define OFFLOAD_GSO_UDP_L4 5 /* in the headers of Linux 6.2 */

struct offload {
	uint8_t *packet;
	size_t bytes;
	unsigned int kind; /* VIRTIO_NET_HDR_GSO_* */
	bool ipv6;
	size_t ip_at, transport_at, payload_at, segment_bytes;
};

struct offload_frame {
	uint8_t head[OFFLOAD_HEAD_MAX + 8]; /* with room for an IPv6 fragment header */
	size_t head_bytes;
	uint8_t *payload; /* in the packet */
	size_t payload_bytes;
};

static inline bool offload_is_tcp(const struct virtio_net_hdr *h)
{
	const int kind = h->gso_type & ~VIRTIO_NET_HDR_GSO_ECN;

	return kind == VIRTIO_NET_HDR_GSO_TCPV4 || kind == VIRTIO_NET_HDR_GSO_TCPV6;
}

/* The number of frames; 0: the packet is invalid.  It may write a checksum into `packet`. */
size_t offload_begin(struct offload *o, const struct virtio_net_hdr *h, uint8_t *packet,
		     size_t bytes);
/* `packet_id` tells the IPv6 fragments of this packet from those of others. */
void offload_frame(const struct offload *o, size_t i, uint32_t packet_id, struct offload_frame *f);

/* Calls fn with each complete frame of a TCP packet, or of any that needs no segmentation.  False: it
 * is another, or invalid, or has a frame beyond an MTU of 9000. */
enum offload_frames { OFFLOAD_ALL, OFFLOAD_LAST };
bool offload_cut(const struct virtio_net_hdr *h, const uint8_t *packet, size_t bytes,
		 enum offload_frames which, void (*fn)(void *ctx, const void *frame, size_t len),
		 void *ctx);

#endif
