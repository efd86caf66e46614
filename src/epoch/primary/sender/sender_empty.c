/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sender_empty.c - what is empty goes as ranges, in the first copy of a guest.
 *
 * Memory is looked at in aligned chunks of PAGE_VIEW_CHUNK pages, a word of the
 * bitmap each, of which all are to be sent.  Between two ranges the pages go one by
 * one, up to `seen`.  The guest may write a page after it was found empty: then the
 * tracker, armed before this pass began, reports it again.
 */
#include <errno.h>

#include "sender_priv.h"

_Static_assert(PAGE_VIEW_CHUNK == 64, "a word of struct page_bitmap");

void sender_look_for_empty(struct sender *s)
{
	bool worth = s->syncs &&
		     (s->begin.flags & WIRE_BEGIN_DIRECT) != 0;

	page_view_close(&s->view);
	s->seen = worth ? 0 : s->p.npages;
	if (worth)
		page_view_open(&s->view, s->p.ram);
}

static bool is_empty(const struct sender *s, gfn_t chunk)
{
	return chunk + PAGE_VIEW_CHUNK <= s->todo->npages &&
	       s->todo->words[chunk / 64] == ~(uint64_t)0 &&
	       page_view_empty(&s->view, chunk, PAGE_VIEW_CHUNK);
}

/* From the next page on: either a range, or a slice of pages without one. */
static void look(struct sender *s)
{
	gfn_t gfn = page_bitmap_next(s->todo, s->next);
	gfn_t chunk = gfn - gfn % PAGE_VIEW_CHUNK, end = chunk;

	if (gfn >= s->todo->npages || gfn < s->seen)
		return;
	while (end - chunk < PAGE_RANGE_MAX && is_empty(s, end))
		end += PAGE_VIEW_CHUNK;
	s->empty.first = chunk;
	s->empty.pages = end - chunk;
	if (end != chunk)
		return;
	do
		end += PAGE_VIEW_CHUNK;
	while (end - chunk < sender_slice_max(s) && !is_empty(s, end));
	s->seen = end;
}

static void range_is_sent(struct sender *s)
{
	gfn_t end = s->empty.first + s->empty.pages;
	uint64_t records = page_range_records(&s->empty);

	digest_range(s->digest, s->empty.first, s->empty.pages);
	page_bitmap_set_range(s->sent, s->empty.first, s->empty.pages);
	for (gfn_t g = s->empty.first; g < end; g++) {
		page_history_emptied(s->history, g);
		page_bitmap_clear(s->todo, g);
	}
	s->next = end;
	s->records += records;
	sender_count_pages(s, s->empty.pages);
	pace_sent(&s->pace, records);
}

int sender_empty(struct sender *s)
{
	uint8_t frame[WIRE_HEADER_BYTES + PAGE_RANGE_BYTES_MAX];
	int pages;
	size_t bytes;

	/* One that found no room is looked for anew: the guest may have written it, and the
	 * tracker's report be in `todo` by now. */
	s->empty.pages = 0;
	look(s);
	if (s->empty.pages == 0)
		return 0;
	bytes = page_range_put(frame + WIRE_HEADER_BYTES, &s->empty);
	wire_put_header(frame, WIRE_PAGES, bytes);
	bytes += WIRE_HEADER_BYTES;
	if (conn_send(s->conn, frame, bytes) < 0)
		return -EAGAIN;
	sender_count(s, bytes);
	pages = (int)s->empty.pages;
	range_is_sent(s);
	return pages;
}
