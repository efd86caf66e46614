/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_geo.c - see cluster_geo.h. */
#include "cluster_geo.h"

#include <stdlib.h>

#include "cluster_placement.h"
#include "cluster_relations.h"

#define TICKETS CIB_CONF "/constraints/rsc_ticket"
#define NAMED CIB_CONF "/resources//*[@id=$word]"

/* The role for which the constraint has one of these names, or NULL. */
static const char *role_in(struct text_pool *p, xmlNode *constraint, const char *names)
{
	if (is_one_of(xml_word(p, constraint, "rsc"), names))
		return xml_word(p, constraint, "rsc-role");
	for (xmlNode *e = constraint; (e = xml_next(e, constraint)) != nullptr;)
		if (xml_is(e, "resource_ref") && is_one_of(xml_word(p, e, "id"), names))
			return xml_word(p, e->parent, "role");
	return nullptr;
}

static enum geo_ticket by_constraint(struct cib *c, const xmlNode *constraint, const char *role,
				     bool needs_promotion)
{
	struct text_pool *p = &c->pool;
	const char *policy = xml_word(p, constraint, "loss-policy");
	const xmlNode *state = cib_first(c, "/cib/status/tickets/ticket_state[@id=$word]",
					 xml_word(p, constraint, "ticket"));

	if (xml_is_true(xml_word(p, state, "granted"))) {
		if (!xml_is_true(xml_word(p, state, "standby")))
			return GEO_GRANTED;
	} else if (is_one_of(policy, "freeze fence")) {
		return same(policy, "freeze") ? GEO_FROZEN : GEO_DEADMAN;
	}
	/* For the promoted role the default policy is demote. */
	return needs_promotion || !role_is_promoted(role) || same(policy, "stop") ? GEO_LOST :
										    GEO_GRANTED;
}

static enum geo_ticket own_tickets(struct cib *c, const char *primitive, bool needs_promotion)
{
	const char *names = cib_names_of(c, primitive);
	enum geo_ticket worst = GEO_GRANTED;

	EACH_FOUND(constraint, &c->pool, c->doc, .path = TICKETS) {
		const char *role = role_in(&c->pool, constraint, names);
		const enum geo_ticket one =
			role != nullptr ? by_constraint(c, constraint, role, needs_promotion) :
					  GEO_GRANTED;

		worst = one > worst ? one : worst;
	}
	return worst;
}

/* Pacemaker stops the follower with its leader. */
static bool is_mandatory(struct cib *c, const struct relation *r)
{
	if (r->score != CIB_INFINITY)
		return false;
	return !r->is_order || (is_one_of(r->leader.verb, "start promote") &&
				!xml_is_false(xml_word(&c->pool, r->constraint, "symmetrical")));
}

/* Appends "PRIMITIVE" or "PRIMITIVE/promoted" for all that `primitive` needs and `needs` lacks.  A member
 * of a group needs those before it. */
static const char *with_leaders(struct cib *c, const char *needs, const char *primitive)
{
	struct relations all = cib_relations(c, primitive);
	const char *names = cib_names_of(c, primitive);

	for (const struct relation *r = all.at; r < all.at + all.n; r++) {
		const char *role = is_one_of(r->leader.verb, "promote Promoted") ? "/promoted" : "";

		if (!is_one_of(r->follower.id, names) || !is_mandatory(c, r))
			continue;
		EACH_ITEM(id, &c->pool,
			  cib_texts(c,
				    NAMED "/descendant-or-self::primitive/@id|" NAMED
					  "[parent::group]/preceding-sibling::primitive/@id",
				    r->leader.id),
			  BLANKS) {
			const char *need = pool_format(&c->pool, "%s%s", id, role);

			if (!is_one_of(need, needs))
				needs = pool_format(&c->pool, "%s %s", needs, need);
		}
	}
	free(all.at);
	return needs;
}

/* As a VM on DRBD does, whose promotion has the ticket. */
static bool follows_loser(struct cib *c, const char *resource)
{
	const char *needs = with_leaders(c, "", resource), *rest = needs, *need;

	while ((need = pool_next(&c->pool, &rest, BLANKS)) != nullptr) {
		const char *primitive = pool_part(&c->pool, need, strcspn(need, "/"));
		const size_t done = (size_t)(rest - needs);

		if (own_tickets(c, primitive, !same(primitive, need)) >= GEO_LOST)
			return true;
		needs = with_leaders(c, needs, primitive);
		rest = needs + done;
	}
	return false;
}

enum geo_ticket cib_geo_ticket(struct cib *c, const char *resource)
{
	enum geo_ticket own;

	if (cib_first(c, TICKETS, nullptr) == nullptr)
		return GEO_GRANTED;
	own = own_tickets(c, resource, true);
	return own == GEO_GRANTED && follows_loser(c, resource) ? GEO_LOST : own;
}
