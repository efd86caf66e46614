/* SPDX-License-Identifier: GPL-2.0-or-later */
/* own_frames.h - the few Ethernet frames that remusd makes itself.  Pure. */
#ifndef REMUS_OWN_FRAMES_H
#define REMUS_OWN_FRAMES_H

#include <stdbool.h>

#include "addresses.h"

struct own_frame {
	size_t len;
	uint8_t bytes[112];
};

/* A broadcast from that address, by which switches learn it: RARP (RFC 903), as QEMU uses. */
struct own_frame own_frame_announcement(const struct address *from);

/* General queries in that address's VLAN, for the guest (RFC 3376, RFC 3810).  It reports all its
 * multicast groups within 0.1 s.  They are of the newest versions, so that it falls back to no
 * older one, and from addresses that do not win the election of a querier. */
struct own_frame own_frame_igmp_query(const struct address *in);
struct own_frame own_frame_mld_query(const struct address *in);

/* An ARP probe (RFC 5227), which needs no IP address and changes nobody's ARP cache. */
struct own_frame own_frame_arp_probe(const uint8_t *from, uint16_t tag, const uint8_t ip[4]);
bool own_frame_is_arp_reply(const uint8_t *frame, size_t len, const uint8_t *to,
			    const uint8_t ip[4]);

/* Between two nodes' probers (paths.h).  Its type is IEEE 802's first for local experiments.
 * A `tag` is a VLAN; 0: none. */
#define OWN_FRAME_PING_TYPE 0x88b5
struct own_frame own_frame_ping(const uint8_t *to, const uint8_t *from, uint16_t tag,
				bool is_answer);

/* These point into the frame, which may be any bytes.  False: it is no such frame. */
struct heard_ping {
	const uint8_t *to, *from;
	uint16_t tag;
	bool is_answer;
};
bool own_frame_read_ping(const uint8_t *frame, size_t len, struct heard_ping *out);

struct heard_arp {
	const uint8_t *from, *from_ip, *to, *to_ip;
	uint16_t tag;
	bool is_reply;
};
bool own_frame_read_arp(const uint8_t *frame, size_t len, struct heard_arp *out);

#endif
