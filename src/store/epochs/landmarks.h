/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * landmarks.h - digests of the last few writes, which show whether the disks still have them.
 *
 * After a crash neither an mtime nor the guard's samples need show that a disk went back to a
 * snapshot while the state directory did not.  The landmarks go with the journal's slot, so they
 * cost no sync.
 *
 *	landmarks_touch() ─▶ write ─▶ sync ─▶ landmark_read() ─▶ the journal's label
 *
 * A write that goes past the journal first takes the landmarks that it overwrites out of the label.
 *
 * No locks.
 */
#ifndef REMUS_LANDMARKS_H
#define REMUS_LANDMARKS_H

#include "runs.h"
#include "store_file.h"

#define LANDMARKS 4u
#define LANDMARK_BYTES_MAX (UINT64_C(1) << 20)

struct landmark {
	uint64_t disk, offset;
	uint64_t bytes;	 /* 0: there is none */
	uint64_t digest; /* 0: not taken */
};

/* A row of numbers. */
struct landmarks {
	struct landmark at[LANDMARKS];
	uint64_t next;
};

/* In `next`: they hold whatever has gone past the journal since. */
constexpr uint64_t LANDMARKS_KEPT = UINT64_C(1) << 63;

[[nodiscard]] bool landmarks_exist(const struct landmarks *l);
[[nodiscard]] bool landmarks_overlap(const struct landmarks *l, const struct run *r);
/* Those of `from` replace the oldest. */
void landmarks_add(struct landmarks *l, const struct landmarks *from);
/* Drops those that this run overwrites. */
void landmarks_drop(struct landmarks *l, const struct run *r);
/* The same before a write, whose first `most` bytes then replace the oldest. */
void landmarks_touch(struct landmarks *l, const struct run *r, uint64_t most);
/* The digest of what is there now, which is never 0.  0 or -errno. */
int landmark_read(const struct landmark *m, const struct store_file *disk, uint64_t *digest);

#endif
