/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "progress.h"

#include <endian.h>
#include <string.h>

_Static_assert(sizeof(struct disk_progress) == PROGRESS_BYTES, "a row of numbers");

bool progress_proves(const struct disk_progress *theirs, const struct disk_progress *ours)
{
	return ours->heard == 0 || (theirs->pair == ours->pair && theirs->has >= ours->heard);
}

bool progress_is_behind(const struct disk_progress *a, const struct disk_progress *b)
{
	if (b->heard == 0)
		return false;
	if (a->line.family != b->line.family)
		return true; /* it was never paired in this family */
	if (a->line.count != b->line.count)
		return a->line.count < b->line.count;
	return a->has < b->heard;
}

void progress_put(uint8_t out[PROGRESS_BYTES], const struct disk_progress *p)
{
	uint64_t v[PROGRESS_NUMBERS];

	memcpy(v, p, sizeof(v));
	for (unsigned int i = 0; i < PROGRESS_NUMBERS; i++)
		v[i] = htole64(v[i]);
	memcpy(out, v, sizeof(v));
}

struct disk_progress progress_get(const uint8_t in[PROGRESS_BYTES])
{
	uint64_t v[PROGRESS_NUMBERS];
	struct disk_progress p;

	memcpy(v, in, sizeof(v));
	for (unsigned int i = 0; i < PROGRESS_NUMBERS; i++)
		v[i] = le64toh(v[i]);
	memcpy(&p, v, sizeof(p));
	return p;
}
