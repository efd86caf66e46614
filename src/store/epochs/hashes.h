/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hashes.h - a hash of each unit of this node's disks, valid until the store writes to its region.
 * A unit that no longer has its hash is damaged here, whatever the other node has.
 *
 * Whoever reads whole units anyway records them: a resync, and verification.  A map (changes.h) has
 * the regions without a valid hash.  As with formers.h, no write waits for it: what its file lacks
 * is in the disk's own map, hashes_store() comes before a mark leaves that one, and hashes_open()
 * adds them.
 *
 * The file: a block with a digest of the sizes; each disk's map; and, sparse, 8 bytes for each unit.
 * Each part begins at a block.  Little-endian.
 *
 * Thread-safe.  With NULL nothing is recorded.  0 or -errno.
 */
#ifndef REMUS_HASHES_H
#define REMUS_HASHES_H

#include "changes.h"
#include "held.h"
#include "writeback.h"

constexpr uint64_t HASH_UNIT_MAX = UINT64_C(64) << 10;
constexpr uint64_t HASHES_FILE_BYTES_MIN = 4096;
constexpr size_t HASH_WATCH_PARTS = 8192;

/* What a reader has for a unit that it could not read.  Zeroes have the hash 0. */
constexpr uint64_t HASH_UNREADABLE = UINT64_MAX;
[[nodiscard]] uint64_t hash_of(const uint8_t *data, size_t bytes);

struct hashes_config {
	struct store_file file; /* a write behind its end makes it longer */
	uint64_t region_bytes;	/* a unit is as large, up to HASH_UNIT_MAX */
	uint64_t disk_bytes[HELD_DISKS_MAX];
	const struct writeback *writeback[HELD_DISKS_MAX]; /* may be NULL */
};

struct hashes;

/* own: the disks' own maps, just opened.  Hashes of disks of other sizes are void. */
[[nodiscard]] int hashes_open(struct hashes **out, const struct hashes_config *c,
			      struct changes *const *own);
void hashes_close(struct hashes *h); /* writes nothing */
/* All hashes are void, durably. */
[[nodiscard]] int hashes_void(struct hashes *h);
/* The same, for a disk that is to have another size, or to be another one. */
[[nodiscard]] int hashes_resize(struct hashes *h, unsigned int disk, uint64_t bytes);

/* Before a write, and again after it: a reader may have come in between. */
void hashes_mark(struct hashes *h, unsigned int disk, uint64_t offset, uint64_t bytes);
/* No write is under way. */
[[nodiscard]] int hashes_store(struct hashes *h);

/* A reader begins one before it reads, and so learns which parts were written meanwhile. */
struct hash_watch {
	struct hash_watch *next;
	unsigned int disk;
	uint64_t offset, bytes, part_bytes;
	uint64_t written[HASH_WATCH_PARTS / 64];
};
void hashes_watch(struct hashes *h, struct hash_watch *w, unsigned int disk, uint64_t offset,
		  uint64_t bytes);
void hashes_unwatch(struct hashes *h, struct hash_watch *w);
[[nodiscard]] bool hashes_saw_write(struct hashes *h, const struct hash_watch *w);

/* Whole units, or up to the disk's end; any other rest is ignored. */
struct hash_row {
	const struct hash_watch *watch; /* NULL: nobody else writes */
	unsigned int disk;
	uint64_t offset, bytes;
	bool records_nothing; /* the reader may be within a write */
};

/* `found` has the hash of each unit as it was read.  `expected` gets the valid one, or else the same,
 * which is then recorded.  A file that fails gives no evidence. */
void hashes_check(struct hashes *h, const struct hash_row *row, const uint64_t *found,
		  uint64_t *expected);
/* The same from the data, or from zeroes if that is NULL.  Returns the bytes before the first damaged
 * unit. */
uint64_t hashes_check_data(struct hashes *h, const struct hash_row *row, const uint8_t *data);
/* The file has failed in the last check. */
[[nodiscard]] bool hashes_fail(const struct hashes *h);
/* False: the unit at this offset has no valid hash. */
[[nodiscard]] bool hashes_get(struct hashes *h, unsigned int disk, uint64_t offset, uint64_t *hash);

/* Collects the runs of a resync into regions, after they were written.  Zeroes at first. */
struct hash_follower {
	unsigned int disk;
	uint64_t next;	 /* the offset that continues `region`; 0: none does */
	uint8_t *region; /* for free() */
};
void hashes_follow(struct hashes *h, struct hash_follower *f, const struct run *r);

#endif
