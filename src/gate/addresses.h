/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * addresses.h - the Ethernet addresses that a guest has sent from, with their VLAN tags.  Switches
 * must learn each of them again when it changes hosts.  Pure; any bytes may come.
 *
 * A NIC is known by its own address, which is the same on all nodes and over hot-plug.  That address
 * without a tag is never listed.  Of more addresses than fit, the longest silent are forgotten.
 */
#ifndef REMUS_ADDRESSES_H
#define REMUS_ADDRESSES_H

#include <stddef.h>
#include <stdint.h>

#include "guest_ips.h"

#define ADDRESSES_SETS 64
#define ADDRESSES_WAYS 16

/* As on the wire. */
struct address {
	uint8_t nic[MAC_BYTES], source[MAC_BYTES];
	uint8_t tags[8]; /* up to two, as in the frame but without priorities; then zeroes */
};

#define ADDRESSES_BYTES_MAX (sizeof(struct address) * ADDRESSES_SETS * ADDRESSES_WAYS)

/* All zero at first. */
struct addresses {
	uint64_t changes; /* of `ips` too */
	struct guest_ips ips;
	struct address_set {
		uint8_t n;
		struct address way[ADDRESSES_WAYS]; /* the most recent first */
	} set[ADDRESSES_SETS];
};

/* A frame from the guest. */
void addresses_sent(struct addresses *a, const uint8_t *nic, const uint8_t *frame, size_t len);
/* A frame for it.  Its source is elsewhere now, as VRRP's address may be. */
void addresses_received(struct addresses *a, const uint8_t *nic, const uint8_t *frame, size_t len);

/* With `ips`.  `out` has room for ADDRESSES_BYTES_MAX.  Returns the bytes. */
size_t addresses_pack(const struct addresses *a, uint8_t *out);
/* They replace all.  0, or -EBADMSG and nothing has changed. */
int addresses_unpack(struct addresses *a, const uint8_t *in, size_t bytes);

/* Those of one NIC, its own first. */
typedef void address_fn(void *ctx, const struct address *address);
void addresses_each(const struct addresses *a, const uint8_t *nic, address_fn *fn, void *ctx);
/* One of these for each VLAN. */
void addresses_each_vlan(const struct addresses *a, const uint8_t *nic, address_fn *fn, void *ctx);

#endif
