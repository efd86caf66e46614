/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * path_judge.h - would a guest have the same clients on this node as on its peer?  Pure.
 *
 * A node alone cannot tell a fault that was there at its boot from a design, and sees nothing
 * beyond its own cable.  So the two nodes compare what each knows of one network of one NIC.
 */
#ifndef REMUS_PATH_JUDGE_H
#define REMUS_PATH_JUDGE_H

#include "guest_ips.h"

constexpr unsigned int PATH_CLIENTS_MAX = 6;

/* A host with which the guest has exchanged ARP, such as its router. */
struct path_client {
	uint8_t ip[4];
	bool answers; /* this node's probes */
};

/* What one node knows. */
struct path_view {
	uint8_t nic[MAC_BYTES];
	uint16_t tag;		   /* the guest's own VLAN; 0: it sends untagged frames */
	uint8_t prober[MAC_BYTES]; /* all zero: the gate cannot probe */
	bool has_uplink;	   /* or has had one */
	bool is_inhabited;	   /* ARP of another host has been heard there, or the peer */
	bool is_deaf; /* for long, and from the start, no frame at all has come from another host */
	bool is_faulty; /* by the node's own check, net_check.h */
	bool is_local;	/* likewise; the peer is not told */
	unsigned int clients;
	struct path_client client[PATH_CLIENTS_MAX];
};

enum path_verdict {
	PATH_GOOD = 0,
	PATH_APART,	 /* the nodes are in different networks, and either may be the right one */
	PATH_DEAF,	 /* no client is known, and only the peer hears other hosts */
	PATH_NO_UPLINK,	 /* only the peer's bridge has one */
	PATH_NO_CLIENTS, /* the peer reaches more of them */
};

/* The verdict on `own`.  `are_joined`: the peer answers probes in this network. */
[[nodiscard]] enum path_verdict path_judge(const struct path_view *own,
					   const struct path_view *peer, bool are_joined,
					   enum path_verdict before);

/* nullptr: `v` does not list it. */
const struct path_client *path_find_client(const struct path_view *v, const uint8_t ip[4]);
bool path_reaches(const struct path_view *v, const uint8_t ip[4]);
/* A client that answers `peer` and not `own`, or nullptr. */
const struct path_client *path_missed_client(const struct path_view *own,
					     const struct path_view *peer);
bool path_can_probe(const struct path_view *v);

#endif
