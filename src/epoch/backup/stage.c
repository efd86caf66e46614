/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "stage.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

struct stage {
	uint8_t *image;
	uint64_t npages;
	uint8_t *pages;	  /* slot i at i * REMUS_PAGE_SIZE */
	uint32_t *gfns;	  /* gfn of slot i */
	uint32_t *slots;  /* 1 + slot of a gfn; 0: not staged */
	uint64_t count;
	stage_changes_fn *changes;
	void *ctx;
	bool shared;
};

static void *reserve(size_t bytes, int fd, uint64_t offset)
{
	void *p = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
		       (fd < 0 ? MAP_PRIVATE | MAP_ANONYMOUS : MAP_SHARED) |
			       MAP_NORESERVE,
		       fd, (off_t)offset);

	return p == MAP_FAILED ? NULL : p;
}

static void unreserve(void *p, size_t bytes)
{
	if (p != NULL)
		munmap(p, bytes);
}

static size_t gfns_bytes(uint64_t npages)
{
	return page_blocks(npages * sizeof(uint32_t)) * REMUS_PAGE_SIZE;
}

size_t stage_file_bytes(uint64_t npages)
{
	return gfns_bytes(npages) + npages * REMUS_PAGE_SIZE;
}

int stage_new_shared(struct stage **out, uint8_t *image, uint64_t npages, int fd,
		     uint64_t offset)
{
	struct stage *s = calloc(1, sizeof(*s));

	if (s == NULL || npages >= UINT32_MAX) {
		free(s);
		return -ENOMEM;
	}
	s->image = image;
	s->npages = npages;
	s->shared = fd >= 0;
	s->gfns = reserve(gfns_bytes(npages), fd, offset);
	s->pages = reserve(npages * REMUS_PAGE_SIZE, fd, offset + gfns_bytes(npages));
	s->slots = reserve(npages * sizeof(*s->slots), -1, 0);
	if (s->pages == NULL || s->gfns == NULL || s->slots == NULL) {
		stage_free(s);
		return -ENOMEM;
	}
	*out = s;
	return 0;
}

int stage_new(struct stage **out, uint8_t *image, uint64_t npages)
{
	return stage_new_shared(out, image, npages, -1, 0);
}

void stage_follow(struct stage *s, uint64_t count)
{
	s->count = count < s->npages ? count : s->npages;
}

void stage_free(struct stage *s)
{
	if (s == NULL)
		return;
	unreserve(s->pages, s->npages * REMUS_PAGE_SIZE);
	unreserve(s->gfns, gfns_bytes(s->npages));
	unreserve(s->slots, s->npages * sizeof(*s->slots));
	free(s);
}

/* NULL: not yet */
static uint8_t *staged(const struct stage *s, gfn_t gfn)
{
	assert(gfn < s->npages);
	return s->slots[gfn] == 0
		       ? NULL
		       : s->pages + (size_t)(s->slots[gfn] - 1) * REMUS_PAGE_SIZE;
}

/* It is not staged. */
static uint8_t *stage_now(struct stage *s, gfn_t gfn)
{
	uint8_t *page = s->pages + s->count * REMUS_PAGE_SIZE;

	s->gfns[s->count++] = (uint32_t)gfn;
	s->slots[gfn] = (uint32_t)s->count;
	return page;
}

uint8_t *stage_blank(struct stage *s, gfn_t gfn)
{
	uint8_t *page = staged(s, gfn);

	return page != NULL ? page : stage_now(s, gfn);
}

uint8_t *stage_look(struct stage *s, gfn_t gfn)
{
	uint8_t *page = staged(s, gfn);

	return page != NULL ? page : s->image + gfn * REMUS_PAGE_SIZE;
}

uint8_t *stage_page(struct stage *s, gfn_t gfn)
{
	uint8_t *page = staged(s, gfn);

	if (page != NULL)
		return page;
	page = stage_now(s, gfn);
	memcpy(page, s->image + gfn * REMUS_PAGE_SIZE, REMUS_PAGE_SIZE);
	return page;
}

void stage_tell(struct stage *s, stage_changes_fn *fn, void *ctx)
{
	s->changes = fn;
	s->ctx = ctx;
}

uint64_t stage_count(const struct stage *s)
{
	return s->count;
}

/* What goes beyond STAGE_KEEP_BYTES, of the places from..to. */
static void give_back(struct stage *s, uint64_t from, uint64_t to)
{
	const uint64_t kept = STAGE_KEEP_BYTES / REMUS_PAGE_SIZE;

	if (from < kept)
		from = kept;
	if (from < to)
		madvise(s->pages + from * REMUS_PAGE_SIZE,
			(to - from) * REMUS_PAGE_SIZE,
			s->shared ? MADV_REMOVE : MADV_DONTNEED);
}

void stage_drop(struct stage *s)
{
	for (uint64_t i = 0; i < s->count; i++)
		s->slots[s->gfns[i]] = 0;
	give_back(s, 0, s->count);
	s->count = 0;
}

/* From the last one on, so that what is left is whole. */
bool stage_commit_some(struct stage *s, struct page_bitmap *changed,
		       uint64_t pages)
{
	uint64_t end = s->count > pages ? s->count - pages : 0, i = s->count;

	while (i > end) {
		gfn_t gfn = ((volatile uint32_t *)s->gfns)[--i];

		if (gfn >= s->npages)
			continue; /* the other process is not believed */
		if (s->changes != NULL)
			s->changes(s->ctx, gfn);
		memcpy(s->image + gfn * REMUS_PAGE_SIZE,
		       s->pages + i * REMUS_PAGE_SIZE, REMUS_PAGE_SIZE);
		if (changed != NULL)
			page_bitmap_set(changed, gfn);
		if (s->slots[gfn] != 0) /* else a write would only take memory */
			s->slots[gfn] = 0;
	}
	give_back(s, end, s->count);
	s->count = end;
	return end > 0;
}

void stage_commit(struct stage *s, struct page_bitmap *changed)
{
	stage_commit_some(s, changed, s->count);
}
