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

/* "behind": yes or no. */
extern const struct question question_behind;

#endif
