/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_guard.c - see cluster_guard.h. */
#include "cluster_guard.h"

#include <stdlib.h>

#define GUARDS   \
	CIB_CONF \
	"//primitive[@type='fence_clientprobe'][instance_attributes/nvpair[@name='mode'][starts-with(@value,'guard')]]"
#define OWN_LEVEL GUARD_ID "-level-"
#define LEVELS_MAX 9

/* ---- reading ---- */

static const char *guards(struct cib *c)
{
	return cib_texts(c, GUARDS "/@id", NULL);
}

static const char *levels(struct cib *c)
{
	return cib_texts(c, CIB_LEVELS "/@id", NULL);
}

static const char *of_level(struct cib *c, const char *level, const char *name)
{
	return xml_word(&c->pool, cib_level(c, level), name);
}

/* As pcs writes it. */
static const char *target_of(struct cib *c, const char *level)
{
	if (*of_level(c, level, "target") != '\0')
		return of_level(c, level, "target");
	if (*of_level(c, level, "target-pattern") != '\0')
		return pool_format(&c->pool, "regexp%%%s", of_level(c, level, "target-pattern"));
	return pool_format(&c->pool, "attrib%%%s=%s", of_level(c, level, "target-attribute"),
			   of_level(c, level, "target-value"));
}

/* By its name too: a level may still list a guard that was deleted. */
static bool is_guard(struct cib *c, const char *device)
{
	return strncmp(device, GUARD_ID, strlen(GUARD_ID)) == 0 ||
	       cib_first(c, GUARDS "[@id=$word]", device) != NULL;
}

static const char *real_devices(struct cib *c, const char *level)
{
	struct text real = { .pool = &c->pool };

	EACH_ITEM(device, &c->pool, of_level(c, level, "devices"), ",")
		if (!is_guard(c, device))
			text_add(&real, ",", "%s", device);
	return text_end(&real);
}

/* Levels that the administrator has extended, or has added others to, are the administrator's. */
static bool are_own(struct cib *c, const char *ids)
{
	EACH_ITEM(id, &c->pool, ids, BLANKS)
		if (strncmp(id, OWN_LEVEL, strlen(OWN_LEVEL)) != 0 ||
		    strchr(real_devices(c, id), ',') != NULL)
			return false;
	return true;
}

static bool is_opt_in(struct cib *c)
{
	return xml_is_false(cib_property(c, "symmetric-cluster"));
}

bool guard_is_configured(struct cib *c)
{
	return *guards(c) != '\0';
}

bool guard_blocks_fencing(struct cib *c)
{
	EACH_ITEM(device, &c->pool, cib_texts(c, CIB_LEVELS "/@devices", NULL), " ,")
		if (is_guard(c, device) &&
		    (!is_one_of(device, guards(c)) || cib_is_disabled(c, device) || is_opt_in(c)))
			return true;
	return false;
}

const char *guard_obstacle(struct cib *c)
{
	bool has_device = false;

	/* request_peer_fencing() falls back to the watchdog only for a node without levels. */
	if (strtol(cib_fencing_property(c, "watchdog-timeout"), NULL, 10) != 0)
		return "sbd's watchdog fences without asking it";
	if (is_opt_in(c))
		return "with symmetric-cluster=false no node could run it";
	EACH_ITEM(id, &c->pool, cib_fence_devices(c), BLANKS) {
		/* Unfencing needs the action `on` of each device in a level. */
		if (same(cib_meta(c, id, "provides"), "unfencing"))
			return "it would prevent unfencing";
		has_device |= !is_guard(c, id);
	}
	return has_device ? NULL : "the cluster has no fence device";
}

bool guard_may_succeed(struct cib *c, const char *node)
{
	const char *ids = cib_levels_of(c, node);

	EACH_ITEM(id, &c->pool, ids, BLANKS)
		if (*real_devices(c, id) == '\0')
			return false;
	return *ids != '\0';
}

/* ---- what has changed ---- */

