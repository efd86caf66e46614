/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * chunks.h - the room for held writes: memory up to a bound, then a spill file up
 * to a bound, then none, so that the guest has to wait.
 *
 *	OPEN ──memory is used up──▶ SPILL ──that too──▶ WAIT
 *	  ◀────── chunks given back ──────┴──────────────┘
 *	any ──valve opened──▶ never WAIT: memory beyond the bound
 *
 * The valve is opened before a guest is stopped: `stop` waits for all requests in
 * flight, and would wait for ever for one that waits for the epoch's end.
 *
 * No locks.
 */
#ifndef REMUS_CHUNKS_H
#define REMUS_CHUNKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store_file.h"

#define CHUNK_BYTES ((size_t)1 << 20)

struct chunk {
	struct chunk *next; /* the owner's */
	uint8_t *memory;    /* NULL: in the spill file */
	uint64_t at;	    /* there */
	size_t used;	    /* the owner's */
};

enum chunks_state { CHUNKS_OPEN, CHUNKS_SPILL, CHUNKS_WAIT };
const char *chunks_state_to_str(enum chunks_state s);

struct chunks_config {
	uint64_t memory_bytes; /* at least two chunks */
	uint64_t spill_bytes;  /* 0: no spill file */
	struct store_file spill;
	uint64_t stale_bytes; /* that an earlier user has left in it */
};

struct chunks;

struct chunks *chunks_new(const struct chunks_config *c); /* NULL: no memory */
void chunks_free(struct chunks *p); /* after all chunks were given back */

/* Where a chunk would come from at this moment. */
enum chunks_state chunks_state(const struct chunks *p);
/* NULL: CHUNKS_WAIT, or the system has no memory. */
struct chunk *chunks_take(struct chunks *p);
void chunks_give(struct chunks *p, struct chunk *c);
/* A free chunk of the spill file that was not erased since its use.  NULL: none, or the file is in use. */
[[nodiscard]] struct chunk *chunks_take_stale(struct chunks *p);
void chunks_give_erased(struct chunks *p, struct chunk *c);
/* Other memory that belongs to held writes, added to the bill or taken off it. */
void chunks_charge(struct chunks *p, int64_t bytes);
void chunks_valve(struct chunks *p, bool open);

/* Into and out of a chunk, wherever it is.  After an error of write() the spill
 * file gives no more chunks until there was room in memory again; the caller takes
 * another one. */
int chunks_write(struct chunks *p, const struct chunk *c, size_t offset,
		 const void *buf, size_t bytes);
int chunks_read_spilled(const struct chunks *p, uint64_t at, void *buf,
			size_t bytes);

struct chunks_use {
	uint64_t memory_bytes, spill_bytes;
	bool valve, spill_failed;
};
void chunks_use(const struct chunks *p, struct chunks_use *out);

#endif
