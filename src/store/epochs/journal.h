/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * journal.h - epochs of disk writes, whole and durable before any of them touches a
 * disk.  So a disk is exactly one epoch after any failure (S2):
 *
 *	begin, add ..., end ─▶ journal_sync() ─▶ journal_walk(): write to the disks
 *	        ▲                                        │
 *	        └──── room again ◀── journal_release() ◀─ sync the disks
 *
 * After a failure journal_open() finds the longest row of whole epochs; writing them
 * again, from the first one to any of them, makes the disks that epoch, whatever they had
 * of it before.
 * It syncs them first: a store that died without the host left them in the page cache.
 *
 * The file, little-endian: two slots, written by turns, then a ring of frames, each at
 * the start of a block of JOURNAL_BLOCK bytes.  The slot with the higher count says where
 * the first frame is:
 *
 *	slot	magic 8 | count 8 | ring bytes 8 | position 8 | chain 8 | epoch 8 | sum 8
 *	frame	epoch 8 | flags 8 | body bytes 8 | sum of the body 8 | chain 8 | body
 *	body	(kind 4 | disk 4 | offset 8 | bytes 8 | data, kind 0 only)...
 *
 * A slot is followed by its label (slot_label.h).
 *
 * Kinds are those of enum extent_kind.  A chain is XXH3-64 of the chain before it and
 * the frame's first 32 bytes; so frames of an earlier lap, or of what came after a
 * lost one, are never taken for the next one.  The slot's is random at first.
 *
 * No locks.
 */
#ifndef REMUS_JOURNAL_H
#define REMUS_JOURNAL_H

#include <errno.h>
#include <stdbool.h>
#include <stdint.h>

#include "landmarks.h"
#include "progress.h"
#include "runs.h"
#include "store_file.h"

/* What a disk may write as one, and so may spoil as one when it loses power. */
#define JOURNAL_BLOCK 4096u
#define JOURNAL_BYTES_MIN (UINT64_C(64) << 10)
/* No file returns it, unlike -ENOSPC. */
#define JOURNAL_FULL (-ENOBUFS)

struct journal;

/* What its user knows of the disks.  It is stored with each slot, so with each release. */
struct journal_label {
	struct disk_progress progress;
	struct landmarks landmarks;
};

/* A file of zeroes becomes an empty journal; `seed` is random, and used for that
 * only.  0; -ENOMEM; -errno of the file; -EUCLEAN: neither slot is whole, so nobody
 * knows what the disks lack.  `bytes`: the file's, at least JOURNAL_BYTES_MIN. */
int journal_open(struct journal **out, const struct store_file *f, uint64_t bytes,
		 uint64_t seed);
void journal_close(struct journal *j); /* writes nothing; NULL is allowed */

/* The file has grown to `bytes`.  The journal is empty (else -EBUSY).  Other errors last, as those
 * of journal_sync() do. */
int journal_grow(struct journal *j, uint64_t bytes);

/* One epoch, above all before it (else -EINVAL).  Between begin and end nothing else is called.
 * JOURNAL_FULL: the ring has no room for it: release first, or the epoch is larger than
 * the ring; -errno of the file.  After an error the epoch is gone and begin() starts
 * another. */
int journal_begin(struct journal *j, uint64_t epoch, bool flushed);
int journal_add(struct journal *j, const struct run *r);
int journal_end(struct journal *j);

/* 0: all epochs until here outlive a loss of power.  An error lasts until journal_mend() has
 * succeeded: the system may have dropped the pages, and does not say so again (fsync(2)). */
int journal_sync(struct journal *j);

/* After such an error, `write` adds the epochs above `after` and up to `until` once more, and they are
 * synced.  0, also where there was no error; else -errno, and the error lasts. */
typedef int journal_write_fn(void *ctx, uint64_t after, uint64_t until);
int journal_mend(struct journal *j, journal_write_fn *write, void *ctx);

/* The durable epochs up to this one that were not released, in their order.  Bytes that
 * changed since they were written: -EBADMSG, before any run of their epoch is handed
 * out.  fn NULL: the caller has the writes elsewhere, and they are not read. */
int journal_walk(struct journal *j, uint64_t until, run_fn *fn, void *ctx);

/* After the disks were synced: what journal_walk() handed out last is not needed. */
int journal_release(struct journal *j);

/* Whatever was not released is gone, durably, and the next epoch is above this one. */
int journal_forget(struct journal *j, uint64_t epoch);

/* The next epoch may be any above this one: the disks were copied from another node.
 * The journal is empty (else -EBUSY). */
int journal_restart(struct journal *j, uint64_t epoch);

/* ---- erasing what was released ---- */

/* What was released before the previous call becomes stale.  It may write a slot. */
[[nodiscard]] int journal_age(struct journal *j);
struct journal_range {
	uint64_t at, bytes; /* in the file */
};
/* The oldest stale bytes, up to `most`; none: all are erased.  After the open that is the whole ring. */
[[nodiscard]] struct journal_range journal_stale(struct journal *j, uint64_t most);
void journal_note_erased(struct journal *j, uint64_t bytes);
/* Makes the erasing durable.  *unused is the ring if the journal is empty. */
[[nodiscard]] int journal_sync_erased(struct journal *j, struct journal_range *unused);

/* As it was found or set; NULL: version 0.4.0 wrote the last slot. */
const struct journal_label *journal_label(const struct journal *j);
void journal_set_label(struct journal *j, const struct journal_label *l);
bool journal_label_is_stored(const struct journal *j);
/* Durably and now, unless it is. */
int journal_store_label(struct journal *j);

uint64_t journal_released(const struct journal *j); /* the newest one that was */
uint64_t journal_epoch(const struct journal *j);   /* the newest whole one, or 0 */
uint64_t journal_durable(const struct journal *j); /* the newest durable one */
bool journal_empty(const struct journal *j);	   /* all was released */
uint64_t journal_room(const struct journal *j);	   /* bytes of the ring */

#endif
