/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_guard.c - see cluster_guard.h. */
#include "cluster_guard.h"

#include <stdlib.h>

#define GUARDS   \
	CIB_CONF \
	"//primitive[@type='fence_clientprobe'][instance_attributes/nvpair[@name='mode'][starts-with(@value,'guard')]]"
#define OWN_LEVEL GUARD_ID "-level-"
#define LEVELS_MAX 9
/* A level may also be for a remote node, or for one that the cluster does not know. */
#define ALL_TARGETS CIB_CONF "/nodes/node/@uname | " NODE_STATE "/@uname | " CIB_LEVELS "/@target"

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

bool guard_is(struct cib *c, const char *device)
{
	return strncmp(device, GUARD_ID, strlen(GUARD_ID)) == 0 ||
	       cib_first(c, GUARDS "[@id=$word]", device) != NULL;
}

static const char *real_devices(struct cib *c, const char *level)
{
	struct text real = { .pool = &c->pool };

	EACH_ITEM(device, &c->pool, of_level(c, level, "devices"), ",")
		if (!guard_is(c, device))
			text_add(&real, ",", "%s", device);
	return text_end(&real);
}

/* A level that the administrator has extended is the administrator's. */
static bool is_own(struct cib *c, const char *level)
{
	return strncmp(level, OWN_LEVEL, strlen(OWN_LEVEL)) == 0 &&
	       strchr(real_devices(c, level), ',') == NULL;
}

static bool any_has_guard(struct cib *c, const char *ids)
{
	EACH_ITEM(id, &c->pool, ids, BLANKS)
		if (!same(real_devices(c, id), of_level(c, id, "devices")))
			return true;
	return false;
}

/* `pcs stonith delete` leaves such a level behind. */
static bool any_has_only_guard(struct cib *c, const char *ids)
{
	EACH_ITEM(id, &c->pool, ids, BLANKS)
		if (*real_devices(c, id) == '\0')
			return true;
	return false;
}

static bool has_monitor(struct cib *c, const char *guard)
{
	return cib_first(c, GUARDS "[@id=$word]/operations/op[@name='monitor']", guard) != NULL;
}

static bool is_opt_in(struct cib *c)
{
	return xml_is_false(cib_property(c, "symmetric-cluster"));
}

bool guard_is_configured(struct cib *c)
{
	return *guards(c) != '\0';
}

bool guard_is_in_levels(struct cib *c)
{
	return any_has_guard(c, levels(c));
}

bool guard_blocks_fencing(struct cib *c)
{
	EACH_ITEM(device, &c->pool, cib_texts(c, CIB_LEVELS "/@devices", NULL), " ,")
		if (guard_is(c, device) &&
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
		has_device |= !guard_is(c, id);
	}
	return has_device ? NULL : "the cluster has no fence device";
}

bool guard_may_succeed(struct cib *c, const char *node)
{
	const char *ids = cib_levels_of(c, node);

	return any_has_guard(c, ids) && !any_has_only_guard(c, ids);
}

const char *guard_levels_text(struct cib *c, const char *node)
{
	struct text t = { .pool = &c->pool };

	EACH_ITEM(id, &c->pool, cib_levels_of(c, node), BLANKS)
		text_add(&t, " ", "%s:%s", of_level(c, id, "index"), of_level(c, id, "devices"));
	return text_end(&t);
}

/* ---- what has changed ---- */

