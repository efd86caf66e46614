/* SPDX-License-Identifier: GPL-2.0-or-later */
/* intake_threads.c - see intake_threads.h. */
#include "intake_threads.h"

#include <assert.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "page_pack.h"
#include "page_run.h"
#include "thread_pool.h"

/* The primary hears of progress no more often than a list ends. */
#define LIST_RECORDS 1024u
/* Less is done before a thread has woken up for it. */
#define THREAD_RECORDS 64u
#define THREAD_PACKED_BYTES 16384u

struct expected {
	struct intake_payload payload;
	struct page_unpacker *unpacker;
	struct page_payload plain;
	int rc;
};

struct intake_threads {
	struct thread_pool *pool;
	struct intake_target to;
	struct expected expected[INTAKE_EXPECT_MAX];
	unsigned int expects, next;
	struct page_record list[LIST_RECORDS];
	uint64_t hashes[LIST_RECORDS];
	unsigned int listed;
	atomic_int error;	 /* of a record in the list */
	atomic_bool writes_file; /* a thread does */
};

int intake_threads_new(struct intake_threads **out, struct thread_pool *pool)
{
	struct intake_threads *t = calloc(1, sizeof(*t));

	if (t == NULL)
		return -ENOMEM;
	t->pool = pool;
	for (unsigned int i = 0; i < INTAKE_EXPECT_MAX; i++) {
		if (page_unpacker_new(&t->expected[i].unpacker) < 0) {
			intake_threads_free(t);
			return -ENOMEM;
		}
	}
	*out = t;
	return 0;
}

void intake_threads_free(struct intake_threads *t)
{
	for (unsigned int i = 0; t != NULL && i < INTAKE_EXPECT_MAX; i++)
		page_unpacker_free(t->expected[i].unpacker);
	free(t);
}

/* ---- in any thread ---- */

static void unpack(void *ctx, size_t first, size_t n)
{
	struct intake_threads *t = ctx;

	for (struct expected *e = t->expected + first; n-- > 0; e++)
		e->rc = page_unpack(e->unpacker, e->payload.data, e->payload.bytes, t->to.npages,
				    &e->plain);
}

/* NULL: the record builds on the old page. */
static const uint8_t *whole_page(const struct page_record *rec)
{
	static const uint8_t zero[REMUS_PAGE_SIZE];

	return rec->kind == PAGE_RAW ? rec->data : rec->kind == PAGE_ZERO ? zero : NULL;
}

static const uint8_t *apply(struct intake_threads *t, const struct page_record *rec, uint8_t *page)
{
	int rc = page_record_apply(rec, page);

	if (rc < 0)
		t->error = rc;
	return page;
}

static void store_staged(void *ctx, size_t first, size_t n)
{
	__attribute__((uninitialized)) _Alignas(64)
		uint8_t copies[STAGE_WRITE_MAX][REMUS_PAGE_SIZE];
	struct stage_page pages[STAGE_WRITE_MAX];
	struct intake_threads *t = ctx;
	unsigned int changed = 0;

	for (size_t i = first; i < first + n; i++) {
		const struct page_record *rec = &t->list[i];
		struct stage_page p = { rec->gfn, whole_page(rec), UINT64_MAX };

		if (i + 1 < first + n && whole_page(rec + 1) == NULL)
			stage_prefetch(t->to.stage, rec[1].gfn);
		if (p.content == NULL) {
			stage_read(t->to.stage, p.gfn, copies[changed]);
			p.content = apply(t, rec, copies[changed]);
			p.blocks = stage_differing(t->to.stage, p.gfn, p.content);
		}
		t->hashes[i] = digest_hash(p.content);
		if (rec->kind != PAGE_SAME)
			pages[changed++] = p;
	}
	stage_write_many(t->to.stage, pages, changed);
}

