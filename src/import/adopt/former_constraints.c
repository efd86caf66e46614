/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * former_constraints.c - constraints go from a plain resource to the VM's clone, and back; see former.h.
 *
 * The guest is the promoted instance.  So an order gets promote for start and demote for stop, and a
 * colocation gets the role Promoted, unless it has to bind the backup too.  A location gets no role: a ban
 * then also keeps the backup away, and a preference draws one instance to its node, whatever its score.
 */
#include <stdlib.h>

#include "former.h"

#define NAMED(attribute) "(" attribute "=$resource or " attribute "=$word)"
#define CONSTRAINTS                                                                      \
	CIB_CONF "/constraints/*[" NAMED("@rsc") " or " NAMED("@with-rsc") " or " NAMED( \
		"@first") " or " NAMED("@then") " or " NAMED("resource_set/resource_ref/@id") "]"
#define TAG_MEMBERS CIB_CONF "/tags/tag/obj_ref[" NAMED("@id") "]"
#define PROMOTED "Promoted Master"
#define BACKUPS_SUFFIX "-remus-backups"
#define SCORE_INFINITY 1000000

struct move {
	struct cib *cib;
	struct text_pool *pool;
	enum former_direction direction;
	const char *from, *alias, *to; /* a constraint may also name the primitive in a clone */
};

static struct move move_of(const struct former *f, enum former_direction to)
{
	struct move m = { f->cib, &f->cib->pool, to, f->id, f->id, former_clone(f) };

	if (to == TO_FORMER) {
		m.from = m.to;
		m.alias = f->resource;
		m.to = f->id;
	}
	return m;
}

#define EACH_NAMING(element, m, xpath)                                                        \
	EACH_FOUND(element, (m)->pool, (m)->cib->doc, .path = (xpath), .resource = (m)->from, \
		   .word = (m)->alias)

const char *former_free_id(struct cib *c, const char *wanted)
{
	const char *id = wanted;

	for (int n = 2; cib_first(c, CIB_CONF "//*[@id=$word]", id) != NULL; n++)
		id = pool_format(&c->pool, "%s-%d", wanted, n);
	return id;
}

static const char *word(const struct move *m, const xmlNode *element, const char *name)
{
	return xml_word(m->pool, element, name);
}

static bool names_vm(const struct move *m, const xmlNode *element, const char *attribute)
{
	const char *id = word(m, element, attribute);

	return same(id, m->from) || same(id, m->alias);
}

/* The first resource_ref of the constraint that names the VM; NULL: there is none. */
static xmlNode *member_of(const struct move *m, xmlNode *constraint)
{
	for (xmlNode *e = constraint; e != NULL; e = xml_next(e, constraint))
		if (xml_is(e, "resource_ref") && names_vm(m, e, "id"))
			return e;
	return NULL;
}

static unsigned int count_members(xmlNode *parent)
{
	unsigned int n = 0;

	for (xmlNode *e = parent; e != NULL; e = xml_next(e, parent))
		n += xml_is(e, "resource_ref");
	return n;
}

/* With the defaults of "Pacemaker Explained": start, and for `then` the action of `first`. */
static const char *action_of(const struct move *m, const xmlNode *element, const char *attribute)
{
	const char *action = word(m, element, attribute);

	if (*action == '\0' && same(attribute, "then-action"))
		action = word(m, element, "first-action");
	return *action != '\0' ? action : "start";
}

/* Is the attribute one of `values`, on a side of the constraint that names the VM? */
static bool has_role(const struct move *m, xmlNode *constraint, const char *values)
{
	const xmlNode *member = member_of(m, constraint);

	if (member != NULL && is_one_of(word(m, member->parent, "role"), values))
		return true;
	for (xmlNode *e = constraint; xml_is(constraint, "rsc_location") && e != NULL;
	     e = xml_next(e, constraint))
		if (is_one_of(word(m, e, "role"), values))
			return true;
	return (names_vm(m, constraint, "rsc") &&
		is_one_of(word(m, constraint, "rsc-role"), values)) ||
	       (names_vm(m, constraint, "with-rsc") &&
		is_one_of(word(m, constraint, "with-rsc-role"), values));
}

