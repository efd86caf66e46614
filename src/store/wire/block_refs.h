/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * block_refs.h - pages that the backup reads from its own disks: BLOCKS in remus-protocol(7).
 *
 *	primary ──BLOCKS──▶ the backup's store ──FILLED ...──▶ its remusd stages the pages
 *	        ◀─BLOCKS_READ──┘
 *
 * Pure.  All numbers are little-endian.
 */
#ifndef REMUS_BLOCK_REFS_H
#define REMUS_BLOCK_REFS_H

#include <stddef.h>
#include <stdint.h>

#include "store_frames.h"

#define BLOCK_PAGE_BYTES 4096u
#define BLOCK_REFS_MAX 1024u /* in a BLOCKS */

/* A place is a disk's number and, below it, an offset in bytes. */
#define BLOCK_OFFSET_BITS 56

static inline uint64_t block_place(unsigned int disk, uint64_t offset)
{
	return (uint64_t)disk << BLOCK_OFFSET_BITS | offset;
}

static inline unsigned int block_place_disk(uint64_t place)
{
	return (unsigned int)(place >> BLOCK_OFFSET_BITS);
}

static inline uint64_t block_place_offset(uint64_t place)
{
	return place & ((UINT64_C(1) << BLOCK_OFFSET_BITS) - 1);
}

/* ---- BLOCKS: an epoch of the disks, and references to them as they were at its end ---- */

struct block_ref {
	uint64_t gfn, place;
	uint64_t hash; /* XXH3-64 of the content */
};

#define BLOCK_REFS_BYTES(n) (sizeof(uint64_t) + (size_t)(n) * 3 * sizeof(uint64_t))

void block_refs_put_epoch(uint8_t *payload, uint64_t epoch);
void block_refs_put(uint8_t *payload, size_t i, const struct block_ref *ref);
/* Of any bytes.  Returns the number of references, whose gfns ascend; -EBADMSG. */
int block_refs_get(const uint8_t *payload, size_t bytes, uint64_t *epoch,
		   struct block_ref refs[BLOCK_REFS_MAX]);

/* ---- FILLED: for each page its gfn and its content ---- */

#define BLOCK_FILLED_BYTES (sizeof(uint64_t) + BLOCK_PAGE_BYTES)
#define BLOCK_FILLED_MAX ((STORE_FRAME_MAX - STORE_FRAME_HEADER_BYTES) / BLOCK_FILLED_BYTES)

void block_filled_put(uint8_t *payload, size_t i, uint64_t gfn, const uint8_t *content);
/* Returns the content. */
const uint8_t *block_filled_get(const uint8_t *payload, size_t i, uint64_t *gfn);

/* ---- BLOCKS_READ: the answer to one BLOCKS ---- */

struct blocks_read {
	uint64_t blocks;
	uint64_t ns; /* that the disks took */
};

#define BLOCKS_READ_BYTES (2 * sizeof(uint64_t))

void blocks_read_put(uint8_t payload[BLOCKS_READ_BYTES], const struct blocks_read *r);
struct blocks_read blocks_read_get(const uint8_t payload[BLOCKS_READ_BYTES]);

#endif
