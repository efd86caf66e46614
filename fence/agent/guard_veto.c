/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guard_veto.c - see guard_veto.h. */
#include "guard_veto.h"

#include "util.h"

#define FORGET_MS 1200000 /* longer than the default cluster-recheck-interval */
#define FORGET_UNKNOWN_MS 90000
#define REJOIN_MS 10000
/* When a network returns, the target's reports and corosync need a moment to follow. */
#define SETTLE_MS 5000
#define STRETCH_MS 3000
#define POWER_ATTEMPTS 3 /* are left for the power device */

static bool has_rejoined(const struct guard_veto *v, const struct guard_attempt *a,
			 struct guard_membership target, uint64_t now_ms)
{
	return v->began_ms != 0 && v->target.joins != 0 && target.joined &&
	       target.joins != v->target.joins && now_ms - v->seen_ms < REJOIN_MS + a->delay_ms;
}

static bool goes_on(const struct guard_veto *v, const struct guard_attempt *a,
		    struct guard_membership target, uint64_t now_ms)
{
	if (v->began_ms == 0)
		return false;
	if (target.joins == 0 || v->target.joins == 0)
		return now_ms - v->seen_ms < FORGET_UNKNOWN_MS + a->delay_ms;
	return target.joins == v->target.joins && target.joined == v->target.joined &&
	       now_ms - v->seen_ms < FORGET_MS;
}

static enum guard_step wait_or_refuse(const struct guard_veto *v, const struct guard_attempt *a,
				      uint64_t end_ms, uint64_t now_ms)
{
	uint64_t waited_ms = now_ms - a->began_ms;

	if (now_ms >= end_ms)
		return GUARD_PASS;
	if (a->fallback)
		return waited_ms > a->request_ms ? GUARD_REFUSE : GUARD_WAIT;
	/* Only a successful fencing resets Pacemaker's count (st_fail_count_reset(), 2.1.5 and 3.0). */
	if (v->refusals + POWER_ATTEMPTS >= a->max_attempts)
		return waited_ms < GUARD_LAST_ATTEMPT_MS ? GUARD_WAIT : GUARD_PASS;
	/* A veto that ends just after a refusal would skip this level for the next one. */
	return waited_ms < GUARD_ATTEMPT_MS || end_ms - now_ms < STRETCH_MS ? GUARD_WAIT :
									      GUARD_REFUSE;
}

enum guard_step guard_veto_step(struct guard_veto *v, const struct guard_attempt *a,
				const struct guard_verdict *verdict, struct guard_membership target,
				uint64_t now_ms)
{
	enum guard_step step;
	uint64_t end_ms;

	if (has_rejoined(v, a, target, now_ms)) {
		v->refusals += !a->fallback;
		return GUARD_REJOINED;
	}
	if (!goes_on(v, a, target, now_ms))
		*v = (struct guard_veto){ .began_ms = a->began_ms, .refusals = v->refusals };
	if (target.joins != 0)
		v->target = target;
	v->seen_ms = now_ms;
	end_ms = v->began_ms + verdict->veto_ms;
	/* Answers that are still on their way prove no blindness, and may prolong the veto. */
	if (verdict->reason == GUARD_BLIND && now_ms - a->began_ms <= a->request_ms)
		return GUARD_WAIT;
	if (verdict->reason == GUARD_BLIND)
		v->blind_until_ms = min_u64(now_ms + SETTLE_MS, end_ms);
	step = wait_or_refuse(v, a, max_u64(end_ms, v->blind_until_ms), now_ms);
	if (step == GUARD_PASS)
		v->refusals = 0;
	v->refusals += step == GUARD_REFUSE && !a->fallback;
	return step;
}
