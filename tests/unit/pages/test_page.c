/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_page.c - bitmaps of pages, against an array of bools. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <cmocka.h>

#include "page.h"

static const uint64_t sizes[] = { 1, 2, 63, 64, 65, 127, 128, 129, 1000, 4096 };

#define N_SIZES (sizeof(sizes) / sizeof(sizes[0]))

static uint64_t seed = 1;

static uint64_t rnd(void)
{
	seed ^= seed << 13;
	seed ^= seed >> 7;
	seed ^= seed << 17;
	return seed;
}

static void same_as(const struct page_bitmap *b, const bool *want)
{
	uint64_t n = 0, next = b->npages;

	for (uint64_t i = b->npages; i-- > 0;) {
		assert_int_equal(page_bitmap_test(b, i), want[i]);
		if (want[i]) {
			n++;
			next = i;
		}
		assert_int_equal(page_bitmap_next(b, i), next);
	}
	assert_int_equal(page_bitmap_count(b), n);
	/* Bits at and above npages are always 0. */
	for (uint64_t i = b->npages; i < bitmap_words(b->npages) * 64; i++)
		assert_false(page_bitmap_test(b, i));
}

static void new_is_clear_and_next_of_the_end_is_the_end(void **state)
{
	(void)state;
	for (size_t s = 0; s < N_SIZES; s++) {
		bool want[4096] = { false };
		struct page_bitmap b;

		assert_int_equal(page_bitmap_init(&b, sizes[s]), 0);
		assert_int_equal(b.npages, sizes[s]);
		same_as(&b, want);
		assert_int_equal(page_bitmap_next(&b, sizes[s]), sizes[s]);
		assert_int_equal(page_bitmap_next(&b, UINT64_MAX), sizes[s]);
		page_bitmap_free(&b);
		page_bitmap_free(&b); /* nothing left to free */
	}
}

static void set_all_sets_no_bit_above(void **state)
{
	(void)state;
	for (size_t s = 0; s < N_SIZES; s++) {
		bool want[4096];
		struct page_bitmap b;

		assert_int_equal(page_bitmap_init(&b, sizes[s]), 0);
		page_bitmap_set_all(&b);
		memset(want, true, sizeof(want));
		same_as(&b, want);
		page_bitmap_clear_all(&b);
		memset(want, false, sizeof(want));
		same_as(&b, want);
		page_bitmap_free(&b);
	}
}

static void every_range_sets_exactly_itself(void **state)
{
	(void)state;
	for (uint64_t first = 0; first <= 200; first++)
		for (uint64_t n = 0; first + n <= 200; n += 1 + n / 8) {
			bool want[200] = { false };
			struct page_bitmap b;

			assert_int_equal(page_bitmap_init(&b, 200), 0);
			page_bitmap_set_range(&b, first, n);
			memset(want + first, true, n);
			same_as(&b, want);
			page_bitmap_free(&b);
		}
}

static void set_clear_and_or_follow_the_model(void **state)
{
	(void)state;
	for (size_t s = 0; s < N_SIZES; s++) {
		bool w1[4096] = { false }, w2[4096] = { false };
		struct page_bitmap b1, b2;

		assert_int_equal(page_bitmap_init(&b1, sizes[s]), 0);
		assert_int_equal(page_bitmap_init(&b2, sizes[s]), 0);
		for (int i = 0; i < 300; i++) {
			gfn_t g = rnd() % sizes[s], h = rnd() % sizes[s];

			page_bitmap_set(&b1, g);
			w1[g] = true;
			page_bitmap_clear(&b1, h);
			w1[h] = false;
			page_bitmap_set(&b2, h);
			w2[h] = true;
		}
		same_as(&b1, w1);
		page_bitmap_or(&b1, &b2);
		for (uint64_t i = 0; i < sizes[s]; i++)
			w1[i] |= w2[i];
		same_as(&b1, w1);
		same_as(&b2, w2);
		page_bitmap_free(&b1);
		page_bitmap_free(&b2);
	}
}

