/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_audit.c - the memory audit: its verdicts, its pace, and how it reads memory. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "audit.h"
#include "digest.h"
#include "page_memory.h"
#include "page_view.h"
#include "util.h"
#include "vm_config.h"

#define NPAGES (2 * WIRE_AUDIT_PAGES + 70)
#define NONE UINT64_MAX
#define SECOND (1000 * NS_PER_MS)
#define GIB_PAGES ((uint64_t)1 << 18)

static struct audit a;

static int setup(void **state)
{
	(void)state;
	return audit_init(&a, NPAGES);
}

static int teardown(void **state)
{
	(void)state;
	audit_free(&a);
	return 0;
}

static struct wire_audit_slice ask(uint64_t open)
{
	struct wire_audit_slice s;

	assert_true(audit_next(&a, &s));
	audit_asked(&a, open);
	return s;
}

static int answer(struct wire_audit_slice s, gfn_t differs)
{
	struct wire_audit_ack m = { .slice = s };

	if (differs != NONE)
		m.differs[(differs - s.first) / 64] = (uint64_t)1 << (differs % 64);
	return audit_answered(&a, &m);
}

static struct audit_missed ack(uint64_t epoch, gfn_t sent)
{
	struct audit_missed missed;
	struct page_bitmap pages;

	assert_int_equal(page_bitmap_init(&pages, a.suspects.npages), 0);
	if (sent != NONE)
		page_bitmap_set(&pages, sent);
	missed = audit_acked(&a, epoch, &pages);
	page_bitmap_free(&pages);
	return missed;
}

static void a_page_is_missed_only_after_the_next_collection(void **state)
{
	struct audit_missed missed;

	(void)state;
	assert_int_equal(answer(ask(7), NONE), 0);
	assert_int_equal(answer(ask(7), NONE), 0);
	assert_int_equal(answer(ask(7), NPAGES - 1), 0);
	assert_int_equal(ack(6, NONE).pages, 0);
	assert_int_equal(a.settled, 0);
	missed = ack(7, NPAGES - 2);
	assert_int_equal(missed.pages, 1);
	assert_int_equal(missed.first, NPAGES - 1);
	assert_int_equal(a.settled, 2); /* no pass is complete */
}

static void any_epoch_in_flight_clears_a_suspect(void **state)
{
	(void)state;
	assert_int_equal(answer(ask(7), 3), 0);
	assert_int_equal(answer(ask(7), 300), 0);
	assert_int_equal(ack(6, 3).pages, 0);
	assert_int_equal(ack(7, 300).pages, 0);
	assert_int_equal(a.settled, 2);
}

/* The backup has compared the page as that epoch left it. */
static void an_epoch_before_the_answer_clears_nothing(void **state)
{
	struct wire_audit_slice s = ask(7);

	(void)state;
	assert_int_equal(ack(6, 3).pages, 0);
	assert_int_equal(answer(s, 3), 0);
	assert_int_equal(ack(7, NONE).pages, 1);
}

static void a_lost_link_repeats_what_was_not_settled(void **state)
{
	struct wire_audit_slice s;

	(void)state;
	assert_int_equal(answer(ask(1), NONE), 0);
	ack(1, NONE);
	assert_int_equal(answer(ask(2), 300), 0);
	ask(2);
	audit_rewind(&a);
	assert_int_equal(ack(3, NONE).pages, 0);
	s = ask(4);
	assert_int_equal(s.first, WIRE_AUDIT_PAGES);
	assert_int_equal(answer(s, NONE), 0);
	assert_int_equal(ack(4, NONE).pages, 0);
}

static void only_the_oldest_slice_may_be_answered_and_once(void **state)
{
	struct wire_audit_slice one = { 0, WIRE_AUDIT_PAGES }, two;

	(void)state;
	assert_int_equal(answer(one, NONE), -EPROTO);
	ask(1);
	two = ask(1);
	assert_int_equal(answer(two, NONE), -EPROTO);
	assert_int_equal(answer((struct wire_audit_slice){ 0, 1 }, NONE), -EPROTO);
	assert_int_equal(answer(one, NONE), 0);
	assert_int_equal(answer(one, NONE), -EPROTO);
}

static void it_waits_for_answers_and_for_verdicts(void **state)
{
	struct wire_audit_slice s;

	(void)state;
	for (int i = 0; i < 3; i++)
		assert_int_equal(answer(ask(1), NONE), 0);
	assert_false(audit_next(&a, &s));
	ack(1, NONE);
	assert_int_equal(ask(2).first, 0);

	audit_free(&a);
	assert_int_equal(audit_init(&a, GIB_PAGES), 0);
	for (int i = 0; i < AUDIT_UNANSWERED_MAX; i++)
		ask(1);
	assert_false(audit_next(&a, &s));
}

static uint64_t pass_ns(uint64_t npages)
{
	return (npages + WIRE_AUDIT_PAGES - 1) / WIRE_AUDIT_PAGES * audit_step_ns(npages);
}

static void a_pass_takes_ten_minutes_at_most(void **state)
{
	const uint64_t longest_interval_ns = NS_PER_MS * 8 * VM_INTERVAL_MS_MAX; /* auto, idle */

	(void)state;
	for (uint64_t npages = 1; npages <= 64 * GIB_PAGES; npages += 1 + npages / 50)
		assert_true(pass_ns(npages) + longest_interval_ns <= 600 * SECOND);
	assert_true(pass_ns(64 * GIB_PAGES) + longest_interval_ns <= 600 * SECOND);
	assert_int_equal(pass_ns(1), 5 * SECOND);
	assert_int_equal(pass_ns(GIB_PAGES / 8), 16 * SECOND);
	assert_int_equal(audit_step_ns(256 * GIB_PAGES), audit_step_ns(64 * GIB_PAGES));
}

static void digests_leave_untouched_memory_without_pages(void **state)
{
	static const uint8_t zero[REMUS_PAGE_SIZE];
	uint32_t digests[NPAGES];
	struct stat before, after;
	struct page_memory m;
	struct page_view v;

	(void)state;
	assert_int_equal(page_memory_init(&m, NPAGES), 0);
	m.pages[NPAGES * REMUS_PAGE_SIZE - 1] = 1;
	assert_int_equal(fstat(m.fd, &before), 0);
	page_view_open(&v, m.pages);
	assert_int_equal(page_view_digests(&v, 0, NPAGES, digests), 0);
	assert_int_equal(fstat(m.fd, &after), 0);
	assert_int_equal(after.st_blocks, before.st_blocks);
	for (int i = 0; i < NPAGES; i++)
		assert_int_equal(digests[i] == digest_of_page(zero), i != NPAGES - 1);

	assert_int_equal(ftruncate(m.fd, REMUS_PAGE_SIZE), 0);
	assert_int_equal(page_view_digests(&v, 0, 2, digests), -EIO);
	page_view_close(&v);
	page_memory_free(&m);
}

#define AUDIT_TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		AUDIT_TEST(a_page_is_missed_only_after_the_next_collection),
		AUDIT_TEST(any_epoch_in_flight_clears_a_suspect),
		AUDIT_TEST(an_epoch_before_the_answer_clears_nothing),
		AUDIT_TEST(a_lost_link_repeats_what_was_not_settled),
		AUDIT_TEST(only_the_oldest_slice_may_be_answered_and_once),
		AUDIT_TEST(it_waits_for_answers_and_for_verdicts),
		cmocka_unit_test(a_pass_takes_ten_minutes_at_most),
		cmocka_unit_test(digests_leave_untouched_memory_without_pages),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
