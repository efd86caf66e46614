/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * page_view.h - reading pages without touching them.
 *
 * Guest memory is mostly a file on tmpfs, reserved but for the greater part never
 * written.  To read such a page through a mapping gives it memory, which takes the
 * kernel longer than sending a page takes us; read(2) does not.  So the file behind
 * the mapping is looked for among our own descriptors; where there is none (a copy
 * of the memory, another hypervisor) the mapping is read.
 */
#ifndef REMUS_PAGE_VIEW_H
#define REMUS_PAGE_VIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "page.h"

/* So many pages are looked at together. */
#define PAGE_VIEW_CHUNK 64u

struct page_view {
	const uint8_t *ram;
	int fd;		/* ours; -1: the mapping is read */
	uint64_t offset; /* of ram in the file */
	uint8_t *buf;
	int error;	/* -errno: why there is no fd this time; 0: there can be none */
};

/* Never fails: without memory or descriptor nothing is known to be empty, or the
 * mapping is read. */
void page_view_open(struct page_view *v, const uint8_t *ram);
/* Also of a zeroed one, or twice. */
void page_view_close(struct page_view *v);

/* The content of 1 to PAGE_VIEW_CHUNK pages, until the next call; NULL: it cannot be read. */
const uint8_t *page_view_read(const struct page_view *v, gfn_t first, unsigned int pages);

/* Are these pages, 1 to PAGE_VIEW_CHUNK, all zero?  Of those in use it reads few. */
bool page_view_empty(const struct page_view *v, gfn_t first,
		     unsigned int pages);

/* digest_of_page() of each of these pages, any number.  A page that is being written gets the
 * digest of some mixture of its contents.  0, or -errno: they cannot be read. */
int page_view_digests(const struct page_view *v, gfn_t first, unsigned int pages, uint32_t *out);

#endif
