/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sender_priv.h - what the parts of sender.c share; nobody else includes it.
 *
 *   sender.c        its life, and its part of the loop
 *   sender_pages.c  slices of pages, and the threads
 *   sender_empty.c  ranges of empty pages
 *   sender_disks.c  the guest's disks
 *   sender_blocks.c pages that the backup's disks have
 *   sender_end.c    device state, output and END
 */
#ifndef REMUS_SENDER_PRIV_H
#define REMUS_SENDER_PRIV_H

#include "block_credit.h"
#include "digest.h"
#include "loop.h"
#include "pace.h"
#include "page_history.h"
#include "page_range.h"
#include "page_record.h"
#include "page_view.h"
#include "record_frame.h"
#include "sender.h"
#include "sender_batch.h"
#include "thread_pool.h"
#include "wire.h"

enum job { JOB_NONE = 0, JOB_LIVE, JOB_CAPTURE, JOB_DISKS };

struct sender_blocks {
	struct block_credit credit;
	uint64_t secret; /* block_table.h; 0: no references on this connection */
	uint64_t epoch;	 /* of the connection's last DISK_END */
	uint64_t noted, lookups;
	size_t frame_bytes; /* that wait for room */
	uint8_t frame[WIRE_HEADER_BYTES + WIRE_BLOCKS_MAX];
};

struct sender {
	struct sender_params p;
	struct conn *conn;
	struct page_history *history;
	struct digest *digest;
	struct loop_soon soon; /* the next slice */
	struct thread_pool *pool; /* NULL: one thread does it all */
	struct compression_auto chooser;
	unsigned int threads;
	struct sender_batch *batches; /* one for each */
	struct sender_page *pages;    /* of a slice */
	size_t room_max;	      /* that the connection ever had */
	struct segments *output;
	struct disk_link *disks; /* NULL: there are none */
	struct sender_blocks blocks;
	struct pace pace;
	bool paced; /* waits for word of the backup */

	/* the open epoch */
	bool open;
	bool begun; /* and its BEGIN is queued */
	struct wire_begin begin;
	uint64_t epoch, base_chain, records;
	struct page_bitmap *sent;

	/* what is being sent */
	enum job job;
	uint64_t page_bytes;	       /* on the wire, of each page lately */
	bool syncs;		       /* it counts as a sync */
	uint64_t *waited_ns;	       /* in stats: what it waits for; or NULL */
	uint64_t waits_since_ns;
	struct page_bitmap *todo;      /* JOB_LIVE */
	struct page_view view;	       /* open: empty ranges are looked for */
	struct page_range empty;       /* found, and not sent */
	gfn_t seen;		       /* up to there none is worth it */
	const struct capture *capture; /* JOB_CAPTURE */
	uint64_t next;		       /* gfn, or index into the capture */
	uint64_t device_next;	       /* block of the device state */
	bool device_keep;	       /* it is kept in device_old */
	bool device_done;	       /* and the digest is whole */
	bool output_done, disks_done;
	uint64_t epoch_digest;
	uint64_t conn_bytes;	       /* given to this connection */
	uint64_t ended_bytes;	       /* of them, up to the last END */
	uint64_t plain_bytes;	       /* of all pages' frames, before packing */
	uint64_t encode_ns, ahead_ns;  /* since the last capture began */

	/* the last capture: since when its acknowledgement is waited for, 0 when
	 * it is there, or nothing was captured; and how long it took */
	uint64_t capture_epoch, unacked_since_ns, ack_ns;

	/* the device state that the backup has, in whole blocks; NULL or 0
	 * blocks when that is not known */
	uint8_t *device_old;
	uint64_t device_old_blocks, device_old_cap;

	struct sender_stats stats;
};

/* ---- sender.c ---- */

/* Go on from the loop, if there is anything to do. */
void sender_schedule(struct sender *s);
void sender_count(struct sender *s, size_t bytes);
void sender_count_pages(struct sender *s, uint64_t pages);
/* What is in use, as far as the backup takes it. */
enum compression sender_mode(const struct sender *s);

/* ---- sender_pages.c ---- */

/* 0 or -ENOMEM; sender_pages_free() in both cases. */
int sender_pages_init(struct sender *s);
void sender_pages_free(struct sender *s);
/* Hand on the frames that wait.  0: that was all; -EAGAIN: room() will come.  Nothing of the
 * epoch is sent, and nothing below is called, before it has said 0. */
int sender_push(struct sender *s);
void sender_drop_frames(struct sender *s);
/* The arguments of record_frames_begin() for so many records of the first batch.  0 or
 * -EAGAIN. */
int sender_reserve(struct sender *s, unsigned int type, unsigned int records,
		   struct record_how *how, uint8_t **out);
unsigned int sender_slice_max(const struct sender *s); /* pages */
bool sender_has_pages(const struct sender *s);
/* One slice, in a live pass below the gfn `seen`.  0 or -EAGAIN. */
int sender_take_pages(struct sender *s);

/* ---- sender_empty.c ---- */

/* A live pass begins. */
void sender_look_for_empty(struct sender *s);
/* Send the empty pages that come next in a live pass, if they are many.  Returns
 * the range's pages; 0: there are none before the gfn `seen`; -EAGAIN */
int sender_empty(struct sender *s);

/* ---- sender_disks.c ---- */

/* JOB_DISKS, or what the open epoch has of the disks.  0: that was all; 1: there is
 * more; -EAGAIN: room(), or frames(), will come. */
int sender_send_disks(struct sender *s);
/* Between two captures: the frames that wait and may go, and events for those to come. */
void sender_disks_between(struct sender *s);

/* ---- sender_blocks.c ---- */

void sender_blocks_connect(struct sender *s, bool takes_blocks);
/* Before a slice of so many pages: how many of them may be references. */
unsigned int sender_blocks_order(struct sender *s, struct batch_orders *o, unsigned int pages);
/* After it: its references go into the digest, and into a frame. */
void sender_blocks_take(struct sender *s, unsigned int pages);
int sender_blocks_push(struct sender *s); /* as sender_push() */

/* ---- sender_end.c ---- */

/* 0: END is sent; -EAGAIN */
int sender_end_capture(struct sender *s);

#endif