/* Over three words of the top level, in clusters, so that words of each level run empty. */
static void summaries_follow_the_model(void **state)
{
	enum { PAGES = 2 * 64 * 64 * 64 + 77 };
	static const gfn_t near[] = { 0, 4090, 64 * 64 * 64 - 70, PAGES - 130 };
	static bool want[PAGES + 64];
	struct page_bitmap b, sum;

	(void)state;
	assert_int_equal(page_bitmap_init(&b, PAGES), 0);
	assert_int_equal(page_bitmap_init(&sum, PAGES), 0);
	for (int round = 0; round < 3; round++) {
		for (int i = 0; i < 40; i++) {
			gfn_t g = near[rnd() % 4] + rnd() % 130;
			uint64_t bits = rnd();

			page_bitmap_set_bits(&b, g, bits);
			for (unsigned int k = 0; k < 64; k++)
				want[g + k] |= (bits >> k) & 1;
		}
		for (gfn_t g = near[round]; g < near[round] + 200; g++) {
			page_bitmap_clear(&b, g);
			want[g] = false;
		}
		same_as(&b, want);
		page_bitmap_clear_all(&sum);
		page_bitmap_or(&sum, &b);
		assert_memory_equal(sum.words, b.words, page_bitmap_bytes(PAGES));
		assert_int_equal(page_bitmap_count(&sum), page_bitmap_count(&b));
	}
	page_bitmap_free(&b);
	page_bitmap_free(&sum);
}

/* Of 64 GB, only the first and the last words can be read at all. */
static void words_without_bits_are_not_visited(void **state)
{
	const uint64_t npages = (uint64_t)1 << 24;
	const size_t bytes = page_bitmap_bytes(npages), edge = (size_t)sysconf(_SC_PAGESIZE);
	struct page_bitmap b[2];

	(void)state;
	for (int i = 0; i < 2; i++) {
		uint8_t *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
				       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

		assert_ptr_not_equal(memory, MAP_FAILED);
		assert_int_equal(mprotect(memory + edge, npages / 8 - 2 * edge, PROT_NONE), 0);
		page_bitmap_place(&b[i], npages, memory);
	}
	page_bitmap_set(&b[0], 5);
	page_bitmap_set(&b[0], npages - 1);
	page_bitmap_or(&b[1], &b[0]);
	assert_int_equal(page_bitmap_count(&b[1]), 2);
	assert_int_equal(page_bitmap_next(&b[1], 6), npages - 1);
	page_bitmap_clear_all(&b[1]);
	assert_int_equal(page_bitmap_next(&b[1], 0), npages);
	munmap(b[0].words, bytes);
	munmap(b[1].words, bytes);
}

static void another_process_sets_no_bit_above(void **state)
{
	uint64_t memory[8];
	bool want[70];
	struct page_bitmap b;

	(void)state;
	assert_true(page_bitmap_bytes(70) <= sizeof(memory));
	assert_int_equal(page_bitmap_init(&b, 70), 0);
	memset(memory, 0xff, sizeof(memory));
	memset(want, true, sizeof(want));
	page_bitmap_take_placed(&b, memory);
	same_as(&b, want);
	page_bitmap_clear_all(&b);
	page_bitmap_take_placed(&b, memory);
	assert_int_equal(page_bitmap_count(&b), 0);
	page_bitmap_free(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(new_is_clear_and_next_of_the_end_is_the_end),
		cmocka_unit_test(set_all_sets_no_bit_above),
		cmocka_unit_test(every_range_sets_exactly_itself),
		cmocka_unit_test(set_clear_and_or_follow_the_model),
		cmocka_unit_test(summaries_follow_the_model),
		cmocka_unit_test(words_without_bits_are_not_visited),
		cmocka_unit_test(another_process_sets_no_bit_above),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
