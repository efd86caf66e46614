/* SPDX-License-Identifier: GPL-2.0-or-later */
/* resync.c - see resync.h. */
#include "resync.h"

#include <errno.h>
#include <xxhash.h>

#include "codec_xrle.h"
#include "util.h"

_Static_assert(PAGE_VIEW_CHUNK == 64, "a chunk is a word of a bitmap");

static unsigned int chunk_pages(const struct wire_audit_slice *s, unsigned int at)
{
	return (unsigned int)min_u64(s->pages - at, PAGE_VIEW_CHUNK);
}

/* Of 1 to 64. */
static uint64_t all_of(unsigned int pages)
{
	return ~(uint64_t)0 >> (64 - pages);
}

static struct wire_resync_digest digest_of(const uint8_t *page, uint64_t seed)
{
	XXH128_hash_t h = XXH3_128bits_withSeed(page, REMUS_PAGE_SIZE, seed);

	return (struct wire_resync_digest){ .low = h.low64, .high = h.high64 };
}

/* A bit for each page that is not empty. */
static uint64_t digest_chunk(const uint8_t *content, unsigned int pages, uint64_t seed,
			     struct wire_resync_digest *out)
{
	uint64_t used = 0;

	for (unsigned int i = 0; i < pages; i++, content += REMUS_PAGE_SIZE) {
		if (page_is_zero(content))
			continue;
		used |= (uint64_t)1 << i;
		out[i] = digest_of(content, seed);
	}
	return used;
}

int resync_digest(const struct page_view *v, const struct wire_resync *asked,
		  struct wire_resync_ack *out)
{
	int rc = 0;

	*out = (struct wire_resync_ack){ .slice = asked->slice };
	for (unsigned int at = 0; at < asked->slice.pages; at += PAGE_VIEW_CHUNK) {
		unsigned int pages = chunk_pages(&asked->slice, at);
		const uint8_t *content;

		errno = EIO; /* of a short read */
		content = page_view_read(v, asked->slice.first + at, pages);
		if (content == NULL)
			rc = -errno;
		out->used[at / 64] = content == NULL ? all_of(pages) :
						       digest_chunk(content, pages, asked->seed,
								    out->digests + at);
	}
	return rc;
}

static bool has_digest(const uint8_t *page, uint64_t seed, const struct wire_resync_digest *d)
{
	struct wire_resync_digest own = digest_of(page, seed);

	return own.low == d->low && own.high == d->high;
}

/* A bit for each page that is equal. */
static uint64_t compare_chunk(const struct page_view *v, uint64_t seed,
			      const struct wire_resync_ack *theirs, unsigned int at)
{
	unsigned int pages = chunk_pages(&theirs->slice, at);
	uint64_t used = theirs->used[at / 64], equal = 0;
	gfn_t first = theirs->slice.first + at;
	const uint8_t *page;

	if (used == 0) /* memory that the backup never got is not read twice */
		return page_view_empty(v, first, pages) ? all_of(pages) : 0;
	page = page_view_read(v, first, pages);
	for (unsigned int i = 0; page != NULL && i < pages; i++, page += REMUS_PAGE_SIZE)
		if ((used >> i & 1) != 0 ? has_digest(page, seed, &theirs->digests[at + i]) :
					   page_is_zero(page))
			equal |= (uint64_t)1 << i;
	return equal;
}

void resync_compare(const struct page_view *v, uint64_t seed, const struct wire_resync_ack *theirs,
		    struct page_bitmap *todo)
{
	for (unsigned int at = 0; at < theirs->slice.pages; at += PAGE_VIEW_CHUNK)
		page_bitmap_clear_in_word(todo, (size_t)((theirs->slice.first + at) / 64),
					  compare_chunk(v, seed, theirs, at));
}
