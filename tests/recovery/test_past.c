/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_past.c - a guest's memory by its page tables, and what it was a moment ago. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include <unistd.h>

#include "past.h"

#define RAM ((size_t)1 << 20)
#define TABLES 0x1000u
#define VA UINT64_C(0x7f0000000000)

struct world {
	uint8_t *ram;
	struct kernel k;
	struct program p;
};

static void nothing(void *ctx)
{
	(void)ctx;
}

static void entry(struct world *w, uint64_t table, uint64_t n, uint64_t value)
{
	memcpy(w->ram + table + n * 8, &value, 8);
}

/* Two pages at VA, at 0x10000 and 0x11000; the second is read-only. */
static void make(struct world *w)
{
	*w = (struct world){ .ram = calloc(1, RAM) };
	assert_non_null(w->ram);
	w->k.m = (struct guest_memory){ .ram = w->ram, .bytes = RAM, .below_4g = RAM };
	w->p = (struct program){ .k = &w->k, .mm = 1, .stack = 2, .tables = TABLES };
	entry(w, TABLES, VA >> 39 & 511, 0x2007);
	entry(w, 0x2000, VA >> 30 & 511, 0x3007);
	entry(w, 0x3000, VA >> 21 & 511, 0x4007);
	entry(w, 0x4000, VA >> 12 & 511, 0x10007);
	entry(w, 0x4000, (VA >> 12 & 511) + 1, 0x11005);
}

static void pages_are_found(void **state)
{
	struct guest_page page;
	struct world w;
	char text[8];

	(void)state;
	make(&w);
	memcpy(w.ram + 0x10ffc, "over the", 8);
	assert_true(guest_read(&w.k.m, TABLES, VA + 0xffc, text, 8));
	assert_memory_equal(text, "over the", 8);
	assert_true(guest_walk(&w.k.m, TABLES, VA + 0x1010, &page));
	assert_int_equal(page.pa, 0x11010);
	assert_true(page.user && !page.writable);
	assert_false(guest_read(&w.k.m, TABLES, VA + 0x1ffc, text, 8));
	entry(&w, 0x4000, VA >> 12 & 511, RAM | 7); /* beyond the memory */
	assert_false(guest_read(&w.k.m, TABLES, VA, text, 8));
	free(w.ram);
}

static void memory_above_4g_lies_behind_the_rest(void **state)
{
	const uint64_t gib = UINT64_C(1) << 30;
	struct guest_memory m = { .ram = (const uint8_t *)(uintptr_t)gib, .bytes = 4 * gib };

	(void)state;
	m.below_4g = guest_below_4g(m.bytes, true);
	assert_int_equal(m.below_4g, 2 * gib);
	assert_int_equal(guest_below_4g(gib, true), gib);
	assert_int_equal(guest_below_4g(4 * gib, false), 3 * gib);
	assert_null(guest_physical(&m, 2 * gib, 1));
	assert_ptr_equal(guest_physical(&m, 4 * gib, 1), m.ram + 2 * gib);
	assert_null(guest_physical(&m, 6 * gib, 1));
	assert_null(guest_physical(&m, UINT64_MAX, 8));
}

static void each_age_has_its_copy(void **state)
{
	struct past *past = past_new();
	struct world w;
	uint64_t bytes;
	char c;

	(void)state;
	make(&w);
	assert_false(past_read(past, &w.p, 0, VA, &c, 1));
	for (char i = 'a'; i < 'f'; i++) {
		w.ram[0x10000] = (uint8_t)i;
		past_take(past, &w.p, (uint64_t)i, nothing, NULL);
	}
	for (unsigned int age = 0; age < PAST_KEPT; age++) {
		assert_true(past_read(past, &w.p, age, VA, &c, 1));
		assert_int_equal(c, 'e' - (int)age);
	}
	assert_false(past_read(past, &w.p, 0, VA + 0x1000, &c, 1)); /* nobody can write there */
	assert_false(past_read(past, &w.p, 0, VA + 0xfff, &c, 2));
	bytes = past_bytes(past);
	for (int i = 0; i < PAST_KEPT; i++)
		past_take(past, &w.p, 200, nothing, NULL);
	assert_int_equal(past_bytes(past) * PAST_KEPT, bytes); /* one that did not change is kept once */
	past_free(past);
	free(w.ram);
}

