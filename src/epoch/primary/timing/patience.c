/* SPDX-License-Identifier: GPL-2.0-or-later */
/* patience.c - see patience.h. */
#include "patience.h"

#include <stdio.h>

#include "util.h"

#define BACKOFF_MS_FIRST 2000
#define BACKOFF_MS_MAX 120000 /* after attempts that have held output */
#define PROBING_MS_MAX 8000   /* after probes, which hold none */
#define TRUCE_MS 60000
#define RECOVERED_MS 60000
#define FLAP_MS 10000 /* a link that is lost again so soon, */
#define FLAPS 3	      /* so often, flaps */
/* Output waits for several round trips and syncs. */
#define PROBES_PER_BOUND 4

#define STUCK_TICKS 6 /* TCP has retransmitted by then */
#define SLOW_DISK_MS 250
#define BUSY_PERCENT 30
#define SWAPPING_PAGES 100

static void back_off(struct patience *p, uint32_t most_ms)
{
	if (p->backoff_ms < most_ms)
		p->backoff_ms = (uint32_t)min_u64(
			max_u64(2 * (uint64_t)p->backoff_ms, BACKOFF_MS_FIRST), most_ms);
	p->calm_ms = 0;
}

/* The handshake's small packets have passed, and those of the peer still do. */
static void watch_flow(struct patience *p, const struct conn_flow *f)
{
	bool moves = f->acked_bytes != p->flow.acked_bytes;
	bool hears = f->received_bytes != p->flow.received_bytes;

	if (moves || f->waiting_bytes == 0 || !f->window_open) {
		p->stuck_ticks = p->heard_ticks = 0;
		p->quiet_ticks = hears ? 0 : p->quiet_ticks + 1;
	} else {
		p->stuck_ticks++;
		p->heard_ticks += hears;
	}
	if (p->stuck_ticks >= STUCK_TICKS && p->heard_ticks >= 2)
		p->loses_large_packets = true;
	else if (moves && f->acked_bytes > WIRE_PROBE_BYTES)
		p->loses_large_packets = false;
	p->flow = *f;
}

bool patience_tick(struct patience *p, const struct patience_facts *f)
{
	if (f->connected)
		watch_flow(p, &f->flow);
	if (!f->holds) {
		p->owed_ms = p->truce_ms = 0;
		return false;
	}
	if (!f->connected)
		return false;
	p->owed_ms = f->owes ? (uint32_t)min_u64(p->owed_ms + PATIENCE_TICK_MS, f->waited_ms) : 0;
	p->truce_ms -= p->truce_ms > 0 ? PATIENCE_TICK_MS : 0;
	if (p->calm_ms < RECOVERED_MS)
		p->calm_ms += PATIENCE_TICK_MS;
	else
		p->backoff_ms = 0;
	return f->bound_ms > 0 && p->owed_ms >= f->bound_ms && patience_exhausted(p);
}

bool patience_exhausted(struct patience *p)
{
	if (p->truce_ms > 0)
		return false;
	p->truce_ms = TRUCE_MS;
	back_off(p, BACKOFF_MS_MAX);
	return true;
}

bool patience_lost(struct patience *p)
{
	p->losses = p->calm_ms < FLAP_MS ? p->losses + 1 : 1;
	p->calm_ms = 0;
	if (p->losses >= FLAPS)
		back_off(p, 2 * PROBING_MS_MAX);
	return p->losses >= FLAPS;
}

bool patience_probed(struct patience *p, uint64_t took_ms, uint32_t bound_ms)
{
	p->loses_large_packets = false;
	if (took_ms <= bound_ms / PROBES_PER_BOUND)
		return true;
	back_off(p, PROBING_MS_MAX);
	return false;
}

void patience_cause(const struct patience *p, const char *backup, char *line, size_t bytes)
{
	if (p->loses_large_packets)
		snprintf(line, bytes,
			 "large packets do not reach %s: check that the whole path has "
			 "an MTU of %u",
			 backup, p->flow.mtu);
	else if (p->health.disk_ms >= SLOW_DISK_MS)
		snprintf(line, bytes, "a disk of %s is slow to sync: check its storage", backup);
	else if (p->health.swapped_pages >= SWAPPING_PAGES)
		snprintf(line, bytes, "%s swaps: free some memory there", backup);
	else if (p->flow.window_open && p->flow.waiting_bytes > p->flow.mtu && p->losses < FLAPS)
		snprintf(line, bytes, "the link to %s is slow: check its speed and errors", backup);
	else if (p->health.cpu_percent >= BUSY_PERCENT || p->quiet_ticks >= STUCK_TICKS)
		snprintf(line, bytes,
			 "remusd on %s gets too little processor time: check the CPU "
			 "load and the memory there",
			 backup);
	else if (p->losses >= FLAPS)
		snprintf(line, bytes,
			 "the link to %s breaks again and again: check its cables, and "
			 "the log there",
			 backup);
	else
		snprintf(line, bytes, "%s acknowledges too slowly: see its status and log", backup);
}
