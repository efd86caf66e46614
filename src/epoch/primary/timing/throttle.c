/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "throttle.h"

#include "util.h"

/* The sums are halved when they span more.  Buffers take small passes at once and then none, so
 * the carried pages need a long span; the guest's rate has to be followed quickly. */
#define CARRY_SPAN_NS (40 * NS_PER_MS)
#define CARRY_SPAN_PAGES 2048
#define GROWTH_SPAN_NS (12 * NS_PER_MS)
#define GROWTH_SPAN_LOOKS 4 /* a look may report what was written before the last one */

/* Growth that is allowed, as a multiple of what is carried.  The sender also rests in pauses. */
#define ALLOWED_USUAL 0.85
#define ALLOWED_LEAST 0.5
#define ALLOWED_MOST 1.25
/* In this time a backlog is to come back to the wanted size. */
#define SETTLE_NS (16.0 * NS_PER_MS)
/* A debt takes at most this part of what is allowed. */
#define REPAID_MOST 0.75

static double within(double x, double least, double most)
{
	return x < least ? least : x > most ? most : x;
}

void throttle_carried(struct throttle *t, uint64_t pages, uint64_t ns)
{
	t->vain_ns += ns;
	if (pages == 0)
		return;
	if (t->carry_ns > CARRY_SPAN_NS && t->carried > CARRY_SPAN_PAGES) {
		t->carried /= 2;
		t->carry_ns /= 2;
	}
	t->carried += pages;
	/* One stall would outweigh thousands of pages that follow it. */
	t->carry_ns += min_u64(t->vain_ns, max_u64(2 * t->carry_ns, CARRY_SPAN_NS));
	t->vain_ns = 0;
}

void throttle_grown(struct throttle *t, uint64_t pages, uint64_t ns)
{
	double debt = t->debt + (double)pages - t->allowed * (double)ns;

	t->debt = t->stopped_ppm == 0 ? 0 : within(debt, 0, 4 * t->allowed * SETTLE_NS);
	if (t->wall_ns > max_u64(GROWTH_SPAN_NS, GROWTH_SPAN_LOOKS * ns)) {
		t->grown /= 2;
		t->run_ns /= 2;
		t->wall_ns /= 2;
	}
	t->grown += pages;
	t->run_ns += (uint64_t)((double)ns * throttle_run_ppm(t) / THROTTLE_FULL_PPM);
	t->wall_ns += ns;
}

uint64_t throttle_carries(const struct throttle *t, uint64_t ns)
{
	if (t->carry_ns == 0)
		return UINT64_MAX;
	return (uint64_t)((double)t->carried * (double)ns / (double)t->carry_ns);
}

void throttle_steer(struct throttle *t, uint64_t backlog, uint64_t wanted, bool late)
{
	double carry, allowed, share;

	if (t->carry_ns == 0 || t->grown == 0 || (t->stopped_ppm == 0 && !late)) {
		t->stopped_ppm = 0;
		return;
	}
	carry = (double)t->carried / (double)t->carry_ns;
	t->allowed = within(ALLOWED_USUAL * carry + ((double)wanted - (double)backlog) / SETTLE_NS,
			    ALLOWED_LEAST * carry, ALLOWED_MOST * carry);
	allowed = t->allowed - within(t->debt / (2 * SETTLE_NS), 0, REPAID_MOST * t->allowed);
	share = allowed * (double)t->run_ns / (double)t->grown * THROTTLE_FULL_PPM;
	t->stopped_ppm =
		THROTTLE_FULL_PPM - (uint32_t)within(share, THROTTLE_LEAST_PPM, THROTTLE_FULL_PPM);
}