static bool has_action(const struct move *m, xmlNode *order, const char *values)
{
	const xmlNode *member = member_of(m, order);

	return (member != NULL && is_one_of(action_of(m, member->parent, "action"), values)) ||
	       (names_vm(m, order, "first") &&
		is_one_of(action_of(m, order, "first-action"), values)) ||
	       (names_vm(m, order, "then") &&
		is_one_of(action_of(m, order, "then-action"), values));
}

/* ---- obstacles ---- */

/* The VM needs a set of its own for its role or action.  NULL: it has one, or can get one. */
static const char *set_obstacle(const struct move *m, xmlNode *constraint, xmlNode *set)
{
	const bool is_chain = !xml_is_false(word(m, set, "sequential")) &&
			      !xml_is_false(word(m, set, "require-all"));

	if (count_members(set) == 1)
		return NULL;
	if (m->direction == TO_FORMER)
		return has_role(m, constraint, PROMOTED) ||
				       has_action(m, constraint, "promote demote") ?
			       "promotes it together with other resources" :
			       NULL;
	if (xml_is(constraint, "rsc_location") || xml_is(constraint, "rsc_ticket"))
		return NULL;
	if (!is_chain)
		return "has it in a set that is not sequential";
	if (xmlHasProp(set, BAD_CAST "ordering") || xmlHasProp(set, BAD_CAST "score") ||
	    xmlHasProp(set, BAD_CAST "kind") || xmlHasProp(set, BAD_CAST "symmetrical") ||
	    same(word(m, constraint, "kind"), "Serialize"))
		return "has it in a set with options that a split would change";
	if (word(m, constraint, "score")[0] == '-' && count_members(constraint) > 2)
		return "keeps it apart from several resources in one set";
	return NULL;
}

static bool runs_on_one_node(const struct move *m, const char *id, const char *role)
{
	return is_one_of(role, PROMOTED) ||
	       cib_first(
		       m->cib,
		       CIB_CONF
		       "/resources/*[self::clone or self::master or self::bundle][descendant-or-self::*/@id=$word]",
		       id) == NULL;
}

static bool is_mandatory(const char *score)
{
	return is_one_of(score, "INFINITY +INFINITY") || strtol(score, NULL, 10) >= SCORE_INFINITY;
}

static bool follows_other_guest(const struct move *m, xmlNode *colocation)
{
	return is_mandatory(word(m, colocation, "score")) && names_vm(m, colocation, "rsc") &&
	       is_one_of(word(m, colocation, "with-rsc-role"), PROMOTED) &&
	       cib_first(m->cib, CIB_CONF "/resources/*[@id=$word]/primitive[@provider='remus']",
			 word(m, colocation, "with-rsc")) != NULL;
}

/* Pacemaker would put that resource on a node without a replica, where the guest cannot follow it. */
static bool follows_one_node(const struct move *m, xmlNode *colocation)
{
	xmlNode *member = member_of(m, colocation), *primary;

	if (!xml_is(colocation, "rsc_colocation") || !is_mandatory(word(m, colocation, "score")))
		return false;
	if (member == NULL)
		return names_vm(m, colocation, "rsc") && !follows_other_guest(m, colocation) &&
		       runs_on_one_node(m, word(m, colocation, "with-rsc"),
					word(m, colocation, "with-rsc-role"));
	primary = xmlPreviousElementSibling(member);
	if (primary == NULL)
		primary = xmlLastElementChild(xmlNextElementSibling(member->parent));
	return primary != NULL &&
	       runs_on_one_node(m, word(m, primary, "id"), word(m, primary->parent, "role"));
}

static const char *obstacle(const struct move *m, xmlNode *constraint)
{
	const xmlNode *member = member_of(m, constraint);

	if (m->direction == TO_CLONE &&
	    (has_role(m, constraint, PROMOTED " Unpromoted Slave Stopped") ||
	     has_action(m, constraint, "promote demote")))
		return "gives it a role or an action that a plain resource does not have";
	return member != NULL ? set_obstacle(m, constraint, member->parent) : NULL;
}

