/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * undo.h - the blocks that a resync has replaced, so that the older disks can come back (S17).
 *
 *	undo_begin() ─▶ undo_write() ... undo_flush() ─▶ undo_end()
 *	                     └─ the source dies ─▶ undo_write_back() ─▶ undo_end()
 *
 * The blocks that a write changes are saved before it, unless their whole unit has been.  That write
 * waits in a queue until the log is synced, so one sync covers some megabytes.
 *
 * The file is a row of batches.  Each is synced before the next begins, so only the last can be
 * torn.  A batch is a head of one block, then its data, padded to a block.  Little-endian:
 *
 *	head	chain 8 | magic 8 | pair ids 2 * 8 | entries 8 | data bytes 8 | sum of the data 8 |
 *		summary (lineage.h) | (disk 4 | 1: zeroes, without data 4 | offset 8 | bytes 8)...
 *
 * The chain is XXH3-64 of the rest of the block, seeded with the previous head's chain.  Pair ids
 * are random, so no head of an earlier log continues this one.
 *
 * 0 or -errno.  No locks.
 */
#ifndef REMUS_UNDO_H
#define REMUS_UNDO_H

#include "held.h"
#include "lineage.h"
#include "todo.h"

constexpr uint64_t UNDO_BLOCK = 4096;
constexpr uint64_t UNDO_UNIT_MAX = UINT64_C(64) << 10;

/* None is NULL.  They get undo_config.ctx. */
struct undo_ops {
	int (*read)(void *ctx, unsigned int disk, uint64_t at, void *buf, size_t bytes);
	/* As disk_file_hole(). */
	uint64_t (*hole)(void *ctx, unsigned int disk, uint64_t at, uint64_t bytes);
	/* Before the file is written up to this size.  An error gives the log up. */
	int (*reserve)(void *ctx, uint64_t file_bytes);
	/* The log has ended for this cause, and the resync goes on without it. */
	void (*given_up)(void *ctx, int rc);
};

struct undo_config {
	const struct undo_ops *ops;
	void *ctx;
	struct store_file file; /* a write behind its end makes it longer */
	uint64_t file_bytes;
	uint64_t unit_bytes; /* a power of two, at most UNDO_UNIT_MAX */
};

struct undo;

/* Finds the log that the last store has left. */
[[nodiscard]] int undo_open(struct undo **out, const struct undo_config *c);
void undo_close(struct undo *u); /* writes nothing; NULL is allowed */

/* The disks as they were before the resync; NULL: there is no log. */
[[nodiscard]] const struct disk_summary *undo_older(const struct undo *u);
/* Whether the log belongs to the copy with this id. */
[[nodiscard]] bool undo_is_of(const struct undo *u, uint64_t pair_id);
/* The file's bytes that the log needs; 0 without one. */
[[nodiscard]] uint64_t undo_bytes(const struct undo *u);

struct undo_copy {
	uint64_t previous_id, id; /* of the pair */
	uint64_t disk_bytes[HELD_DISKS_MAX];
};

/* Before the pair notes a new copy.  `older` begins a log; NULL continues the present one.  An error
 * means that the log could not even be given up. */
[[nodiscard]] int undo_begin(struct undo *u, const struct undo_copy *copy,
			     const struct disk_summary *older);
/* Hands the run to write(), now or later, in order.  Data are in one piece, and are copied. */
[[nodiscard]] int undo_write(struct undo *u, const struct run *r, run_fn *write, void *ctx);
[[nodiscard]] int undo_flush(struct undo *u, run_fn *write, void *ctx);
/* What was saved, a block's oldest data last; without `data` only its ranges.  Queued runs are dropped.
 * -EBADMSG: the log is damaged, and write() has got wrong data. */
[[nodiscard]] int undo_write_back(struct undo *u, bool data, run_fn *write, void *ctx);
/* Durably.  Nothing without a log. */
[[nodiscard]] int undo_end(struct undo *u);
/* There is no log, and the file has become one block long. */
void undo_note_cut(struct undo *u);

#endif
