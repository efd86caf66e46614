/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fencing_verdict.c - the rules are read in Pacemaker's daemons/fenced, and are the same from 2.1.5
 * to 3.0. */
#include "fencing_verdict.h"

#include <regex.h>
#include <strings.h>

#include "decide.h"

/* The devices that may be asked to fence a node. */
struct devices {
	const char *probes, *powers;
};

enum weight {
	WEIGHT_FAILS,
	WEIGHT_PROBE, /* it succeeds without a power device */
	WEIGHT_POWER,
};

/* A device is limited to pcmk_host_list and pcmk_host_map unless pcmk_host_check says otherwise.
 * Without them only its agent knows (can_fence_host_with_device()). */
bool fencing_device_covers(struct text_pool *p, xmlNode *device, const char *node)
{
	const char *check = "";
	bool has_list = false, listed = false;

	for (xmlNode *pair = device; (pair = xml_next(pair, device)) != NULL;) {
		const char *name = xml_word(p, pair, "name"), *value = xml_word(p, pair, "value");

		if (same(name, "pcmk_host_check"))
			check = value;
		if (!decide_one_of(name, "pcmk_host_list pcmk_host_map"))
			continue;
		has_list |= value[0] != '\0';
		EACH_ITEM(host, p, value, BLANKS ",;:=")
			listed |= strcasecmp(host, node) == 0;
	}
	return listed || (check[0] != '\0' ? strcasecmp(check, "static-list") != 0 : !has_list);
}

static struct devices find_devices(struct text_pool *p, xmlDoc *cib, const char *node)
{
	xmlNodeSet *all = xml_find(
		p, cib,
		(struct xml_query){ .path = "/cib/configuration//primitive[@class='stonith']" });
	struct text probes = { .pool = p }, powers = { .pool = p };

	for (int i = 0; i < all->nodeNr; i++) {
		xmlNode *device = all->nodeTab[i];
		bool probe = same(xml_word(p, device, "type"), "fence_clientprobe");

		if (fencing_device_covers(p, device, node))
			text_add(probe ? &probes : &powers, " ", "%s", xml_word(p, device, "id"));
	}
	xmlXPathFreeNodeSet(all);
	return (struct devices){ text_end(&probes), text_end(&powers) };
}

static bool matches_pattern(const char *pattern, const char *node)
{
	regex_t compiled;
	bool matches;

	if (regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB) != 0)
		return false;
	matches = regexec(&compiled, node, 0, NULL, 0) == 0;
	regfree(&compiled);
	return matches;
}

/* topology_matches() */
bool fencing_level_matches(struct text_pool *p, const xmlNode *level, const char *node)
{
	const char *target = xml_attribute(p, level, "target");
	const char *pattern = xml_attribute(p, level, "target-pattern");
	const struct xml_query by_attribute = {
		.path = "/cib/configuration/nodes/node[@uname=$node]"
			"/instance_attributes/nvpair[@name=$word][@value=$resource]",
		.resource = xml_word(p, level, "target-value"),
		.node = node,
		.word = xml_word(p, level, "target-attribute"),
	};

	if (target != NULL)
		return strcasecmp(target, node) == 0;
	if (pattern != NULL)
		return matches_pattern(pattern, node);
	return xml_first(p, level->doc, by_attribute) != NULL;
}

/* The levels that may apply, as words "ID,ID".  Those that name the node exactly replace the
 * others.  Among patterns and attributes the fencer takes any one that matches
 * (find_topology_for_host()), so all of these count. */
static const char *find_levels(struct text_pool *p, xmlDoc *cib, const char *node)
{
	xmlNodeSet *all = xml_find(
		p, cib,
		(struct xml_query){ .path = "/cib/configuration/fencing-topology/fencing-level" });
	struct text named = { .pool = p }, matching = { .pool = p };
	const char *exact, *others;

	for (int i = 0; i < all->nodeNr; i++) {
		const xmlNode *level = all->nodeTab[i];

		if (fencing_level_matches(p, level, node))
			text_add(same(xml_word(p, level, "target"), node) ? &named : &matching, " ",
				 "%s", xml_word(p, level, "devices"));
	}
	xmlXPathFreeNodeSet(all);
	exact = text_end(&named);
	others = text_end(&matching);
	return exact[0] != '\0' ? exact : others;
}

static enum weight weigh(struct text_pool *p, const char *level, const struct devices *d)
{
	enum weight weight = WEIGHT_PROBE;

	EACH_ITEM(id, p, level, ",") {
		if (decide_one_of(id, d->powers))
			weight = WEIGHT_POWER;
		else if (!decide_one_of(id, d->probes))
			return WEIGHT_FAILS;
	}
	return weight;
}

/* All devices of a level have to succeed, and one level is enough.  Without levels one device is
 * enough, so that each is a level of its own. */
static const char *objection(struct text_pool *p, xmlDoc *cib, const char *node)
{
	struct devices d = find_devices(p, cib, node);
	const char *levels = find_levels(p, cib, node);
	bool covered = false;

	if (d.powers[0] == '\0')
		return pool_format(p,
				   "no fence device switches %s off: create one, or add %s to its "
				   "pcmk_host_list or pcmk_host_map",
				   node, node);
	if (levels[0] == '\0')
		levels = pool_format(p, "%s %s", d.probes, d.powers);
	EACH_ITEM(level, p, levels, BLANKS) {
		enum weight weight = weigh(p, level, &d);

		if (weight == WEIGHT_PROBE)
			return pool_format(
				p,
				"%s may fence %s by itself, which does not stop disk "
				"writes: put it into one level for %s with a device that "
				"switches the node off (pcs stonith level add)",
				level, node, node);
		covered |= weight == WEIGHT_POWER;
	}
	if (covered)
		return NULL;
	return pool_format(p,
			   "no fencing level of %s can succeed: each has a device that is missing, "
			   "or not for %s (pcs stonith level)",
			   node, node);
}

const char *fencing_objection(struct text_pool *p, xmlDoc *cib, const char *nodes)
{
	EACH_ITEM(node, p, nodes, BLANKS) {
		const char *why = objection(p, cib, node);

		if (why != NULL)
			return why;
	}
	return NULL;
}
