/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_placement.c - see cluster_placement.h, and "Location Constraints", "Rules" and "Utilization"
 * in Pacemaker Explained. */
#include "cluster_placement.h"
#include "cluster_types.h"

#include <stdlib.h>
#include <strings.h>

#include "state_record.h"
#include "util.h"

#define RESOURCE CIB_CONF "/resources//*[@id=$word]"

int cib_score(const char *value)
{
	long n = strtol(value, NULL, 10);

	if (strcasecmp(value + strspn(value, "+-"), "INFINITY") == 0)
		return value[0] == '-' ? -CIB_INFINITY : CIB_INFINITY;
	if (n < -CIB_INFINITY)
		return -CIB_INFINITY;
	return n > CIB_INFINITY ? CIB_INFINITY : (int)n;
}

bool role_is_promoted(const char *role)
{
	return strcasecmp(role, "Promoted") == 0 || strcasecmp(role, "Master") == 0;
}

bool role_is_unpromoted(const char *role)
{
	return strcasecmp(role, "Unpromoted") == 0 || strcasecmp(role, "Slave") == 0;
}

unsigned int count_words(struct text_pool *p, const char *words)
{
	unsigned int n = 0;

	while (pool_next(p, &words, BLANKS) != NULL)
		n++;
	return n;
}

const char *cib_names_of(struct cib *c, const char *resource)
{
	const char *own = cib_texts(
		c, RESOURCE "/ancestor-or-self::*/@*[name()='id' or name()='template']", resource);

	return pool_format(
		&c->pool, "%s %s", own,
		cib_texts(c,
			  CIB_CONF "/tags/tag[obj_ref[contains($word, concat(' ', @id, ' '))]]/@id",
			  pool_format(&c->pool, " %s ", own)));
}

/* ---- rules ---- */

enum truth { IS_FALSE, IS_UNKNOWN, IS_TRUE };

static enum truth expression_holds(struct cib *c, const xmlNode *expression, const char *node)
{
	struct text_pool *p = &c->pool;
	const char *name = xml_word(p, expression, "attribute");
	const char *operation = xml_word(p, expression, "operation");
	const struct xml_query set = { CIB_NODES
				       "[@uname=$node]/instance_attributes/nvpair[@name=$word]",
				       .node = node, .word = name };
	const char *value = node;
	bool holds;

	if (!same(name, "#uname")) {
		if (cib_first(c, CIB_NODES "/instance_attributes/nvpair[@name=$word]", name) ==
		    NULL)
			return IS_UNKNOWN;
		value = xml_attribute(p, xml_first(p, c->doc, set), "value");
	}
	if (is_one_of(operation, "defined not_defined"))
		holds = value != NULL;
	else if (is_one_of(operation, "eq ne") && !xmlHasProp(expression, BAD_CAST "value-source"))
		holds = value != NULL && strcasecmp(value, xml_word(p, expression, "value")) == 0;
	else
		return IS_UNKNOWN;
	return holds == is_one_of(operation, "defined eq") ? IS_TRUE : IS_FALSE;
}

/* A nested rule is unknown. */
static enum truth rule_holds(struct cib *c, xmlNode *rule, const char *node)
{
	bool any = same(xml_word(&c->pool, rule, "boolean-op"), "or");
	enum truth all = any ? IS_FALSE : IS_TRUE;

	if (xmlFirstElementChild(rule) == NULL)
		return IS_UNKNOWN; /* an id-ref */
	for (xmlNode *e = xmlFirstElementChild(rule); e != NULL; e = xmlNextElementSibling(e)) {
		enum truth one = xml_is(e, "expression") ? expression_holds(c, e, node) :
							   IS_UNKNOWN;

		if (any ? one > all : one < all)
			all = one;
	}
	return all;
}

/* ---- location constraints ---- */

struct tally {
	bool promoted; /* count the constraints for that role, instead of those for all instances */
	int score;
	bool is_named, is_exclusive, has_exclusive;
	struct text against;
	const xmlNode *in_favour;
	xmlNode *open_ban;	     /* a rule that may come to ban the node */
	const char *open_attributes; /* of all such rules */
};

/* The role for which the constraint names the resource, or NULL.  A pattern is compared only with the
 * outermost ID (unpack_simple_location() in lib/pacemaker/pcmk_sched_location.c). */
