/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "todo.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>

struct todo {
	uint64_t disk_bytes, regions;
	unsigned int region_log2;
	_Atomic uint64_t marked; /* regions */
	_Atomic uint64_t bits[];
};

struct todo *todo_new(uint64_t disk_bytes, uint64_t region_bytes)
{
	uint64_t regions = disk_bytes / region_bytes + (disk_bytes % region_bytes != 0);
	struct todo *t = calloc(1, sizeof(*t) + (regions / 64 + 1) * sizeof(uint64_t));

	if (t == NULL)
		return NULL;
	t->disk_bytes = disk_bytes;
	t->regions = regions;
	t->region_log2 = (unsigned int)__builtin_ctzll(region_bytes);
	return t;
}

void todo_free(struct todo *t)
{
	free(t);
}

/* The bits of a word that lie in [r, end), which is not empty, and r in that word. */
static uint64_t mask(uint64_t r, uint64_t end)
{
	uint64_t low = ~UINT64_C(0) << r % 64, stop = (r / 64 + 1) * 64;

	return end >= stop ? low : low & ~(~UINT64_C(0) << end % 64);
}

static uint64_t region_after(const struct todo *t, uint64_t end)
{
	return (end + (UINT64_C(1) << t->region_log2) - 1) >> t->region_log2;
}

void todo_mark(struct todo *t, uint64_t offset, uint64_t bytes)
{
	uint64_t end = region_after(t, offset + bytes);

	assert(bytes > 0 && offset < t->disk_bytes && bytes <= t->disk_bytes - offset);
	for (uint64_t r = offset >> t->region_log2; r < end; r = (r / 64 + 1) * 64) {
		uint64_t bits = mask(r, end),
			 old = atomic_fetch_or(&t->bits[r / 64], bits);

		atomic_fetch_add(&t->marked,
				 (uint64_t)__builtin_popcountll(bits & ~old));
	}
}

void todo_take(struct todo *t, uint64_t offset, uint64_t bytes)
{
	uint64_t end = region_after(t, offset + bytes);

	if (end > t->regions) /* the disk has grown since */
		end = t->regions;
	for (uint64_t r = offset >> t->region_log2; r < end; r = (r / 64 + 1) * 64) {
		uint64_t bits = mask(r, end),
			 old = atomic_fetch_and(&t->bits[r / 64], ~bits);

		atomic_fetch_sub(&t->marked,
				 (uint64_t)__builtin_popcountll(bits & old));
	}
}

bool todo_has(const struct todo *t, uint64_t offset)
{
	const uint64_t r = offset >> t->region_log2;

	return (t->bits[r / 64] >> r % 64 & 1) != 0;
}

/* The first region from r on whose bit is `set`, or the number of regions. */
static uint64_t find(const struct todo *t, uint64_t r, bool set)
{
	while (r < t->regions) {
		uint64_t word = atomic_load_explicit(&t->bits[r / 64],
						     memory_order_relaxed);

		word = (set ? word : ~word) & ~UINT64_C(0) << r % 64;
		if (word != 0) {
			r = r / 64 * 64 + (uint64_t)__builtin_ctzll(word);
			break;
		}
		r = (r / 64 + 1) * 64;
	}
	return r < t->regions ? r : t->regions;
}

bool todo_next(const struct todo *t, uint64_t from, uint64_t *offset, uint64_t *bytes)
{
	uint64_t first = find(t, region_after(t, from), true),
		 end = find(t, first, false);

	if (first == t->regions)
		return false;
	*offset = first << t->region_log2;
	*bytes = (end == t->regions ? t->disk_bytes : end << t->region_log2) - *offset;
	return true;
}

uint64_t todo_bytes(const struct todo *t)
{
	uint64_t bytes = atomic_load(&t->marked) << t->region_log2;

	return bytes < t->disk_bytes ? bytes : t->disk_bytes;
}
