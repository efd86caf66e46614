/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "verify_batch.h"

#include <string.h>

#include "util.h"

#define SECTOR ((size_t)1 << VERIFY_SECTOR_LOG2)
#define UNIT ((uint64_t)1 << VERIFY_UNIT_LOG2)
#define BLOCK_LOG2 12u
#define BLOCK ((size_t)1 << BLOCK_LOG2)

/* ---- maps of sectors ---- */
struct sectors {
	uint64_t from, to;
};

/* The bits of word i. */
static uint64_t mask(struct sectors s, uint64_t i)
{
	uint64_t low = s.from > i * 64 ? s.from - i * 64 : 0, high = min_u64(s.to - i * 64, 64);

	return UINT64_MAX << low & UINT64_MAX >> (64 - high);
}

/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is a name to declare */
#define EACH_WORD(i, s) for (uint64_t i = (s).from / 64; i * 64 < (s).to; i++)

static void set(uint64_t *map, struct sectors s)
{
	EACH_WORD(i, s)
		map[i] |= mask(s, i);
}

static void clear(uint64_t *map, struct sectors s)
{
	EACH_WORD(i, s)
		map[i] &= ~mask(s, i);
}

static bool any(const uint64_t *map, struct sectors s)
{
	EACH_WORD(i, s)
		if ((map[i] & mask(s, i)) != 0)
			return true;
	return false;
}

static uint64_t count_bytes(const uint64_t *map, struct sectors s)
{
	uint64_t n = 0;

	EACH_WORD(i, s)
		n += (uint64_t)__builtin_popcountll(map[i] & mask(s, i));
	return n * SECTOR;
}

static struct sectors part(const struct verify_batch *b, uint64_t at, uint64_t bytes)
{
	return (struct sectors){ at / SECTOR, min_u64(at + bytes, b->bytes) / SECTOR };
}

static struct sectors whole(const struct verify_batch *b)
{
	return part(b, 0, b->bytes);
}

static struct place_range range_of(const struct verify_batch *b, struct sectors s)
{
	return place_range(b->disk, b->offset + s.from * SECTOR, (s.to - s.from) * SECTOR);
}

/* ---- rounds ---- */
enum evidence batch_weigh(uint64_t ours, uint64_t expected, uint64_t theirs)
{
	if (ours == VERIFY_UNREADABLE)
		return theirs != VERIFY_UNREADABLE && (expected == ours || expected == theirs) ?
			       EVIDENCE_SAYS_MEND :
			       EVIDENCE_SAYS_NOTHING;
	if (ours == expected)
		return EVIDENCE_SAYS_NOTHING;
	if (theirs == expected)
		return EVIDENCE_SAYS_MEND;
	return theirs == ours ? EVIDENCE_SAYS_BOTH_ALIKE : EVIDENCE_SAYS_NEITHER;
}

void batch_begin(struct verify_batch *b, unsigned int disk, uint64_t offset, uint64_t bytes,
		 bool named)
{
	b->disk = disk;
	b->offset = offset;
	b->bytes = bytes;
	b->rounds = 0;
	b->repaired = false;
	b->named = named;
	b->unreadable = 0;
	b->unread = b->disputed = (struct verify_places){};
	set(b->doubt, whole(b));
	clear(b->bad, whole(b));
}

bool batch_ask(struct verify_batch *b, struct verify_ask *out)
{
	unsigned int log2 = b->rounds == 0 ? VERIFY_UNIT_LOG2 :
			    b->rounds == 1 ? BLOCK_LOG2 :
					     VERIFY_SECTOR_LOG2;
	uint64_t unit = UINT64_C(1) << log2;

	if (!any(b->doubt, whole(b)))
		return false;
	out->disk = b->disk;
	out->unit_log2 = log2;
	out->offset = b->offset;
	out->bytes = b->bytes;
	out->units = 0;
	for (uint64_t at = 0; at < b->bytes && out->units < VERIFY_UNITS_MAX; at += unit)
		if (any(b->doubt, part(b, at, unit)))
			out->unit[out->units++] = (uint32_t)(at >> log2);
	clear(b->written, whole(b));
	b->rounds++;
	return true;
}

