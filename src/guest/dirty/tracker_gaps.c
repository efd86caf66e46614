/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tracker_gaps.h"

#include "util.h"

void tracker_gaps_add(struct tracker_gaps *g, uint64_t pages)
{
	int power;

	if (pages == 0)
		return;
	power = 63 - __builtin_clzll(pages);
	g->count[power]++;
	g->pages[power] += pages;
}

uint64_t tracker_gaps_join_below(const struct tracker_gaps *g)
{
	uint64_t calls = 0, spared = g->tail_pages, joined = 0;
	size_t power = ARRAY_LEN(g->count);

	for (; power > 0 && calls + g->count[power - 1] <= TRACKER_CALLS; power--) {
		calls += g->count[power - 1];
		spared += g->pages[power - 1];
	}
	for (size_t i = 0; i < power; i++)
		joined += g->pages[i];
	return joined > spared ? 0 : (uint64_t)1 << power;
}
