/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_ips.h - the IPv4 addresses that a learning network filter grants a guest.  Pure; any bytes
 * may come.
 *
 * The rules are libvirt's (nwfilter_learnipaddr.c, nwfilter_dhcpsnoop.c).  remusd applies them itself,
 * because libvirt sees nothing to learn from on a backup, and forgets when its daemon exits.
 */
#ifndef REMUS_GUEST_IPS_H
#define REMUS_GUEST_IPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MAC_BYTES 6
#define GUEST_IPS_MAX 64
#define GUEST_IPS_PER_NIC 8

/* The values of libvirt's variable CTRL_IP_LEARNING. */
enum ip_learning {
	IP_LEARNING_NONE = 0,
	IP_LEARNING_ANY,  /* the first address that the guest uses or is offered, until it stops */
	IP_LEARNING_DHCP, /* each lease, until it expires */
};

/* All zero at first, and after `n`. */
struct guest_ips {
	unsigned int n;
	struct guest_ip {
		uint8_t nic[MAC_BYTES], ip[4];
		uint8_t until[4]; /* seconds since 1970, big-endian; all ones: for ever */
	} of[GUEST_IPS_MAX];
};

/* Each of these returns whether something has changed. */

/* A frame from the guest. */
bool guest_ips_sent(struct guest_ips *g, enum ip_learning how, const uint8_t *nic,
		    const uint8_t *frame, size_t len);
/* A frame for it. */
bool guest_ips_received(struct guest_ips *g, enum ip_learning how, const uint8_t *nic,
			const uint8_t *frame, size_t len, uint64_t now_s);
bool guest_ips_expire(struct guest_ips *g, uint64_t now_s);
bool guest_ips_forget(struct guest_ips *g, const uint8_t *nic);
/* Adds or renews.  A NIC that has too many loses the lease that ends first. */
bool guest_ips_put(struct guest_ips *g, const struct guest_ip *ip);

/* The addresses of one NIC, without their times. */
struct nic_ips {
	unsigned int n;
	uint8_t ip[GUEST_IPS_PER_NIC][4];
};

struct nic_ips guest_ips_of(const struct guest_ips *g, const uint8_t *nic);

#endif
