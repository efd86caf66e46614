/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_defaults.c - the objections of cluster_constraints.h to utilization, defaults and properties. */
#include <inttypes.h>
#include <stdlib.h>

#include "cluster_capacity.h"
#include "cluster_objection.h"
#include "cluster_types.h"

#define OPERATIONS CIB_CONF "//primitive[@id=$resource]/operations/op"
#define SHORTEST_TIMEOUT_MS 20000 /* Pacemaker's own default */

/* ---- utilization ---- */

#define USERS CIB_CONF "//primitive[utilization]/@id"

static void add_user(struct cib *c, struct capacity *all, const char *id, const char *name)
{
	struct capacity_resource *r = &all->resource[all->resources++];
	const char *allowed = cib_placement(c, id).nodes;
	uint64_t need = cib_utilization(c, id, name);

	r->name = id;
	r->is_vm = is_one_of(id, cib_vm_resources(c));
	r->priority = cib_score(cib_meta(c, id, "priority"));
	r->instances = cib_instances(c, id);
	for (unsigned int h = 0; h < all->hosts; h++) {
		r->need[h][0] = need;
		if (is_one_of(all->host[h].name, allowed))
			r->hosts |= UINT32_C(1) << h;
	}
}

/* Each host has the attribute `name` as its only limit.  all->resource is for free(). */
static void survey(struct cib *c, struct capacity *all, const char *name)
{
	const char *ids = cib_texts(c, USERS, NULL);

	EACH_ITEM(node, &c->pool, cib_nodes(c), BLANKS)
		if (all->hosts < CAPACITY_HOSTS_MAX)
			all->host[all->hosts++] = (struct capacity_host){
				node, 1, { { name, cib_capacity(c, node, name) } }
			};
	all->resource =
		pool_need(&c->pool, calloc(count_words(&c->pool, ids) + 1, sizeof(*all->resource)));
	EACH_ITEM(id, &c->pool, ids, BLANKS)
		if (cib_utilization(c, id, name) != 0 && !cib_is_disabled(c, id))
			add_user(c, all, id, name);
}

/* Pacemaker places both instances of a VM before any resource of a lower priority, and in no fixed
 * order among equals.  So a backup that does not fit may take the room of such a resource instead. */
static bool backups_displace(struct judge *j, struct capacity *all, uint32_t hosts)
{
	struct text_pool *p = &j->cib->pool;
	int priority = cib_score(cib_meta(j->cib, j->resource, "priority"));
	struct capacity_outcome with = capacity_place(p, all, hosts, BACKUPS_WITH_GUESTS);
	bool has_rival = false;

	for (size_t i = 0; i < all->resources; i++)
		has_rival |= !same(all->resource[i].name, j->resource) &&
			     all->resource[i].priority <= priority;
	return has_rival && with.down.n + with.unprotected.n >
				    capacity_place(p, all, hosts, BACKUPS_NONE).down.n;
}

/* Finds the remedy by enlarging all hosts, `step` at a time.  False: there is no objection. */
static bool judge_hosts_left(struct judge *j, struct capacity *all, uint32_t hosts, uint64_t step)
{
	struct text absent = { .pool = &j->cib->pool }, commands = absent;
	const char *name = all->host[0].limit[0].name;
	size_t steps = 0;

	for (; steps <= 2 * all->resources && backups_displace(j, all, hosts); steps++)
		for (unsigned int h = 0; h < all->hosts; h++)
			all->host[h].limit[0].size += step;
	if (steps == 0)
		return false;
	for (unsigned int h = 0; h < all->hosts; h++) {
		if ((hosts >> h & 1) == 0)
			text_add(&absent, " and ", "%s", all->host[h].name);
		text_add(&commands, " && ", "pcs node utilization %s %s=%" PRIu64,
			 all->host[h].name, name, all->host[h].limit[0].size);
	}
	object(j, "placement-strategy",
	       TEXT(j, "without %s, a backup may take the %s that another resource needs to run",
		    text_end(&absent), name),
	       TEXT(j, "add a node or, if the nodes have that much: %s", text_end(&commands)));
	return true;
}

