/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sender_pages.c - a slice of pages: taken from the pass or the capture, shared out in
 * batches, and handed to the connection in their order.
 *
 * The loop's thread works with the others and waits for them: outside sender_take_pages() no
 * thread touches anything.  Thus the guest's memory may be unmapped, and a pass be stopped,
 * at any other time.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>

#include "sender_priv.h"
#include "util.h"

/* Fewer pages are encoded before a thread has woken up for them. */
#define BATCH_PAGES_MIN 128

unsigned int sender_slice_max(const struct sender *s)
{
	return (unsigned int)max_u64(SENDER_SLICE_PAGES_PACKED,
				     (uint64_t)s->threads * SENDER_SLICE_PAGES);
}

/* A guest is to be protected also where there can be no more threads. */
static void start_threads(struct sender *s)
{
	int rc;

	s->threads = thread_pool_size(s->p.threads);
	if (s->threads == 1)
		return;
	rc = thread_pool_new(&s->pool, s->threads);
	if (rc == 0)
		return;
	qb_log(LOG_WARNING, "cannot start encoder threads: %s; using one thread", strerror(-rc));
	s->threads = 1;
}

int sender_pages_init(struct sender *s)
{
	int rc = 0;

	start_threads(s);
	s->pages = calloc(sender_slice_max(s), sizeof(*s->pages));
	s->batches = aligned_alloc(_Alignof(struct sender_batch), s->threads * sizeof(*s->batches));
	if (s->batches != NULL)
		memset(s->batches, 0, s->threads * sizeof(*s->batches));
	if (s->pages == NULL || s->batches == NULL)
		return -ENOMEM;
	for (unsigned int i = 0; rc == 0 && i < s->threads; i++) {
		s->batches[i].task.run = sender_batch_run;
		rc = record_frames_init(&s->batches[i].frames,
					i == 0 ? SENDER_SLICE_PAGES_PACKED : SENDER_SLICE_PAGES);
	}
	return rc;
}

void sender_pages_free(struct sender *s)
{
	thread_pool_free(s->pool);
	for (unsigned int i = 0; s->batches != NULL && i < s->threads; i++)
		record_frames_free(&s->batches[i].frames);
	free(s->batches);
	free(s->pages);
}

int sender_push(struct sender *s)
{
	size_t bytes = 0;
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < s->threads; i++)
		rc = record_frames_push(&s->batches[i].frames, s->conn, &bytes);
	sender_count(s, bytes);
	return rc == 0 ? sender_blocks_push(s) : rc;
}

void sender_drop_frames(struct sender *s)
{
	for (unsigned int i = 0; i < s->threads; i++)
		record_frames_drop(&s->batches[i].frames);
}

int sender_reserve(struct sender *s, unsigned int type, unsigned int records,
		   struct record_how *how, uint8_t **out)
{
	size_t room;

	*out = conn_reserve(s->conn, RECORD_FRAME_MIN + RECORD_FRAME_SPARE, &room);
	if (*out == NULL)
		return -EAGAIN;
	if (room < record_frames_bound(records) + RECORD_FRAME_SPARE) {
		conn_commit(s->conn, 0);
		*out = NULL;
	}
	/* A frame that waits must fit when room() comes, which is at half of the queue. */
	s->room_max = max_u64(s->room_max, room - RECORD_FRAME_SPARE);
	how->frame_max = max_u64(RECORD_FRAME_MIN + RECORD_FRAME_SPARE, s->room_max / 2) -
			 RECORD_FRAME_SPARE;
	how->type = type;
	how->form = sender_mode(s) == COMPRESSION_TIGHT ? RECORDS_PACKED : RECORDS_PLAIN;
	return 0;
}

bool sender_has_pages(const struct sender *s)
{
	if (s->job == JOB_CAPTURE)
		return s->next < s->capture->count;
	return page_bitmap_next(s->todo, s->next) < s->todo->npages;
}

