/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_resync.c - which pages two memories are found to have in common. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>
#include <cmocka.h>

#include "page_memory.h"
#include "resync.h"

/* Two chunks in use, an empty one, and a part of one. */
#define NPAGES 200
#define SEED 0x5eed

static struct side {
	struct page_memory memory;
	struct page_view view;
} primary, backup;
static struct page_bitmap todo;

static uint8_t *page_of(const struct side *s, gfn_t gfn)
{
	return s->memory.pages + gfn * REMUS_PAGE_SIZE;
}

static void fill(struct side *s)
{
	assert_int_equal(page_memory_init(&s->memory, NPAGES), 0);
	page_view_open(&s->view, s->memory.pages);
	for (gfn_t g = 0; g < NPAGES; g++)
		if (g / 64 != 2 && g % 10 != 0)
			memset(page_of(s, g), (int)g, REMUS_PAGE_SIZE);
}

static int set_up(void **state)
{
	(void)state;
	fill(&primary);
	fill(&backup);
	return page_bitmap_init(&todo, NPAGES);
}

static int tear_down(void **state)
{
	(void)state;
	page_view_close(&primary.view);
	page_view_close(&backup.view);
	page_memory_free(&primary.memory);
	page_memory_free(&backup.memory);
	page_bitmap_free(&todo);
	return 0;
}

/* What the backup's part has returned. */
static int compare(uint64_t primary_seed)
{
	const struct wire_resync asked = { .slice = { 0, NPAGES }, .seed = SEED };
	struct wire_resync_ack ack;
	int rc = resync_digest(&backup.view, &asked, &ack);

	page_bitmap_set_all(&todo);
	resync_compare(&primary.view, primary_seed, &ack, &todo);
	return rc;
}

static void one_bit_on_either_side_leaves_its_page(void **state)
{
	static const gfn_t pages[] = { 0, 1, 63, 64, 70, 192, NPAGES - 1 };

	(void)state;
	assert_int_equal(compare(SEED), 0);
	assert_int_equal(page_bitmap_count(&todo), 0);
	for (size_t i = 0; i < 2 * sizeof(pages) / sizeof(pages[0]); i++) {
		uint8_t *page = page_of(i % 2 == 0 ? &primary : &backup, pages[i / 2]);

		page[REMUS_PAGE_SIZE - 1] ^= 0x80;
		assert_int_equal(compare(SEED), 0);
		assert_int_equal(page_bitmap_count(&todo), 1);
		assert_true(page_bitmap_test(&todo, pages[i / 2]));
		page[REMUS_PAGE_SIZE - 1] ^= 0x80;
	}
}

static void a_chunk_that_the_backup_lacks_is_left_whole(void **state)
{
	(void)state;
	page_of(&primary, 191)[0] = 1;
	assert_int_equal(compare(SEED), 0);
	assert_int_equal(page_bitmap_count(&todo), 64);
	assert_int_equal(page_bitmap_next(&todo, 0), 128);
}

static void digests_depend_on_the_seed(void **state)
{
	(void)state;
	assert_int_equal(compare(SEED + 1), 0);
	assert_true(page_bitmap_test(&todo, 1));
}

static void assert_all_left_from(gfn_t first)
{
	assert_int_equal(page_bitmap_next(&todo, 0), first);
	assert_int_equal(page_bitmap_count(&todo), NPAGES - first);
}

static void what_cannot_be_read_equals_nothing(void **state)
{
	(void)state;
	if (backup.view.fd < 0) {
		print_message("the memory's descriptor was not found\n");
		skip();
	}
	assert_int_equal(ftruncate(backup.memory.fd, 128 * REMUS_PAGE_SIZE), 0);
	assert_true(compare(SEED) < 0);
	assert_all_left_from(128);
	assert_int_equal(ftruncate(primary.memory.fd, 64 * REMUS_PAGE_SIZE), 0);
	assert_true(compare(SEED) < 0);
	assert_all_left_from(64);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_bit_on_either_side_leaves_its_page),
		TEST(a_chunk_that_the_backup_lacks_is_left_whole),
		TEST(digests_depend_on_the_seed),
		TEST(what_cannot_be_read_equals_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
