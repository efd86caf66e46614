/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qualify_judge.h - what two readings of the guest's board (qualify_board.h) mean.  Pure. */
#ifndef REMUS_QUALIFY_JUDGE_H
#define REMUS_QUALIFY_JUDGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qualify_board.h"

struct reading {
	uint32_t word[BOARD_WORDS];
	uint64_t asked_ns, answered_ns; /* the guest took that step between the two */
};

struct guest_timer {
	const char *name;
	unsigned int word;
	uint32_t feature; /* that it needs; 0: none */
	uint32_t period_us;
};

#define QUALIFY_TIMERS 5
extern const struct guest_timer qualify_timers[QUALIFY_TIMERS];

bool qualify_has(const struct reading *r, uint32_t feature);

/* Each is true if the point passes, and writes a line either way. */

/* It has expired at least half and at most twice as often as it should. */
bool qualify_judge_timer(const struct guest_timer *t, const struct reading *from,
			 const struct reading *to, char *line, size_t bytes);
/* kvmclock and the HPET have followed the host's clock within `limit_ms`.  What the delays of the
 * readings could explain does not count. */
bool qualify_judge_clock(const struct reading *from, const struct reading *to, uint32_t limit_ms,
			 char *line, size_t bytes);
/* The guest has gone on, and has missed nothing. */
bool qualify_judge_memory(const struct reading *from, const struct reading *to, char *line,
			  size_t bytes);

#endif