/* Writes to a file of a tmpfs take turns (inode_lock() in shmem_file_write_iter(), in Linux 6.1
 * generic_file_write_iter()), and page faults do not.  So one thread at a time takes the cheaper
 * way of page_run.h, and the others write through the mapping. */
static void store_direct(void *ctx, size_t first, size_t n)
{
	static const struct page_view no_file = { .fd = -1 };
	struct intake_threads *t = ctx;
	const bool has_file = !atomic_exchange(&t->writes_file, true);
	const struct page_view *view = has_file ? t->to.view : &no_file;
	struct page_run run = { 0 };

	for (size_t i = first; i < first + n; i++) {
		const struct page_record *rec = &t->list[i];
		const uint8_t *content = whole_page(rec);

		if (content != NULL)
			page_run_add(&run, view, t->to.image, rec->gfn, content);
		else
			content = apply(t, rec, t->to.image + rec->gfn * REMUS_PAGE_SIZE);
		t->hashes[i] = digest_hash(content);
	}
	page_run_flush(&run, view, t->to.image);
	if (has_file)
		t->writes_file = false;
}

/* ---- the caller ---- */

static int store_list(struct intake_threads *t)
{
	const bool direct = t->to.stage == NULL;

	thread_pool_share(t->pool, t->listed / THREAD_RECORDS, t->listed, STAGE_WRITE_MAX,
			  direct ? store_direct : store_staged, t);
	for (unsigned int i = 0; i < t->listed; i++) {
		digest_hashed(t->to.digest, t->list[i].gfn, t->hashes[i]);
		if (direct)
			page_bitmap_set(t->to.touched, t->list[i].gfn);
	}
	*t->to.records += t->listed;
	t->listed = 0;
	return atomic_exchange(&t->error, 0);
}

static int list_records(struct intake_threads *t, const struct page_payload *plain)
{
	struct page_reader reader;
	struct page_record rec;
	uint64_t n = 0;
	int rc;

	page_unpack_read(plain, t->to.npages, &reader);
	for (; (rc = page_reader_next(&reader, &rec)) == 1; n++) {
		if (t->listed > 0 && rec.gfn <= t->list[t->listed - 1].gfn &&
		    (rc = store_list(t)) < 0)
			return rc;
		t->list[t->listed++] = rec;
		if (t->listed == LIST_RECORDS && (rc = store_list(t)) < 0)
			return rc;
	}
	return rc == 0 && plain->records != 0 && plain->records != n ? -EBADMSG : rc;
}

static void forget(struct intake_threads *t)
{
	t->expects = t->next = t->listed = 0;
}

void intake_threads_begin(struct intake_threads *t, const struct intake_target *to)
{
	t->to = *to;
	forget(t);
}

void intake_threads_expect(struct intake_threads *t, const struct intake_payload *p, unsigned int n)
{
	size_t packed = 0;

	assert(n <= INTAKE_EXPECT_MAX && t->listed == 0);
	for (unsigned int i = 0; i < n; i++) {
		t->expected[i].payload = p[i];
		packed += page_is_packed(p[i].data, p[i].bytes) ? p[i].bytes : 0;
	}
	t->expects = n;
	t->next = 0;
	thread_pool_share(t->pool, packed / THREAD_PACKED_BYTES, n, 1, unpack, t);
}

int intake_threads_take(struct intake_threads *t, const uint8_t *payload, size_t len)
{
	const struct expected *e;
	int rc;

	if (t->next == t->expects)
		intake_threads_expect(t, &(struct intake_payload){ payload, len }, 1);
	e = &t->expected[t->next++];
	assert(e->payload.data == payload && e->payload.bytes == len);
	rc = e->rc < 0 ? e->rc : list_records(t, &e->plain);
	if (rc < 0)
		forget(t);
	else if (t->next == t->expects)
		rc = store_list(t);
	return rc;
}

int intake_threads_skip(struct intake_threads *t)
{
	t->next += t->next < t->expects;
	return store_list(t);
}
