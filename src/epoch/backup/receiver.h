/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * receiver.h - the backup's side of an epoch's data: records in, pages staged,
 * digest checked, committed.
 *
 * It decides nothing: commit.c says when to start, commit or drop.  A failing call
 * leaves the committed image and device state untouched, unless the epoch is a direct
 * one.  What reads the peer's bytes is intake.c.
 */
#ifndef REMUS_RECEIVER_H
#define REMUS_RECEIVER_H

#include <qb/qbloop.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "page.h"
#include "segments.h"
#include "stage.h"
#include "wire.h"

struct apart;
struct receiver;

/* `image`: npages writable pages that outlive the receiver.  What comes is read in a
 * process of `apart`'s, or, where that is NULL or cannot share the image, here.  Up to
 * `threads` threads, as for thread_pool_size(), read many pages and commit them.  0 or -ENOMEM.
 * While that process cannot be started, each epoch fails with -EIO. */
int receiver_new(struct receiver **out, uint8_t *image, uint64_t npages,
		 struct apart *apart, unsigned int threads);
void receiver_free(struct receiver *r);
/* Who is told before a page of the image changes; npages: a direct epoch begins, and
 * whatever it likes may change. */
void receiver_tell(struct receiver *r, stage_changes_fn *fn, void *ctx);

/* Payloads may be read beside the loop.  Then news() comes from the loop when
 * receiver_error() or receiver_records() may have changed; the latter does each time that
 * PACE_TOLD_RECORDS more are read.  0 or -errno. */
int receiver_watch(struct receiver *r, qb_loop_t *loop, void (*news)(void *ctx), void *ctx);

/* An epoch begins: staged beside the image, or direct into it. */
void receiver_begin(struct receiver *r, const struct wire_begin *b);

/* After that: if the epoch is staged and gets large, its rest goes into a file in `dir`
 * (spill_file.h), which outlives the epoch.  Memory is used if that fails. */
void receiver_may_spill(struct receiver *r, const char *dir);

/* Payload of a PAGES or DEVICE frame.  0, -EBADMSG (PAGES behind DEVICE among
 * it), -ENOMEM or -EIO: of this payload or an earlier one of the epoch. */
int receiver_pages(struct receiver *r, const uint8_t *payload, size_t len);
int receiver_device(struct receiver *r, const uint8_t *payload, size_t len);
/* Such an error that was found after those calls had returned, or 0. */
int receiver_error(const struct receiver *r);
/* The same, when all payloads are read. */
int receiver_wait(struct receiver *r);

/* Payload of an OUTPUT frame.  0 or -EBADMSG. */
int receiver_output(struct receiver *r, const uint8_t *payload, size_t len);

/* Does END describe exactly what was received?  Counts, lengths, digest and
 * chain.  On false `why` says what differs, or receiver_error() is set.  To be asked once an epoch; then
 * comes receiver_commit() or receiver_drop(). */
bool receiver_matches(struct receiver *r, const struct wire_end *end,
		      char *why, size_t why_bytes);

/* Behind that: so many of the staged pages are brought into the image before its
 * time.  True: some are left.  The image is torn from then on, until
 * receiver_commit(), which must follow whatever comes. */
bool receiver_apply(struct receiver *r, uint64_t pages);
/* The threads that share a large receiver_apply(). */
unsigned int receiver_threads(const struct receiver *r);
/* Staged pages, device state and output become those of the committed epoch.  0, or -errno: the
 * disk has lost a part of the spill file since receiver_matches(), and the image may be torn. */
int receiver_commit(struct receiver *r);
/* No epoch is open: the image is of a committed epoch with this device state.
 * All pages count as changed.  0 or -ENOMEM. */
int receiver_restore(struct receiver *r, const void *device, size_t bytes);
/* The image is about to run: no other process can write to it from now on.  Does not wait. */
void receiver_seal(struct receiver *r);
/* One more frame of the committed epoch's output. */
void receiver_put_output(struct receiver *r, const void *frame, size_t len);
/* What was received of the open epoch is forgotten. */
void receiver_drop(struct receiver *r);

/* Page records since receiver_begin(), as far as they are known to be read. */
uint64_t receiver_records(const struct receiver *r);
/* Device state of the committed epoch. */
const void *receiver_device_state(const struct receiver *r, size_t *bytes);
/* page_view_digests() of the committed epoch; what is staged does not count. */
int receiver_digests(struct receiver *r, gfn_t first, unsigned int pages, uint32_t *out);
/* Pages of the image that may have changed since these bits were cleared, which
 * is the caller's to do. */
struct page_bitmap *receiver_changed(struct receiver *r);
/* Give out the output of the committed epoch, and forget it. */
void receiver_drain_output(struct receiver *r, segment_fn *give, void *ctx);

#endif
