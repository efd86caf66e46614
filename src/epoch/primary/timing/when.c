/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "when.h"

#include "util.h"

uint64_t when_stopped_ns(const struct when *w)
{
	return w->ended_ns > w->began_ns ? w->ended_ns - w->began_ns : 0;
}

/* How long the guest runs at least before the next pause. */
static uint64_t least_run_ns(const struct when *w)
{
	uint64_t stopped = when_stopped_ns(w);

	if (!w->adapts)
		stopped = min_u64(stopped, max_u64(w->previous_ns, WHEN_STALL_NS));
	else if (w->idle)
		return 0;
	return max_u64(WHEN_RUN_SHARE_MIN * stopped, WHEN_RUN_MIN_NS);
}

bool when_gathers(const struct when *w)
{
	return w->clients.asking > 1 && 3 * w->clients.asking > w->clients.answered;
}

static uint64_t for_output(const struct when *w)
{
	uint64_t stopped = w->ended_ns - w->began_ns, fixed = w->began_ns + WHEN_BUSY_NS, share;

	if (w->ended_ns < w->began_ns) /* that pause has failed */
		return fixed;
	if (w->idle)
		return w->ended_ns;
	if (w->clients.asking == 0 && 2 * w->clients.eager > w->clients.answered)
		return w->ended_ns;
	share = min_u64(w->ended_ns + WHEN_RUN_SHARE * stopped, fixed);
	if (!when_gathers(w))
		return share;
	return max_u64(share, min_u64(w->clients.answered_ns + WHEN_REPLY_GAP_NS,
				      w->began_ns + WHEN_GATHER_NS));
}

uint64_t when_next(const struct when *w)
{
	uint64_t at = w->began_ns + w->interval_ns;

	if (w->put_off)
		at = w->ended_ns;
	else if (w->adapts && w->waits)
		at = for_output(w);
	else if (w->adapts && w->pages <= WHEN_QUIET_PAGES && !w->wrote)
		at = w->began_ns + WHEN_QUIET_TIMES * w->interval_ns;
	return max_u64(at, w->ended_ns + least_run_ns(w));
}
