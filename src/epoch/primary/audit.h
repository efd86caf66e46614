/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * audit.h - the memory audit (S11): which slice is compared next, and when a difference is a
 * write that the tracker has missed.  Pure: no clock, no socket, no guest memory.
 *
 *   primary                                           backup
 *   digests a slice while epoch n is open -- AUDIT --> compares with its committed epoch c < n
 *   pages that differ are suspects     <-- AUDIT_ACK --
 *   a suspect that the epoch has is cleared  <-- ACK -- c+1, ..., n
 *   a suspect that is left after n is missed
 *
 * Why that raises no false alarm: a page that was written after the collection of epoch c and
 * before or while it was digested, by whatever writer, is reported by one of the collections
 * c+1 to n (tracker.h), for that of n comes after the digest.  The backup answers in order, so
 * AUDIT_ACK comes after the ACK of c and before that of c+1.
 *
 * A page that is cleared has just been sent, and the epoch's digest covers it (S5).
 */
#ifndef REMUS_AUDIT_H
#define REMUS_AUDIT_H

#include <stdbool.h>
#include <stdint.h>

#include "page.h"
#include "wire.h"

/* The pace: a pass over all memory goes at AUDIT_RATE_MIN, but takes at least AUDIT_PASS_MIN_S
 * and at most AUDIT_PASS_MAX_S, up to AUDIT_PACED_BYTES of memory.  Beyond that the cost stays,
 * and a pass takes longer.  The verdict on its last slice takes one more checkpoint, 80 s with
 * the longest interval: ten minutes in all. */
#define AUDIT_RATE_MIN ((uint64_t)8 << 20) /* bytes a second */
#define AUDIT_PASS_MIN_S 5
#define AUDIT_PASS_MAX_S 480
#define AUDIT_PACED_BYTES ((uint64_t)64 << 30)

/* Slices that the backup has not answered yet: epochs wait behind them. */
#define AUDIT_UNANSWERED_MAX 64

struct audit {
	uint64_t slices; /* of WIRE_AUDIT_PAGES; the last one may have fewer */
	uint64_t *open;	 /* by slice: the epoch that was open when it was read */
	struct page_bitmap suspects;
	/* Slices, counted on over all passes: settled <= answered <= asked. */
	uint64_t asked, answered, settled;
};

struct audit_missed {
	uint64_t pages; /* 0: none */
	gfn_t first;
};

/* 0 or -ENOMEM. */
int audit_init(struct audit *a, uint64_t npages);
void audit_free(struct audit *a); /* also of a zeroed one */

/* The time from one slice to the next. */
uint64_t audit_step_ns(uint64_t npages);

/* The slice to digest.  False: none before more are answered or settled. */
bool audit_next(const struct audit *a, struct wire_audit_slice *out);
/* Its digests are sent; the collection of epoch `open` is still to come. */
void audit_asked(struct audit *a, uint64_t open);
/* 0, or -EPROTO: that is not the oldest slice without an answer. */
int audit_answered(struct audit *a, const struct wire_audit_ack *m);
/* The backup has committed `epoch`, which had these pages.  To be called for every ACK.  After
 * a miss, audit_rewind() is due. */
struct audit_missed audit_acked(struct audit *a, uint64_t epoch, const struct page_bitmap *sent);
/* The connection is gone: what is not settled is asked again, so that a link that keeps
 * breaking leaves no part of the memory out. */
void audit_rewind(struct audit *a);

#endif
