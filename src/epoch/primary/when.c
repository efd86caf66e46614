/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "when.h"

#include "util.h"

static uint64_t for_output(const struct when *w)
{
	uint64_t stopped = w->ended_ns - w->began_ns, fixed = w->began_ns + WHEN_BUSY_NS, share;

	if (w->ended_ns < w->began_ns) /* that pause has failed */
		return fixed;
	if (w->idle)
		return w->ended_ns;
	share = w->ended_ns + WHEN_RUN_SHARE * stopped;
	return min_u64(share, fixed);
}

uint64_t when_next(const struct when *w)
{
	uint64_t at = w->began_ns + w->interval_ns;

	if (w->adapts && w->waits)
		at = for_output(w);
	else if (w->adapts && w->pages <= WHEN_QUIET_PAGES)
		at = w->began_ns + WHEN_QUIET_TIMES * w->interval_ns;
	if (w->adapts && !w->idle && w->ended_ns > w->began_ns)
		at = max_u64(at, w->ended_ns + WHEN_RUN_SHARE_MIN * (w->ended_ns - w->began_ns));
	return max_u64(at, w->ended_ns + WHEN_RUN_MIN_NS);
}
