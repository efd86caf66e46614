/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_receiver_threads.c - large epochs give the same image and digest with any number of threads,
 * read in this process or in the confined one.  Bad ones leave the committed image alone (S2).
 */
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>
#include <cmocka.h>

#include "apart.h"
#include "../children.h"
#include "digest.h"
#include "intake.h"
#include "page_memory.h"
#include "page_pack.h"
#include "page_range.h"
#include "receiver.h"
#include "thread_pool.h"
#include "util.h"

#define NPAGES 2048u
#define BYTES (NPAGES * REMUS_PAGE_SIZE)
#define PAYLOADS 400u

static struct apart *apart; /* reads; NULL: this process does */

static struct world {
	struct page_memory memory;
	uint8_t *committed, *next;
	struct receiver *r;
	struct page_packer *packer;
	struct digest *digest;
	struct wire_begin begin;
	struct intake_payload payloads[PAYLOADS]; /* of the open epoch */
	unsigned int count;
	uint64_t records, chain, seed;
} w;

static uint32_t rnd(uint32_t n)
{
	w.seed = w.seed * 6364136223846793005u + 1442695040888963407u;
	return (uint32_t)(w.seed >> 33) % n;
}

/* ---- a primary ---- */

static void forget_payloads(void)
{
	while (w.count > 0)
		free((void *)(uintptr_t)w.payloads[--w.count].data);
}

static void begin(unsigned int flags)
{
	forget_payloads();
	memcpy(w.next, w.committed, BYTES);
	w.records = 0;
	w.begin = (struct wire_begin){ .stream = 1,
				       .epoch = w.begin.epoch + 1,
				       .flags = flags,
				       .base_chain = flags & WIRE_BEGIN_DIRECT ? 0 : w.chain };
	(flags & WIRE_BEGIN_HASHED ? digest_start_hashed : digest_start)(w.digest);
}

static void add_payload(const uint8_t *data, size_t bytes)
{
	assert_true(w.count < PAYLOADS);
	w.payloads[w.count++] =
		(struct intake_payload){ memcpy(malloc(bytes), data, bytes), bytes };
}

/* Every kind of record comes of it, and every room in the stage. */
static void change(uint8_t *page)
{
	static const unsigned int bytes[] = { 0, 1, 1, 3, 10, 40 };
	unsigned int kind = rnd(8);

	if (kind >= 6)
		memset(page, kind == 6 ? 0 : (int)rnd(256), REMUS_PAGE_SIZE);
	for (unsigned int i = 0; i < (kind < 6 ? bytes[kind] : kind == 7 ? 100 : 0); i++)
		page[rnd(REMUS_PAGE_SIZE)] ^= 0x55;
}

static void add_pages(gfn_t first, unsigned int pages)
{
	static uint8_t buf[WIRE_PAYLOAD_MAX], packed[WIRE_PAYLOAD_MAX];
	const unsigned int form = rnd(3);
	struct page_writer writer;

	if (form == 0)
		page_writer_init(&writer, buf, sizeof(buf));
	else
		page_pack_begin(&writer, buf, sizeof(buf), sizeof(buf));
	for (gfn_t g = first; g < first + pages; g++, w.records++) {
		uint8_t *page = w.next + g * REMUS_PAGE_SIZE, old[REMUS_PAGE_SIZE];

		memcpy(old, page, sizeof(old));
		change(page);
		assert_int_equal(page_writer_add(&writer, g, old, page, PAGE_ALLOW_ALL, NULL), 0);
		digest_page(w.digest, g, page);
	}
	if (form == 0)
		add_payload(buf, page_writer_bytes(&writer));
	else
		add_payload(packed, page_pack(form == 1 ? w.packer : NULL, packed, &writer));
}

static void add_range(gfn_t first, unsigned int pages)
{
	const struct page_range range = { first, pages };
	uint8_t buf[PAGE_RANGE_BYTES_MAX];

	add_payload(buf, page_range_put(buf, &range));
	memset(w.next + first * REMUS_PAGE_SIZE, 0, pages * REMUS_PAGE_SIZE);
	digest_range(w.digest, first, pages);
	w.records += page_range_records(&range);
}

