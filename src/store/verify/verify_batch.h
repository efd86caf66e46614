/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verify_batch.h - the primary's comparison of one range of a disk, while the guest writes.
 *
 * In a round both nodes read their disks at some time after these have the same epoch.
 * `written` has the sectors of all epochs since.  Those sectors are replaced on both nodes, and
 * need no comparison; all others are as they were at that epoch.  So, for a unit:
 *
 *	equal digests			it is equal
 *	unequal, nothing was written	it differs: `bad`
 *	unequal, a part was written	its other sectors stay in `doubt`, for smaller units
 *
 * Units shrink from 64 KiB to 4 KiB to a sector, so a guest cannot keep a range in doubt.
 *
 * A bad sector that the backup can read is disputed (verify_state.h), and is repaired only if the
 * primary's disks are `named`.
 *
 * Pure, no locks.
 */
#ifndef REMUS_VERIFY_BATCH_H
#define REMUS_VERIFY_BATCH_H

#include "runs.h"
#include "verify_msg.h"

#define VERIFY_MAP_WORDS ((VERIFY_SPAN_MAX >> VERIFY_SECTOR_LOG2) / 64)

struct verify_batch {
	unsigned int disk;
	uint64_t offset, bytes;
	unsigned int rounds;
	bool repaired; /* this is the comparison after a repair */
	bool named;
	uint64_t unreadable;	     /* bytes, on the primary, */
	struct verify_places unread; /* in these places */
	struct verify_places disputed;
	uint64_t doubt[VERIFY_MAP_WORDS], bad[VERIFY_MAP_WORDS], written[VERIFY_MAP_WORDS];
};

enum evidence {
	EVIDENCE_SAYS_NOTHING,
	EVIDENCE_SAYS_MEND,	  /* the primary's unit, from the backup */
	EVIDENCE_SAYS_NEITHER,	  /* both are damaged */
	EVIDENCE_SAYS_BOTH_ALIKE, /* a resync has copied the damage */
};
/* What the primary's hash, `expected`, says of a unit's digests.  It equals `ours` if there is none. */
[[nodiscard]] enum evidence batch_weigh(uint64_t ours, uint64_t expected, uint64_t theirs);

/* Whole sectors, at most VERIFY_SPAN_MAX.  All of it is in doubt. */
void batch_begin(struct verify_batch *b, unsigned int disk, uint64_t offset, uint64_t bytes,
		 bool named);
/* The next round, but for its id and epoch; forgets `written`.  False: no doubt is left. */
bool batch_ask(struct verify_batch *b, struct verify_ask *out);
/* Any range of any disk. */
void batch_written(struct verify_batch *b, unsigned int disk, uint64_t offset, uint64_t bytes);
void batch_judge(struct verify_batch *b, const struct verify_ask *a, const uint64_t *ours,
		 const uint64_t *theirs);
uint64_t batch_bad_bytes(const struct verify_batch *b);
/* The offset of the first bad sector on the disk; there is one. */
uint64_t batch_first_bad(const struct verify_batch *b);

/* The first unit of 64 KiB with a sector to repair, at or after *at (from `offset`).  Returns its
 * bytes; 0: there is none. */
size_t batch_next_repair(const struct verify_batch *b, uint64_t *at);
/* The writes that repair such a unit from `data`: those sectors, unless they were written.  Zeroes
 * come as EXTENT_TRIM.  0, or what fn returned. */
int batch_repair(const struct verify_batch *b, uint64_t at, const uint8_t *data, size_t bytes,
		 run_fn *fn, void *ctx);
/* After the repair: what was bad is in doubt again. */
void batch_recheck(struct verify_batch *b);

#endif
