/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * page_run.h - whole pages of an initial sync, written to the image's file in runs.
 *
 * The first write to a page through a mapping faults, and the kernel clears the page before it
 * is overwritten.  write(2) does neither (shmem_write_begin() in Linux's mm/shmem.c).
 */
#ifndef REMUS_PAGE_RUN_H
#define REMUS_PAGE_RUN_H

#include <sys/uio.h>

#include "page_view.h"

#define PAGE_RUN_MAX 64

/* Zeroed, it is empty. */
struct page_run {
	gfn_t first;
	int pages;
	struct iovec content[PAGE_RUN_MAX];
};

/* Page `gfn` of `image`, whose view is `v`, gets this content, at the latest in
 * page_run_flush().  The content must stay in place until then. */
void page_run_add(struct page_run *r, const struct page_view *v, uint8_t *image, gfn_t gfn,
		  const uint8_t *content);
/* Writes through the mapping where there is no file, or the file refuses, as a hugetlbfs does. */
void page_run_flush(struct page_run *r, const struct page_view *v, uint8_t *image);

#endif