/* All pages, and then a few of them again and again: each payload builds on the one before. */
static void add_passes(void)
{
	for (gfn_t g = 0; g < NPAGES; g += 256) {
		add_pages(g, 256);
		if ((w.begin.flags & WIRE_BEGIN_DIRECT) != 0 && g == 512)
			add_range(g + 200, 100);
	}
	for (unsigned int i = 0; i < 6; i++)
		add_pages(0, 160);
	for (gfn_t i = 0; i < 40; i++)
		add_pages(i / 2 * 4, 5);
}

static struct wire_end end(void)
{
	uint64_t digest = digest_value(w.digest);

	return (struct wire_end){ .epoch = w.begin.epoch,
				  .page_records = w.records,
				  .digest = digest,
				  .chain =
					  digest_chain(w.begin.base_chain, w.begin.epoch, digest) };
}

/* ---- a backup ---- */

static void send_payloads(unsigned int count)
{
	int rc = 0;

	receiver_begin(w.r, &w.begin);
	for (unsigned int i = 0; rc == 0 && i < count; i++)
		rc = receiver_pages(w.r, w.payloads[i].data, w.payloads[i].bytes);
}

static void image_is(const uint8_t *content)
{
	assert_true(memcmp(w.memory.pages, content, BYTES) == 0);
}

static void is_committed(void)
{
	const struct wire_end e = end();
	struct page_bitmap *changed = receiver_changed(w.r);
	char why[256] = "";

	if (!receiver_matches(w.r, &e, why, sizeof(why)))
		fail_msg("%s", why);
	if ((w.begin.flags & WIRE_BEGIN_DIRECT) == 0)
		image_is(w.committed);
	receiver_apply(w.r, 1200);
	assert_int_equal(receiver_commit(w.r), 0);
	image_is(w.next);
	for (size_t at = 0; at < BYTES; at += REMUS_PAGE_SIZE)
		assert_true(page_bitmap_test(changed, at / REMUS_PAGE_SIZE) ||
			    memcmp(w.next + at, w.committed + at, REMUS_PAGE_SIZE) == 0);
	page_bitmap_clear_all(changed);
	memcpy(w.committed, w.next, BYTES);
	w.chain = e.chain;
}

static void whole_epoch(unsigned int flags)
{
	begin(flags);
	add_passes();
	send_payloads(w.count);
	is_committed();
}

static void use_threads(unsigned int threads)
{
	receiver_free(w.r);
	assert_int_equal(receiver_new(&w.r, w.memory.pages, NPAGES, apart, threads), 0);
}

static int setup(void **state)
{
	(void)state;
	w = (struct world){ .committed = calloc(1, BYTES),
			    .next = calloc(1, BYTES),
			    .digest = digest_new(),
			    .seed = 1 };
	return page_memory_init(&w.memory, NPAGES) | page_packer_new(&w.packer);
}

static int teardown(void **state)
{
	(void)state;
	receiver_free(w.r);
	forget_payloads();
	page_packer_free(w.packer);
	page_memory_free(&w.memory);
	digest_free(w.digest);
	free(w.committed);
	free(w.next);
	return 0;
}

/* ---- the tests ---- */

static void any_number_of_threads_gives_the_same(void **state)
{
	static const unsigned int threads[] = { 16, 3, 2, 1 };

	(void)state;
	for (size_t i = 0; i < sizeof(threads) / sizeof(threads[0]); i++) {
		use_threads(threads[i]);
		whole_epoch(WIRE_BEGIN_HASHED | WIRE_BEGIN_DIRECT);
		whole_epoch(WIRE_BEGIN_HASHED);
	}
}

static void a_primary_without_hashes_is_understood(void **state)
{
	(void)state;
	use_threads(4);
	whole_epoch(WIRE_BEGIN_DIRECT);
	whole_epoch(WIRE_BEGIN_HASHED);
	whole_epoch(0);
}

