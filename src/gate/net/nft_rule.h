/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nft_rule.h - what a rule of nf_tables does to the first packet of a client's connection.  Pure.
 *
 * Only the packet's bridge and protocol are known, so most tests on it may go either way.
 */
#ifndef REMUS_NFT_RULE_H
#define REMUS_NFT_RULE_H

#include "links.h"
#include "netlink.h"

struct nft_packet {
	const struct link *bridge;
	bool on_ports;	  /* the family is bridge, whose rules see ports in place of the bridge */
	uint8_t protocol; /* IPPROTO_TCP or IPPROTO_UDP */
};

enum rule_action {
	RULE_GOES_ON = 0,
	RULE_ACCEPTS,
	RULE_DROPS,
	RULE_RETURNS,
	RULE_JUMPS,
	RULE_GOES_TO
};

struct nft_rule {
	enum rule_action action; /* RULE_GOES_ON also if the packet cannot match */
	bool certain;		 /* the packet matches, whatever its addresses and ports */
	const char *chain;	 /* of a jump or goto; it points into `expressions` */
};

/* `expressions` is NFTA_RULE_EXPRESSIONS.  A verdict that cannot be foreseen counts as an accept. */
struct nft_rule nft_rule_read(struct span expressions, const struct nft_packet *packet);
uint32_t nft_u32(struct span s); /* UINT32_MAX: it is absent */

#endif
