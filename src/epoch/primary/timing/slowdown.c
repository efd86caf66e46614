/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "slowdown.h"

#include "throttle.h"

void slowdown_note(struct slowdown *s, uint32_t stopped_ppm,
		   const uint64_t sender_ns[THROTTLE_LIMITS], uint64_t now_ns)
{
	uint64_t span = s->noted_ns == 0 ? 0 : now_ns - s->noted_ns;
	uint64_t stopped = (uint64_t)((double)span * stopped_ppm / THROTTLE_FULL_PPM);

	s->noted_ns = now_ns;
	s->stopped_ns += stopped;
	if (span >= 2 * SLOWDOWN_WINDOW_NS)
		s->newer = (struct slowdown_sum){ 0 };
	s->newer.span_ns += span;
	s->newer.stopped_ns += stopped;
	for (int i = 0; i < THROTTLE_LIMITS; i++) {
		if (stopped > 0)
			s->newer.limit_ns[i] += sender_ns[i] - s->sender_ns[i];
		s->sender_ns[i] = sender_ns[i];
	}
	if (s->newer.span_ns >= SLOWDOWN_WINDOW_NS) {
		s->older = s->newer;
		s->newer = (struct slowdown_sum){ 0 };
	}
}

struct throttle_status slowdown_status(const struct slowdown *s)
{
	uint64_t span = s->older.span_ns + s->newer.span_ns, most = 0;
	struct throttle_status out = { .total_us = s->stopped_ns / 1000 };

	if (span > 0)
		out.ppm = (uint32_t)((double)(s->older.stopped_ns + s->newer.stopped_ns) /
				     (double)span * THROTTLE_FULL_PPM);
	if (out.ppm == 0)
		return out;
	out.limit = THROTTLE_LIMIT_CPU;
	for (int i = THROTTLE_LIMIT_NONE + 1; i < THROTTLE_LIMITS; i++) {
		uint64_t ns = s->older.limit_ns[i] + s->newer.limit_ns[i];

		if (ns > most) {
			most = ns;
			out.limit = (enum throttle_limit)i;
		}
	}
	return out;
}