/* Tables that lead to themselves are endless, and the memory for copies is not. */
static void a_guest_without_end_is_cut(void **state)
{
	struct past *past = past_new();
	struct world w;

	(void)state;
	make(&w);
	for (uint64_t n = 0; n < 3; n++)
		entry(&w, TABLES, n, TABLES | 7);
	past_take(past, &w.p, 1, nothing, NULL);
	assert_true(past_bytes(past) <= PAST_BYTES_MAX + 2 * GUEST_PAGE);
	past_free(past);
	free(w.ram);
}

/* Three tables of 512 equal entries, then one without a page. */
static void tables_without_end_and_without_pages_are_cut(void **state)
{
	struct past *past = past_new();
	struct world w;

	(void)state;
	make(&w);
	for (uint64_t n = 0; n < 512; n++) {
		entry(&w, TABLES, n, 0x2007);
		entry(&w, 0x2000, n, n % 2 == 0 ? 0x3007 : UINT64_C(1) << 40 | 0x87);
		entry(&w, 0x3000, n, 0x5007);
	}
	alarm(60);
	past_take(past, &w.p, 1, nothing, NULL);
	alarm(0);
	assert_int_equal(past_bytes(past), 0);
	past_free(past);
	free(w.ram);
}

static void the_oldest_program_gives_way(void **state)
{
	struct past *past = past_new();
	struct world w;
	uint64_t all;
	char c;

	(void)state;
	make(&w);
	for (uint64_t i = 1; i <= PAST_PROGRAMS_MAX + 1; i++) {
		w.p.mm = i;
		past_take(past, &w.p, i, nothing, NULL);
	}
	assert_true(past_read(past, &w.p, 0, VA, &c, 1));
	w.p.mm = 1;
	assert_false(past_read(past, &w.p, 0, VA, &c, 1));
	w.p.mm = 2;
	assert_true(past_read(past, &w.p, 0, VA, &c, 1));
	all = past_bytes(past);
	past_forget_before(past, PAST_PROGRAMS_MAX + 1);
	assert_int_equal(past_bytes(past), all / PAST_PROGRAMS_MAX);
	w.p.mm = PAST_PROGRAMS_MAX + 1;
	assert_true(past_read(past, &w.p, 0, VA, &c, 1));
	past_free(past);
	free(w.ram);
}

static void a_pinned_page_survives_later_copies(void **state)
{
	struct past *past = past_new();
	uint8_t page[GUEST_PAGE];
	struct world w;
	uint64_t bytes;

	(void)state;
	make(&w);
	w.ram[0x10000] = 'h';
	past_take(past, &w.p, 1, nothing, NULL);
	bytes = past_bytes(past);
	entry(&w, 0x4000, VA >> 12 & 511, 0); /* the program unmaps it */
	past_take(past, &w.p, 2, nothing, NULL);
	assert_true(past_unpin(past, &w.p, VA, page));
	assert_int_equal(page[0], 'h');

	past_pin(past, &w.p, 1, VA);
	past_pin(past, &w.p, 1, VA);		    /* for a second thread */
	entry(&w, 0x4000, VA >> 12 & 511, 0x12007); /* the fixup maps a zero page */
	for (int i = 0; i < PAST_KEPT; i++)
		past_take(past, &w.p, 3, nothing, NULL);
	assert_false(past_unpin(past, &w.p, VA + GUEST_PAGE, page));
	page[0] = 0;
	assert_true(past_unpin(past, &w.p, VA, page));
	assert_int_equal(page[0], 'h');
	assert_int_equal(past_bytes(past), bytes);
	past_free(past);
	free(w.ram);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pages_are_found),
		cmocka_unit_test(memory_above_4g_lies_behind_the_rest),
		cmocka_unit_test(each_age_has_its_copy),
		cmocka_unit_test(a_pinned_page_survives_later_copies),
		cmocka_unit_test(a_guest_without_end_is_cut),
		cmocka_unit_test(tables_without_end_and_without_pages_are_cut),
		cmocka_unit_test(the_oldest_program_gives_way),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