/* The loss of any one node, and of all that are away now. */
static void judge_losses(struct judge *j, const char *name, uint64_t own)
{
	struct capacity all = { 0 };
	uint32_t away = 0;
	bool is_named = false;

	survey(j->cib, &all, name);
	for (unsigned int h = 0; h < all.hosts && !is_named; h++) {
		is_named = judge_hosts_left(j, &all, ~(UINT32_C(1) << h), own);
		if (cib_is_away(j->cib, all.host[h].name))
			away |= UINT32_C(1) << h;
	}
	if (!is_named && __builtin_popcount(away) > 1)
		judge_hosts_left(j, &all, ~away, own);
	free(all.resource);
}

static void judge_utilization(struct judge *j, const char *name)
{
	struct cib *c = j->cib;
	uint64_t own = cib_utilization(c, j->resource, name), capacity = 0, need = 0;
	const char *smallest = NULL;
	unsigned int large_enough = 0;

	if (own == 0 || count_words(&c->pool, j->placement.nodes) < 2)
		return;
	EACH_ITEM(node, &c->pool, j->placement.nodes, BLANKS) {
		large_enough += cib_capacity(c, node, name) >= own;
		if (smallest == NULL ||
		    cib_capacity(c, node, name) < cib_capacity(c, smallest, name))
			smallest = node;
	}
	EACH_ITEM(node, &c->pool, cib_nodes(c), BLANKS)
		capacity += cib_capacity(c, node, name);
	EACH_ITEM(id, &c->pool, cib_texts(c, USERS, NULL), BLANKS) {
		unsigned int instances = cib_instances(c, id);

		if (instances > 2 && is_one_of(id, cib_vm_resources(c)))
			instances = 2; /* the agent adds clone-max */
		need += cib_utilization(c, id, name) * instances;
	}
	if (large_enough < 2)
		object(j, "placement-strategy",
		       TEXT(j, "%s needs %s=%" PRIu64 " on two nodes, and gets no backup", j->clone,
			    name, own),
		       TEXT(j, "if the node has that much: pcs node utilization %s %s=%" PRIu64,
			    smallest, name, own));
	else if (need > capacity)
		object(j, "placement-strategy",
		       TEXT(j,
			    "with the backups, the resources need %s=%" PRIu64
			    " and the nodes have %" PRIu64 ", so some get no node",
			    name, need, capacity),
		       TEXT(j,
			    "add a node or, if this one has that much: pcs node utilization %s %s=%" PRIu64,
			    smallest, name, cib_capacity(c, smallest, name) + need - capacity));
	else
		judge_losses(j, name, own);
}

/* ---- operation defaults ---- */

static const xmlNode *op_default(struct judge *j, const char *name)
{
	return cib_first(j->cib,
			 CIB_CONF "/op_defaults/meta_attributes[not(rule)]/nvpair[@name=$word]",
			 name);
}

static const char *value_of(struct judge *j, const xmlNode *pair)
{
	return xml_word(&j->cib->pool, pair, "value");
}

/* `which` is a predicate on an op. */
static const xmlNode *find_op(struct judge *j, const char *which, const char *word)
{
	const struct xml_query q = { TEXT(j, OPERATIONS "[%s]", which), j->resource, .word = word };

	return xml_first(&j->cib->pool, j->cib->doc, q);
}

static bool op_sets(struct judge *j, const char *which, const char *name)
{
	return find_op(j,
		       TEXT(j, "(%s) and (@*[name()=$word] or meta_attributes/nvpair/@name=$word)",
			    which),
		       name) != NULL;
}

/* pcs replaces the whole operation, so the words repeat what it has. */
static void add_op(struct judge *j, struct text *words, const char *action, const char *which,
		   const char *setting)
{
	const xmlNode *op = find_op(j, which, NULL);

	text_add(words, " ", "op %s", action);
	EACH_ITEM(name, words->pool, "interval role timeout on-fail", BLANKS)
		if (xml_attribute(words->pool, op, name) != NULL)
			text_add(words, " ", "%s=%s", name, xml_word(words->pool, op, name));
	text_add(words, " ", "%s", setting);
}

