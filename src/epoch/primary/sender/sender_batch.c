/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sender_batch.c - see sender_batch.h.
 *
 * Most of the time would go by waiting for memory.  So a page passes three stages, and each
 * one has fetched what the next needs while other pages are worked on: it is announced, read and
 * compared, and written.
 */
#include "sender_batch.h"

/* Pages between announcing and reading; by measurement. */
#define ANNOUNCED 4
/* The next page is fetched in three pieces, between the steps of work on this one.  Without that a
 * page took a quarter longer (AMD EPYC). */
#define THIRD ((size_t)22 * XRLE_BLOCK_BYTES)

static struct record_how how_for(const struct sender_batch *b)
{
	const struct batch_orders *o = b->orders;
	struct record_how how = o->how;

	/* Columns cost one more copy of each record. */
	for (unsigned int i = 0; o->columns && how.form == RECORDS_PLAIN && i < b->count; i++)
		if (page_history_wants_columns(o->history, b->pages[i].gfn))
			how.form = RECORDS_COLUMNS;
	return how;
}

static void fetch(const uint8_t *page, size_t from, size_t to)
{
	for (size_t at = from; at < to; at += XRLE_BLOCK_BYTES)
		__builtin_prefetch(page + at, 0, 2); /* into the second cache */
}

static void announce(const struct sender_batch *b, unsigned int i)
{
	if (i >= b->count)
		return;
	fetch(b->pages[i].content, 0, XRLE_BLOCK_BYTES);
	if (b->orders->history != NULL)
		page_history_fetch(b->orders->history, b->pages[i].gfn);
}

/* Returns the parts that changed. */
static unsigned int read_page(struct sender_batch *b, unsigned int i)
{
	const struct batch_orders *o = b->orders;
	struct sender_page *p = &b->pages[i];
	const uint8_t *next = b->pages[i + 1 < b->count ? i + 1 : i].content;
	unsigned int parts = PAGE_GROUPS_ALL;

	/* The tracker reports a page again that is written while we read it.  But digest, sums,
	 * record and cache must see one content. */
	if (o->changing) {
		page_copy(b->copies[i % PAGE_LOOK_AHEAD], p->content);
		p->content = b->copies[i % PAGE_LOOK_AHEAD];
	}
	fetch(next, XRLE_BLOCK_BYTES, THIRD);
	if (o->history != NULL)
		parts = page_history_compare(o->history, p->gfn, p->content);
	fetch(next, THIRD, 2 * THIRD);
	p->hash = digest_hash(p->content);
	fetch(next, 2 * THIRD, REMUS_PAGE_SIZE);
	return parts;
}

/* A record of a few parts is cheaper than a read of the backup's disk. */
static bool is_block(const struct sender_batch *b, struct sender_page *p, unsigned int parts)
{
	const struct batch_orders *o = b->orders;

	return b->blocks_left > 0 && (size_t)__builtin_popcount(parts) >= PAGE_GROUPS / 4 &&
	       block_table_find(o->blocks, block_key(p->content, o->blocks_secret, o->blocks_epoch),
				&p->place);
}

static void write_page(struct sender_batch *b, struct sender_page *p, unsigned int parts)
{
	struct page_writer *w;

	p->is_block = is_block(b, p, parts);
	if (p->is_block) {
		b->blocks_left--;
		return;
	}
	w = record_frames_writer(&b->frames);
	if (b->orders->history != NULL)
		page_history_write(b->orders->history, w, p->gfn, p->content, parts);
	else
		(void)page_writer_add(w, p->gfn, NULL, p->content, PAGE_ALLOW_RAW, NULL);
}

void sender_batch_run(struct pool_task *t)
{
	struct sender_batch *b = (struct sender_batch *)t;
	unsigned int parts[PAGE_LOOK_AHEAD], read = 0;
	struct record_how how;

	for (unsigned int i = 0; i < ANNOUNCED; i++)
		announce(b, i);
	how = how_for(b);
	record_frames_begin(&b->frames, &how, b->out);
	for (unsigned int i = 0; i < b->count; i++) {
		for (; read < b->count && read < i + PAGE_LOOK_AHEAD; read++) {
			announce(b, read + ANNOUNCED);
			parts[read % PAGE_LOOK_AHEAD] = read_page(b, read);
		}
		write_page(b, &b->pages[i], parts[i % PAGE_LOOK_AHEAD]);
	}
	record_frames_end(&b->frames);
}