static void add_indirect_obstacles(const struct move *m, struct text *lines)
{
	EACH_NAMING(member, m, TAG_MEMBERS)
	{
		const char *tag = word(m, member->parent, "id");

		EACH_FOUND(c, m->pool, m->cib->doc, .path = CONSTRAINTS, .resource = tag,
			   .word = tag)
			if (!xml_is(c, "rsc_location") && !xml_is(c, "rsc_ticket"))
				text_add(
					lines, "\n",
					"the constraint %s names %s through the tag %s: take it out of the tag, and give it a constraint of its own",
					word(m, c, "id"), m->from, tag);
	}
	EACH_NAMING(c, m, CIB_CONF "/constraints/rsc_location[@rsc-pattern]")
	{
		const char *pattern = word(m, c, "rsc-pattern");

		if (text_matches(pattern, pattern[0] == '!', m->from) !=
		    text_matches(pattern, pattern[0] == '!', m->to))
			text_add(
				lines, "\n",
				"the pattern of the constraint %s matches only one of %s and %s: make it match both or neither",
				word(m, c, "id"), m->from, m->to);
	}
}

const char *former_constraint_obstacles(const struct former *f, enum former_direction to)
{
	const struct move m = move_of(f, to);
	struct text lines = { .pool = m.pool };

	EACH_NAMING(constraint, &m, CONSTRAINTS)
	{
		const char *why = obstacle(&m, constraint);

		if (to == TO_CLONE && follows_one_node(&m, constraint))
			text_add(
				&lines, "\n",
				"the constraint %s ties %s to a resource that runs on one node, but a protected guest can only move to its backup: colocate that resource with %s instead, or delete the constraint",
				word(&m, constraint, "id"), m.from, m.from);
		else if (why != NULL)
			text_add(
				&lines, "\n",
				"the constraint %s names %s, and %s: replace it by constraints between two resources each",
				word(&m, constraint, "id"), m.from, why);
	}
	add_indirect_obstacles(&m, &lines);
	return text_end(&lines);
}

/* ---- the conversion ---- */

static void convert_action(const struct move *m, xmlNode *element, const char *attribute)
{
	const bool begins = is_one_of(action_of(m, element, attribute), "start promote");

	if (m->direction == TO_CLONE)
		xml_set(m->pool, element, attribute, begins ? "promote" : "demote");
	else
		xml_set(m->pool, element, attribute, begins ? "start" : "stop");
}

static void convert_role(const struct move *m, xmlNode *element, const char *attribute)
{
	if (m->direction == TO_CLONE)
		xml_set(m->pool, element, attribute, "Promoted");
	else if (is_one_of(word(m, element, attribute), PROMOTED))
		xmlUnsetProp(element, BAD_CAST attribute);
}

/* Moves the members on one side of `member` into a new set, before or after the member's own. */
static void split_off(const struct move *m, xmlNode *member, bool earlier, bool goes_before)
{
	xmlNode *(*const neighbour)(xmlNode *) = earlier ? xmlPreviousElementSibling :
							   xmlNextElementSibling;
	xmlNode *set = member->parent, *part;

	if (neighbour(member) == NULL)
		return;
	part = pool_need(m->pool, xmlDocCopyNode(set, set->doc, 2));
	xml_set(m->pool, part, "id", former_free_id(m->cib, word(m, set, "id")));
	while (neighbour(member) != NULL) {
		xmlNode *e = earlier ? xmlFirstElementChild(set) : neighbour(member);

		xmlUnlinkNode(e);
		xmlAddChild(part, e);
	}
	if (goes_before)
		xmlAddPrevSibling(set, part);
	else
		xmlAddNextSibling(set, part);
}

/* In a colocation a member depends on the one before it, but a set on the one after it ("Colocating Sets
 * of Resources" in "Pacemaker Explained"). */
static void convert_member(const struct move *m, xmlNode *constraint, xmlNode *member)
{
	const bool is_order = xml_is(constraint, "rsc_order");

	xml_set(m->pool, member, "id", m->to);
	if (!is_order && !xml_is(constraint, "rsc_colocation"))
		return;
	if (m->direction == TO_CLONE) {
		split_off(m, member, true, is_order);
		split_off(m, member, false, !is_order);
	}
	if (is_order)
		convert_action(m, member->parent, "action");
	else
		convert_role(m, member->parent, "role");
}