static const char *role_in(struct cib *c, xmlNode *location, const char *names)
{
	struct text_pool *p = &c->pool;
	const char *pattern = xml_attribute(p, location, "rsc-pattern"), *rest = names;
	const char *outermost = pool_next(p, &rest, BLANKS);

	if (pattern != NULL ?
		    outermost != NULL && text_matches(pattern, pattern[0] == '!', outermost) :
		    is_one_of(xml_word(p, location, "rsc"), names))
		return xml_word(p, location, "role");
	for (xmlNode *e = location; (e = xml_next(e, location)) != NULL;)
		if (xml_is(e, "resource_ref") && is_one_of(xml_word(p, e, "id"), names))
			return xml_word(p, e->parent, "role");
	return NULL;
}

static void add_score(struct tally *t, const xmlNode *location, const char *role, int score)
{
	struct text_pool *p = t->against.pool;

	if (role_is_promoted(role) != t->promoted)
		return;
	t->is_named = true;
	t->is_exclusive |= same(xml_word(p, location, "resource-discovery"), "exclusive");
	if (score < 0)
		text_add(&t->against, " ", "%s", xml_word(p, location, "id"));
	else
		t->in_favour = location;
	if (t->score == -CIB_INFINITY || score == -CIB_INFINITY)
		t->score = -CIB_INFINITY;
	else
		t->score = cib_score(pool_format(p, "%d", t->score + score));
}

static const char *attributes_in(struct text_pool *p, xmlNode *rule)
{
	struct text names = { .pool = p };

	for (xmlNode *e = rule; (e = xml_next(e, rule)) != NULL;)
		if (xml_is(e, "expression"))
			text_add(&names, " ", "%s", xml_word(p, e, "attribute"));
	return text_end(&names);
}

/* A rule of dates alone bans all nodes or none. */
static void add_open_ban(struct tally *t, xmlNode *rule, const char *role)
{
	struct text_pool *p = t->against.pool;
	const char *names = attributes_in(p, rule);

	if (role_is_promoted(role) != t->promoted || *names == '\0')
		return;
	t->open_attributes =
		t->open_ban == NULL ? names : pool_format(p, "%s %s", t->open_attributes, names);
	t->open_ban = rule;
}

static void add_rule(struct cib *c, struct tally *t, xmlNode *rule, const char *role,
		     const char *node)
{
	const char *given = xml_attribute(&c->pool, rule, "score");
	const char *own_role = xml_attribute(&c->pool, rule, "role");
	int score = given != NULL ? cib_score(given) : 0;
	enum truth holds = rule_holds(c, rule, node);

	if (holds == IS_TRUE || (holds == IS_UNKNOWN && score >= 0))
		add_score(t, rule->parent, own_role != NULL ? own_role : role, score);
	else if (holds == IS_UNKNOWN && score == -CIB_INFINITY)
		add_open_ban(t, rule, own_role != NULL ? own_role : role);
}

static void add_locations(struct cib *c, struct tally *t, const char *names, const char *node)
{
	struct text_pool *p = &c->pool;

	EACH_FOUND(location, p, c->doc, .path = CIB_CONF "/constraints/rsc_location") {
		const char *role = role_in(c, location, names);

		if (role == NULL || strstr(xml_word(p, location, "id"), AVOID_INFIX) != NULL)
			continue;
		t->has_exclusive |= same(xml_word(p, location, "resource-discovery"), "exclusive");
		if (strcasecmp(xml_word(p, location, "node"), node) == 0)
			add_score(t, location, role, cib_score(xml_word(p, location, "score")));
		for (xmlNode *e = xmlFirstElementChild(location); e != NULL;
		     e = xmlNextElementSibling(e))
			if (xml_is(e, "rule"))
				add_rule(c, t, e, role, node);
	}
}

struct placement cib_placement(struct cib *c, const char *resource)
{
	struct text_pool *p = &c->pool;
	bool is_opt_in = xml_is_false(cib_property(c, "symmetric-cluster"));
	const char *names = cib_names_of(c, resource), *causes = "";
	struct text nodes = { .pool = p };

	EACH_ITEM(node, p, cib_nodes(c), BLANKS) {
		struct tally t = { .against.pool = p };
		const char *against;

		add_locations(c, &t, names, node);
		against = text_end(&t.against);
		if (t.score >= 0 && t.has_exclusive && !t.is_exclusive)
			against = "resource-discovery=exclusive";
		else if (is_opt_in && !t.is_named)
			against = "symmetric-cluster=false";
		else if (t.score >= 0)
			against = "";
		if (*against == '\0')
			text_add(&nodes, " ", "%s", node);
		EACH_ITEM(id, p, against, BLANKS)
			if (!is_one_of(id, causes))
				causes = pool_format(p, "%s%s%s", causes,
						     *causes != '\0' ? " " : "", id);
	}
	return (struct placement){ text_end(&nodes), causes };
}

