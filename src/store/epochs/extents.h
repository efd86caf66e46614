/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * extents.h - what was written to one disk, as ranges that never overlap: the
 * newest write wins, a trim of a terabyte is one entry.
 *
 * The order is kept by tsearch(3), a red-black tree in glibc, with "overlaps"
 * for "is equal": ranges that do not overlap have an order, and looking for a
 * range finds one that it touches.  Entries come from slabs.
 *
 * Pure, no locks: tfind(3) changes nothing, so that any number of threads may
 * read while nobody writes.
 */
#ifndef REMUS_EXTENTS_H
#define REMUS_EXTENTS_H

#include <stddef.h>
#include <stdint.h>

enum extent_kind {
	EXTENT_DATA,	/* `data` points at the bytes */
	EXTENT_SPILLED, /* the bytes are in the spill file, from `at` on */
	EXTENT_ZERO,	/* zeroes that keep their room on the disk */
	EXTENT_TRIM,	/* zeroes that need no room */
};

struct extent {
	uint64_t offset, bytes; /* on the disk; bytes > 0, no overflow */
	enum extent_kind kind;
	union {
		uint8_t *data; /* the owner's */
		uint64_t at;
	};
};

/* Memory that an entry costs, tree and slab, rounded up. */
#define EXTENT_COST 96u

struct extents;

struct extents *extents_new(void); /* NULL: no memory */
void extents_free(struct extents *x); /* NULL is allowed */

/* Put *e over whatever was there.  0; -ENOMEM: nothing has changed. */
int extents_put(struct extents *x, const struct extent *e);

/* The lowest that touches these bytes, or NULL; valid until the next put. */
const struct extent *extents_first(const struct extents *x, uint64_t offset,
				   uint64_t bytes);

size_t extents_count(const struct extents *x);

/* All of them, by offset, until fn returns other than 0, which is returned.
 * fn must not call extents_put(). */
typedef int extents_fn(void *ctx, const struct extent *e);
int extents_walk(const struct extents *x, extents_fn *fn, void *ctx);

#endif
