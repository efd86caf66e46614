/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ladder.h - what to do with a fault: pure, (fault, history, policy) -> action.
 *
 * The first action that may be tried, from the one that changes least to letting the crash
 * happen.  One that turns out to be impossible goes into history.tried, and the ladder is asked
 * again; it ends with LADDER_LET_THROUGH in any case.
 */
#ifndef REMUS_LADDER_H
#define REMUS_LADDER_H

#include <stdbool.h>
#include <stdint.h>

#include "recover_policy.h"

enum ladder_fault {
	LADDER_MEMORY = 0, /* a read or write where there is nothing */
	LADDER_STACK,	   /* the same, where the stack is used up */
	LADDER_CALL,	   /* it went to an address where there is no code */
	LADDER_SUM,	   /* a division by 0 and the like */
	LADDER_CODE,	   /* no instruction */
	LADDER_ABORT,	   /* the C library found its heap or a stack smashed */
	LADDER_ASSERT,	   /* the program itself gave up */
};

enum ladder_action {
	LADDER_LET_THROUGH = 0,
	LADDER_RESTORE_PAGE,
	LADDER_RESTORE_POINTER,
	LADDER_SKIP,	    /* the instruction */
	LADDER_RETURN,	    /* from the call to nowhere */
	LADDER_LEAVE,	    /* the function that fails */
	LADDER_LEAVE_ABORT, /* the library's, repaired where possible */
	LADDER_END_THREAD,
	LADDER_ACTIONS
};
const char *ladder_action_to_str(enum ladder_action a);

struct ladder_history {
	/* So often this thread has failed in this call of a function without having asked the
	 * kernel for anything in between, this time included: many are a loop. */
	unsigned int here;
	unsigned int minute; /* faults of this program in the last minute, this included */
	uint32_t tried;	     /* bit per action that was impossible this time */
	bool other_threads;  /* the program would go on without this one */
	bool own_handler;    /* the program handles this signal itself */
	bool runtime;	     /* its language does, whatever the policy says: Go, Java */
};

enum ladder_action ladder_next(enum ladder_fault fault, const struct ladder_history *h,
			       const struct recover_policy *p);
/* What a skipped read gives: 0, and other values for a loop that waits for one. */
uint64_t ladder_value(unsigned int here);

#endif