const char *cib_promotion_bans(struct cib *c, const char *resource, const char *node)
{
	struct tally t = { .promoted = true, .against.pool = &c->pool };
	const char *against;

	add_locations(c, &t, cib_names_of(c, resource), node);
	against = text_end(&t.against);
	return t.score < -SCORE_STANDBY ? against : "";
}

static struct tally tally_of(struct cib *c, const char *resource, const char *node, bool promoted)
{
	struct tally t = { .promoted = promoted, .against.pool = &c->pool, .open_attributes = "" };

	add_locations(c, &t, cib_names_of(c, resource), node);
	text_end(&t.against);
	return t;
}

const xmlNode *cib_promotion_permit(struct cib *c, const char *resource, const char *node)
{
	struct tally guest;

	if (!xml_is_false(cib_property(c, "symmetric-cluster")) ||
	    tally_of(c, resource, node, false).is_named)
		return NULL;
	guest = tally_of(c, resource, node, true);
	return guest.score >= 0 ? guest.in_favour : NULL;
}

const xmlNode *cib_promotion_pull(struct cib *c, const char *resource, const char *node)
{
	const struct tally t = tally_of(c, resource, node, true);

	return t.score > SCORE_PRIMARY ? t.in_favour : NULL;
}

xmlNode *cib_promotion_rule(struct cib *c, const char *resource, const char *node)
{
	xmlNode *rule = tally_of(c, resource, node, true).open_ban;

	if (rule == NULL)
		return NULL;
	EACH_ITEM(name, &c->pool, attributes_in(&c->pool, rule), BLANKS)
		if (!is_one_of(name, tally_of(c, resource, node, false).open_attributes))
			return rule;
	return NULL;
}

bool cib_is_away(struct cib *c, const char *node)
{
	return cib_first(c, "/cib/status/node_state[@uname=$word][@crmd='offline' or @crmd='0']",
			 node) != NULL ||
	       xml_is_true(cib_texts(
		       c,
		       CIB_NODES
		       "[@uname=$word]/instance_attributes/nvpair[@name='standby']/@value",
		       node));
}

/* ---- utilization ---- */

const char *cib_utilization_names(struct cib *c)
{
	const char *strategy = pool_lower(&c->pool, cib_property(c, "placement-strategy"));
	const char *names = "";

	if (!is_one_of(strategy, "utilization balanced minimal"))
		return "";
	EACH_ITEM(name, &c->pool,
		  cib_texts(c, CIB_CONF "/resources//utilization/nvpair/@name", NULL), BLANKS)
		if (!is_one_of(name, names))
			names = pool_format(&c->pool, "%s%s%s", names, *names != '\0' ? " " : "",
					    name);
	return names;
}

/* Pacemaker reads these as int. */
static uint64_t amount(struct cib *c, struct xml_query q)
{
	long n = strtol(xml_word(&c->pool, xml_first(&c->pool, c->doc, q), "value"), NULL, 10);

	return n > 0 ? min_u64((uint64_t)n, INT32_MAX) : 0;
}

uint64_t cib_capacity(struct cib *c, const char *node, const char *name)
{
	return amount(c, (struct xml_query){ CIB_NODES
					     "[@uname=$node]/utilization/nvpair[@name=$word]",
					     .node = node, .word = name });
}

uint64_t cib_utilization(struct cib *c, const char *resource, const char *name)
{
	return amount(
		c, (struct xml_query){ CIB_CONF
				       "//primitive[@id=$resource]/utilization/nvpair[@name=$word]",
				       .resource = resource, .word = name });
}

unsigned int cib_instances(struct cib *c, const char *resource)
{
	const char *most;

	if (cib_is_disabled(c, resource))
		return 0;
	if (*cib_clone_of(c, resource) == '\0')
		return 1;
	most = cib_meta(c, resource, "clone-max");
	return (unsigned int)min_u64(*most != '\0' ? strtoull(most, NULL, 10) : UINT32_MAX,
				     count_words(&c->pool, cib_placement(c, resource).nodes));
}
