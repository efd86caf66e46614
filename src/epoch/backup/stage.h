/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * stage.h - where the backup keeps an epoch until it is whole (S2).
 *
 * Pages of the open epoch live here, beside the image that they will change.
 * stage_commit() copies them into it; stage_drop() forgets them, the image
 * untouched.  Address space for all of guest memory is reserved once; memory is
 * used only for the pages staged, and what goes beyond STAGE_KEEP_BYTES is given
 * back after each epoch.
 */
#ifndef REMUS_STAGE_H
#define REMUS_STAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "page.h"

#define STAGE_KEEP_BYTES ((size_t)16 << 20)

struct stage;

/* Told before a page of the image changes. */
typedef void stage_changes_fn(void *ctx, gfn_t page);

/* `image`: npages pages, outlives the stage.  0 or -ENOMEM. */
int stage_new(struct stage **out, uint8_t *image, uint64_t npages);
/* Two processes have one each, whose pages are the same: those of a file (memfd), from
 * `offset` on, that take stage_file_bytes() there.  One stages; the other one is told how
 * many pages there are, and brings them into the image.  0 or -errno. */
int stage_new_shared(struct stage **out, uint8_t *image, uint64_t npages, int fd,
		     uint64_t offset);
size_t stage_file_bytes(uint64_t npages);
void stage_follow(struct stage *s, uint64_t count);
void stage_free(struct stage *s);

/* A page of the open epoch, never NULL; gfn must be < npages.  Staged before, it
 * is that one; otherwise
 *
 *   stage_page()   a fresh copy of the image's: some of it is to change
 *   stage_blank()  staged now, its content unspecified: all of it is to be
 *                  written, before stage_commit()
 *   stage_look()   the image's own: to be read only */
uint8_t *stage_page(struct stage *s, gfn_t gfn);
uint8_t *stage_blank(struct stage *s, gfn_t gfn);
uint8_t *stage_look(struct stage *s, gfn_t gfn);

/* Whom stage_commit() tells; NULL: nobody. */
void stage_tell(struct stage *s, stage_changes_fn *fn, void *ctx);

uint64_t stage_count(const struct stage *s);
/* The pages of it are also set in `changed`, when that is not NULL. */
void stage_commit(struct stage *s, struct page_bitmap *changed);
/* The same of at most so many pages.  True: some are left.  Then the image is torn,
 * and nothing but this and stage_commit() may follow. */
bool stage_commit_some(struct stage *s, struct page_bitmap *changed,
		       uint64_t pages);
void stage_drop(struct stage *s);

#endif