/* Each line is between two newlines. */
static const char *describe(struct cib *c)
{
	struct text t = { .pool = &c->pool };

	EACH_ITEM(id, &c->pool, guards(c), BLANKS) {
		const char *hosts = cib_parameter(c, id, "pcmk_host_list");

		if (*hosts == '\0')
			hosts = "no node";
		text_add(&t, "", "\n%sfence device %s for %s\n",
			 cib_is_disabled(c, id) ? "disabled " : "", id,
			 same(cib_parameter(c, id, "pcmk_host_check"), "none") ? "all nodes" :
										 hosts);
		if (has_monitor(c, id))
			text_add(&t, "", "\nmonitor of %s\n", id);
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

/*
 * Our levels stand for "any one device", which ends with the administrator's first level: one outlet of
 * two must not fence by itself.  A level of ours stays only if the administrator has continued after it,
 * and with other devices.
 */
static bool is_built_upon(struct cib *c, const char *own, const char *ids)
{
	bool has_others = false;

	EACH_ITEM(id, &c->pool, ids, BLANKS) {
		if (is_own(c, id))
			continue;
		if (strcmp(of_level(c, id, "index"), of_level(c, own, "index")) <= 0 ||
		    is_one_of(real_devices(c, own), pool_blank(&c->pool, real_devices(c, id), ",")))
			return false;
		has_others = true;
	}
	return has_others;
}

static void strip_levels(struct cib *c)
{
	struct text unwanted = { .pool = &c->pool };

	EACH_ITEM(id, &c->pool, levels(c), BLANKS)
		xml_set(&c->pool, cib_level(c, id), "devices", real_devices(c, id));
	cib_drop(c, CIB_LEVELS "[@devices='']", NULL);
	EACH_ITEM(id, &c->pool, levels(c), BLANKS)
		if (is_own(c, id) &&
		    !is_built_upon(c, id, cib_levels_of(c, of_level(c, id, "target"))))
			text_add(&unwanted, " ", "%s", id);
	drop_levels(c, text_end(&unwanted));
}

static void drop_guards_except(struct cib *c, const char *kept)
{
	EACH_ITEM(id, &c->pool, guards(c), BLANKS)
		if (!is_one_of(id, kept))
			cib_drop(c, GUARDS "[@id=$word] | " CIB_CONF "/constraints/*[@rsc=$word]",
				 id);
}

/* One that only revokes tickets is the last resort. */
static const char *devices_in_order(struct cib *c)
{
	struct text first = { .pool = &c->pool }, last = { .pool = &c->pool };

	EACH_ITEM(id, &c->pool, cib_fence_devices(c), BLANKS)
		text_add(same(cib_parameter(c, id, "mode"), "site") ? &last : &first, " ", "%s",
			 id);
	return pool_format(&c->pool, "%s %s", text_end(&first), text_end(&last));
}

static void add_own_levels(struct cib *c, const char *node)
{
	const char *node_id = cib_texts(c, "(" CIB_CONF "/nodes/node[@uname=$word])[1]/@id", node);
	xmlNode *topology = cib_first(c, CIB_CONF "/fencing-topology", NULL), *level;
	int n = 0;

	if (topology == NULL)
		topology = xml_append(&c->pool, cib_first(c, CIB_CONF, NULL), "fencing-topology",
				      NULL);
	EACH_ITEM(device, &c->pool, devices_in_order(c), BLANKS) {
		if (guard_is(c, device) || !cib_may_fence(c, device, node))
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

/* Its own on-fail and timeout keep op_defaults from making a slow CIB a reason to fence. */
static void add_monitor(struct cib *c, xmlNode *device)
{
	xmlNode *operations = cib_first(c, GUARDS "[@id=$word]/operations", GUARD_ID), *op;

	if (operations == NULL)
		operations = xml_append(&c->pool, device, "operations", NULL);
	op = xml_append(&c->pool, operations, "op", GUARD_ID "-monitor");
	xml_set(&c->pool, op, "name", "monitor");
	xml_set(&c->pool, op, "interval", "10s");
	xml_set(&c->pool, op, "timeout", "60s");
	xml_set(&c->pool, op, "on-fail", "ignore");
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
	if (rank == 1 && !has_monitor(c, id))
		add_monitor(c, device);
}

static bool applies_to_any(struct cib *c, const char *level, const char *nodes)
{
	EACH_ITEM(node, &c->pool, nodes, BLANKS)
		if (is_one_of(level, cib_levels_of(c, node)))
			return true;
	return false;
}

/* The `unguarded` nodes are left with the administrator's levels.  The first guard exists even without a
 * level, for the sake of its monitor. */
static void rebuild(struct cib *c, const char *unguarded)
{
	struct text used = { .pool = &c->pool };
	bool has_obstacle = guard_obstacle(c) != NULL;
	int ranks = 1;

	strip_levels(c);
	EACH_ITEM(node, &c->pool, cib_nodes(c), BLANKS)
		if (!has_obstacle && *cib_levels_of(c, node) == '\0' && !is_one_of(node, unguarded))
			add_own_levels(c, node);
	EACH_ITEM(id, &c->pool, levels(c), BLANKS) {
		int rank = rank_of(c, id);

		if (has_obstacle || applies_to_any(c, id, unguarded))
			continue;
		xml_set(&c->pool, cib_level(c, id), "devices",
			pool_format(&c->pool, "%s,%s", guard_id(c, rank),
				    of_level(c, id, "devices")));
		ranks = rank > ranks ? rank : ranks;
	}
	for (int rank = 1; rank <= ranks; rank++) {
		put_guard(c, rank);
		text_add(&used, " ", "%s", guard_id(c, rank));
	}
	drop_guards_except(c, text_end(&used));
}

const char *guard_add(struct cib *c)
{
	const char *before = describe(c);

	if (guard_obstacle(c) != NULL)
		return guard_remove(c);
	rebuild(c, "");
	return changes_since(c, before);
}

const char *guard_remove(struct cib *c)
{
	const char *before = describe(c);

	strip_levels(c);
	drop_guards_except(c, "");
	cib_drop(c, CIB_CONF "/fencing-topology[not(*)]", NULL);
	return changes_since(c, before);
}

/*
 * A request keeps its own copy of a level (set_op_device_list(), 2.1.5 to 3.0), and may wait for
 * priority-fencing-delay with it.  If that copy has only the guard, the guard must still fail when it
 * runs.  So such a node first loses the guard, and gets it back when no request is left.
 */
const char *guard_follow(struct cib *c, bool is_fencing)
{
	struct text unguarded = { .pool = &c->pool };
	const char *before = describe(c);
	bool is_wanted = is_one_of(GUARD_ID, guards(c)) && !cib_is_disabled(c, GUARD_ID);

	if (!is_wanted)
		return any_has_only_guard(c, levels(c)) ? guard_remove(c) : "";
	EACH_ITEM(node, &c->pool, cib_texts(c, ALL_TARGETS, NULL), BLANKS) {
		const char *ids = cib_levels_of(c, node);

		if (any_has_only_guard(c, ids) || (is_fencing && !any_has_guard(c, ids)))
			text_add(&unguarded, " ", "%s", node);
	}
	rebuild(c, text_end(&unguarded));
	return changes_since(c, before);
}
