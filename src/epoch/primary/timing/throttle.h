/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * throttle.h - which share of the time a guest's vCPUs may run, so that it dirties no more pages
 * than are carried to the backup.
 *
 * Two rates are measured: the pages carried in a second in which the sender has work, and the
 * pages that join the backlog in a second in which the vCPUs run.  The share lets the backlog grow
 * by a little less than is carried, corrected by its distance from the size that is wanted.  It
 * never allows less than half of what is carried: a guest that writes less is not slowed, however
 * large the backlog is, and for any other the backlog halves with each pass.
 *
 * Rates jump, and short slices overrun.  What a guest has dirtied beyond its allowance is a debt,
 * which it repays by a smaller share.
 *
 * Time in which nothing is carried counts only once something is.  So a backup that has died slows
 * no guest more than it did while it lived.
 *
 * Pure.
 */
#ifndef REMUS_THROTTLE_H
#define REMUS_THROTTLE_H

#include <stdbool.h>
#include <stdint.h>

#define THROTTLE_FULL_PPM 1000000u
#define THROTTLE_LEAST_PPM 300u

/* All zero at first. */
struct throttle {
	uint64_t carried, carry_ns, vain_ns;
	uint64_t grown, run_ns, wall_ns;
	double allowed;	      /* pages a nanosecond */
	double debt;	      /* pages beyond that, since the guest is slowed */
	uint32_t stopped_ppm; /* of the vCPUs' time */
};

static inline uint32_t throttle_run_ppm(const struct throttle *t)
{
	return THROTTLE_FULL_PPM - t->stopped_ppm;
}

/* The sender had work for `ns`, and took so many pages. */
void throttle_carried(struct throttle *t, uint64_t pages, uint64_t ns);
/* So many pages have joined the backlog in `ns`, at the present share. */
void throttle_grown(struct throttle *t, uint64_t pages, uint64_t ns);

/* Pages that are carried in `ns`; UINT64_MAX before anything was. */
uint64_t throttle_carries(const struct throttle *t, uint64_t ns);

/* Sets the share.  A guest at full speed stays so unless the backlog is `late`; one that is slowed
 * is released when its rate allows it. */
void throttle_steer(struct throttle *t, uint64_t backlog, uint64_t wanted, bool late);

#endif
