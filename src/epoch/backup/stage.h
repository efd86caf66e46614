/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * stage.h - where the backup keeps an epoch until it is whole (S2).
 *
 * The open epoch lives here, beside the image that it will change: of each page the
 * blocks of 64 bytes that differ from the image, or the whole page.
 * stage_commit() copies them into it; stage_drop() forgets them, the image
 * untouched.  Address space for all of guest memory is reserved once; memory is
 * used only for what is staged, and what goes beyond stage_keep_bytes() is given
 * back after each epoch.
 */
#ifndef REMUS_STAGE_H
#define REMUS_STAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "page.h"

/* Fresh memory costs more than all else that is done with a page. */
static inline size_t stage_keep_bytes(uint64_t npages)
{
	const uint64_t least = 4096;

	return (npages / 64 > least ? npages / 64 : least) * REMUS_PAGE_SIZE;
}

struct stage;
struct thread_pool;

/* Told before a page of the image changes. */
typedef void stage_changes_fn(void *ctx, gfn_t page);

/* `image`: npages pages, outlives the stage.  0 or -ENOMEM. */
int stage_new(struct stage **out, uint8_t *image, uint64_t npages);
/* Two processes have one each, whose pages are the same: those of a file (memfd), from
 * `offset` on, that take stage_file_bytes() there.  One stages; the other one is told
 * stage_count(), and brings them into the image.  0 or -errno. */
int stage_new_shared(struct stage **out, uint8_t *image, uint64_t npages, int fd,
		     uint64_t offset);
size_t stage_file_bytes(uint64_t npages);
void stage_follow(struct stage *s, uint64_t count);
/* Further pages of the open epoch go into the first `bytes` of this file (spill_file.h) until it is
 * full.  At most once in an epoch, and in both processes; a commit or drop ends it.  The caller
 * keeps the descriptor.  0 or -errno. */
int stage_spill(struct stage *s, int fd, size_t bytes);
void stage_free(struct stage *s);

/* Page gfn (< npages) of the open epoch.
 *
 *   stage_read()   copies its content to `page`
 *   stage_write()  makes `page` its content
 *   stage_blank()  returns the place for its content, all of which the caller writes
 *                  before the next call */
void stage_read(const struct stage *s, gfn_t gfn, uint8_t *page);
void stage_write(struct stage *s, gfn_t gfn, const uint8_t *page);
uint8_t *stage_blank(struct stage *s, gfn_t gfn);
/* A hint: stage_read() of this page comes next. */
void stage_prefetch(const struct stage *s, gfn_t gfn);

/* Several threads may call stage_read(), stage_prefetch() and these two at once, if no two of
 * them have the same page.
 *
 *   stage_differing()   the blocks in which `page` differs from the image; bit i: block i
 *   stage_write_many()  stage_write() of up to STAGE_WRITE_MAX different pages */
#define STAGE_WRITE_MAX 16u
struct stage_page {
	gfn_t gfn;
	const uint8_t *content;
	uint64_t blocks; /* at least those that differ */
};
uint64_t stage_differing(const struct stage *s, gfn_t gfn, const uint8_t *page);
void stage_write_many(struct stage *s, const struct stage_page *pages, unsigned int n);

/* These threads, which outlive the stage, help to commit many entries.  0 or -ENOMEM. */
int stage_use_threads(struct stage *s, struct thread_pool *pool);

/* Whom stage_commit() tells, in the caller's thread; NULL: nobody. */
void stage_tell(struct stage *s, stage_changes_fn *fn, void *ctx);

/* Entries: one for each staged page, and up to two more where its changes have grown. */
uint64_t stage_count(const struct stage *s);
/* The pages of it are also set in `changed`, when that is not NULL. */
void stage_commit(struct stage *s, struct page_bitmap *changed);
/* The same of at most so many entries.  True: some are left.  Then the image is torn,
 * and nothing but this and stage_commit() may follow. */
bool stage_commit_some(struct stage *s, struct page_bitmap *changed,
		       uint64_t pages);
void stage_drop(struct stage *s);

#endif
