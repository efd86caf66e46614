/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ticket_minority.c - when fewer witnesses than a majority decide (enum ticket_minority), and how
 * those that were absent then are kept from undoing it. */
#include "ticket_proposer_priv.h"

/* An administrator's order waits so long for a majority. */
#define MAJORITY_MS 2000

bool minority_is_opposed(const struct ticket_proposer *p)
{
	for (unsigned int i = 0; i < p->c.witnesses; i++)
		if (p->w[i].answered && !p->w[i].failed && !p->w[i].agreed)
			return true;
	return false;
}

bool minority_suffices(const struct ticket_proposer *p, const struct roster *r,
		       unsigned int promised)
{
	if (p->r.minority == MINORITY_NEVER || p->phase != PREPARE || minority_is_opposed(p))
		return false;
	if (p->r.minority == MINORITY_HALF)
		return roster_half(r, &p->voters, promised);
	return promised != 0 && p->now_ms + p->r.give_up_ms >= p->give_up_at_ms + MAJORITY_MS;
}

bool minority_has_overruled(const struct ticket_proposer *p, const struct round_witness *newest)
{
	return newest->roster.now.n > 0 && ballot_cmp(&newest->ballot, &p->decided_ballot) < 0;
}

bool minority_may_have_overruled(const struct ticket_proposer *p,
				 const struct round_witness *newest)
{
	for (unsigned int i = 0; i < p->c.witnesses; i++)
		if (p->w[i].round_id != 0 && p->w[i].responds &&
		    ballot_cmp(&p->w[i].has, &newest->ballot) > 0)
			return true;
	return minority_has_overruled(p, newest);
}