/* Each line is between two newlines. */
static const char *describe(struct cib *c)
{
	struct text t = { .pool = &c->pool };

	EACH_ITEM(id, &c->pool, guards(c), BLANKS) {
		const char *hosts = cib_parameter(c, id, "pcmk_host_list");

		text_add(&t, "", "\n%sfence device %s for %s\n",
			 cib_is_disabled(c, id) ? "disabled " : "", id,
			 same(cib_parameter(c, id, "pcmk_host_check"), "none") ? "all nodes" :
										 hosts);
	}
	EACH_ITEM(id, &c->pool, levels(c), BLANKS)
		text_add(&t, "", "\nfencing level %s of %s: %s\n", of_level(c, id, "index"),
			 target_of(c, id), of_level(c, id, "devices"));
	return text_end(&t);
}

static void list_missing(struct text *t, const char *verb, const char *lines, const char *others)
{
	EACH_ITEM(line, t->pool, lines, "\n")
		if (strstr(others, pool_format(t->pool, "\n%s\n", line)) == NULL)
			text_add(t, "\n", "%s %s", verb, line);
}

static const char *changes_since(struct cib *c, const char *before)
{
	struct text t = { .pool = &c->pool };
	const char *after = describe(c);

	list_missing(&t, "remove", before, after);
	list_missing(&t, "add", after, before);
	return text_end(&t);
}

/* ---- editing ---- */

static void drop_levels(struct cib *c, const char *ids)
{
	EACH_ITEM(id, &c->pool, ids, BLANKS)
		cib_drop(c, CIB_LEVELS "[@id=$word]", id);
}

static void strip_levels(struct cib *c)
{
	EACH_ITEM(node, &c->pool, cib_texts(c, CIB_LEVELS "/@target", NULL), BLANKS)
		if (are_own(c, cib_levels_of(c, node)))
			drop_levels(c, cib_levels_of(c, node));
	EACH_ITEM(id, &c->pool, levels(c), BLANKS)
		xml_set(&c->pool, cib_level(c, id), "devices", real_devices(c, id));
	cib_drop(c, CIB_LEVELS "[@devices='']", NULL);
}

static void drop_unused_guards(struct cib *c)
{
	const char *used = pool_blank(&c->pool, cib_texts(c, CIB_LEVELS "/@devices", NULL), ",");

	EACH_ITEM(id, &c->pool, guards(c), BLANKS)
		if (!is_one_of(id, used))
			cib_drop(c, GUARDS "[@id=$word] | " CIB_CONF "/constraints/*[@rsc=$word]",
				 id);
}

static void add_own_levels(struct cib *c, const char *node)
{
	const char *node_id = cib_texts(c, "(" CIB_CONF "/nodes/node[@uname=$word])[1]/@id", node);
	xmlNode *topology = cib_first(c, CIB_CONF "/fencing-topology", NULL), *level;
	int n = 0;

	if (topology == NULL)
		topology = xml_append(&c->pool, cib_first(c, CIB_CONF, NULL), "fencing-topology",
				      NULL);
	EACH_ITEM(device, &c->pool, cib_fence_devices(c), BLANKS) {
		if (is_guard(c, device) || !cib_may_fence(c, device, node))
			continue;
		level = xml_append(&c->pool, topology, "fencing-level",
				   pool_format(&c->pool, OWN_LEVEL "%s-%d", node_id, ++n));
		xml_set(&c->pool, level, "target", node);
		xml_set(&c->pool, level, "index", pool_format(&c->pool, "%d", n));
		xml_set(&c->pool, level, "devices", device);
	}
	if (n > LEVELS_MAX) /* the right device might get no level */
		drop_levels(c, cib_levels_of(c, node));
}

/* From 1, among the levels of the same target.  Of two with the same index Pacemaker uses only the later
 * (register_fencing_topology(), 2.1.5 to 3.0.2), so they share a rank. */
static int rank_of(struct cib *c, const char *level)
{
	const char *target = target_of(c, level), *index = of_level(c, level, "index");
	unsigned int lower = 0; /* a bit for each index; they are 1 to LEVELS_MAX */

	EACH_ITEM(id, &c->pool, levels(c), BLANKS) {
		const char *other = of_level(c, id, "index");

		if (strcmp(other, index) < 0 && same(target_of(c, id), target))
			lower |= 1U << (*other & 0xf);
	}
	return 1 + __builtin_popcount(lower);
}

static const char *guard_id(struct cib *c, int rank)
{
	return rank == 1 ? GUARD_ID : pool_format(&c->pool, GUARD_ID "-%d", rank);
}