/* The next ones, into s->pages.  Returns how many. */
static unsigned int list_pages(struct sender *s, unsigned int max)
{
	unsigned int n = 0;

	if (s->job == JOB_CAPTURE) {
		for (uint64_t i = s->next; n < max && i < s->capture->count; i++, n++) {
			s->pages[n].gfn = s->capture->gfns[i];
			s->pages[n].content = capture_page(s->capture, i);
		}
		return n;
	}
	for (gfn_t from = s->next; n < max; from = s->pages[n++].gfn + 1) {
		gfn_t gfn = page_bitmap_next(s->todo, from);

		if (gfn >= s->todo->npages || gfn >= s->seen)
			break;
		s->pages[n].gfn = gfn;
		s->pages[n].content = s->p.ram + (size_t)gfn * REMUS_PAGE_SIZE;
	}
	return n;
}

static unsigned int first_of_batch(unsigned int i, unsigned int batches, unsigned int pages)
{
	return (i * pages + batches - 1) / batches;
}

static void encode(struct sender *s, const struct batch_orders *o, unsigned int batches,
		   unsigned int pages, uint8_t *out)
{
	uint64_t bytes = 0;

	for (unsigned int i = 0; i < batches; i++) {
		struct sender_batch *b = &s->batches[i];
		unsigned int first = first_of_batch(i, batches, pages);

		b->orders = o;
		b->pages = s->pages + first;
		b->count = first_of_batch(i + 1, batches, pages) - first;
		b->out = i == 0 ? out : NULL;
		b->blocks_left = o->blocks_max / batches;
		if (i > 0)
			thread_pool_submit(s->pool, &b->task);
	}
	sender_batch_run(&s->batches[0].task);
	if (batches > 1)
		thread_pool_finish(s->pool);
	for (unsigned int i = 0; i < batches; i++) {
		s->plain_bytes += s->batches[i].frames.plain_bytes;
		bytes += s->batches[i].frames.bytes;
	}
	/* It rises at once and falls slowly: a slice that is too large cannot be taken back. */
	s->page_bytes = max_u64(bytes / pages + 1, s->page_bytes - s->page_bytes / 4);
}

static void pages_are_taken(struct sender *s, const struct batch_orders *o, unsigned int n)
{
	for (const struct sender_page *p = s->pages; p < s->pages + n; p++) {
		if (!p->is_block)
			digest_hashed(s->digest, p->gfn, p->hash);
		if (o->history == NULL)
			page_history_forget(s->history, p->gfn);
		if (s->job == JOB_LIVE)
			page_bitmap_clear(s->todo, p->gfn);
		page_bitmap_set(s->sent, p->gfn);
	}
	if (o->blocks_max != 0)
		sender_blocks_take(s, n);
	s->next = s->job == JOB_LIVE ? s->pages[n - 1].gfn + 1 : s->next + n;
	s->records += n;
	sender_count_pages(s, n);
	pace_sent(&s->pace, n);
}

/* What is sent ahead of a checkpoint delays its END, and so the guest's clients.  0: room()
 * comes. */
static unsigned int allowed_pages(struct sender *s, unsigned int max)
{
	size_t bytes;

	if (s->job != JOB_LIVE || s->syncs)
		return max;
	bytes = conn_allowance(s->conn);
	return bytes == 0 ? 0 : (unsigned int)min_u64(max, bytes / s->page_bytes + 1);
}

int sender_take_pages(struct sender *s)
{
	enum compression mode = sender_mode(s);
	struct batch_orders o = {
		.history = mode != COMPRESSION_OFF ? s->history : NULL,
		.changing = s->job == JOB_LIVE,
		.columns = mode != COMPRESSION_OFF,
	};
	unsigned int threads = s->threads, batches;
	bool packs_alone = threads == 1 && mode == COMPRESSION_TIGHT;
	unsigned int max = allowed_pages(s, packs_alone ? SENDER_SLICE_PAGES_PACKED :
							  threads * SENDER_SLICE_PAGES);
	unsigned int n = list_pages(s, max);
	uint8_t *out;

	if (max == 0)
		return -EAGAIN;
	if (n == 0)
		return 0;
	batches = (unsigned int)max_u64(1, min_u64(threads, n / BATCH_PAGES_MIN));
	if (sender_reserve(s, WIRE_PAGES, first_of_batch(1, batches, n), &o.how, &out) < 0)
		return -EAGAIN;
	page_history_prepare(s->history, n);
	o.blocks_max = sender_blocks_order(s, &o, n);
	encode(s, &o, batches, n, out);
	pages_are_taken(s, &o, n);
	return sender_push(s);
}
