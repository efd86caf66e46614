/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * intake_apart.h - intake.h in a process without rights (apart.h), which shares the image
 * and the stage with this one:
 *
 *	payload ──copied──▶ that process reads it ──▶ pages in the stage ──▶ this one commits
 *
 * Payloads are read while this process goes on: what is wrong with one shows in a later
 * call.  A call waits for the process only when it says so, or when two megabytes or some
 * dozen payloads are unread.  When the process is lost, what was open is lost with it, and
 * nothing else: the image is written to by this process, but for a direct epoch.
 *
 * A lost process has been killed, and is dead before its successor starts (apart.h).  Only a
 * successor can complete an epoch, so nothing uses an image that the old one could still change.
 */
#ifndef REMUS_INTAKE_APART_H
#define REMUS_INTAKE_APART_H

#include "apart.h"
#include "intake.h"

struct intake_apart;

/* The process reads with up to `threads` threads, at least 1.
 * -EOPNOTSUPP: the image is not shared memory whose file this process has open. */
int intake_apart_new(struct intake_apart **out, struct apart *a, uint8_t *image,
		     uint64_t npages, unsigned int threads);
void intake_apart_free(struct intake_apart *in); /* NULL is allowed */
/* The process is lost from now on.  An epoch that has matched can still be committed. */
void intake_apart_kill(struct intake_apart *in);
/* It has ended, or did not answer in time: no call succeeds any more. */
bool intake_apart_lost(const struct intake_apart *in);
/* Behind intake_apart_restore(): 0, or -errno: it could not start threads, and reads with one. */
int intake_apart_threads_error(const struct intake_apart *in);
/* Filled by intake_apart_matches(). */
struct stage *intake_apart_stage(struct intake_apart *in);

/* When this is readable, intake_apart_listen() is to be called; until the process is lost. */
int intake_apart_fd(const struct intake_apart *in);
/* Takes in what the process has reported: an error at once, and intake_apart_records() each
 * time that they have grown by PACE_TOLD_RECORDS. */
void intake_apart_listen(struct intake_apart *in);
/* The first error known of the open epoch's payloads, or 0; -EIO: the process is lost. */
int intake_apart_error(const struct intake_apart *in);
/* The same, after it has read them all. */
int intake_apart_wait(struct intake_apart *in);

/* stage_spill() in the process.  Returns intake_apart_error(), where its failure shows later. */
int intake_apart_spill(struct intake_apart *in, int fd, size_t bytes);

/* intake.h.  _pages() and _device() return intake_apart_error().  _matches(), _restore() and
 * the _drop() of a direct epoch wait, for as long as apart_may_answer() allows. */
void intake_apart_begin(struct intake_apart *in, const struct wire_begin *b);
int intake_apart_pages(struct intake_apart *in, const uint8_t *payload, size_t len);
int intake_apart_device(struct intake_apart *in, const uint8_t *payload, size_t len);
bool intake_apart_matches(struct intake_apart *in, const struct wire_end *end, char *why,
			  size_t why_bytes);
const void *intake_apart_device_state(const struct intake_apart *in, size_t *bytes);
/* Between epochs: moves the pages that direct epochs have written into `changed`. */
void intake_apart_take_touched(struct intake_apart *in, struct page_bitmap *changed);
uint64_t intake_apart_records(const struct intake_apart *in);
void intake_apart_committed(struct intake_apart *in);
void intake_apart_drop(struct intake_apart *in);
int intake_apart_restore(struct intake_apart *in, const void *device, size_t bytes);

#endif
