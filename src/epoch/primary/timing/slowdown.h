/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * slowdown.h - by how much the guest was throttled in the last one to two windows, and what the
 * sender has spent most of its time on meanwhile: for the status.  Pure.
 */
#ifndef REMUS_SLOWDOWN_H
#define REMUS_SLOWDOWN_H

#include <stdint.h>

#include "status.h"

#define SLOWDOWN_WINDOW_NS UINT64_C(2500000000)

struct slowdown_sum {
	uint64_t span_ns, stopped_ns;
	uint64_t limit_ns[THROTTLE_LIMITS];
};

/* All zero at first. */
struct slowdown {
	uint64_t noted_ns, stopped_ns;
	uint64_t sender_ns[THROTTLE_LIMITS];
	struct slowdown_sum older, newer;
};

/* Since the last call the vCPUs were stopped for that share of the time.  `sender_ns`: the time
 * that the sender has ever spent at each limit. */
void slowdown_note(struct slowdown *s, uint32_t stopped_ppm,
		   const uint64_t sender_ns[THROTTLE_LIMITS], uint64_t now_ns);

/* As of the last call. */
struct throttle_status slowdown_status(const struct slowdown *s);

#endif
