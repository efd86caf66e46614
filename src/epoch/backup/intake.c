/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "intake.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "digest.h"
#include "intake_threads.h"
#include "page_pack.h"
#include "page_range.h"
#include "page_record.h"
#include "page_run.h"
#include "page_view.h"
#include "util.h"

/* A device state, in whole blocks of REMUS_PAGE_SIZE behind its end. */
struct buffer {
	uint8_t *data;
	size_t bytes;
	uint64_t blocks, cap_blocks;
};

struct intake {
	uint8_t *image;
	uint64_t npages;
	struct stage *stage;
	struct digest *digest;
	struct page_unpacker *unpacker;
	struct buffer device;	 /* of the open epoch; bytes: set by END */
	struct buffer committed; /* of the committed one */
	struct page_bitmap *touched;
	struct page_view view; /* of the image, in a direct epoch */
	struct page_run run;   /* on its way there */
	struct intake_threads *threads; /* or NULL */
	uint64_t base_chain;
	uint64_t records;
	bool direct;
	bool shares; /* the open epoch's pages go to `threads` */
};

int intake_new(struct intake **out, uint8_t *image, uint64_t npages, struct stage *stage,
	       struct page_bitmap *touched)
{
	struct intake *in = calloc(1, sizeof(*in));

	if (in == NULL)
		return -ENOMEM;
	in->image = image;
	in->npages = npages;
	in->stage = stage;
	in->touched = touched;
	in->digest = digest_new();
	if (in->digest == NULL || page_unpacker_new(&in->unpacker) < 0) {
		intake_free(in);
		return -ENOMEM;
	}
	*out = in;
	return 0;
}

void intake_free(struct intake *in)
{
	if (in == NULL)
		return;
	page_view_close(&in->view);
	intake_threads_free(in->threads);
	digest_free(in->digest);
	page_unpacker_free(in->unpacker);
	free(in->device.data);
	free(in->committed.data);
	free(in);
}

int intake_use_threads(struct intake *in, struct thread_pool *pool)
{
	return intake_threads_new(&in->threads, pool);
}

static void begin_sharing(struct intake *in)
{
	const struct intake_target to = {
		.image = in->image,
		.npages = in->npages,
		.stage = in->direct ? NULL : in->stage,
		.view = &in->view,
		.touched = in->touched,
		.digest = in->digest,
		.records = &in->records,
	};

	intake_threads_begin(in->threads, &to);
	in->shares = true;
}

void intake_begin(struct intake *in, const struct wire_begin *b)
{
	intake_drop(in);
	in->direct = (b->flags & WIRE_BEGIN_DIRECT) != 0;
	in->base_chain = b->base_chain;
	in->records = 0;
	if (in->direct)
		page_view_open(&in->view, in->image);
	if ((b->flags & WIRE_BEGIN_HASHED) != 0)
		digest_start_hashed(in->digest);
	else
		digest_start(in->digest);
	if ((b->flags & WIRE_BEGIN_HASHED) != 0 && in->threads != NULL)
		begin_sharing(in);
}

void intake_expect(struct intake *in, const struct intake_payload *p, unsigned int n)
{
	if (in->shares)
		intake_threads_expect(in->threads, p, n);
}

static void count_page(struct intake *in, gfn_t gfn, const uint8_t *page)
{
	digest_page(in->digest, gfn, page);
	in->records++;
}

static bool is_whole_page(const struct page_record *rec)
{
	return rec->kind == PAGE_RAW || rec->kind == PAGE_ZERO;
}

static int take_staged(struct intake *in, const struct page_record *rec)
{
	__attribute__((uninitialized)) _Alignas(64) uint8_t copy[REMUS_PAGE_SIZE];
	uint8_t *page = is_whole_page(rec) ? stage_blank(in->stage, rec->gfn) : copy;
	int rc;

	if (page == copy)
		stage_read(in->stage, rec->gfn, copy);
	rc = page_record_apply(rec, page);
	if (rc < 0)
		return rc;
	if (page == copy && rec->kind != PAGE_SAME)
		stage_write(in->stage, rec->gfn, copy);
	count_page(in, rec->gfn, page);
	return 0;
}

