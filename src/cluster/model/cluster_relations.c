/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_relations.c - see cluster_relations.h, and "Resource Sets" in Pacemaker Explained. */
#include "cluster_relations.h"

#include <stdlib.h>

#include "cluster_placement.h"

#define TOP CIB_CONF "/resources/*[descendant-or-self::*/@id=$word]"

struct walk {
	struct cib *cib;
	const char *names;    /* of the resource */
	struct relation next; /* what all pairs of the current constraint share */
	struct relations found;
};

/* References to resources, with the role or action that they share. */
struct side {
	const char *ids, *verb;
};

static const char *word_or(struct walk *w, const xmlNode *e, const char *name, const char *fallback)
{
	const char *value = xml_attribute(&w->cib->pool, e, name);

	return value != NULL ? value : fallback;
}

static const char *expand(struct walk *w, const char *ids)
{
	struct text all = { .pool = &w->cib->pool };

	EACH_ITEM(id, all.pool, ids, BLANKS) {
		const char *members = cib_texts(w->cib,
						CIB_CONF
						"/tags/tag[@id=$word]/obj_ref/@id|" CIB_CONF
						"/resources//primitive[@template=$word]/@id",
						id);

		w->next.is_expanded |= *members != '\0';
		text_add(&all, " ", "%s", *members != '\0' ? members : id);
	}
	return text_end(&all);
}

static struct party party_of(struct walk *w, const char *id, const char *verb)
{
	const xmlNode *top = cib_first(w->cib, TOP, id);
	struct party p = { id, verb, .is_clone = xml_is(top, "clone") || xml_is(top, "master") };

	if (p.is_clone) {
		p.id = word_or(w, top, "id", id);
		p.is_vm = cib_first(w->cib, TOP "//primitive[@provider='remus'][@type='vm']", id) !=
			  NULL;
	}
	p.is_clone |= xml_is(top, "bundle");
	if (role_is_promoted(verb))
		p.verb = "Promoted";
	else if (role_is_unpromoted(verb))
		p.verb = "Unpromoted";
	else if (!w->next.is_order)
		p.verb = "";
	return p;
}

static void add_pairs(struct walk *w, struct side leaders, struct side followers)
{
	struct text_pool *p = &w->cib->pool;
	const char *all_leaders = expand(w, leaders.ids), *all_followers = expand(w, followers.ids);
	struct relations *found = &w->found;
	struct relation r = w->next;

	EACH_ITEM(leader, p, all_leaders, BLANKS) {
		r.leader = party_of(w, leader, leaders.verb);
		EACH_ITEM(follower, p, all_followers, BLANKS) {
			r.follower = party_of(w, follower, followers.verb);
			if (is_one_of(r.leader.id, w->names) == is_one_of(r.follower.id, w->names))
				continue;
			found->at = pool_need(p, realloc(found->at, (found->n + 1) * sizeof(r)));
			found->at[found->n++] = r;
		}
	}
}

/* Pacemaker ignores the score of an order that has a kind. */
static int score_of(struct walk *w, const xmlNode *e, int fallback)
{
	const char *kind = word_or(w, e, "kind", NULL), *score = word_or(w, e, "score", NULL);

	if (kind != NULL)
		return same(kind, "Mandatory") ? CIB_INFINITY : 0;
	if (score == NULL)
		return fallback;
	return w->next.is_order && cib_score(score) != 0 ? CIB_INFINITY : cib_score(score);
}

/* The members of a set that its neighbours are tied to: all of them, unless it is sequential. */
struct ends {
	struct side first, last;
};

/* In a sequential set each member follows the previous one.  With a negative score it avoids all
 * previous ones (unpack_colocation_set() in lib/pacemaker/pcmk_sched_colocation.c). */
static struct ends add_set(struct walk *w, xmlNode *set)
{
	const char *verb = w->next.is_order ? word_or(w, set, "action", "start") :
					      word_or(w, set, "role", "");
	bool is_sequential = !xml_is_false(word_or(w, set, "sequential", ""));
	struct side all = { "", verb }, first = all, last = all;
	int outer_score = w->next.score;

	w->next.score = score_of(w, set, outer_score);
	for (xmlNode *e = xmlFirstElementChild(set); e != NULL; e = xmlNextElementSibling(e)) {
		const struct side member = { word_or(w, e, "id", ""), verb };

		if (is_sequential)
			add_pairs(w, w->next.score < 0 ? all : last, member);
		if (*first.ids == '\0')
			first = member;
		last = member;
		all.ids = pool_format(&w->cib->pool, "%s %s", all.ids, member.ids);
	}
	w->next.score = outer_score;
	return is_sequential ? (struct ends){ first, last } : (struct ends){ all, all };
}

/* An ordered set follows the previous set, but a colocated set follows the next. */
static void add_sets(struct walk *w, xmlNode *constraint)
{
	struct ends previous = { { "", "" }, { "", "" } };

	w->next.is_expanded = true;
	for (xmlNode *e = xmlFirstElementChild(constraint); e != NULL;
	     e = xmlNextElementSibling(e)) {
		struct ends set;

		if (!xml_is(e, "resource_set"))
			continue;
		set = add_set(w, e);
		if (w->next.is_order)
			add_pairs(w, previous.last, set.first);
		else
			add_pairs(w, set.last, previous.first);
		previous = set;
	}
}

static void add_constraint(struct walk *w, xmlNode *e)
{
	const char *action = word_or(w, e, "first-action", "start");

	w->next = (struct relation){ e, .is_order = xml_is(e, "rsc_order") };
	w->next.score = score_of(w, e, w->next.is_order ? CIB_INFINITY : 0);
	if (xmlHasProp(e, BAD_CAST "first"))
		add_pairs(w, (struct side){ word_or(w, e, "first", ""), action },
			  (struct side){ word_or(w, e, "then", ""),
					 word_or(w, e, "then-action", action) });
	else if (xmlHasProp(e, BAD_CAST "rsc"))
		add_pairs(w,
			  (struct side){ word_or(w, e, "with-rsc", ""),
					 word_or(w, e, "with-rsc-role", "") },
			  (struct side){ word_or(w, e, "rsc", ""), word_or(w, e, "rsc-role", "") });
	else
		add_sets(w, e);
}

struct relations cib_relations(struct cib *c, const char *resource)
{
	struct walk w = { c, .names = cib_names_of(c, resource) };

	EACH_FOUND(
		e, &c->pool, c->doc,
		.path = CIB_CONF
		"/constraints/*[self::rsc_order[not(@kind='Serialize')] or "
		"self::rsc_colocation[not(@node-attribute!='#uname')]]"
		"[(@first|@then|@rsc|@with-rsc|*/resource_ref/@id)[contains($word, concat(' ', ., ' '))]]",
		.word = pool_format(&c->pool, " %s ", w.names))
		add_constraint(&w, e);
	return w.found;
}
