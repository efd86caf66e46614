/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * changes.h - where this disk may differ from the other node's: one bit a region,
 * and a copy of the bits on stable storage, which never has fewer of them.
 *
 *	changes_mark() ─▶ changes_store() ─▶ write to the disk
 *	changes_cut(n) ─▶ the other node has epoch n on its disk ─▶ changes_confirmed(n)
 *
 * What two disks may differ in after any failure is what either node's map says.
 *
 * The file: sectors of CHANGES_SECTOR bytes, little-endian,
 *
 *	magic 4 | number of the sector 4 | log2 of a region's bytes 4 | 0 4 |
 *	488 bytes of bits, the lowest region first | XXH3-64 of all before 8
 *
 * A sector whose checksum is wrong (torn, never written, or of another region size)
 * says that all its regions may differ.  So an empty file is a disk that was never
 * copied.
 *
 * No locks.
 */
#ifndef REMUS_CHANGES_H
#define REMUS_CHANGES_H

#include <stdbool.h>
#include <stdint.h>

#include "store_file.h"

#define CHANGES_SECTOR 512u
#define CHANGES_REGION_MIN UINT64_C(4096)

struct changes;

/* The file's bytes for such a disk. */
uint64_t changes_file_bytes(uint64_t disk_bytes, uint64_t region_bytes);

/* Reads the file.  region_bytes: a power of two, CHANGES_REGION_MIN or more.
 * 0, -ENOMEM, or -errno of the file. */
int changes_open(struct changes **out, const struct store_file *f,
		 uint64_t disk_bytes, uint64_t region_bytes);
/* The file has room for this size.  The new part is marked, as by changes_mark().  0 or -ENOMEM. */
int changes_grow(struct changes *c, uint64_t disk_bytes);
void changes_close(struct changes *c); /* writes nothing; NULL is allowed */

/* Before a write.  True: not before changes_store() has returned 0. */
bool changes_mark(struct changes *c, uint64_t offset, uint64_t bytes);
/* The same with all marks of another map of this disk. */
void changes_add(struct changes *c, const struct changes *from);
/* 0: all marks are on stable storage.  -errno: none of the writes that needed it
 * may be made; it can be tried again. */
int changes_store(struct changes *c);

/* All marks until here are of writes up to this epoch.  False: an earlier cut was
 * not confirmed yet, and stays. */
bool changes_cut(struct changes *c, uint64_t epoch);
/* The other node has everything up to this epoch on stable storage: marks before the
 * cut go, unless the cut is newer. */
void changes_confirmed(struct changes *c, uint64_t epoch);
/* The same, whatever cut there was: all marks until here are before this one. */
void changes_recut(struct changes *c, uint64_t epoch);
/* The disks are equal, both on stable storage: no marks, no cut. */
void changes_clear(struct changes *c);
/* The other disk has these bytes, both on stable storage.  Regions that lie in them as a
 * whole have no marks. */
void changes_forget(struct changes *c, uint64_t offset, uint64_t bytes);
/* Gone marks leave the file too.  Seldom: each region has to be marked there again
 * before its next write. */
int changes_tidy(struct changes *c);

/* Whether the region of this byte may differ. */
[[nodiscard]] bool changes_has(const struct changes *c, uint64_t offset);
/* The first regions in a row that begin at or above `from` and may differ, in bytes.
 * False: none. */
bool changes_next(const struct changes *c, uint64_t from, uint64_t *offset,
		  uint64_t *bytes);
/* How many of these bytes, which begin a region, come before the first mark since the cut. */
uint64_t changes_before_recent(const struct changes *c, uint64_t offset, uint64_t bytes);
uint64_t changes_regions(const struct changes *c); /* how many may differ */

#endif
