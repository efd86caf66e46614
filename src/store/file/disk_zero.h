/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_zero.h - zeroing a range of a file or block device, so that thin storage stays thin.
 *
 * A trimmed range reads as zeroes on both nodes, because their disks are compared.  The
 * cheapest method that the disk has is used:
 *
 *	1. Punch a hole.  A block device does so only if it guarantees zeroes.
 *	2. Discard, where that is known to be stable; then as 3.
 *	3. Read the range, and write zeroes over the blocks that have anything else.
 *
 * None of them allocates a block that was free.  3 takes as long as reading does, so callers
 * that others wait for pass at most a slice at a time.
 */
#ifndef REMUS_DISK_ZERO_H
#define REMUS_DISK_ZERO_H

#include "disk_file.h"
#include "util.h"

#define DISK_ZERO_BLOCK 4096u
#define DISK_ZERO_SLICE (UINT64_C(16) << 20)

/* The bytes of a range's first slice.  Slices end at multiples of their size: a thin pool
 * unmaps whole chunks only. */
static inline uint64_t disk_zero_slice(uint64_t at, uint64_t bytes)
{
	uint64_t most = DISK_ZERO_SLICE - at % DISK_ZERO_SLICE;

	return bytes < most ? bytes : most;
}

static inline bool all_zeroes(const uint8_t *p, size_t bytes)
{
	return bytes == 0 || is_all_zero(p, bytes);
}

/* As store_file_ops.zero.  With O_DIRECT the range consists of whole DISK_ZERO_BLOCKs. */
int disk_zero(struct disk_file *f, uint64_t at, uint64_t bytes, bool keep_room);

/* Does a discarded block of this device always read the same?  A drive may return zeroes now
 * and the old data later.  `dir` is the device's directory in sysfs. */
bool disk_discard_is_stable(const char *dir);

#endif