/* `crm_resource --clear` finds its constraints by their IDs. */
static void rename_cli_constraint(const struct move *m, xmlNode *location)
{
	const char *id = word(m, location, "id");
	const char *ban = pool_format(m->pool, "cli-ban-%s-on-", m->from);

	if (same(id, pool_format(m->pool, "cli-prefer-%s", m->from)))
		xml_set(m->pool, location, "id", pool_format(m->pool, "cli-prefer-%s", m->to));
	else if (strncmp(id, ban, strlen(ban)) == 0)
		xml_set(m->pool, location, "id",
			pool_format(m->pool, "cli-ban-%s-on-%s", m->to, id + strlen(ban)));
}

static bool has_third_node(const struct move *m)
{
	return cib_first(m->cib, CIB_NODES "[3]", NULL) != NULL;
}

/* A backup can only take over where the guest may run.  With two nodes it has no choice of a place. */
static bool binds_backup(const struct move *m, xmlNode *colocation)
{
	const char *score = word(m, colocation, "score");

	if (score[0] == '-')
		return is_mandatory(score + 1) && has_third_node(m);
	return is_mandatory(score) && !follows_other_guest(m, colocation);
}

/* Two guests that run together need their backups together too. */
static void colocate_backups(const struct move *m, xmlNode *guests)
{
	xmlNode *c = xml_append(m->pool, guests->parent, "rsc_colocation",
				former_free_id(m->cib, pool_format(m->pool, "%s" BACKUPS_SUFFIX,
								   word(m, guests, "id"))));

	xml_set(m->pool, c, "rsc", m->to);
	xml_set(m->pool, c, "with-rsc", word(m, guests, "with-rsc"));
	xml_set(m->pool, c, "score", "INFINITY");
}

static void convert(const struct move *m, xmlNode *c)
{
	const bool follows = m->direction == TO_CLONE && xml_is(c, "rsc_colocation") &&
			     names_vm(m, c, "rsc");
	const bool has_no_role = follows && binds_backup(m, c);

	if (follows && follows_other_guest(m, c) && has_third_node(m))
		colocate_backups(m, c);
	if (xml_is(c, "rsc_order") && xmlHasProp(c, BAD_CAST "then"))
		xml_set(m->pool, c, "then-action", action_of(m, c, "then-action"));
	EACH_ITEM(side, m->pool, "rsc with-rsc first then", " ") {
		if (!names_vm(m, c, side))
			continue;
		xml_set(m->pool, c, side, m->to);
		if (xml_is(c, "rsc_order"))
			convert_action(m, c, pool_format(m->pool, "%s-action", side));
		else if ((xml_is(c, "rsc_colocation") && !has_no_role) || m->direction == TO_FORMER)
			convert_role(m, c, pool_format(m->pool, "%s-role", side));
	}
	for (xmlNode *member; (member = member_of(m, c)) != NULL;)
		convert_member(m, c, member);
	if (!xml_is(c, "rsc_location"))
		return;
	rename_cli_constraint(m, c);
	for (xmlNode *e = c; m->direction == TO_FORMER && e != NULL; e = xml_next(e, c))
		convert_role(m, e, "role");
}

/* The agent's own constraints, and those about the backup, go when the clone is deleted. */
static bool stays_with_clone(const struct move *m, xmlNode *c)
{
	const char *own = pool_format(m->pool, "%s-remus-", m->alias);

	return m->direction == TO_FORMER && (strncmp(word(m, c, "id"), own, strlen(own)) == 0 ||
					     strstr(word(m, c, "id"), BACKUPS_SUFFIX) != NULL ||
					     has_role(m, c, "Unpromoted Slave"));
}

const char *former_move_constraints(const struct former *f, enum former_direction to,
				    enum former_scope scope)
{
	const struct move m = move_of(f, to);
	struct text lines = { .pool = m.pool };

	EACH_NAMING(c, &m, CONSTRAINTS)
	{
		if (stays_with_clone(&m, c) ||
		    (scope == LOCATIONS_ONLY && !xml_is(c, "rsc_location")))
			continue;
		convert(&m, c);
		text_add(&lines, "\n", "now %s", xml_text(m.pool, c));
	}
	EACH_NAMING(member, &m, TAG_MEMBERS)
	{
		xml_set(m.pool, member, "id", m.to);
		text_add(&lines, "\n", "the tag %s has %s", word(&m, member->parent, "id"), m.to);
	}
	return text_end(&lines);
}
