/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "xen_old.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

struct xen_old {
	const uint8_t *image;
	uint64_t npages;
	uint64_t *aside; /* a bit for each page; shared, as the pages are */
	uint8_t *pages;
	bool watched;
};

static void *share(size_t bytes)
{
	void *p = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
		       MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

	return p == MAP_FAILED ? NULL : p;
}

int xen_old_new(struct xen_old **out, const uint8_t *image, uint64_t npages)
{
	struct xen_old *o = calloc(1, sizeof(*o));

	if (o == NULL)
		return -ENOMEM;
	o->image = image;
	o->npages = npages;
	o->aside = share(page_bitmap_bytes(npages));
	o->pages = share(npages * REMUS_PAGE_SIZE);
	if (o->aside == NULL || o->pages == NULL) {
		xen_old_free(o);
		return -ENOMEM;
	}
	*out = o;
	return 0;
}

void xen_old_free(struct xen_old *o)
{
	if (o == NULL)
		return;
	if (o->aside != NULL)
		munmap(o->aside, page_bitmap_bytes(o->npages));
	if (o->pages != NULL)
		munmap(o->pages, o->npages * REMUS_PAGE_SIZE);
	free(o);
}

void xen_old_begin(struct xen_old *o)
{
	memset(o->aside, 0, page_bitmap_bytes(o->npages));
	o->watched = true;
}

void xen_old_end(struct xen_old *o)
{
	if (o->watched)
		madvise(o->pages, o->npages * REMUS_PAGE_SIZE, MADV_REMOVE);
	o->watched = false;
}

static bool is_aside(const struct xen_old *o, gfn_t page)
{
	return (__atomic_load_n(&o->aside[page / 64], __ATOMIC_ACQUIRE) >> page % 64 & 1) != 0;
}

void xen_old_keep(struct xen_old *o, gfn_t page)
{
	size_t at = (size_t)page * REMUS_PAGE_SIZE;

	if (!o->watched || is_aside(o, page))
		return;
	memcpy(o->pages + at, o->image + at, REMUS_PAGE_SIZE);
	__atomic_fetch_or(&o->aside[page / 64], UINT64_C(1) << page % 64, __ATOMIC_RELEASE);
	__atomic_thread_fence(__ATOMIC_RELEASE); /* the bit, then the new page */
}

void xen_old_read(const struct xen_old *o, gfn_t first, uint64_t pages, uint8_t *out)
{
	for (gfn_t page = first; page < first + pages; page++, out += REMUS_PAGE_SIZE) {
		size_t at = (size_t)page * REMUS_PAGE_SIZE;

		memcpy(out, o->image + at, REMUS_PAGE_SIZE);
		__atomic_thread_fence(__ATOMIC_ACQUIRE); /* the copy, then the bit */
		if (is_aside(o, page))
			memcpy(out, o->pages + at, REMUS_PAGE_SIZE);
	}
}