static void put_pair(struct cib *c, xmlNode *device, const char *kind, const char *name,
		     const char *value)
{
	const char *id = xml_word(&c->pool, device, "id");
	const char *path = pool_format(&c->pool, CIB_CONF "//primitive[@id='%s']/%s", id, kind);
	xmlNode *pair = cib_first(c, pool_format(&c->pool, "%s/nvpair[@name=$word]", path), name);
	xmlNode *pairs = cib_first(c, path, NULL);

	if (pairs == NULL)
		pairs = xml_append(&c->pool, device, kind,
				   pool_format(&c->pool, "%s-%s", id, kind));
	if (pair == NULL)
		pair = xml_append(&c->pool, pairs, "nvpair",
				  pool_format(&c->pool, "%s-%s", id, name));
	xml_set(&c->pool, pair, "name", name);
	xml_set(&c->pool, pair, "value", value);
}

static xmlNode *new_guard(struct cib *c, int rank)
{
	xmlNode *device = xml_append(&c->pool, cib_first(c, CIB_CONF "/resources", NULL),
				     "primitive", guard_id(c, rank));

	xml_set(&c->pool, device, "class", "stonith");
	xml_set(&c->pool, device, "type", "fence_clientprobe");
	put_pair(c, device, "instance_attributes", "mode", rank == 1 ? "guard" : "guard-fallback");
	/* The number of tries, in fact (update_remaining_timeout()). */
	put_pair(c, device, "instance_attributes", "pcmk_off_retries", "1");
	put_pair(c, device, "instance_attributes", "pcmk_off_timeout",
		 pool_format(&c->pool, "%d", GUARD_TIMEOUT_S));
	/* A dead node does not queue behind the veto for a live one. */
	put_pair(c, device, "instance_attributes", "pcmk_action_limit", "-1");
	/* It must not count for priority-fencing-delay. */
	put_pair(c, device, "meta_attributes", "priority", "0");
	return device;
}

/* The administrator's parameters stay. */
static void put_guard(struct cib *c, int rank)
{
	const char *id = guard_id(c, rank), *first = pool_format(&c->pool, "%s,", id);
	xmlNode *device = cib_first(c, GUARDS "[@id=$word]", id);
	bool by_pattern = cib_first(c, CIB_LEVELS "[starts-with(@devices,$word)][not(@target)]",
				    first) != NULL;

	if (device == NULL)
		device = new_guard(c, rank);
	put_pair(c, device, "instance_attributes", "pcmk_host_check",
		 by_pattern ? "none" : "static-list");
	put_pair(c, device, "instance_attributes", "pcmk_host_list",
		 cib_texts(c, CIB_LEVELS "[starts-with(@devices,$word)]/@target", first));
	put_pair(c, device, "meta_attributes", "target-role", "Started");
}

const char *guard_add(struct cib *c)
{
	const char *before = describe(c);
	int ranks = 0;

	if (guard_obstacle(c) != NULL)
		return guard_remove(c);
	strip_levels(c);
	EACH_ITEM(node, &c->pool, cib_nodes(c), BLANKS)
		if (*cib_levels_of(c, node) == '\0')
			add_own_levels(c, node);
	EACH_ITEM(id, &c->pool, levels(c), BLANKS) {
		int rank = rank_of(c, id);

		xml_set(&c->pool, cib_level(c, id), "devices",
			pool_format(&c->pool, "%s,%s", guard_id(c, rank),
				    of_level(c, id, "devices")));
		ranks = rank > ranks ? rank : ranks;
	}
	for (int rank = 1; rank <= ranks; rank++)
		put_guard(c, rank);
	drop_unused_guards(c);
	return changes_since(c, before);
}

const char *guard_remove(struct cib *c)
{
	const char *before = describe(c);

	strip_levels(c);
	drop_unused_guards(c);
	cib_drop(c, CIB_CONF "/fencing-topology[not(*)]", NULL);
	return changes_since(c, before);
}

const char *guard_drop_dead_levels(struct cib *c, const char *node)
{
	const char *before = describe(c), *ids = cib_levels_of(c, node);
	bool all_dead = are_own(c, ids);

	EACH_ITEM(id, &c->pool, ids, BLANKS) {
		const char *device = real_devices(c, id);

		if (*device == '\0')
			drop_levels(c, id);
		else if (cib_may_fence(c, device, node) && !cib_is_disabled(c, device))
			all_dead = false;
	}
	if (all_dead)
		drop_levels(c, ids);
	return changes_since(c, before);
}