/* A payload has no page twice: no record builds on one that still waits in the run. */
static int take_direct(struct intake *in, const struct page_record *rec)
{
	static const uint8_t zero[REMUS_PAGE_SIZE];
	uint8_t *page = in->image + (size_t)rec->gfn * REMUS_PAGE_SIZE;
	const uint8_t *content = page;
	int rc = 0;

	if (is_whole_page(rec)) {
		content = rec->kind == PAGE_RAW ? rec->data : zero;
		page_run_add(&in->run, &in->view, in->image, rec->gfn, content);
	} else {
		rc = page_record_apply(rec, page);
	}
	if (rc < 0)
		return rc;
	page_bitmap_set(in->touched, rec->gfn);
	count_page(in, rec->gfn, content);
	return 0;
}

/* Hands each record of a payload to take(), which returns 0 or -errno. */
static int for_each_record(struct intake *in, const uint8_t *payload,
			   size_t len, uint64_t npages,
			   int (*take)(struct intake *in,
				       const struct page_record *rec))
{
	struct page_payload plain;
	struct page_reader reader;
	struct page_record rec, next;
	uint64_t n = 0;
	int rc = page_unpack(in->unpacker, payload, len, npages, &plain), more;

	if (rc < 0)
		return rc;
	page_unpack_read(&plain, npages, &reader);
	for (more = page_reader_next(&reader, &next); more == 1;) {
		rec = next;
		more = page_reader_next(&reader, &next);
		if (more == 1 && take == take_staged && !is_whole_page(&next))
			stage_prefetch(in->stage, next.gfn);
		rc = take(in, &rec);
		if (rc < 0)
			return rc;
		n++;
	}
	if (more == 0 && plain.records != 0 && plain.records != n)
		return -EBADMSG;
	return more;
}

/* Only what is not empty is written: the rest needs no memory. */
static void clear_pages(struct intake *in, gfn_t first, unsigned int pages)
{
	if (page_view_empty(&in->view, first, pages))
		return;
	memset(in->image + first * REMUS_PAGE_SIZE, 0, pages * REMUS_PAGE_SIZE);
	page_bitmap_set_range(in->touched, first, pages);
}

static int take_range(struct intake *in, const uint8_t *payload, size_t len)
{
	struct page_range range;
	int rc = page_range_get(payload, len, in->npages, &range);

	if (rc < 0 || !in->direct)
		return -EBADMSG;
	for (uint64_t i = 0; i < range.pages; i += PAGE_VIEW_CHUNK) {
		uint64_t left = range.pages - i;

		clear_pages(in, range.first + i,
			    left < PAGE_VIEW_CHUNK ? (unsigned int)left
						   : PAGE_VIEW_CHUNK);
	}
	digest_range(in->digest, range.first, range.pages);
	in->records += page_range_records(&range);
	return 0;
}

int intake_pages(struct intake *in, const uint8_t *payload, size_t len)
{
	int rc;

	if (in->device.blocks > 0)
		return -EBADMSG; /* the device state comes last */
	if (page_range_is(payload, len)) {
		rc = in->shares ? intake_threads_skip(in->threads) : 0;
		return rc < 0 ? rc : take_range(in, payload, len);
	}
	if (in->shares)
		return intake_threads_take(in->threads, payload, len);
	rc = for_each_record(in, payload, len, in->npages,
			     in->direct ? take_direct : take_staged);
	page_run_flush(&in->run, &in->view, in->image);
	return rc;
}

