/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pace.h"

#include <string.h>

void pace_start(struct pace *p)
{
	memset(p, 0, sizeof(*p));
	p->max = PACE_TOLD_RECORDS + PACE_AHEAD_RECORDS;
}

void pace_widen(struct pace *p, uint32_t rtt_us)
{
	p->max += rtt_us < PACE_LONG_RECORDS ? rtt_us : PACE_LONG_RECORDS;
}

bool pace_may_send(const struct pace *p)
{
	return p->sent - p->taken <= p->max;
}

uint64_t pace_backlog(const struct pace *p)
{
	const uint64_t usual = p->max - (p->max > PACE_AHEAD_RECORDS ? PACE_AHEAD_RECORDS : 0);

	return p->sent - p->taken > usual ? p->sent - p->taken - usual : 0;
}

void pace_sent(struct pace *p, uint64_t records)
{
	p->sent += records;
}

void pace_ended(struct pace *p, uint64_t epoch)
{
	if (p->n == INFLIGHT_MAX)
		return; /* then PROGRESS of a later one is taken for less */
	p->ended[p->n].epoch = epoch;
	p->ended[p->n++].end = p->sent;
}

static void take(struct pace *p, uint64_t taken)
{
	if (taken > p->taken && taken <= p->sent)
		p->taken = taken;
}

void pace_told(struct pace *p, uint64_t records)
{
	if (records <= p->sent)
		take(p, p->begun + records);
}

void pace_acked(struct pace *p, uint64_t epoch)
{
	unsigned int gone = 0;

	while (gone < p->n && p->ended[gone].epoch <= epoch)
		p->begun = p->ended[gone++].end;
	take(p, p->begun);
	p->n -= gone;
	memmove(p->ended, p->ended + gone, p->n * sizeof(p->ended[0]));
}
