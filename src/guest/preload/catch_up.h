/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * catch_up.h - how far a clock that is behind may be advanced at once.  Pure.
 *
 * The guest earns each step by running, for one leap over a long stand would harm it:
 *
 *   - A watchdog device counts by this clock, and would reset a healthy guest (S10).  With one,
 *     the guest runs for at least half of every timeout, less half a step.
 *   - Linux reads ACPI's timer as 24 bits and the HPET as 32.  It takes more than half a turn,
 *     2.3 and 21 seconds, for no time at all (clocksource_delta() in
 *     kernel/time/timekeeping_internal.h).
 *   - An emulated guest cannot be told that it was stopped, and would report lockups.
 */
#ifndef REMUS_CATCH_UP_H
#define REMUS_CATCH_UP_H

#include <stdbool.h>
#include <stdint.h>

#define CATCH_UP_STEP_NS INT64_C(1000000000)
#define CATCH_UP_GAIN 10 /* nanoseconds for each one that the guest has run */
#define CATCH_UP_WATCHDOG_STEP_NS INT64_C(250000000)
#define CATCH_UP_WATCHDOG_GAIN 1
/* More is not made up: the guest's time service would correct it meanwhile, and so twice. */
#define CATCH_UP_MAX_NS INT64_C(600000000000)

/* Returns the step, from 0 to `behind_ns`.  `ran_ns` counts from the last call.  `*spent_ns` is what
 * the guest has yet to earn of earlier steps, and begins as 0. */
static inline int64_t catch_up_step(int64_t *spent_ns, int64_t ran_ns, int64_t behind_ns,
				    bool watchdog)
{
	int64_t earned = ran_ns * (watchdog ? CATCH_UP_WATCHDOG_GAIN : CATCH_UP_GAIN);
	int64_t step = watchdog ? CATCH_UP_WATCHDOG_STEP_NS : CATCH_UP_STEP_NS;

	*spent_ns = *spent_ns > earned ? *spent_ns - earned : 0;
	step -= *spent_ns;
	if (step > behind_ns)
		step = behind_ns;
	if (step < 0)
		step = 0;
	*spent_ns += step;
	return step;
}

#endif
