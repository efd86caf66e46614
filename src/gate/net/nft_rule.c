/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nft_rule.c - see nft_rule.h.  The expressions are those of Linux's net/netfilter/nft_*.c. */
#include "nft_rule.h"

#include <arpa/inet.h>
#include <string.h>

#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/xt_conntrack.h>

#include "util.h"

#define IP_PROTOCOL_AT 9
#define NO_REGISTER (UINT32_MAX - 1)

/* nft and iptables test a value right after they load it, so one register is followed. */
struct reading {
	const struct nft_packet *packet;
	uint32_t known; /* the register that holds `value` */
	uint8_t value[NFT_REG_SIZE];
	bool fails;
	struct nft_rule rule;
};

uint32_t nft_u32(struct span s)
{
	uint32_t n;

	return span_take(&s, &n, sizeof(n)) ? ntohl(n) : UINT32_MAX;
}

static void load(struct reading *r, struct span dreg, const void *value, size_t bytes)
{
	memset(r->value, 0, sizeof(r->value));
	memcpy(r->value, value, bytes);
	r->known = nft_u32(dreg);
}

/* br_netfilter shows IP's chains the bridge as both interfaces (br_nf_forward_ip()). */
static void on_meta(struct reading *r, struct span s)
{
	const uint32_t key = nft_u32(span_attr(s, NFTA_META_KEY));
	const struct span dreg = span_attr(s, NFTA_META_DREG);
	const struct link *br = r->packet->bridge;

	r->known = NO_REGISTER;
	if (key == NFT_META_L4PROTO)
		load(r, dreg, &r->packet->protocol, 1);
	else if (r->packet->on_ports ? key == NFT_META_BRI_IIFNAME || key == NFT_META_BRI_OIFNAME :
				       key == NFT_META_IIFNAME || key == NFT_META_OIFNAME)
		load(r, dreg, br->name, strlen(br->name));
	else if (!r->packet->on_ports && (key == NFT_META_IIF || key == NFT_META_OIF))
		load(r, dreg, &br->index, sizeof(br->index));
}

static void on_payload(struct reading *r, struct span s)
{
	r->known = NO_REGISTER;
	if (!r->packet->on_ports &&
	    nft_u32(span_attr(s, NFTA_PAYLOAD_BASE)) == NFT_PAYLOAD_NETWORK_HEADER &&
	    nft_u32(span_attr(s, NFTA_PAYLOAD_OFFSET)) == IP_PROTOCOL_AT &&
	    nft_u32(span_attr(s, NFTA_PAYLOAD_LEN)) == 1)
		load(r, span_attr(s, NFTA_PAYLOAD_DREG), &r->packet->protocol, 1);
}

/* After a failover, even an old connection is new to this host.  A bridge may track none. */
static void on_ct(struct reading *r, struct span s)
{
	const uint32_t state = NF_CT_STATE_BIT(IP_CT_NEW);

	r->known = NO_REGISTER;
	if (!r->packet->on_ports && nft_u32(span_attr(s, NFTA_CT_KEY)) == NFT_CT_STATE)
		load(r, span_attr(s, NFTA_CT_DREG), &state, sizeof(state));
}

static void on_bitwise(struct reading *r, struct span s)
{
	const struct span mask = span_attr(span_attr(s, NFTA_BITWISE_MASK), NFTA_DATA_VALUE);
	const struct span flip = span_attr(span_attr(s, NFTA_BITWISE_XOR), NFTA_DATA_VALUE);
	const bool known = nft_u32(span_attr(s, NFTA_BITWISE_SREG)) == r->known && mask.bytes > 0 &&
			   mask.bytes <= sizeof(r->value) && flip.bytes == mask.bytes;

	for (size_t i = 0; known && i < mask.bytes; i++)
		r->value[i] = (r->value[i] & mask.p[i]) ^ flip.p[i];
	r->known = known ? nft_u32(span_attr(s, NFTA_BITWISE_DREG)) : NO_REGISTER;
}

static void on_cmp(struct reading *r, struct span s)
{
	const struct span data = span_attr(span_attr(s, NFTA_CMP_DATA), NFTA_DATA_VALUE);
	const uint32_t op = nft_u32(span_attr(s, NFTA_CMP_OP));

	if (nft_u32(span_attr(s, NFTA_CMP_SREG)) != r->known || data.bytes == 0 ||
	    data.bytes > sizeof(r->value) || (op != NFT_CMP_EQ && op != NFT_CMP_NEQ))
		r->rule.certain = false;
	else
		r->fails = (memcmp(r->value, data.p, data.bytes) == 0) != (op == NFT_CMP_EQ);
}

