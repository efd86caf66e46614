/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_view.c - /v1/evidence: what this witness sees, as JSON. */
#include <stdio.h>
#include <string.h>

#include "util.h"
#include "witness_message.h"
#include "witness_priv.h"

/* Longer than a fence agent asks about (SIGHT_GONE_MS). */
#define FORMER_MS 10000

static json_t *left(uint64_t until_ms, uint64_t now_ms)
{
	return json_integer(until_ms > now_ms ? (json_int_t)(until_ms - now_ms)
					      : 0);
}

/* null: never */
static json_t *age(uint64_t at_ms, uint64_t now_ms)
{
	return at_ms == 0 ? json_null() : json_integer((json_int_t)(now_ms -
								    at_ms));
}

/* json_array_append_new() and the like take a NULL for a failure; then the
 * whole view is given up. */
static json_t *or_nothing(json_t *j, int failed)
{
	if (failed == 0)
		return j;
	json_decref(j);
	return NULL;
}

static json_t *probes(const struct evidence *e, uint64_t now_ms)
{
	json_t *list = json_array();
	int failed = 0;

	for (unsigned int i = 0; i < e->probes; i++) {
		const struct evidence_probe *p = &e->probe[i];

		failed |= json_array_append_new(
			list, json_pack("{s:s, s:b, s:o, s:o, s:s}", "probe",
					p->text, "up", p->up, "answered_ms",
					age(p->answered_ms, now_ms),
					"tried_ms", age(p->tried_ms, now_ms),
					"why", p->why));
	}
	return or_nothing(list, failed);
}

json_t *witness_view_nodes(const struct evidence *e)
{
	json_t *list = json_array();
	int failed = 0;

	for (int i = 0; i < e->nodes; i++)
		failed |= json_array_append_new(list, json_string(e->node[i]));
	return or_nothing(list, failed);
}

/* Most of many nodes have no instance, and with them all an answer could be too long.  Those
 * that the ticket names stay, for the fencing guard. */
static json_t *reports(const struct evidence *e, const struct ticket *t, uint64_t now_ms)
{
	json_t *list = json_array();
	int failed = 0;

	for (int i = 0; i < e->nodes; i++) {
		const struct evidence_report *r = &e->report[i];
		bool named = t->state != TICKET_NONE && ticket_had_part(t, e->node[i]);

		if (e->nodes > 2 && (r->at_ms == 0 || (!named && now_ms - r->at_ms > FORMER_MS)))
			continue;
		failed |= json_array_append_new(
			list,
			json_pack("{s:s, s:o, s:s, s:s, s:I, s:b, s:o}",
				  "node", e->node[i], "age_ms",
				  age(r->at_ms, now_ms), "role", r->role,
				  "state", r->state, "generation",
				  (json_int_t)r->generation, "serving",
				  r->serving, "ceased_ms",
				  age(e->ceased_ms[i], now_ms)));
	}
	return or_nothing(list, failed);
}

static json_t *one_vm(const struct watched *v, uint64_t now_ms)
{
	const struct ticket_acceptor *a = &v->acceptor;
	bool leased = a->leased_to[0] != '\0' && a->leased_until_ms > now_ms;
	char why[EVIDENCE_WHY_MAX];
	int where;
	bool seen = evidence_seen(&v->evidence, watched_ticket(v), now_ms,
				  &where, why);

	return json_pack(
		"{s:s, s:o, s:o, s:o, s:o, s:s, s:o, s:o, s:I, s:b, s:s, "
		"s:s, s:o, s:o, s:o}",
		"vm", v->name, "nodes", witness_view_nodes(&v->evidence),
		"ticket", ticket_to_json(&a->stored.value),
		"promised", ballot_to_json(&a->stored.promised), "accepted",
		ballot_to_json(&a->stored.accepted), "leased_to",
		leased ? a->leased_to : "", "lease_left_ms",
		left(leased ? a->leased_until_ms : 0, now_ms), "looking_ms",
		json_integer((json_int_t)(now_ms -
					  v->evidence.looking_since_ms)),
		"window_ms", (json_int_t)v->evidence.window_ms, "seen", seen,
		"seen_on", where < 0 ? "" : v->evidence.node[where], "why", why,
		"probes", probes(&v->evidence, now_ms), "reports",
		reports(&v->evidence, &a->stored.value, now_ms), "roster", roster_to_json(&a->stored.roster));
}

static const char *name_of(const struct witness *w, uint32_t id)
{
	const struct witness_node *n;

	for (unsigned int i = 0; (n = witness_node(w, i)) != NULL; i++) {
		if (n->id == id)
			return n->name;
	}
	return "";
}

static json_t *one_grant(const struct witness *w, const struct vote_grant *g,
			 uint64_t now_ms)
{
	json_t *members = json_array();
	int failed = 0;

	for (unsigned int i = 0; i < g->members.count; i++)
		failed |= json_array_append_new(members,
						json_integer(g->members.id[i]));
	return json_pack("{s:s, s:o, s:I, s:o}", "node",
			 name_of(w, g->nodeid), "members",
			 or_nothing(members, failed), "ring_seq",
			 (json_int_t)g->ring_seq, "left_ms",
			 left(g->until_ms, now_ms));
}

static json_t *vote(const struct witness *w, uint64_t now_ms)
{
	json_t *grants = json_array();
	int failed = 0;

	for (unsigned int i = 0; i < w->vote.grants; i++) {
		if (w->vote.grant[i].until_ms > now_ms)
			failed |= json_array_append_new(
				grants,
				one_grant(w, &w->vote.grant[i], now_ms));
	}
	return json_pack("{s:o, s:o}", "hold_ms",
			 left(w->vote.hold_until_ms, now_ms), "grants",
			 or_nothing(grants, failed));
}

/* A VM that has never run has no register that could decide its fencing. */
static bool is_listed(const struct watched *v, uint64_t now_ms)
{
	char why[EVIDENCE_WHY_MAX];
	int where;

	return v->acceptor.stored.standing != TICKET_LEARNER || watched_ticket(v) != NULL ||
	       evidence_seen(&v->evidence, NULL, now_ms, &where, why);
}

json_t *witness_view(const struct witness *w, const char *only, uint64_t now_ms)
{
	json_t *vms = json_array();
	int failed = 0;

	EACH_VM(v, w) {
		if (only[0] == '\0' ? is_listed(v, now_ms) : strcmp(only, v->name) == 0)
			failed |= json_array_append_new(vms, one_vm(v, now_ms));
	}
	return json_pack("{s:s, s:I, s:o, s:o}", "witness", w->c->name, "up_ms",
			 (json_int_t)(now_ms - w->started_boot_ms), "vms",
			 or_nothing(vms, failed), "vote", vote(w, now_ms));
}
