/* SPDX-License-Identifier: GPL-2.0-or-later */
/* decide_discard.c - turns what the agent knows into struct copy_facts. */
#include "decide_discard.h"

#include <stdio.h>
#include <string.h>

#include "discard.h"
#include "util.h"

/* Each of these sets the facts that it can prove.  False: it has asked for a costly one. */
typedef bool proof(const struct leave_facts *f, struct copy_facts *c, struct answer *a);

static enum copy_kind kind_of(const struct leave_facts *f)
{
	if (f->preserved)
		return COPY_PRESERVED;
	return f->guest ? COPY_GUEST : COPY_CHECKPOINT;
}

static bool prove_empty(const struct leave_facts *f, struct copy_facts *c, struct answer *a)
{
	(void)a;
	c->empty = !f->guest && !f->replica;
	return true;
}

/* A peer that this transition stops may be deciding the same at this moment. */
static bool prove_primary(const struct leave_facts *f, struct copy_facts *c, struct answer *a)
{
	enum maybe keeps;

	if (f->guest || f->preserved)
		return true;
	keeps = f->link_up ? MAYBE_YES : leave_peer_keeps_guest(f, a);
	if (keeps == MAYBE_UNKNOWN)
		return false;
	c->other_as_new = keeps == MAYBE_YES;
	c->other_may_run = leave_remains(f, f->peer);
	return true;
}

/* Output is committed, so a replica under the ticket `protected` has all that clients have seen. */
static bool prove_replica(const struct leave_facts *f, struct copy_facts *c, struct answer *a)
{
	bool stays = f->preserved ? decide_one_of(f->peer, f->promotes) : leave_remains(f, f->peer);

	if (!f->guest || f->alone || f->unfit || !stays)
		return true;
	if (!f->protected && f->peer_replica == MAYBE_UNKNOWN)
		return answer_need(a, "peer_replica");
	c->other_as_new = f->protected || f->peer_replica == MAYBE_YES;
	c->other_may_run = true;
	return true;
}

static bool prove_order(const struct leave_facts *f, struct copy_facts *c, struct answer *a)
{
	if (f->order == NULL)
		return answer_need(a, "order");
	if (strcmp(f->order, "stop") == 0)
		c->ordered = kind_of(f);
	return true;
}

/* As in `pcs cluster stop --all`.  It does not cover what an earlier stop has preserved. */
static bool prove_shutdown(const struct leave_facts *f, struct copy_facts *c, struct answer *a)
{
	if (f->preserved)
		return true;
	if (f->leaving == NULL)
		return answer_need(a, "leaving");
	if (!leave_is_last(f))
		return true;
	if (f->quorum == MAYBE_UNKNOWN)
		return answer_need(a, "quorum");
	if (f->quorum == MAYBE_YES || f->alone)
		c->ordered = kind_of(f);
	return true;
}

/* Only a remusd that responds learns this by itself. */
static bool prove_superseded(const struct leave_facts *f, struct copy_facts *c, struct answer *a)
{
	if (!f->silent && !f->preserved)
		return true;
	if (f->behind == MAYBE_UNKNOWN)
		return answer_need(a, "behind");
	c->superseded = f->behind == MAYBE_YES;
	if (c->superseded || !f->guest || f->alone)
		return true;
	if (f->peer_guest == MAYBE_UNKNOWN)
		return answer_need(a, "peer_guest");
	c->superseded = f->peer_guest == MAYBE_YES; /* the backup has taken over */
	return true;
}

void decide_discard(const struct leave_facts *f, struct answer *a)
{
	/* The cheapest first. */
	static proof *const proofs[] = { prove_empty, prove_primary,  prove_replica,
					 prove_order, prove_shutdown, prove_superseded };
	struct copy_facts c = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(proofs); i++) {
		struct discard_permit permit;

		if (!proofs[i](f, &c, a))
			return;
		permit = discard_decide(kind_of(f), &c);
		if (discard_allowed(&permit, kind_of(f))) {
			a->code = "yes";
			snprintf(a->value, sizeof(a->value), "%s", discard_reason(&permit));
			return;
		}
	}
	answer_because(a, "no", "the %s on %s may be the last copy of the VM",
		       f->guest ? "guest" : "replica", f->self);
}

static void discard(const void *facts, struct answer *a)
{
	decide_discard(facts, a);
}

const struct question question_discard = { "discard", leave_table, sizeof(struct leave_facts),
					   discard };
