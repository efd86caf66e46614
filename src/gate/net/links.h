/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * links.h - a snapshot of this host's network interfaces and bridges, from rtnetlink(7).
 * Sysfs is not used: it may show another network namespace.
 */
#ifndef REMUS_LINKS_H
#define REMUS_LINKS_H

#include <net/if.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define VLAN_IDS 4096

/* The first three are in the order of how likely such a port leads to the clients. */
enum link_kind {
	LINK_LOCAL = 0, /* ends on this host: a guest's TAP or vif, a dummy */
	LINK_VETH,	/* an uplink, or a container's */
	LINK_UPLINK,	/* any other: NIC, bond, VLAN, tunnel */
	LINK_BRIDGE,
};

struct link {
	char name[IFNAMSIZ];
	int index, master; /* master 0: none */
	enum link_kind kind;
	uint8_t mac[6]; /* all zero: it has none */
	bool up, carrier;
	bool has_address;	     /* other than link-local */
	bool forwards, isolated;     /* as a port */
	bool filters, ovs;	     /* as a bridge: tells VLANs apart; is Open vSwitch's */
	bool calls_iptables;	     /* as a bridge, whatever the sysctl says */
	uint16_t pvid;		     /* VLAN of untagged frames; 0: none */
	uint8_t vlans[VLAN_IDS / 8]; /* member of; for a bridge: the host itself is */
};

struct links {
	struct link *link;
	size_t n, room;
};

/* Replaces the content of `l`, which is all zero before the first call.  Blocks while the kernel
 * holds its RTNL lock, which can take seconds.  0 or -errno. */
int links_read(struct links *l);
void links_free(struct links *l);

/* Appends an entry that has a name and an unused negative index.  NULL: out of memory.
 * Pointers to other entries become invalid. */
struct link *links_add(struct links *l, const char *name);
/* NULL: there is none. */
struct link *links_find(const struct links *l, const char *name);
struct link *links_at(const struct links *l, int index);

/* Makes the port of a Linux bridge an isolated one.  0 or -errno. */
int link_isolate(const char *name);

/* Numbers that are no VLAN are ignored. */
void link_add_vlans(struct link *k, unsigned int first, unsigned int last);
bool link_has_vlan(const struct link *k, unsigned int vlan);

#endif