/* An extension of iptables. */
static void on_match(struct reading *r, struct span s)
{
	const unsigned int not_new = XT_CONNTRACK_STATE_INVALID |
				     XT_CONNTRACK_STATE_BIT(IP_CT_ESTABLISHED) |
				     XT_CONNTRACK_STATE_BIT(IP_CT_RELATED);
	const struct span name = span_attr(s, NFTA_MATCH_NAME);
	struct span info = span_attr(s, NFTA_MATCH_INFO);
	struct xt_conntrack_mtinfo3 ct;

	if (span_is(name, "conntrack") && nft_u32(span_attr(s, NFTA_MATCH_REV)) == 3 &&
	    span_take(&info, &ct, sizeof(ct)))
		r->fails = (ct.match_flags & ~ct.invert_flags & XT_CONNTRACK_STATE) != 0 &&
			   (ct.state_mask & ~not_new) == 0;
	r->rule.certain &= span_is(name, "comment");
}

static void on_target(struct reading *r, struct span s)
{
	if (span_is(span_attr(s, NFTA_TARGET_NAME), "REJECT"))
		r->rule.action = RULE_DROPS;
	else if (r->packet->on_ports || span_is(span_attr(s, NFTA_TARGET_NAME), "NFQUEUE"))
		r->rule.action = RULE_ACCEPTS; /* those of ebtables carry a verdict */
}

static void on_immediate(struct reading *r, struct span s)
{
	const struct span v = span_attr(span_attr(s, NFTA_IMMEDIATE_DATA), NFTA_DATA_VERDICT);

	r->known = NO_REGISTER;
	if (v.bytes == 0)
		return;
	r->rule.chain = span_text(span_attr(v, NFTA_VERDICT_CHAIN));
	switch ((int32_t)nft_u32(span_attr(v, NFTA_VERDICT_CODE))) {
	case NFT_CONTINUE:
		break;
	case NF_DROP:
		r->rule.action = RULE_DROPS;
		break;
	case NFT_RETURN:
		r->rule.action = RULE_RETURNS;
		break;
	case NFT_JUMP:
		r->rule.action = r->rule.chain != NULL ? RULE_JUMPS : RULE_ACCEPTS;
		break;
	case NFT_GOTO:
		r->rule.action = r->rule.chain != NULL ? RULE_GOES_TO : RULE_ACCEPTS;
		break;
	default:
		r->rule.action = RULE_ACCEPTS;
	}
}

static void on_other(struct reading *r, struct span name, struct span s)
{
	if (span_is(name, "counter") || span_is(name, "log"))
		return;
	if (span_is(name, "reject")) {
		r->rule.action = RULE_DROPS;
		return;
	}
	r->known = NO_REGISTER;
	r->rule.certain = false;
	if (span_is(name, "queue") ||
	    (span_is(name, "lookup") && nft_u32(span_attr(s, NFTA_LOOKUP_DREG)) == NFT_REG_VERDICT))
		r->rule.action = RULE_ACCEPTS;
}

static void on_expression(struct reading *r, struct span name, struct span s)
{
	static const struct {
		const char *name;
		void (*read)(struct reading *r, struct span s);
	} kinds[] = {
		{ "meta", on_meta },	 { "payload", on_payload },
		{ "ct", on_ct },	 { "bitwise", on_bitwise },
		{ "cmp", on_cmp },	 { "match", on_match },
		{ "target", on_target }, { "immediate", on_immediate },
	};

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		if (span_is(name, kinds[i].name)) {
			kinds[i].read(r, s);
			return;
		}
	on_other(r, name, s);
}

struct nft_rule nft_rule_read(struct span expressions, const struct nft_packet *packet)
{
	struct reading r = { .packet = packet, .known = NO_REGISTER, .rule.certain = true };
	unsigned int type;
	struct span e;

	while (!r.fails && r.rule.action == RULE_GOES_ON && span_next(&expressions, &type, &e))
		on_expression(&r, span_attr(e, NFTA_EXPR_NAME), span_attr(e, NFTA_EXPR_DATA));
	return r.rule;
}