/* The confined process looks ahead only when it is behind; here it is certain. */
static void expected_payloads_are_read_in_their_order(void **state)
{
	struct page_bitmap touched;
	struct thread_pool *pool;
	struct intake *in;
	struct stage *stage;

	(void)state;
	assert_int_equal(page_bitmap_init(&touched, NPAGES), 0);
	assert_int_equal(thread_pool_new(&pool, 4), 0);
	assert_int_equal(stage_new(&stage, w.memory.pages, NPAGES), 0);
	assert_int_equal(intake_new(&in, w.memory.pages, NPAGES, stage, &touched), 0);
	assert_int_equal(intake_use_threads(in, pool), 0);
	for (unsigned int epoch = 0; epoch < 2; epoch++) {
		struct wire_end e;

		begin(WIRE_BEGIN_HASHED | (epoch == 0 ? WIRE_BEGIN_DIRECT : 0));
		add_passes();
		intake_begin(in, &w.begin);
		for (unsigned int i = 0; i < w.count; i++) {
			if (i % INTAKE_EXPECT_MAX == 0)
				intake_expect(in, w.payloads + i,
					      (unsigned int)min_u64(INTAKE_EXPECT_MAX,
								    w.count - i));
			assert_int_equal(intake_pages(in, w.payloads[i].data, w.payloads[i].bytes),
					 0);
		}
		e = end();
		assert_true(intake_matches(in, &e, NULL, 0));
		stage_commit(stage, NULL);
		intake_committed(in);
		image_is(w.next);
		memcpy(w.committed, w.next, BYTES);
	}
	intake_free(in);
	stage_free(stage);
	thread_pool_free(pool);
	page_bitmap_free(&touched);
}

static void a_damaged_payload_fails_its_own_epoch_alone(void **state)
{
	struct wire_end e;

	(void)state;
	use_threads(4);
	whole_epoch(WIRE_BEGIN_HASHED | WIRE_BEGIN_DIRECT);
	begin(WIRE_BEGIN_HASHED);
	add_passes();
	e = end();
	for (unsigned int i = 0; i < 12; i++) {
		struct intake_payload *p = &w.payloads[i], good = *p;

		if (i % 2 == 0)
			p->bytes -= 1 + rnd((uint32_t)p->bytes - 1);
		else
			*p = p[-1]; /* the same pages twice */
		send_payloads(w.count);
		assert_false(receiver_wait(w.r) == 0 && receiver_matches(w.r, &e, NULL, 0));
		receiver_drop(w.r);
		*p = good;
	}
	image_is(w.committed);
	send_payloads(w.count);
	is_committed();
}

/* Only the thread that decodes it finds this fault. */
static void a_bad_delta_is_an_error(void **state)
{
	static const uint8_t old[REMUS_PAGE_SIZE], new[REMUS_PAGE_SIZE] = { [9] = 1, [900] = 1 };
	uint8_t buf[4 * REMUS_PAGE_SIZE];
	struct page_writer writer;
	struct page_reader reader;
	struct page_record rec;

	(void)state;
	page_writer_init(&writer, buf, sizeof(buf));
	for (gfn_t g = 0; g < 256; g++)
		assert_int_equal(page_writer_add(&writer, g, old, new, PAGE_ALLOW_ALL, NULL), 0);
	page_reader_init(&reader, buf, page_writer_bytes(&writer), NPAGES);
	for (unsigned int i = 0; i < 200; i++)
		assert_int_equal(page_reader_next(&reader, &rec), 1);
	memset(buf + (rec.data - buf), 0xff, rec.data_bytes);
	use_threads(4);
	for (unsigned int direct = 0; direct < 2; direct++) {
		int rc;

		begin(WIRE_BEGIN_HASHED | (direct ? WIRE_BEGIN_DIRECT : 0));
		receiver_begin(w.r, &w.begin);
		rc = receiver_pages(w.r, buf, page_writer_bytes(&writer));
		assert_int_equal(rc < 0 ? rc : receiver_wait(w.r), -EBADMSG);
		receiver_drop(w.r);
	}
}

