/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verify_places.h - a small set of ranges on the disks, as places (block_refs.h).
 *
 * A set that has no room for another range joins the two that are closest.  It may therefore
 * cover more than was added, but never less.  Pure.
 */
#ifndef REMUS_VERIFY_PLACES_H
#define REMUS_VERIFY_PLACES_H

#include "block_refs.h"
#include "held.h"

constexpr size_t PLACES_MAX = 7;
constexpr uint64_t PLACES_END = (uint64_t)HELD_DISKS_MAX << BLOCK_OFFSET_BITS;

struct place_range {
	uint64_t from, to; /* `to` is not included */
};

/* The ranges ascend and do not touch; the unused ones come last, and are zeroes. */
struct verify_places {
	struct place_range range[PLACES_MAX];
};

static inline struct place_range place_range(unsigned int disk, uint64_t offset, uint64_t bytes)
{
	return (struct place_range){ block_place(disk, offset), block_place(disk, offset) + bytes };
}

[[nodiscard]] size_t places_count(const struct verify_places *p);
[[nodiscard]] uint64_t places_bytes(const struct verify_places *p);
[[nodiscard]] bool places_overlap(const struct verify_places *p, struct place_range r);
/* For a set that was read from outside.  The other functions take only valid ones. */
[[nodiscard]] bool places_are_valid(const struct verify_places *p);

void places_add(struct verify_places *p, struct place_range r);
void places_add_all(struct verify_places *p, const struct verify_places *more);
void places_remove(struct verify_places *p, struct place_range r);

#endif
