/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sender_batch.h - one thread's share of a slice: pages read, compared, hashed, encoded and
 * packed into frames.  Each page is read from memory once.
 */
#ifndef REMUS_SENDER_BATCH_H
#define REMUS_SENDER_BATCH_H

#include "block_table.h"
#include "digest.h"
#include "page_history.h"
#include "record_frame.h"
#include "thread_pool.h"

struct sender_page {
	gfn_t gfn;
	const uint8_t *content;
	uint64_t hash; /* digest_hash() of what was sent */
	bool is_block; /* it has got no record: the backup's disks have it, at `place` */
	uint64_t place;
};

/* What the batches of a slice have in common. */
struct batch_orders {
	struct page_history *history; /* NULL: pages go whole */
	bool changing;		      /* the guest may write them meanwhile */
	bool columns;		      /* RECORDS_PLAIN may give way to them */
	struct record_how how;
	unsigned int blocks_max; /* pages that may be found in this table */
	struct block_table *blocks;
	uint64_t blocks_secret, blocks_epoch;
};

struct sender_batch {
	struct pool_task task; /* first */
	const struct batch_orders *orders;
	struct sender_page *pages; /* ascending, at least one */
	unsigned int count;
	unsigned int blocks_left;
	uint8_t *out; /* as for record_frames_begin() */
	struct record_frames frames;
	_Alignas(64) uint8_t copies[PAGE_LOOK_AHEAD][REMUS_PAGE_SIZE];
};

/* The task's run(): afterwards `frames` are to be pushed. */
void sender_batch_run(struct pool_task *t);

#endif
