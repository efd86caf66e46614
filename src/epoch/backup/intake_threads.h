/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * intake_threads.h - the page records of an epoch with WIRE_BEGIN_HASHED, read by several threads.
 *
 *	payloads ──▶ unpacked ──▶ a list of records ──▶ decoded, hashed, stored ──▶ digest
 *	             any thread   the caller            any thread                  the caller
 *
 * The pages of a list ascend: a record that does not ascend begins the next list.  Thus no two
 * threads have the same page, whatever the peer sends (S8).  No thread works outside these calls.
 */
#ifndef REMUS_INTAKE_THREADS_H
#define REMUS_INTAKE_THREADS_H

#include "digest.h"
#include "intake.h"
#include "page_view.h"

/* Where the records go. */
struct intake_target {
	uint8_t *image;
	uint64_t npages;
	struct stage *stage; /* NULL: into the image, by way of `view`, and into `touched` */
	const struct page_view *view;
	struct page_bitmap *touched;
	struct digest *digest;
	uint64_t *records; /* counts them */
};

struct intake_threads;

/* The pool outlives it.  0 or -ENOMEM. */
int intake_threads_new(struct intake_threads **out, struct thread_pool *pool);
void intake_threads_free(struct intake_threads *t); /* NULL is allowed */

/* An epoch begins; what was expected is forgotten. */
void intake_threads_begin(struct intake_threads *t, const struct intake_target *to);
/* As intake_expect(). */
void intake_threads_expect(struct intake_threads *t, const struct intake_payload *p,
			   unsigned int n);
/* As intake_pages(), of page records. */
int intake_threads_take(struct intake_threads *t, const uint8_t *payload, size_t len);
/* The caller reads the next payload itself: all records before it are stored.  Returns the same. */
int intake_threads_skip(struct intake_threads *t);

#endif
