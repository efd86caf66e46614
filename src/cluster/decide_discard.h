/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * decide_discard.h - may the agent destroy what is on this node?  (actions/discard_step.c)
 *
 * decide_leave.h chooses what to do.  This question is asked again just before each destructive
 * step, with the same facts, and discard_decide() answers it:
 *
 *	yes	the value is the reason: ordered, elsewhere or void
 *	no	the copy may be the last one
 */
#ifndef REMUS_DECIDE_DISCARD_H
#define REMUS_DECIDE_DISCARD_H

#include "decide_leave.h"

void decide_discard(const struct leave_facts *f, struct answer *a);

extern const struct question question_discard;

#endif