void batch_written(struct verify_batch *b, unsigned int disk, uint64_t offset, uint64_t bytes)
{
	uint64_t from = max_u64(offset, b->offset);
	uint64_t to = min_u64(offset + bytes, b->offset + b->bytes);

	if (disk == b->disk && from < to)
		set(b->written, (struct sectors){ (from - b->offset) / SECTOR,
						  (to - b->offset + SECTOR - 1) / SECTOR });
}

void batch_judge(struct verify_batch *b, const struct verify_ask *a, const uint64_t *ours,
		 const uint64_t *theirs)
{
	for (size_t n = 0; n < a->units; n++) {
		struct sectors s =
			part(b, (uint64_t)a->unit[n] << a->unit_log2, UINT64_C(1) << a->unit_log2);
		bool unreadable = ours[n] == VERIFY_UNREADABLE;

		if (unreadable && !b->repaired) {
			b->unreadable += count_bytes(b->doubt, s);
			places_add(&b->unread, range_of(b, s));
		} else if (unreadable || ours[n] != theirs[n]) {
			if (any(b->written, s)) {
				EACH_WORD(i, s)
					b->doubt[i] &= ~(b->written[i] & mask(s, i));
				continue;
			}
			set(b->bad, s);
			if (theirs[n] != VERIFY_UNREADABLE)
				places_add(&b->disputed, range_of(b, s));
		}
		clear(b->doubt, s);
	}
}

uint64_t batch_bad_bytes(const struct verify_batch *b)
{
	return count_bytes(b->bad, whole(b));
}

uint64_t batch_first_bad(const struct verify_batch *b)
{
	uint64_t at = 0;

	while (at < b->bytes && !any(b->bad, part(b, at, SECTOR)))
		at += SECTOR;
	return b->offset + at;
}

/* ---- repair ---- */
/* The one rule for what verification may overwrite. */
static bool is_to_repair(const struct verify_batch *b, struct sectors s)
{
	return any(b->bad, s) && (b->named || !places_overlap(&b->disputed, range_of(b, s)));
}

size_t batch_next_repair(const struct verify_batch *b, uint64_t *at)
{
	for (; *at < b->bytes; *at += UNIT)
		if (is_to_repair(b, part(b, *at, UNIT)))
			return (size_t)min_u64(UNIT, b->bytes - *at);
	return 0;
}

enum repair { SKIP, DATA, ZEROES };

/* Zeroes count by blocks of 4 KiB: a file system frees nothing smaller. */
static enum repair repair_of(const struct verify_batch *b, uint64_t at, const uint8_t *data,
			     size_t bytes, size_t i)
{
	const struct sectors s = part(b, at + i, SECTOR);
	const uint8_t *block = data + i / BLOCK * BLOCK;
	size_t n = (size_t)min_u64(BLOCK, bytes - i / BLOCK * BLOCK);

	if (!is_to_repair(b, s) || any(b->written, s))
		return SKIP;
	return is_all_zero(block, n) ? ZEROES : DATA;
}

int batch_repair(const struct verify_batch *b, uint64_t at, const uint8_t *data, size_t bytes,
		 run_fn *fn, void *ctx)
{
	int rc = 0;

	for (size_t from = 0, to; rc == 0 && from < bytes; from = to) {
		enum repair how = repair_of(b, at, data, bytes, from);
		struct iovec iov = { .iov_base = (void *)(uintptr_t)(data + from) };
		struct run r = { .disk = b->disk,
				 .offset = b->offset + at + from,
				 .iov = &iov,
				 .iovs = 1,
				 .kind = how == DATA ? EXTENT_DATA : EXTENT_TRIM };

		for (to = from + SECTOR; to < bytes && repair_of(b, at, data, bytes, to) == how;)
			to += SECTOR;
		r.bytes = iov.iov_len = to - from;
		if (how != SKIP)
			rc = fn(ctx, &r);
	}
	return rc;
}

void batch_recheck(struct verify_batch *b)
{
	const struct sectors s = whole(b);

	EACH_WORD(i, s)
		b->doubt[i] = b->bad[i] & mask(s, i);
	clear(b->bad, s);
	b->disputed = (struct verify_places){};
	b->rounds = 0;
	b->repaired = true;
}