static int grow(struct buffer *b, uint64_t blocks)
{
	uint64_t cap = blocks + blocks / 2;
	uint8_t *bigger;

	if (blocks <= b->cap_blocks)
		return 0;
	bigger = realloc(b->data, cap * REMUS_PAGE_SIZE);
	if (bigger == NULL)
		return -ENOMEM;
	b->data = bigger;
	b->cap_blocks = cap;
	return 0;
}

/* The next block, holding what the committed device state has there. */
static uint8_t *next_block(struct intake *in)
{
	uint64_t i = in->device.blocks;
	uint8_t *block;

	if (grow(&in->device, i + 1) < 0)
		return NULL;
	block = in->device.data + i * REMUS_PAGE_SIZE;
	if (i < in->committed.blocks)
		memcpy(block, in->committed.data + i * REMUS_PAGE_SIZE,
		       REMUS_PAGE_SIZE);
	else
		memset(block, 0, REMUS_PAGE_SIZE);
	return block;
}

static int take_block(struct intake *in, const struct page_record *rec)
{
	uint8_t *block;
	int rc;

	if (rec->gfn != in->device.blocks)
		return -EBADMSG;
	block = next_block(in);
	if (block == NULL)
		return -ENOMEM;
	rc = page_record_apply(rec, block);
	if (rc < 0)
		return rc;
	in->device.blocks++;
	return 0;
}

int intake_device(struct intake *in, const uint8_t *payload, size_t len)
{
	return for_each_record(in, payload, len,
			       WIRE_DEVICE_STATE_MAX / REMUS_PAGE_SIZE,
			       take_block);
}

static bool device_fits(const struct intake *in, uint64_t bytes)
{
	return bytes <= WIRE_DEVICE_STATE_MAX &&
	       page_blocks((size_t)bytes) == in->device.blocks;
}

bool intake_matches(struct intake *in, const struct wire_end *end,
		      char *why, size_t why_bytes)
{
	uint64_t digest;

	if (end->page_records != in->records) {
		set_err(why, why_bytes, 0, "%llu page records announced, %llu "
					   "received",
			(unsigned long long)end->page_records,
			(unsigned long long)in->records);
		return false;
	}
	if (!device_fits(in, end->device_bytes)) {
		set_err(why, why_bytes, 0, "%llu bytes of device state "
					   "announced, %llu blocks received",
			(unsigned long long)end->device_bytes,
			(unsigned long long)in->device.blocks);
		return false;
	}
	in->device.bytes = end->device_bytes;
	if (in->device.bytes > 0)
		digest_bytes(in->digest, in->device.data, in->device.bytes);
	digest = digest_value(in->digest);
	if (end->digest != digest ||
	    end->chain != digest_chain(in->base_chain, end->epoch, digest)) {
		set_err(why, why_bytes, 0,
			"digest %016llx announced, %016llx computed",
			(unsigned long long)end->digest,
			(unsigned long long)digest);
		return false;
	}
	return true;
}

void intake_drop(struct intake *in)
{
	page_view_close(&in->view);
	stage_drop(in->stage);
	in->shares = false;
	in->device.bytes = in->device.blocks = 0;
}

void intake_committed(struct intake *in)
{
	struct buffer old = in->committed;

	in->committed = in->device;
	in->device = old;
	intake_drop(in);
}

int intake_restore(struct intake *in, const void *device, size_t bytes)
{
	uint64_t blocks = page_blocks(bytes);

	if (grow(&in->committed, blocks) < 0)
		return -ENOMEM;
	if (blocks > 0) {
		memset(in->committed.data, 0, blocks * REMUS_PAGE_SIZE);
		memcpy(in->committed.data, device, bytes);
	}
	in->committed.bytes = bytes;
	in->committed.blocks = blocks;
	return 0;
}

uint64_t intake_records(const struct intake *in)
{
	return in->records;
}

const void *intake_device_state(const struct intake *in, size_t *bytes)
{
	*bytes = in->device.bytes;
	return in->device.data;
}
