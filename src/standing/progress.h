/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * progress.h - how far a node's disks have followed the epochs of a pair (S15).  Pure.
 *
 * A host that returns from a snapshot has the same pair id and the same lineage as before, and
 * only the other node can tell that it has lost writes.  So each node records two epochs:
 *
 *	has	is durable on its own disks; recorded before the other node is told
 *	heard	is durable on the other node's; recorded before a mark leaves a map's file
 *
 * No crash makes one node's `has` lower than the other's `heard`.  A rollback does.
 *
 * Epochs are numbered anew only after the lineage has advanced, so its count and an epoch order
 * all states that descend from each other.
 */
#ifndef REMUS_PROGRESS_H
#define REMUS_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

/* Of struct lineage. */
struct disk_line {
	uint64_t family, count;
};

struct disk_progress {
	uint64_t pair;	       /* the id of the newest complete copy; 0: none */
	struct disk_line line; /* during that copy */
	uint64_t has, heard;
	/* The lineage's count when the disks were found to lack their own last writes; else 0. */
	uint64_t lost;
};

#define PROGRESS_NUMBERS 6u
#define PROGRESS_BYTES (PROGRESS_NUMBERS * sizeof(uint64_t))

/* Whether the other node has all that our maps no longer mark. */
bool progress_proves(const struct disk_progress *theirs, const struct disk_progress *ours);
/* Whether `a` lacks writes that `b` and its partner both had.  a's lineage includes b's. */
bool progress_is_behind(const struct disk_progress *a, const struct disk_progress *b);

/* The members in their order, little-endian.  Any bytes are valid. */
void progress_put(uint8_t out[PROGRESS_BYTES], const struct disk_progress *p);
struct disk_progress progress_get(const uint8_t in[PROGRESS_BYTES]);

#endif
