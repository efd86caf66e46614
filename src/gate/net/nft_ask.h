/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nft_ask.h - queries of nf_tables.  They block, and return what netlink_ask() does. */
#ifndef REMUS_NFT_ASK_H
#define REMUS_NFT_ASK_H

#include "netlink.h"

/* The number that each change of the rules raises.  -ENOENT: the kernel has no nf_tables. */
int nft_ask_generation(uint32_t *out);
int nft_ask_table_flags(uint8_t family, const char *table, uint32_t *out);
/* Each message begins with a struct nfgenmsg.  A chain that does not exist has no rules. */
int nft_ask_chains(netlink_fn *got, void *ctx);
int nft_ask_rules(uint8_t family, const char *table, const char *chain, netlink_fn *got, void *ctx);

#endif
