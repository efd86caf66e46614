/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nft_ask.c - see nft_ask.h.  The messages are those of Linux's nf_tables_api.c. */
#include "nft_ask.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>

#include "nft_rule.h"

struct request {
	struct nlmsghdr h;
	struct nfgenmsg about;
	uint8_t names[2 * (NLA_HDRLEN + NFT_NAME_MAXLEN)];
};

static struct request request_of(uint16_t type, uint16_t flags, uint8_t family)
{
	return (struct request){ .h = { .nlmsg_len = offsetof(struct request, names),
					.nlmsg_type = (uint16_t)(NFNL_SUBSYS_NFTABLES << 8 | type),
					.nlmsg_flags = NLM_F_REQUEST | flags },
				 .about.nfgen_family = family };
}

static void add_name(struct request *r, uint16_t type, const char *name)
{
	const size_t bytes = strnlen(name, NFT_NAME_MAXLEN - 1);
	const struct nlattr a = { (uint16_t)(sizeof(a) + bytes + 1), type };
	uint8_t *at = (uint8_t *)r + r->h.nlmsg_len;

	memcpy(at, &a, sizeof(a));
	memcpy(at + sizeof(a), name, bytes);
	r->h.nlmsg_len += NLMSG_ALIGN(a.nla_len);
}

static int ask(const struct request *r, netlink_fn *got, void *ctx)
{
	return netlink_ask(NETLINK_NETFILTER, r, r->h.nlmsg_len, got, ctx);
}

struct number {
	unsigned int attribute;
	uint32_t value;
};

static int got_number(void *ctx, struct span s)
{
	struct number *n = ctx;
	struct nfgenmsg about;

	if (!span_take(&s, &about, sizeof(about)))
		return -EBADMSG;
	n->value = nft_u32(span_attr(s, n->attribute));
	return 1;
}

int nft_ask_generation(uint32_t *out)
{
	struct request r = request_of(NFT_MSG_GETGEN, 0, NFPROTO_UNSPEC);
	struct number generation = { NFTA_GEN_ID, 0 };
	int rc = ask(&r, got_number, &generation);

	*out = generation.value;
	/* The kernel has no nfnetlink, or no nf_tables. */
	return rc == -EPROTONOSUPPORT || rc == -EINVAL ? -ENOENT : rc;
}

int nft_ask_table_flags(uint8_t family, const char *table, uint32_t *out)
{
	struct request r = request_of(NFT_MSG_GETTABLE, 0, family);
	struct number flags = { NFTA_TABLE_FLAGS, 0 };
	int rc;

	add_name(&r, NFTA_TABLE_NAME, table);
	rc = ask(&r, got_number, &flags);
	*out = flags.value;
	return rc;
}

int nft_ask_chains(netlink_fn *got, void *ctx)
{
	struct request r = request_of(NFT_MSG_GETCHAIN, NLM_F_DUMP, NFPROTO_UNSPEC);

	return ask(&r, got, ctx);
}

int nft_ask_rules(uint8_t family, const char *table, const char *chain, netlink_fn *got, void *ctx)
{
	struct request r = request_of(NFT_MSG_GETRULE, NLM_F_DUMP, family);

	add_name(&r, NFTA_RULE_TABLE, table);
	add_name(&r, NFTA_RULE_CHAIN, chain);
	return ask(&r, got, ctx);
}
