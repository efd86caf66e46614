/* SPDX-License-Identifier: GPL-2.0-or-later */
/* page_run.c - see page_run.h. */
#include "page_run.h"

#include "codec_xrle.h"

void page_run_flush(struct page_run *r, const struct page_view *v, uint8_t *image)
{
	const uint64_t at = r->first * REMUS_PAGE_SIZE;
	ssize_t written = 0;

	if (r->pages > 0 && v->fd >= 0)
		written = pwritev(v->fd, r->content, r->pages, (off_t)(v->offset + at));
	for (size_t i = written > 0 ? (size_t)written / REMUS_PAGE_SIZE : 0; i < (size_t)r->pages;
	     i++)
		page_copy(image + at + i * REMUS_PAGE_SIZE, r->content[i].iov_base);
	r->pages = 0;
}

void page_run_add(struct page_run *r, const struct page_view *v, uint8_t *image, gfn_t gfn,
		  const uint8_t *content)
{
	if (r->pages == PAGE_RUN_MAX || gfn != r->first + (gfn_t)r->pages)
		page_run_flush(r, v, image);
	if (r->pages == 0)
		r->first = gfn;
	r->content[r->pages++] = (struct iovec){ (void *)(uintptr_t)content, REMUS_PAGE_SIZE };
}
