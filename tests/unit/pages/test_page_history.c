/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_page_history.c - the records that page_history.h makes turn the backup's page into the
 * guest's; what they cost; and which pages the cache keeps.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "page_history.h"
#include "page_pack.h"

#define PAGE REMUS_PAGE_SIZE
#define NPAGES 1024
#define PLACES 32

static uint8_t guest[NPAGES][PAGE], backup[NPAGES][PAGE];
static struct page_history *history;
static uint64_t seed = 1;

static uint64_t below(uint64_t n)
{
	seed = seed * 6364136223846793005u + 1442695040888963407u;
	return (seed >> 33) % n;
}

/* Returns the bytes of content in the page's record. */
static size_t send_page(gfn_t gfn)
{
	static uint8_t buf[4 * PAGE_COLUMNS_BUF_MIN];
	struct page_writer w;
	struct page_reader r;
	struct page_record rec;
	const uint8_t *content;
	size_t heads, bytes;

	page_writer_init_columns(&w, buf, sizeof(buf), sizeof(buf));
	page_history_prepare(history, 1);
	page_history_write(history, &w, gfn, guest[gfn],
			   page_history_compare(history, gfn, guest[gfn]));
	content = page_writer_columns(&w, &heads, &bytes);
	page_reader_init_columns(&r, content, bytes, heads, NPAGES);
	assert_int_equal(page_reader_next(&r, &rec), 1);
	assert_int_equal(page_record_apply(&rec, backup[rec.gfn]), 0);
	assert_true(memcmp(backup[gfn], guest[gfn], PAGE) == 0);
	bytes = rec.data_bytes;
	assert_int_equal(page_reader_next(&r, &rec), 0);
	return bytes;
}

static size_t change_a_byte(gfn_t gfn)
{
	guest[gfn][below(PAGE)]++;
	return send_page(gfn);
}

static int after_a_sync(void **state)
{
	(void)state;
	assert_int_equal(page_history_new(&history, NPAGES, PLACES * PAGE), 0);
	memset(backup, 0xee, sizeof(backup));
	for (gfn_t gfn = 0; gfn < NPAGES; gfn++) {
		memset(guest[gfn], 1 + (int)(gfn % 200), PAGE);
		assert_int_equal(send_page(gfn), PAGE);
	}
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	page_history_free(history);
	return 0;
}

static void any_set_of_parts_goes_as_just_these(void **state)
{
	(void)state;
	for (unsigned int parts = 0, gfn = PLACES; parts <= PAGE_GROUPS_ALL; parts += 17) {
		for (size_t i = 0; i < PAGE_GROUPS; i++)
			guest[gfn][i * PAGE_GROUP_BYTES + below(PAGE_GROUP_BYTES)] ^= parts >> i &
										      1;
		assert_true(page_history_wants_columns(history, gfn));
		assert_int_equal(send_page(gfn), __builtin_popcount(parts) * PAGE_GROUP_BYTES);
		gfn = gfn + 1 < NPAGES ? gfn + 1 : PLACES;
	}
	/* None came again soon enough to be copied. */
	assert_in_range(page_history_cached(history), 0, PLACES - 1);
}

static void hot_pages_are_cached_and_stay_while_others_pass(void **state)
{
	gfn_t cold = 0;

	(void)state;
	for (gfn_t first = 900; first < 1000; first += 50)
		for (int round = 0; round < 50; round++) {
			for (gfn_t hot = first; hot < first + PLACES / 2; hot++)
				assert_in_range(change_a_byte(hot), 1,
						round < 10 ? PAGE_GROUP_BYTES : 1);
			for (int i = 0; i < PLACES; i++)
				change_a_byte(cold++ % 800);
		}
	assert_in_range(page_history_cached(history), PLACES / 2, PLACES);
}

static void what_is_forgotten_goes_whole(void **state)
{
	(void)state;
	for (int all = 0; all <= 1; all++) {
		for (int i = 0; i < 10; i++)
			change_a_byte(7);
		assert_false(page_history_wants_columns(history, 7)); /* it is cached */
		if (all) {
			page_history_forget_all(history);
		} else {
			page_history_forget(history, 7);
			page_history_forget(history, 500);
		}
		assert_int_equal(send_page(7), PAGE);
		assert_int_equal(send_page(500), PAGE);
	}
}

static void the_backup_follows_any_history(void **state)
{
	(void)state;
	for (int i = 0; i < 20000; i++) {
		gfn_t gfn = below(below(2) != 0 ? NPAGES : 2 * PLACES);

		switch (below(12)) {
		case 0:
			memset(backup[gfn], 0xee, PAGE);
			page_history_forget(history, gfn);
			break;
		case 1:
			memset(guest[gfn], 0, PAGE);
			memset(backup[gfn], 0, PAGE);
			page_history_emptied(history, gfn);
			assert_in_range(change_a_byte(gfn), 1, PAGE_GROUP_BYTES);
			break;
		case 2:
			memset(guest[gfn], (int)below(3), PAGE);
			send_page(gfn);
			break;
		case 3: /* as it was two records ago */
			guest[gfn][100] ^= 1;
			send_page(gfn);
			break;
		default:
			change_a_byte(gfn);
		}
	}
	assert_in_range(page_history_cached(history), 1, PLACES);
}

static void the_default_size_keeps_to_the_manual(void **state)
{
	(void)state;
	for (uint64_t npages = 1 << 15; npages <= 1 << 28; npages *= 2) {
		uint64_t places = page_history_auto_bytes(npages) / PAGE;

		assert_true(places >= 16384);
		assert_true(132 * npages + 4104 * places < npages * PAGE * 45 / 1000 + (65 << 20));
	}
}

static void sizes_that_cannot_be_are_refused(void **state)
{
	struct page_history *h;

	(void)state;
	assert_int_equal(page_history_new(&h, 0, PAGE), -EINVAL);
	assert_int_equal(page_history_new(&h, (uint64_t)1 << 31, PAGE), -EINVAL);
	assert_int_equal(page_history_new(&h, 1, PAGE - 1), -EINVAL);
	page_history_free(h);
}

#define SYNCED(f) cmocka_unit_test_setup_teardown(f, after_a_sync, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		SYNCED(any_set_of_parts_goes_as_just_these),
		SYNCED(hot_pages_are_cached_and_stay_while_others_pass),
		SYNCED(what_is_forgotten_goes_whole),
		SYNCED(the_backup_follows_any_history),
		cmocka_unit_test(the_default_size_keeps_to_the_manual),
		cmocka_unit_test(sizes_that_cannot_be_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