static pid_t reader_pid(void)
{
	pid_t pid;

	while (children_of(child_of(getpid()), &pid) > 1)
		usleep(1000);
	return pid;
}

/* The threads of a process beside its first, and how often they have gone to sleep. */
static unsigned int helpers(pid_t pid, unsigned long *sleeps)
{
	unsigned int n = 0;
	char line[200];
	glob_t all;

	snprintf(line, sizeof(line), "/proc/%d/task/*/status", (int)pid);
	assert_int_equal(glob(line, 0, NULL, &all), 0);
	*sleeps = 0;
	for (size_t i = 0; i < all.gl_pathc; i++) {
		FILE *f = fopen(all.gl_pathv[i], "re");
		bool helps = false;

		assert_non_null(f);
		while (fgets(line, sizeof(line), f) != NULL) {
			helps |= strcmp(line, "Name:\tencode\n") == 0;
			if (helps && strncmp(line, "Seccomp:", 8) == 0)
				n += strtoul(line + 8, NULL, 10) == 2;
			if (helps && strncmp(line, "voluntary_ctxt_switches:", 24) == 0)
				*sleeps += strtoul(line + 24, NULL, 10);
		}
		(void)fclose(f);
	}
	globfree(&all);
	return n;
}

static void threads_are_confined_and_sleep_through_small_epochs(void **state)
{
	unsigned long before, after;
	pid_t pid;

	(void)state;
	use_threads(3);
	pid = reader_pid();
	while (helpers(pid, &before) < 2)
		usleep(1000);
	for (unsigned int i = 0; i < 50; i++) {
		begin(WIRE_BEGIN_HASHED);
		add_pages(i, 100);
		send_payloads(w.count);
		assert_int_equal(receiver_wait(w.r), 0);
	}
	helpers(pid, &after);
	assert_in_range(after - before, 0, 10); /* they may not have been asleep yet */
	for (before = after; after == before; helpers(pid, &after))
		whole_epoch(WIRE_BEGIN_HASHED);
}

static void a_reader_killed_at_work_costs_the_open_epoch_alone(void **state)
{
	struct wire_end e;
	pid_t pid;

	(void)state;
	use_threads(4);
	whole_epoch(WIRE_BEGIN_HASHED | WIRE_BEGIN_DIRECT);
	pid = reader_pid();
	assert_true(pid > 0);
	begin(WIRE_BEGIN_HASHED);
	add_passes();
	e = end();
	send_payloads(8);
	assert_int_equal(kill(pid, SIGKILL), 0);
	assert_false(receiver_matches(w.r, &e, NULL, 0));
	assert_int_equal(receiver_error(w.r), -EIO);
	receiver_drop(w.r);
	image_is(w.committed);
	send_payloads(w.count);
	is_committed();
}

static int begin_apart(void **state)
{
	char err[256] = "";

	(void)state;
	if (apart_new(&apart, "test-apart", err, sizeof(err)) < 0)
		fprintf(stderr, "no process without rights: %s\n", err);
	return apart == NULL;
}

static int end_apart(void **state)
{
	(void)state;
	apart_free(apart);
	apart = NULL;
	return 0;
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest here[] = {
		TEST(any_number_of_threads_gives_the_same),
		TEST(expected_payloads_are_read_in_their_order),
		TEST(a_damaged_payload_fails_its_own_epoch_alone),
		TEST(a_bad_delta_is_an_error),
	};
	const struct CMUnitTest confined[] = {
		TEST(any_number_of_threads_gives_the_same),
		TEST(a_primary_without_hashes_is_understood),
		TEST(a_damaged_payload_fails_its_own_epoch_alone),
		TEST(a_bad_delta_is_an_error),
		TEST(threads_are_confined_and_sleep_through_small_epochs),
		TEST(a_reader_killed_at_work_costs_the_open_epoch_alone),
	};
	int failed = 0;

	alarm(300);
	/* valgrind does not bear a process without rights */
	if (getenv("REMUS_VALGRIND") == NULL)
		failed = cmocka_run_group_tests(confined, begin_apart, end_apart);
	return failed + cmocka_run_group_tests(here, NULL, NULL);
}
