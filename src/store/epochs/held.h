/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * held.h - the writes of a guest that have not reached its disks yet, by epochs
 * (remus-safety(7), S9).
 *
 *	write, zero ─▶ open epoch ──seal(n)──▶ sealed ──commit(n)──▶ committed
 *	                   │                     │                       │
 *	                discard()             discard()         written to the disks
 *	                   ▼                     ▼                       ▼
 *	                 gone                  gone                   drop(n)
 *
 * - Reads see the newest write, whatever state its epoch is in.  drop() comes
 *   after the epoch was written to the disks, so that a byte that is not held any
 *   more is read there, and is the same.
 * - All disks are sealed by one call: there is one open epoch.
 * - A committed epoch was acknowledged.  discard() leaves it alone; it has to reach
 *   the disks.
 * - A trim reads as zeroes, so that both nodes' disks read alike.
 *
 * No locks: the caller lets nobody else in while it writes, seals, commits, drops or
 * discards; lookups may go on beside each other, and held_walk() of a sealed epoch
 * beside anything but its own drop() and discard().
 */
#ifndef REMUS_HELD_H
#define REMUS_HELD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "chunks.h"
#include "runs.h"

#define HELD_DISKS_MAX 32u
#define HELD_LAYERS_MAX 8192u /* epochs, and flushes in order, of 7 KiB each; then writes wait */
#define HELD_WRITE_MAX CHUNK_BYTES /* longer ones are cut by the caller */

struct held;

/* NULL: no memory.  1 <= disks <= HELD_DISKS_MAX. */
struct held *held_new(unsigned int disks, const struct chunks_config *room);
void held_free(struct held *h); /* drops everything; NULL is allowed */
/* Whoever reads the disks before an epoch is whole there needs the order that the guest's
 * flushes gave: an epoch has parts from now on, between which its runs have a RUN_BARRIER. */
void held_in_order(struct held *h);

/* Over whatever was there.  Ranges lie within the disk; bytes > 0 (and at most
 * HELD_WRITE_MAX for a write).  0; -EAGAIN: no room, wait for held_drop() or the
 * valve and ask again; -ENOMEM.  After an error some of the bytes may be the new
 * ones: the request was not answered, so either is right. */
int held_write(struct held *h, unsigned int disk, uint64_t offset,
	       const void *buf, size_t bytes);
int held_zero(struct held *h, unsigned int disk, uint64_t offset, uint64_t bytes,
	      bool trim);
/* The guest asked for durability: belongs to the open epoch.  0, or -ENOMEM in order. */
int held_flush(struct held *h);

/* The first bytes of this range, as many as are in one place: either copied to buf
 * (*here), or the disk has them.  Returns how many, or -errno (the spill file). */
int64_t held_read(const struct held *h, unsigned int disk, uint64_t offset,
		  void *buf, size_t bytes, bool *here);
/* The same as of the end of a sealed epoch: newer writes are not there. */
int64_t held_read_at(const struct held *h, uint64_t epoch, unsigned int disk,
		     uint64_t offset, void *buf, size_t bytes, bool *here);
/* Was anything written to this disk up to this epoch that is still held? */
bool held_any_at(const struct held *h, uint64_t epoch, unsigned int disk);
/* One comparison: is anything held of this disk at all? */
bool held_any(const struct held *h, unsigned int disk);
/* Are any of these bytes held? */
[[nodiscard]] bool held_overlaps(const struct held *h, unsigned int disk, uint64_t offset,
				 uint64_t bytes);
/* Has the open epoch written any of these bytes? */
bool held_open_overlaps(const struct held *h, unsigned int disk, uint64_t offset, uint64_t bytes);

struct held_epoch {
	uint64_t epoch;
	bool flushed;	/* the guest flushed in it */
	bool committed;
	uint64_t extents; /* of all disks */
	uint64_t bytes;	  /* of the room for data that they took */
};

/* The open epoch gets its number, which is above all before it.  0; -ENOMEM: it is
 * still open; -EINVAL: the number. */
int held_seal(struct held *h, uint64_t epoch, struct held_epoch *out);
/* All sealed epochs up to this one.  0; -ENOENT: that one was never sealed. */
int held_commit(struct held *h, uint64_t epoch);
/* False: there is none.  next: the oldest above `after`. */
bool held_next(const struct held *h, uint64_t after, struct held_epoch *out);

/* The open epoch alone.  0 or -ENOMEM: it is still there. */
int held_discard_open(struct held *h);

/* What an epoch wrote, disk by disk, as runs.h hands it out.  -ENOENT: no such
 * epoch is sealed. */
int held_walk(const struct held *h, uint64_t epoch, run_fn *fn, void *ctx);
/* The same for all above `after` up to `until`, which is sealed; the oldest first.
 * Without data only their ranges. */
int held_walk_many(const struct held *h, uint64_t after, uint64_t until, bool data,
		   run_fn *fn, void *ctx);

/* The same for all that is held, the open epoch too.  Nothing may write meanwhile. */
int held_walk_all(const struct held *h, run_fn *fn, void *ctx);

/* The oldest epoch above `after`, or NULL.  It stays as it is until it is given back,
 * also when it was dropped or discarded; held_walk_kept() may go on beside anything. */
struct layer;
const struct layer *held_keep(struct held *h, uint64_t after, struct held_epoch *out);
void held_give_back(struct held *h, const struct layer *l);
int held_walk_kept(const struct held *h, const struct layer *l, run_fn *fn, void *ctx);
/* All that is held of all epochs, the open one too, until fn returns other than 0. */
typedef int held_fn(void *ctx, unsigned int disk, const struct extent *e);
int held_each(const struct held *h, held_fn *fn, void *ctx);

/* Of the room for data, the bytes that were ever taken; and that count at a kept epoch's seal. */
uint64_t held_position(const struct held *h);
uint64_t held_layer_end(const struct layer *l);

/* The open epoch's writes since its last cut, or `all`.  They stay as they are until the cut is freed,
 * and may be walked beside anything.  Not with held_in_order().  0 or -ENOMEM. */
struct cut;
int held_cut(struct held *h, bool all, struct cut **out);
int held_walk_cut(const struct held *h, const struct cut *c, run_fn *fn, void *ctx);
void held_free_cut(struct held *h, struct cut *c);
/* As held_walk_kept(), of the writes after its last cut. */
int held_walk_uncut(const struct held *h, const struct layer *l, run_fn *fn, void *ctx);

/* Would held_discard() forget a write? */
bool held_uncommitted(const struct held *h);

/* Numbers begin anew above this one.  -EBUSY: a newer epoch is held. */
int held_restart(struct held *h, uint64_t epoch);

/* The oldest epoch, committed and written to the disks.  -EINVAL: it is not. */
int held_drop(struct held *h, uint64_t epoch);
/* All sealed epochs, whatever became of them. */
void held_forget(struct held *h);
/* All that was not committed.  The guest that wrote it must have ended.  Returns
 * the number of epochs with writes that went, the open one included; or -ENOMEM:
 * everything is still there. */
int held_discard(struct held *h);

uint64_t held_sealed_bytes(const struct held *h); /* written in all epochs but the open one */
void held_valve(struct held *h, bool open); /* chunks.h */
enum chunks_state held_state(const struct held *h);
struct chunks *held_room(struct held *h); /* to erase its spill file */
void held_use(const struct held *h, struct chunks_use *out);

#endif
