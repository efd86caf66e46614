/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guest_time.h"

#include "util.h"

#define MILLION 1000000u

/* The next state came `ours` after the last one, and was made `theirs` after it. */
static uint64_t next_transit(uint64_t transit, uint64_t ours, uint64_t theirs)
{
	return transit + ours > theirs ? transit + ours - theirs : 0;
}

void state_age_arrived(struct state_age *a, struct time_stamp stamp, struct time_stamp now)
{
	bool same_clock = a->known && stamp.clock != 0 && stamp.clock == a->stamp.clock;
	uint64_t ours = now.ns - a->arrived_ns;

	if (same_clock && stamp.ns == a->stamp.ns)
		return;
	if (stamp.clock != 0 && stamp.clock == now.clock && stamp.ns <= now.ns) {
		a->transit_ns[0] = a->transit_ns[1] = now.ns - stamp.ns;
	} else if (!same_clock || stamp.ns < a->stamp.ns || ours > 2 * GUEST_TIME_WINDOW_NS) {
		a->transit_ns[0] = a->transit_ns[1] = 0;
		a->window_ns = now.ns;
	} else {
		for (int i = 0; i < 2; i++)
			a->transit_ns[i] =
				next_transit(a->transit_ns[i], ours, stamp.ns - a->stamp.ns);
		/* Old arrivals are forgotten, because the two clocks drift apart. */
		if (now.ns - a->window_ns >= GUEST_TIME_WINDOW_NS) {
			a->transit_ns[0] = a->transit_ns[1];
			a->transit_ns[1] = 0;
			a->window_ns = now.ns;
		}
	}
	a->known = true;
	a->stamp = stamp;
	a->arrived_ns = now.ns;
}

void state_age_at_least(struct state_age *a, uint64_t ns)
{
	a->transit_ns[0] = max_u64(a->transit_ns[0], ns);
}

uint64_t state_age_ns(const struct state_age *a, uint64_t now_ns)
{
	return a->known ? now_ns - a->arrived_ns + a->transit_ns[0] : 0;
}

void time_loss_add(struct time_loss *l, uint64_t host_ns, uint64_t guest_ns)
{
	struct time_loss_mark m = { host_ns, host_ns - guest_ns };

	if (!l->known) {
		l->older = l->newer = m;
	} else if (host_ns - l->newer.host_ns >= GUEST_TIME_WINDOW_NS) {
		l->older = host_ns - l->last.host_ns >= GUEST_TIME_WINDOW_NS ? m : l->newer;
		l->newer = m;
	}
	l->known = true;
	l->last = m;
}

uint32_t time_loss_ppm(const struct time_loss *l, uint64_t now_ns)
{
	uint64_t lost_us = (l->last.behind_ns - l->older.behind_ns) / 1000;
	uint64_t span_us = (now_ns - l->older.host_ns) / 1000;

	/* A clock that seems to have gained has wrapped lost_us around. */
	if (!l->known || now_ns - l->last.host_ns >= GUEST_TIME_WINDOW_NS || lost_us >= span_us)
		return 0;
	return (uint32_t)((double)lost_us / (double)span_us * MILLION);
}
