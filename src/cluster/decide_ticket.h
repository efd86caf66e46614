/* SPDX-License-Identifier: GPL-2.0-or-later */
/* decide_ticket.h - which ticket is newer: a node's own, or one that it is told of. */
#ifndef REMUS_DECIDE_TICKET_H
#define REMUS_DECIDE_TICKET_H

#include "decide.h"
#include "ticket.h"

/* Reads "GENERATION TICKET", as the cluster keeps it.  False, and *t is untouched: it is none. */
bool decide_read_ticket(const char *text, struct ticket *t);

/* Has another node had the guest more recently than `self`, whose ticket is `own`, knows of? */
bool decide_is_behind(const char *self, const struct ticket *own, const struct ticket *told);

struct newest_ticket {
	struct ticket ticket;
	char node[DECIDE_WORD_BYTES]; /* that has it; "": the cluster */
};

/* The cluster's ticket, unless a node has a newer one: `self`, or one in the lines "NODE
 * GENERATION TICKET" of `nodes`.  A line that cannot be read is ignored. */
void decide_newest_ticket(const char *self, const struct ticket *own, const struct ticket *cluster,
			  const char *nodes, struct newest_ticket *newest);

/* "behind": yes or no. */
extern const struct question question_behind;
/* "ticket": the code "ticket", and what a file has as the value "GENERATION TICKET". */
extern const struct question question_ticket;

#endif
