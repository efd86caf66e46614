/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ladder.h"

/* So often at one place: restoring, skipping, leaving.  Then it is hopeless. */
#define RESTORES 2
#define SKIPS 12
#define LEAVES 40

const char *ladder_action_to_str(enum ladder_action a)
{
	static const char *const names[LADDER_ACTIONS] = {
		[LADDER_LET_THROUGH] = "let through",
		[LADDER_RESTORE_PAGE] = "page restored",
		[LADDER_RESTORE_POINTER] = "pointer restored",
		[LADDER_SKIP] = "instruction skipped",
		[LADDER_RETURN] = "call returned",
		[LADDER_LEAVE] = "function left",
		[LADDER_LEAVE_ABORT] = "abort left",
		[LADDER_END_THREAD] = "thread ended",
	};

	return a < LADDER_ACTIONS ? names[a] : "?";
}

struct rung {
	enum ladder_action action;
	unsigned int times; /* at one place; 0: always */
};

#define RUNGS 5

static const struct rung ladders[][RUNGS] = {
	[LADDER_MEMORY] = { { LADDER_RESTORE_PAGE, RESTORES },
			    { LADDER_RESTORE_POINTER, RESTORES },
			    { LADDER_SKIP, SKIPS },
			    { LADDER_LEAVE, LEAVES } },
	[LADDER_STACK] = { { LADDER_LEAVE, LEAVES } },
	[LADDER_CALL] = { { LADDER_RETURN, SKIPS }, { LADDER_LEAVE, LEAVES } },
	[LADDER_SUM] = { { LADDER_SKIP, SKIPS }, { LADDER_LEAVE, LEAVES } },
	[LADDER_CODE] = { { LADDER_LEAVE, LEAVES } },
	[LADDER_ABORT] = { { LADDER_LEAVE_ABORT, LEAVES } },
	[LADDER_ASSERT] = { { LADDER_LEAVE_ABORT, LEAVES } },
};

enum ladder_action ladder_next(enum ladder_fault fault, const struct ladder_history *h,
			       const struct recover_policy *p)
{
	const struct rung *r = ladders[fault];

	if (h->runtime || (h->own_handler && !p->handlers) || h->minute > p->per_minute ||
	    (fault == LADDER_ABORT && !p->aborts) || (fault == LADDER_ASSERT && !p->asserts))
		return LADDER_LET_THROUGH;
	for (; r->action != LADDER_LET_THROUGH; r++)
		if ((h->tried & 1u << r->action) == 0 && h->here <= r->times)
			return r->action;
	return h->other_threads && (h->tried & 1u << LADDER_END_THREAD) == 0 ?
	       LADDER_END_THREAD : LADDER_LET_THROUGH;
}

uint64_t ladder_value(unsigned int here)
{
	const unsigned int zeros = 4;

	return here <= zeros ? 0 : here - zeros;
}