static void object_to_default(struct judge *j, const xmlNode *pair, const char *harm,
			      struct text *words)
{
	const char *operations = text_end(words);

	if (*operations != '\0')
		object(j, id_of(j, pair),
		       TEXT(j, "with the default %s=%s, %s", xml_word(words->pool, pair, "name"),
			    value_of(j, pair), harm),
		       TEXT(j, "pcs resource update %s %s", j->resource, operations));
}

/* A backup fails for causes that leave its node healthy, such as a full ram_dir. */
static void judge_on_fail(struct judge *j)
{
	static const char start[] = "@name='start'";
	static const char monitor[] = "@name='monitor' and not(@role='Promoted' or @role='Master')";
	const xmlNode *pair = op_default(j, "on-fail");
	const bool is_harsh = is_one_of(value_of(j, pair), "fence standby");
	struct text words = { .pool = &j->cib->pool };

	if (!is_harsh && !is_one_of(value_of(j, pair), "block ignore stop"))
		return;
	if (!op_sets(j, start, "on-fail"))
		add_op(j, &words, "start", start, "on-fail=restart");
	if (find_op(j, monitor, NULL) != NULL && !op_sets(j, monitor, "on-fail"))
		add_op(j, &words, "monitor", monitor, "on-fail=restart");
	object_to_default(
		j, pair,
		TEXT(j, "a failure of the backup of %s %s", j->clone,
		     is_harsh ? "takes a healthy node out of service" :
				"is not recovered, and the guest's output may wait for that"),
		&words);
}

static void judge_timeout(struct judge *j)
{
	const xmlNode *pair = op_default(j, "timeout");
	struct text words = { .pool = &j->cib->pool };
	uint64_t timeout_ms = cib_duration_ms(value_of(j, pair));

	if (timeout_ms == 0 || timeout_ms >= SHORTEST_TIMEOUT_MS)
		return;
	EACH_ITEM(action, words.pool, "start stop promote demote notify", BLANKS) {
		const char *which = TEXT(j, "@name='%s'", action);

		if (!op_sets(j, which, "timeout"))
			add_op(j, &words, action, which,
			       same(action, "notify") ? "timeout=30s" : "timeout=60s");
	}
	object_to_default(j, pair,
			  TEXT(j, "a switchover or shutdown of %s may be cut short", j->clone),
			  &words);
}

static void judge_record_pending(struct judge *j)
{
	const xmlNode *pair = op_default(j, "record-pending");

	if (xml_is_false(value_of(j, pair)) && !op_sets(j, "@name='stop'", "record-pending"))
		object(j, id_of(j, pair),
		       "with the default record-pending=false, a guest shuts down unprotected",
		       "pcs resource op defaults update record-pending=true");
}

/* ---- quorum ---- */

/* The guard exists while the cluster's nodes are witnesses. */
static void judge_quorum_policy(struct judge *j)
{
	struct cib *c = j->cib;

	if (same(pool_lower(&c->pool, cib_property(c, "no-quorum-policy")), "ignore") &&
	    count_words(&c->pool, cib_nodes(c)) > 2 &&
	    xml_is_true(cib_meta(c, j->resource, FOLLOWS_OPTION)) &&
	    cib_first(c, CIB_CONF "//primitive[@id='remus-guard']", NULL) != NULL)
		object(j, "no-quorum-policy=ignore",
		       "a single node may fence the others with their witnesses, and its guests then cannot serve",
		       "pcs property set no-quorum-policy=freeze");
}

void judge_defaults(struct judge *j)
{
	EACH_ITEM(name, &j->cib->pool, cib_utilization_names(j->cib), BLANKS)
		judge_utilization(j, name);
	judge_on_fail(j);
	judge_timeout(j);
	judge_record_pending(j);
	judge_quorum_policy(j);
}
