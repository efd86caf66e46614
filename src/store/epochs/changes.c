/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "changes.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define MAGIC 0x6843524du /* "MRCh" */
#define WORDS 61u	  /* of 64 bits in a sector */
#define SECTOR_REGIONS (WORDS * 64u)

struct sector {
	uint32_t magic, number, region_log2, zero;
	uint64_t bits[WORDS];
	uint64_t sum;
};
_Static_assert(sizeof(struct sector) == CHANGES_SECTOR, "a sector");

struct changes {
	struct store_file file;
	uint64_t disk_bytes, regions;
	uint32_t region_log2, sectors;
	bool unstored, cut;
	uint64_t cut_epoch;
	/* recent: marked since the cut; older: before it; stored: those that the
	 * file has, whatever of it survives. */
	uint64_t *recent, *older, *stored;
	uint64_t *memory; /* of all three */
};

static uint64_t count_regions(uint64_t disk_bytes, uint64_t region_bytes)
{
	return disk_bytes / region_bytes + (disk_bytes % region_bytes != 0);
}

static uint32_t count_sectors(uint64_t regions)
{
	return (uint32_t)((regions + SECTOR_REGIONS - 1) / SECTOR_REGIONS);
}

uint64_t changes_file_bytes(uint64_t disk_bytes, uint64_t region_bytes)
{
	return (uint64_t)count_sectors(count_regions(disk_bytes, region_bytes)) *
	       CHANGES_SECTOR;
}

static uint64_t sum_of(const struct sector *s)
{
	return htole64(XXH3_64bits(s, offsetof(struct sector, sum)));
}

static bool is_whole(const struct sector *s, uint32_t n)
{
	return s->magic == htole32(MAGIC) && s->number == htole32(n) && s->sum == sum_of(s);
}

static int write_sector(struct changes *c, uint32_t n, const uint64_t *bits)
{
	struct sector s = {
		.magic = htole32(MAGIC),
		.number = htole32(n),
		.region_log2 = htole32(c->region_log2),
	};

	for (unsigned int i = 0; i < WORDS; i++)
		s.bits[i] = htole64(bits[i]);
	s.sum = sum_of(&s);
	return store_file_write(&c->file, (uint64_t)n * sizeof(s), &s, sizeof(s));
}

/* A map of another region size is not kept up, and must not count when that size returns.  It may
 * be longer than ours, so a sector of ours condemns all of it; the first is the last to change. */
static int replace_foreign(struct changes *c)
{
	int rc = 0;

	memset(c->recent, 0xff, (size_t)c->sectors * WORDS * sizeof(uint64_t));
	for (uint32_t n = 1; rc == 0 && n < c->sectors; n++)
		rc = write_sector(c, n, c->recent);
	if (rc == 0)
		rc = store_file_sync(&c->file);
	if (rc == 0)
		rc = write_sector(c, 0, c->recent);
	return rc == 0 ? store_file_sync(&c->file) : rc;
}

static int load(struct changes *c)
{
	bool foreign = false;
	struct sector s;

	for (uint32_t n = 0; n < c->sectors; n++) {
		uint64_t *to = c->recent + (size_t)n * WORDS;
		int rc = store_file_read(&c->file, (uint64_t)n * sizeof(s), &s,
					 sizeof(s));

		if (rc != 0)
			return rc;
		if (!is_whole(&s, n))
			memset(s.bits, 0xff, sizeof(s.bits));
		else if (s.region_log2 != htole32(c->region_log2))
			foreign = true;
		for (unsigned int i = 0; i < WORDS; i++)
			to[i] = le64toh(s.bits[i]);
	}
	return foreign ? replace_foreign(c) : 0;
}

