/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nwfilter_rules.c - see nwfilter_rules.h.  The chains are named in libvirt's
 * nwfilter_ebiptables_driver.c. */
#include "nwfilter_rules.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include "nft_ask.h"
#include "util.h"

static const struct entry {
	uint8_t family;
	const char *table, *chain;
} entries[] = {
	{ NFPROTO_BRIDGE, "nat", "PREROUTING" }, { NFPROTO_BRIDGE, "nat", "POSTROUTING" },
	{ NFPROTO_IPV4, "filter", "FORWARD" },	 { NFPROTO_IPV4, "filter", "INPUT" },
	{ NFPROTO_IPV6, "filter", "FORWARD" },	 { NFPROTO_IPV6, "filter", "INPUT" },
};

struct walk {
	const struct entry *entry;
	const char *tap;
	bool is_taps; /* the chain is the TAP's own, or below one */
	uint64_t *digest;
};

static bool is_shared_chain(const char *name)
{
	return strcmp(name, "libvirt-in") == 0 || strcmp(name, "libvirt-out") == 0 ||
	       strcmp(name, "libvirt-host-in") == 0;
}

static bool is_chain_of(const char *name, const char *tap)
{
	static const char *const prefixes[] = { "libvirt-I-", "libvirt-O-", "FI-", "FO-", "HI-" };

	for (size_t i = 0; i < ARRAY_LEN(prefixes); i++)
		if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
			return strcmp(name + strlen(prefixes[i]), tap) == 0;
	return false;
}

/* The chain that a rule jumps or goes to; or NULL. */
static const char *target_of(struct span expressions)
{
	struct span e, data;
	unsigned int type;

	while (span_next(&expressions, &type, &e)) {
		if (!span_is(span_attr(e, NFTA_EXPR_NAME), "immediate"))
			continue;
		data = span_attr(span_attr(e, NFTA_EXPR_DATA), NFTA_IMMEDIATE_DATA);
		return span_text(span_attr(span_attr(data, NFTA_DATA_VERDICT), NFTA_VERDICT_CHAIN));
	}
	return NULL;
}

/* FNV-1a. */
static void add_rule(uint64_t *digest, struct span expressions)
{
	struct span e;
	unsigned int type;

	while (span_next(&expressions, &type, &e)) {
		if (span_is(span_attr(e, NFTA_EXPR_NAME), "counter"))
			continue;
		for (size_t i = 0; i < e.bytes; i++)
			*digest = (*digest ^ e.p[i]) * 0x100000001b3u;
	}
}

static int got_rule(void *ctx, struct span s)
{
	struct walk w = *(struct walk *)ctx;
	struct nfgenmsg about;
	struct span expressions;
	const char *target;

	if (!span_take(&s, &about, sizeof(about)))
		return -EBADMSG;
	expressions = span_attr(s, NFTA_RULE_EXPRESSIONS);
	target = target_of(expressions);
	w.is_taps |= target != NULL && is_chain_of(target, w.tap);
	if (w.is_taps)
		add_rule(w.digest, expressions);
	if (target == NULL || !(w.is_taps || is_shared_chain(target)))
		return 0;
	return nft_ask_rules(w.entry->family, w.entry->table, target, got_rule, &w);
}

int nwfilter_rules_digest(const char *tap, uint64_t *out)
{
	uint32_t generation;
	int rc = nft_ask_generation(&generation);

	*out = 0;
	if (rc == -ENOENT)
		return 0;
	for (const struct entry *e = entries; e < entries + ARRAY_LEN(entries) && rc == 0; e++)
		rc = nft_ask_rules(e->family, e->table, e->chain, got_rule,
				   &(struct walk){ .entry = e, .tap = tap, .digest = out });
	return rc;
}
