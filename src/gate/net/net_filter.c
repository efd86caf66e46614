/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net_filter.c - see net_filter.h.  The messages are those of Linux's nf_tables_api.c. */
#include "net_filter.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include "nft_ask.h"
#include "nft_rule.h"
#include "read_file.h"
#include "util.h"

/* Larger rule sets pass: chains that share other chains would take exponential time. */
#define CHAINS_MAX 500

/* ---- a packet's ways through the chains of one table ---- */

struct walk {
	uint8_t family;
	const char *table;
	struct nft_packet packet;
	unsigned int chains;
	bool may_pass;
};

struct chain {
	struct walk *walk;
	bool may_return, is_left;
};

static int walk_chain(struct walk *w, const char *name);

static int got_rule(void *ctx, struct span s)
{
	struct chain *c = ctx;
	struct nfgenmsg about;
	struct nft_rule r;
	int returns = 0;

	if (!span_take(&s, &about, sizeof(about)))
		return -EBADMSG;
	r = nft_rule_read(span_attr(s, NFTA_RULE_EXPRESSIONS), &c->walk->packet);
	if (r.action == RULE_JUMPS || r.action == RULE_GOES_TO)
		returns = walk_chain(c->walk, r.chain);
	if (returns < 0)
		return returns;
	c->walk->may_pass |= r.action == RULE_ACCEPTS;
	c->may_return |= r.action == RULE_RETURNS || (r.action == RULE_GOES_TO && returns);
	c->is_left = r.certain && r.action != RULE_GOES_ON && !(r.action == RULE_JUMPS && returns);
	return c->is_left || c->walk->may_pass;
}

/* 1: the packet may return from the chain; 0; -errno. */
static int walk_chain(struct walk *w, const char *name)
{
	struct chain c = { .walk = w };
	int rc;

	w->may_pass |= ++w->chains > CHAINS_MAX;
	rc = w->may_pass ? 0 : nft_ask_rules(w->family, w->table, name, got_rule, &c);
	return rc < 0 ? rc : c.may_return || !c.is_left;
}

/* 1, 0 or -errno. */
static int may_pass(struct walk *w, const char *chain, bool policy_accepts)
{
	static const uint8_t protocols[] = { IPPROTO_TCP, IPPROTO_UDP };
	uint32_t flags;
	int rc = nft_ask_table_flags(w->family, w->table, &flags);

	w->may_pass = (flags & NFT_TABLE_F_DORMANT) != 0;
	for (size_t i = 0; i < ARRAY_LEN(protocols) && rc >= 0 && !w->may_pass; i++) {
		w->packet.protocol = protocols[i];
		rc = walk_chain(w, chain);
		w->may_pass |= rc > 0 && policy_accepts;
	}
	return rc < 0 ? rc : w->may_pass;
}

/* ---- the chains that forwarded packets enter ---- */

struct search {
	struct net_filter *filter;
	const struct link *bridge;
};

static void name_chain(struct net_filter *f, const struct walk *w, const char *chain)
{
	const char *family = w->family == NFPROTO_IPV4 ? "ip" :
			     w->family == NFPROTO_INET ? "inet" :
							 "bridge";

	if (w->family == NFPROTO_IPV4 && strcmp(w->table, "filter") == 0 &&
	    strcmp(chain, "FORWARD") == 0)
		snprintf(f->why, sizeof(f->why),
			 "the packet filter drops clients on bridge %s: "
			 "iptables -I FORWARD -i %s -o %s -j ACCEPT",
			 f->bridge, f->bridge, f->bridge);
	else
		snprintf(f->why, sizeof(f->why),
			 "the packet filter drops clients on bridge %s: "
			 "see nft list chain %s %.40s %.40s",
			 f->bridge, family, w->table, chain);
}

/* The hook for forwarding has one number in all these families. */
static int got_chain(void *ctx, struct span s)
{
	const struct search *search = ctx;
	struct walk w = { .packet.bridge = search->bridge };
	struct nfgenmsg about;
	const char *name;
	int rc;

	if (!span_take(&s, &about, sizeof(about)))
		return -EBADMSG;
	w.family = about.nfgen_family;
	w.packet.on_ports = w.family == NFPROTO_BRIDGE;
	w.table = span_text(span_attr(s, NFTA_CHAIN_TABLE));
	name = span_text(span_attr(s, NFTA_CHAIN_NAME));
	if (w.table == NULL || name == NULL)
		return -EBADMSG;
	if (nft_u32(span_attr(span_attr(s, NFTA_CHAIN_HOOK), NFTA_HOOK_HOOKNUM)) !=
		    NF_INET_FORWARD ||
	    !(w.packet.on_ports ||
	      (search->filter->sees_ip && (w.family == NFPROTO_IPV4 || w.family == NFPROTO_INET))))
		return 0;
	rc = may_pass(&w, name, nft_u32(span_attr(s, NFTA_CHAIN_POLICY)) != NF_DROP);
	if (rc == 0)
		name_chain(search->filter, &w, name);
	return rc < 0 ? rc : rc == 0;
}

/* Without br_netfilter the file is missing.  By default, that module passes over frames that are
 * tagged on the uplink (br_netfilter_hooks.c). */
static bool sees_ip(const struct net_path *p, const struct links *l, const struct link *br,
		    const struct link *uplink)
{
	const struct link *port = links_find(l, p->port);
	char on[8];

	if (br->filters && uplink->pvid != (port != NULL ? port->pvid : p->vlan))
		return false;
	return read_file_start(on, sizeof(on), "/proc/sys/net/bridge/bridge-nf-call-iptables") >
		       0 &&
	       (on[0] != '0' || br->calls_iptables);
}

int net_filter_check(struct net_filter *f, const struct net_path *p, const struct links *l)
{
	const struct link *br = links_find(l, p->bridge), *uplink = links_find(l, p->uplink);
	struct net_filter now = { 0 };
	int rc = br == NULL || br->ovs || uplink == NULL ? -ENOENT :
							   nft_ask_generation(&now.generation);

	if (rc == -ENOENT) {
		*f = now;
		return 0;
	}
	if (rc < 0)
		return rc;
	now.index = br->index;
	now.sees_ip = sees_ip(p, l, br, uplink);
	memcpy(now.bridge, br->name, sizeof(now.bridge));
	if (now.generation == f->generation && now.index == f->index && now.sees_ip == f->sees_ip &&
	    strcmp(now.bridge, f->bridge) == 0)
		return 0;
	rc = nft_ask_chains(got_chain, &(struct search){ &now, br });
	if (rc == 0)
		*f = now;
	/* While the rules are being changed, the last verdict stands. */
	return rc == -EAGAIN || rc == -ENOENT ? 0 : rc;
}