int changes_open(struct changes **out, const struct store_file *f,
		 uint64_t disk_bytes, uint64_t region_bytes)
{
	struct changes *c = calloc(1, sizeof(*c));
	size_t words;
	int rc;

	assert(region_bytes >= CHANGES_REGION_MIN &&
	       (region_bytes & (region_bytes - 1)) == 0);
	if (c == NULL)
		return -ENOMEM;
	c->file = *f;
	c->disk_bytes = disk_bytes;
	c->region_log2 = (uint32_t)__builtin_ctzll(region_bytes);
	c->regions = count_regions(disk_bytes, region_bytes);
	c->sectors = count_sectors(c->regions);
	words = (size_t)c->sectors * WORDS + 1;
	c->memory = calloc(3 * words, sizeof(uint64_t));
	if (c->memory == NULL) {
		free(c);
		return -ENOMEM;
	}
	c->recent = c->memory;
	c->older = c->recent + words;
	c->stored = c->older + words;
	rc = store_file_sync(f);
	if (rc == 0)
		rc = load(c);
	if (rc != 0) {
		changes_close(c);
		return rc;
	}
	memcpy(c->stored, c->recent, (size_t)c->sectors * WORDS * sizeof(uint64_t));
	*out = c;
	return 0;
}

int changes_grow(struct changes *c, uint64_t disk_bytes)
{
	uint64_t regions = count_regions(disk_bytes, UINT64_C(1) << c->region_log2);
	uint64_t was = c->disk_bytes;
	size_t had = (size_t)c->sectors * WORDS * sizeof(uint64_t);
	size_t words = (size_t)count_sectors(regions) * WORDS + 1;
	uint64_t *memory;

	if (disk_bytes <= was)
		return 0;
	memory = calloc(3 * words, sizeof(uint64_t));
	if (memory == NULL)
		return -ENOMEM;
	c->recent = memcpy(memory, c->recent, had);
	c->older = memcpy(memory + words, c->older, had);
	c->stored = memcpy(memory + 2 * words, c->stored, had);
	free(c->memory);
	c->memory = memory;
	c->disk_bytes = disk_bytes;
	c->regions = regions;
	c->sectors = count_sectors(regions);
	changes_mark(c, was, disk_bytes - was);
	return 0;
}

void changes_close(struct changes *c)
{
	if (c == NULL)
		return;
	free(c->memory);
	free(c);
}

bool changes_mark(struct changes *c, uint64_t offset, uint64_t bytes)
{
	uint64_t last;

	if (bytes == 0)
		return c->unstored;
	assert(offset < c->disk_bytes && bytes <= c->disk_bytes - offset);
	last = (offset + bytes - 1) >> c->region_log2;
	for (uint64_t r = offset >> c->region_log2; r <= last; r++) {
		uint64_t bit = UINT64_C(1) << r % 64;

		c->recent[r / 64] |= bit;
		c->unstored |= (c->stored[r / 64] & bit) == 0;
	}
	return c->unstored;
}

void changes_add(struct changes *c, const struct changes *from)
{
	assert(c->regions == from->regions);
	for (size_t i = 0; i < (size_t)c->sectors * WORDS; i++) {
		c->recent[i] |= from->recent[i] | from->older[i];
		c->unstored |= (c->recent[i] & ~c->stored[i]) != 0;
	}
}

/* The marks of a sector: true if the file lacks some of them. */
static bool lacks(const struct changes *c, uint32_t n, uint64_t *all)
{
	size_t at = (size_t)n * WORDS;
	uint64_t missing = 0;

	for (unsigned int i = 0; i < WORDS; i++, at++) {
		all[i] = c->recent[at] | c->older[at] | c->stored[at];
		missing |= all[i] & ~c->stored[at];
	}
	return missing != 0;
}

int changes_store(struct changes *c)
{
	uint64_t all[WORDS];
	int rc;

	if (!c->unstored)
		return 0;
	for (uint32_t n = 0; n < c->sectors; n++)
		if (lacks(c, n, all) && (rc = write_sector(c, n, all)) != 0)
			return rc;
	rc = store_file_sync(&c->file);
	if (rc != 0)
		return rc;
	for (uint32_t n = 0; n < c->sectors; n++)
		if (lacks(c, n, all))
			memcpy(c->stored + (size_t)n * WORDS, all, sizeof(all));
	c->unstored = false;
	return 0;
}

bool changes_cut(struct changes *c, uint64_t epoch)
{
	uint64_t *swap = c->older;

	if (c->cut)
		return false;
	c->older = c->recent;
	c->recent = swap; /* empty: there was no cut */
	c->cut = true;
	c->cut_epoch = epoch;
	return true;
}

