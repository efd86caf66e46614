/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * slices.h - when a slowed vCPU runs and when it sleeps.  Pure.
 *
 * A vCPU earns its share of all time as credit, and spends it while it is awake.  Without credit it
 * sleeps until the period ends.  Periods are counted from the clock's zero, so that all vCPUs wake
 * together: one that waits for another's lock or interrupt would else waste its slice.  A slice
 * that was too long is paid for by shorter ones, never by a longer sleep.
 *
 * A slice that ends before the vCPU is in the guest would be no slice.  The way in takes some
 * microseconds, and ten times that on a host which is itself a guest.  It is judged by the way out,
 * which shows in how late slices end.
 */
#ifndef REMUS_SLICES_H
#define REMUS_SLICES_H

#include <stdbool.h>
#include <stdint.h>

#define SLICES_WHOLE_PPM 1000000
#define SLICES_PERIOD_MIN_NS 1000000
#define SLICES_PERIOD_MAX_NS 3000000
/* Below this share slices get no shorter on any host, so periods get longer. */
#define SLICES_TINY_PPM 10000
#define SLICES_TINY_PERIOD_MAX_NS 100000000
#define SLICE_MIN_NS 5000
#define SLICE_WAYS_OUT 3 /* the shortest slice, in these */
/* Longer periods keep a slice at least so long, as far as they can. */
#define SLICE_WORTH_NS 200000
/* A debt is repaid within so much time, or forgiven. */
#define SLICES_REPAY_NS 30000000

/* Of one vCPU.  Begins as all zero. */
struct slices {
	int64_t credit_ns;
	int64_t late_ns; /* follows the median */
};

static inline int64_t slices_clamp(int64_t n, int64_t least, int64_t most)
{
	return n < least ? least : n > most ? most : n;
}

/* `ppm` is from 1 to SLICES_WHOLE_PPM in all of these.  The period is whole milliseconds, so that
 * small changes of the share do not move its end. */
static inline int64_t slices_period_ns(int64_t ppm)
{
	if (ppm < SLICES_TINY_PPM)
		return slices_clamp((int64_t)SLICES_PERIOD_MAX_NS / 1000000 * SLICES_TINY_PPM /
					    ppm * 1000000,
				    SLICES_PERIOD_MAX_NS, SLICES_TINY_PERIOD_MAX_NS);
	return slices_clamp((SLICE_WORTH_NS + ppm - 1) / ppm * 1000000, SLICES_PERIOD_MIN_NS,
			    SLICES_PERIOD_MAX_NS);
}

/* `ns` have passed, in which the vCPU was awake for `awake_ns`. */
static inline void slices_pass(struct slices *s, int64_t ppm, int64_t ns, int64_t awake_ns)
{
	int64_t period = slices_period_ns(ppm);
	int64_t saved = slices_clamp(period, SLICES_PERIOD_MAX_NS, INT64_MAX);
	int64_t owed = slices_clamp(period, SLICES_REPAY_NS, INT64_MAX);
	int64_t earned = slices_clamp(ns, 0, owed) * ppm / SLICES_WHOLE_PPM;

	s->credit_ns = slices_clamp(s->credit_ns + earned - awake_ns,
				    -owed * ppm / SLICES_WHOLE_PPM, saved * ppm / SLICES_WHOLE_PPM);
}

/* A slice has ended `ns` after its time. */
static inline void slices_ended_late(struct slices *s, int64_t ns)
{
	int64_t step = s->late_ns / 16 + 200;

	s->late_ns += slices_clamp(ns - s->late_ns, -step, step);
}

static inline int64_t slices_least_ns(const struct slices *s, int64_t ppm)
{
	int64_t quarter = slices_period_ns(ppm) * ppm / SLICES_WHOLE_PPM / 4;

	return slices_clamp(SLICE_WAYS_OUT * s->late_ns,
			    quarter > SLICE_MIN_NS ? quarter : SLICE_MIN_NS, SLICES_PERIOD_MIN_NS);
}

static inline bool slices_must_sleep(const struct slices *s, int64_t ppm)
{
	return s->credit_ns < slices_least_ns(s, ppm);
}

/* When a sleep ends that began at `from_ns`. */
static inline int64_t slices_wake_ns(int64_t ppm, int64_t from_ns)
{
	int64_t period = slices_period_ns(ppm);

	return (from_ns / period + 1) * period;
}

/* The length of the next slice.  A new share takes effect after it. */
static inline int64_t slices_run_ns(const struct slices *s, int64_t ppm)
{
	return slices_clamp(s->credit_ns, slices_least_ns(s, ppm), SLICES_PERIOD_MIN_NS);
}

#endif
