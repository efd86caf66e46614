/* SPDX-License-Identifier: GPL-2.0-or-later */
/* decide_score.c - a node's promotion score. */
#include "decide_score.h"

#include <stdio.h>
#include "agent/text_pool.h"
#include "unfit_line.h"
#include <string.h>

/* Nodes of neighbouring versions compete with these numbers. */
enum score {
	SCORE_ONLY = 3000,
	SCORE_PRIMARY = 2000,
	SCORE_STANDBY = 1000,
	/* SCORE_OFFER */
	SCORE_BETTER_THERE = 500,
	SCORE_LAST_RESORT = 400,
	SCORE_BOOT_HOLDER = 10,
	SCORE_BOOT_FIRST = 6,
	SCORE_BOOT = 5,
	SCORE_NEVER = -1,
	SCORE_NEEDS_FACT = -2, /* the answer names it */
};

static int need(struct answer *a, const char *fact)
{
	answer_need(a, fact);
	return SCORE_NEEDS_FACT;
}

static bool holds(const struct node_facts *f, enum ticket_state state)
{
	return f->ticket.state == state && strcmp(f->ticket.holder, f->self) == 0;
}

/* Another program has written to that node's disks. */
static bool has_changed_disks(const struct node_facts *f, const char *node)
{
	return decide_begins(f->unfit, node) && decide_begins(f->unfit + strlen(node), ": disks: ");
}

static bool was_the_only_copy(const struct node_facts *f)
{
	char only[16];

	snprintf(only, sizeof(only), "%d", SCORE_ONLY);
	return strcmp(f->told_score, only) == 0;
}

static int of_protected(const struct node_facts *f, struct answer *a)
{
	if (strcmp(f->disks, "failing") == 0)
		return SCORE_BETTER_THERE;
	if (strcmp(f->witnesses, "lost") != 0)
		return SCORE_PRIMARY;
	/* Clients do not reach this node.  The peer must report that they reach it. */
	if (f->reach == NULL)
		return need(a, "reach");
	if (!decide_says(f->reach, f->peer, "reached"))
		return SCORE_PRIMARY;
	if (f->states == NULL)
		return need(a, "states");
	return decide_says(f->states, f->peer, "backup standby") ? SCORE_BETTER_THERE :
								   SCORE_PRIMARY;
}

static int of_primary(const struct node_facts *f, struct answer *a)
{
	if (holds(f, TICKET_ALONE))
		return SCORE_ONLY;
	/* A node that its witnesses fenced comes back with the score of a protected primary.  The
	 * node that took over must stay above that until the cluster has heard from the other. */
	if (was_the_only_copy(f) && f->states == NULL)
		return need(a, "states");
	if (was_the_only_copy(f) && decide_says(f->states, f->peer, "primary"))
		return SCORE_ONLY;
	if (f->link_up && holds(f, TICKET_PROTECTED) && strcmp(f->ticket.backup, f->peer) == 0 &&
	    (f->wants_move || has_changed_disks(f, f->self)))
		return SCORE_BETTER_THERE;
	return strcmp(f->seen, "primary protected") == 0 ? of_protected(f, a) : SCORE_PRIMARY;
}

/* Pacemaker promotes a backup as soon as corosync loses the primary, which may well serve on.  If it
 * does not, remusd takes over by itself.  A whole pair costs no query until a promotion is planned. */
static bool may_have_lost_sight(const struct node_facts *f)
{
	return f->ticket_leads &&
	       (f->to_be_promoted || !f->link_up || same(f->told_score, "-INFINITY"));
}

static int of_standby(const struct node_facts *f, struct answer *a)
{
	if (f->ticket_leads && same(f->ticket_allows, "unknown"))
		return SCORE_NEVER;
	if (may_have_lost_sight(f) && f->gone == NULL)
		return need(a, "gone");
	if (may_have_lost_sight(f) && !decide_one_of(f->peer, f->gone))
		return SCORE_NEVER;
	if (has_changed_disks(f, f->peer))
		return SCORE_STANDBY;
	/* A check has failed: no choice at all while the primary is there, whatever location
	 * constraints prefer. */
	if (unfit_for_switchover(f->unfit))
		return f->link_up ? SCORE_NEVER : SCORE_LAST_RESORT;
	/* Below a primary whose disks fail too, or the guest would move back and forth. */
	return strcmp(f->disks, "failing") == 0 ? SCORE_LAST_RESORT : SCORE_STANDBY;
}

static int of_empty(const struct node_facts *f, struct answer *a)
{
	/* Above the offer of a node without an instance, or the instance would move there. */
	int base = decide_has_spare_nodes(f) ? SCORE_OFFER : 0;

	if (!decide_could_boot(f, a))
		return strcmp(a->code, "need") == 0 ? SCORE_NEEDS_FACT : SCORE_NEVER;
	if (holds(f, TICKET_ALONE) || holds(f, TICKET_PROTECTED))
		return base + SCORE_BOOT_HOLDER;
	return base + (strcmp(f->self, f->peer) <= 0 ? SCORE_BOOT_FIRST : SCORE_BOOT);
}

static void put_score(struct answer *a, int n)
{
	if (n == SCORE_NEVER)
		snprintf(a->value, sizeof(a->value), "-INFINITY");
	else
		snprintf(a->value, sizeof(a->value), "%d", n);
}

static void score(const void *facts, struct answer *a)
{
	const struct node_facts *f = facts;
	int n = SCORE_NEVER;

	if (decide_begins(f->seen, "primary"))
		n = of_primary(f, a);
	else if (strcmp(f->seen, "backup standby") == 0)
		n = of_standby(f, a);
	else if (strcmp(f->seen, "backup empty") == 0)
		n = of_empty(f, a);
	if (n == SCORE_NEEDS_FACT)
		return;
	a->code = "score";
	put_score(a, n);
}

static void offer(const void *facts, struct answer *a)
{
	if (decide_offer(facts, a))
		put_score(a, SCORE_OFFER);
}

const struct question question_score = { "score", node_facts_table, sizeof(struct node_facts),
					 score };
const struct question question_offer = { "offer", node_facts_table, sizeof(struct node_facts),
					 offer };