void changes_recut(struct changes *c, uint64_t epoch)
{
	for (size_t i = 0; i < (size_t)c->sectors * WORDS; i++) {
		c->older[i] |= c->recent[i];
		c->recent[i] = 0;
	}
	c->cut = true;
	c->cut_epoch = epoch;
}

void changes_confirmed(struct changes *c, uint64_t epoch)
{
	if (!c->cut || epoch < c->cut_epoch)
		return;
	memset(c->older, 0, (size_t)c->sectors * WORDS * sizeof(uint64_t));
	c->cut = false;
}

void changes_clear(struct changes *c)
{
	size_t bytes = (size_t)c->sectors * WORDS * sizeof(uint64_t);

	memset(c->older, 0, bytes);
	memset(c->recent, 0, bytes);
	c->cut = c->unstored = false;
}

void changes_forget(struct changes *c, uint64_t offset, uint64_t bytes)
{
	uint64_t end = offset + bytes == c->disk_bytes ?
			       c->regions :
			       (offset + bytes) >> c->region_log2;

	for (uint64_t r = count_regions(offset, UINT64_C(1) << c->region_log2);
	     r < end; r++) {
		c->recent[r / 64] &= ~(UINT64_C(1) << r % 64);
		c->older[r / 64] &= ~(UINT64_C(1) << r % 64);
	}
}

int changes_tidy(struct changes *c)
{
	for (uint32_t n = 0; n < c->sectors; n++) {
		size_t at = (size_t)n * WORDS;
		uint64_t *stored = c->stored + at, all[WORDS];
		int rc;

		for (unsigned int i = 0; i < WORDS; i++)
			all[i] = c->recent[at + i] | c->older[at + i];
		if (memcmp(all, stored, sizeof(all)) == 0)
			continue;
		/* Old or new content may survive from here on: count on what both
		 * of them have. */
		for (unsigned int i = 0; i < WORDS; i++)
			stored[i] &= all[i];
		rc = write_sector(c, n, all);
		if (rc != 0)
			return rc;
	}
	return 0;
}

static bool differs(const struct changes *c, uint64_t region)
{
	return ((c->recent[region / 64] | c->older[region / 64]) >> region % 64 &
		1) != 0;
}

bool changes_has(const struct changes *c, uint64_t offset)
{
	return differs(c, offset >> c->region_log2);
}

bool changes_next(const struct changes *c, uint64_t from, uint64_t *offset,
		  uint64_t *bytes)
{
	/* Rounded up: the last region may be a part of one. */
	uint64_t r = count_regions(from, UINT64_C(1) << c->region_log2), first;

	while (r < c->regions && !differs(c, r)) {
		/* Whole words of nothing are the usual case. */
		if (r % 64 == 0 && (c->recent[r / 64] | c->older[r / 64]) == 0)
			r += 64;
		else
			r++;
	}
	if (r >= c->regions)
		return false;
	for (first = r; r < c->regions && differs(c, r); r++)
		;
	*offset = first << c->region_log2;
	*bytes = (r << c->region_log2) - *offset;
	if (*bytes > c->disk_bytes - *offset)
		*bytes = c->disk_bytes - *offset;
	return true;
}

uint64_t changes_before_recent(const struct changes *c, uint64_t offset, uint64_t bytes)
{
	uint64_t end = count_regions(offset + bytes, UINT64_C(1) << c->region_log2);
	uint64_t r = offset >> c->region_log2;

	while (r < end && (c->recent[r / 64] >> r % 64 & 1) == 0)
		r += c->recent[r / 64] == 0 ? 64 - r % 64 : 1;
	return r >= end ? bytes : (r << c->region_log2) - offset;
}

uint64_t changes_regions(const struct changes *c)
{
	uint64_t n = 0, whole = c->regions / 64;

	for (uint64_t i = 0; i < whole; i++)
		n += (uint64_t)__builtin_popcountll(c->recent[i] | c->older[i]);
	for (uint64_t r = whole * 64; r < c->regions; r++)
		n += differs(c, r);
	return n;
}
