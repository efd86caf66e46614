/* SPDX-License-Identifier: GPL-2.0-or-later */
/* decide_protect.c - see decide_protect.h. */
#include "decide_protect.h"

void decide_protect(const struct protect_facts *f, struct answer *a)
{
	a->code = f->off ? "rest" : "seek";
	if (!f->off || !f->held)
		return;
	if (f->leaving == NULL)
		answer_need(a, "leaving");
	else if (!decide_one_of(f->self, f->leaving))
		return;
	else if (f->unmanaged == MAYBE_UNKNOWN)
		answer_need(a, "unmanaged");
	else if (f->unmanaged == MAYBE_NO)
		answer_because(a, "switch-on",
			       "%s shuts down, and the guest needs a backup to leave", f->self);
}

static void protect(const void *facts, struct answer *a)
{
	decide_protect(facts, a);
}

static const struct fact protect_table[] = {
	FACT(protect_facts, self, FACT_WORD),	     FACT(protect_facts, off, FACT_BOOL),
	FACT(protect_facts, held, FACT_BOOL),	     FACT(protect_facts, leaving, FACT_COSTLY_TEXT),
	FACT(protect_facts, unmanaged, FACT_COSTLY), { 0 },
};

const struct question question_protect = { "protect", protect_table, sizeof(struct protect_facts),
					   protect };
