/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * snapshot.h - a disk as it was at one moment, copied while it is written to.
 *
 * It stands between a disk and all who write to it: what is about to be overwritten, and
 * was not copied yet, is copied first.  No error of the copy reaches a writer.
 *
 * The rest is read where it is, by snapshot_read_then().
 */
#ifndef REMUS_SNAPSHOT_H
#define REMUS_SNAPSHOT_H

#include <pthread.h>
#include <stdatomic.h>

#include "store_file.h"

#define SNAPSHOT_REGION_BYTES ((uint64_t)64 << 10)

struct snapshot {
	struct store_file disk;
	struct store_file checked; /* for the copy's reads; `disk` at first.  -EBADMSG: it is damaged */
	uint64_t bytes;
	/* How many from `at` on are zeroes that take no room; 0: not known. */
	uint64_t (*hole)(void *ctx, uint64_t at, uint64_t bytes);

	_Atomic bool taken; /* one is under way */
	_Atomic bool written; /* meanwhile; whoever copies may clear it */
	pthread_mutex_t lock;
	struct store_file out;
	uint64_t *done; /* a bit for each region */
	uint64_t at; /* all before it is copied */
	uint8_t *buf;
	int rc;
};

extern const struct store_file_ops snapshot_ops; /* ctx: struct snapshot */

void snapshot_init(struct snapshot *s, const struct store_file *disk, uint64_t bytes,
		   uint64_t (*hole)(void *ctx, uint64_t at, uint64_t bytes));

/* `out` is as long, and reads as zeroes.  Nobody writes to the disk during this call.
 * 0, -EBUSY or -ENOMEM. */
int snapshot_begin(struct snapshot *s, const struct store_file *out);
/* As it was at the beginning.  0; -ESTALE: it has ended, or passed `at`; -errno of the disk or of `out`. */
int snapshot_read_then(struct snapshot *s, uint64_t at, void *buf, size_t bytes);
/* How many from `at` on are known to have been zeroes. */
uint64_t snapshot_hole_then(struct snapshot *s, uint64_t at, uint64_t bytes);
/* Nothing before `at` is read again, so `out` gives that space back.  0, or why a copy has failed. */
int snapshot_pass(struct snapshot *s, uint64_t at);
void snapshot_end(struct snapshot *s); /* at any time after begin() */

#endif
