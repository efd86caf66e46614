/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * coalesce.h - joins consecutive segments of a TCP connection into one packet, for a guest or a TAP
 * device (Virtio 1.3, 5.1.6.2 and 5.1.6.4).  Pure; takes any bytes (S8).
 *
 * Segments are joined only if their checksums are correct, and if segmentation would give them back,
 * apart from the unused ID of an IPv4 packet that may not be fragmented.  So the packet may be
 * forwarded.  Segments with a VLAN tag, IP options or extension headers stay as they are.
 */
#ifndef REMUS_COALESCE_H
#define REMUS_COALESCE_H

#include <linux/virtio_net.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define COALESCE_HEAD_MAX (14 + 40 + 60)
#define COALESCE_BYTES_MAX 65535

struct coalesce {
	uint8_t *packet;
	size_t bytes;
	bool ipv6;
	size_t tcp_at, head_bytes, segment_bytes, segments;
};

/* `packet` has a frame of `bytes`, and room for COALESCE_BYTES_MAX.  `offloads` are the TUN_F_* that the
 * receiver takes. */
void coalesce_begin(struct coalesce *c, uint8_t *packet, size_t bytes, unsigned int offloads);
/* Whether the packet can take another segment. */
bool coalesce_is_open(const struct coalesce *c);
/* Offers an open packet the next frame, of `bytes`.  Its first c->head_bytes are in `head`, and up to
 * c->segment_bytes more follow the packet.  False: the frame is not taken. */
bool coalesce_add(struct coalesce *c, const uint8_t *head, size_t bytes);
/* Completes the packet, of c->bytes.  A single frame is unchanged, and its header is all zeroes. */
struct virtio_net_hdr coalesce_end(const struct coalesce *c);

#endif
