/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_stage.c - the image changes by commit, whole, and by nothing else. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <cmocka.h>

#include "stage.h"

#define NPAGES 64
#define BYTES (NPAGES * REMUS_PAGE_SIZE)

static uint8_t image[BYTES], before[BYTES], want[BYTES];
static struct stage *stage;
static uint64_t seed = 1;

static uint64_t rnd(uint64_t n)
{
	seed = seed * 6364136223846793005u + 1442695040888963407u;
	return (seed >> 33) % n;
}

static int setup(void **state)
{
	(void)state;
	for (size_t i = 0; i < BYTES; i++)
		image[i] = (uint8_t)rnd(256);
	memcpy(before, image, BYTES);
	memcpy(want, image, BYTES);
	return stage_new(&stage, image, NPAGES);
}

static int teardown(void **state)
{
	(void)state;
	stage_free(stage);
	stage_free(NULL);
	return 0;
}

static bool untouched(void)
{
	return memcmp(image, before, BYTES) == 0;
}

static const uint8_t *look(gfn_t g)
{
	static uint8_t page[REMUS_PAGE_SIZE];

	stage_read(stage, g, page);
	return page;
}

static void set_byte(struct stage *s, gfn_t g, size_t at, uint8_t value)
{
	uint8_t page[REMUS_PAGE_SIZE];

	stage_read(s, g, page);
	page[at] = value;
	stage_write(s, g, page);
}

static void what_is_only_read_is_not_staged(void **state)
{
	(void)state;
	for (gfn_t g = 0; g < NPAGES; g++)
		assert_memory_equal(look(g), image + g * REMUS_PAGE_SIZE, REMUS_PAGE_SIZE);
	assert_int_equal(stage_count(stage), 0);
}

/* Every page outgrows every room: the most that a stage can be asked to hold. */
static void changes_grow_block_by_block(void **state)
{
	(void)state;
	for (size_t at = 5; at < REMUS_PAGE_SIZE; at += 64)
		for (gfn_t g = 0; g < NPAGES; g++) {
			set_byte(stage, g, at, ++want[g * REMUS_PAGE_SIZE + at]);
			assert_memory_equal(look(g), want + g * REMUS_PAGE_SIZE, REMUS_PAGE_SIZE);
		}
	assert_int_equal(stage_count(stage), 3 * NPAGES);
	assert_true(untouched());
	stage_commit(stage, NULL);
	assert_memory_equal(image, want, BYTES);
}

static void a_change_that_is_taken_back_is_not_committed(void **state)
{
	(void)state;
	for (size_t at = 0; at < REMUS_PAGE_SIZE; at += 64)
		set_byte(stage, 5, at, (uint8_t)~image[5 * REMUS_PAGE_SIZE + at]);
	stage_write(stage, 5, before + 5 * REMUS_PAGE_SIZE);
	stage_commit(stage, NULL);
	assert_true(untouched());
}

/* S8: the process that stages may write anything into the shared file. */
static void forged_entries_stay_inside(void **state)
{
	const size_t bytes = stage_file_bytes(NPAGES - 2);
	int fd = memfd_create("stage", MFD_CLOEXEC);
	uint64_t *words;
	struct stage *s;

	(void)state;
	assert_int_equal(ftruncate(fd, (off_t)bytes), 0);
	words = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	assert_true(words != MAP_FAILED);
	assert_int_equal(stage_new_shared(&s, image + REMUS_PAGE_SIZE, NPAGES - 2, fd, 0), 0);
	for (int round = 0; round < 50; round++) {
		for (size_t i = 0; i < 3 * 3 * NPAGES; i++) {
			const uint64_t forged[] = { rnd(NPAGES), rnd(bytes / 32), ~rnd(70) };

			words[i] = forged[rnd(3)];
		}
		stage_follow(s, UINT64_MAX);
		stage_commit(s, NULL);
	}
	assert_false(untouched());
	assert_memory_equal(image, before, REMUS_PAGE_SIZE);
	assert_memory_equal(image + BYTES - REMUS_PAGE_SIZE, before + BYTES - REMUS_PAGE_SIZE,
			    REMUS_PAGE_SIZE);
	stage_free(s);
	munmap(words, bytes);
	close(fd);
}

static void what_is_written_whole_is_staged_like_any_other(void **state)
{
	struct page_bitmap changed;
	uint8_t *page = stage_blank(stage, 3);

	(void)state;
	assert_int_equal(page_bitmap_init(&changed, NPAGES), 0);
	assert_int_equal(stage_count(stage), 1);
	memset(page, 0x77, REMUS_PAGE_SIZE);
	assert_ptr_equal(stage_blank(stage, 3), page);
	assert_int_equal(look(3)[1], 0x77);
	assert_true(untouched());
	look(4);
	stage_commit(stage, &changed);
	memset(before + 3 * REMUS_PAGE_SIZE, 0x77, REMUS_PAGE_SIZE);
	assert_true(untouched());
	assert_int_equal(page_bitmap_count(&changed), 1);
	page_bitmap_free(&changed);
}

static void random_epochs_commit_or_leave_no_trace(void **state)
{
	(void)state;
	for (int epoch = 0; epoch < 200; epoch++) {
		memcpy(want, before, BYTES);
		for (uint64_t n = rnd(2 * NPAGES); n > 0; n--) {
			gfn_t g = rnd(NPAGES);
			size_t at = rnd(REMUS_PAGE_SIZE);
			uint8_t v = (uint8_t)rnd(256);

			if (rnd(4) == 0)
				memcpy(stage_blank(stage, g),
				       want + g * REMUS_PAGE_SIZE,
				       REMUS_PAGE_SIZE);
			set_byte(stage, g, at, v);
			want[g * REMUS_PAGE_SIZE + at] = v;
			assert_memory_equal(look(g),
					    want + g * REMUS_PAGE_SIZE,
					    REMUS_PAGE_SIZE);
		}
		assert_true(untouched());
		if (rnd(2)) {
			stage_commit(stage, NULL);
			assert_true(memcmp(image, want, BYTES) == 0);
			memcpy(before, want, BYTES);
		} else {
			stage_drop(stage);
			assert_true(untouched());
		}
		assert_int_equal(stage_count(stage), 0);
	}
	stage_drop(stage); /* of nothing */
	stage_commit(stage, NULL);
	assert_true(untouched());
}

static uint64_t resident(void *at, size_t bytes)
{
	size_t pages = bytes / REMUS_PAGE_SIZE;
	unsigned char *vec = malloc(pages);
	uint64_t n = 0;

	assert_non_null(vec);
	assert_int_equal(mincore(at, bytes, vec), 0);
	for (size_t i = 0; i < pages; i++)
		n += vec[i] & 1;
	free(vec);
	return n;
}

static void memory_beyond_what_is_kept_is_given_back(void **state)
{
	const uint64_t npages = 2 * stage_keep_bytes(0) / REMUS_PAGE_SIZE;
	uint8_t *big = calloc(npages, REMUS_PAGE_SIZE), *first;
	struct stage *s;

	(void)state;
	assert_non_null(big);
	assert_int_equal(stage_new(&s, big, npages), 0);
	first = stage_blank(s, 0);
	assert_true(resident(first, npages * REMUS_PAGE_SIZE) < 600);
	for (gfn_t g = 0; g < npages; g++)
		stage_blank(s, g)[0] = 1;
	assert_int_equal(resident(first, npages * REMUS_PAGE_SIZE), npages);
	stage_drop(s);
	assert_true(resident(first, npages * REMUS_PAGE_SIZE) <=
		    stage_keep_bytes(npages) / REMUS_PAGE_SIZE);
	/* and it works as before */
	set_byte(s, npages - 1, 7, 9);
	stage_commit(s, NULL);
	assert_int_equal(big[(npages - 1) * REMUS_PAGE_SIZE + 7], 9);
	assert_int_equal(big[0], 0);
	/* a few changes take little, and a commit gives back as well */
	for (gfn_t g = 0; g < npages; g++)
		set_byte(s, g, 100, 1);
	assert_true(resident(first, npages * REMUS_PAGE_SIZE) <= npages / 2);
	for (gfn_t g = 0; g < npages; g++)
		memset(stage_blank(s, g), (int)(g % 255 + 1), REMUS_PAGE_SIZE);
	while (stage_commit_some(s, NULL, 1000))
		;
	assert_true(resident(first, npages * REMUS_PAGE_SIZE) <= npages / 2);
	for (gfn_t g = 0; g < npages; g++) {
		assert_int_equal(big[g * REMUS_PAGE_SIZE], g % 255 + 1);
		assert_int_equal(big[(g + 1) * REMUS_PAGE_SIZE - 1], g % 255 + 1);
	}
	stage_free(s);
	free(big);
}

/* A large epoch takes many calls, and a few pages each. */
static void an_epoch_commits_by_and_by(void **state)
{
	struct page_bitmap changed;
	uint64_t calls = 1, left = 20;

	(void)state;
	assert_int_equal(page_bitmap_init(&changed, NPAGES), 0);
	for (gfn_t g = 0; g < 60; g += 3) {
		memset(stage_blank(stage, g), (int)g + 1, REMUS_PAGE_SIZE);
		memset(want + g * REMUS_PAGE_SIZE, (int)g + 1, REMUS_PAGE_SIZE);
	}
	while (stage_commit_some(stage, &changed, 3)) {
		left -= 3;
		calls++;
		assert_int_equal(stage_count(stage), left);
		assert_int_equal(page_bitmap_count(&changed), 20 - left);
		for (gfn_t g = 0; g < NPAGES; g++)
			assert_memory_equal(look(g),
					    want + g * REMUS_PAGE_SIZE,
					    REMUS_PAGE_SIZE);
	}
	assert_int_equal(calls, 7);
	assert_memory_equal(image, want, BYTES);
	assert_false(stage_commit_some(stage, &changed, 3));
	page_bitmap_free(&changed);
}

struct teller {
	struct page_bitmap told;
	int late; /* told when it had changed already */
};

static void note_change(void *ctx, gfn_t g)
{
	struct teller *t = ctx;

	t->late += image[g * REMUS_PAGE_SIZE] != 0;
	page_bitmap_set(&t->told, g);
}

static void who_reads_the_image_is_told_before(void **state)
{
	struct teller t = { .late = 0 };

	(void)state;
	assert_int_equal(page_bitmap_init(&t.told, NPAGES), 0);
	memset(image, 0, BYTES);
	stage_tell(stage, note_change, &t);
	for (gfn_t g = 0; g < 60; g += 3)
		memset(stage_blank(stage, g), 1, REMUS_PAGE_SIZE);
	assert_int_equal(page_bitmap_count(&t.told), 0);
	stage_commit(stage, NULL);
	assert_int_equal(page_bitmap_count(&t.told), 20);
	assert_int_equal(t.late, 0);
	page_bitmap_free(&t.told);
}

static void too_many_pages_is_enomem(void **state)
{
	struct stage *s = NULL;

	(void)state;
	assert_int_equal(stage_new(&s, image, UINT32_MAX), -ENOMEM);
	assert_int_equal(stage_new(&s, image, (uint64_t)1 << 40), -ENOMEM);
}

/* The file holds a part of each epoch; memory has what comes before and after. */
static void an_epoch_spills_into_a_file_until_that_is_full(void **state)
{
	const size_t bytes = 8 * REMUS_PAGE_SIZE;
	uint8_t page[REMUS_PAGE_SIZE], first;
	int fd = memfd_create("spill", MFD_CLOEXEC);

	(void)state;
	assert_int_equal(ftruncate(fd, (off_t)bytes), 0);
	for (unsigned int epoch = 1; epoch <= 40; epoch++) {
		for (unsigned int i = 0; i < 2 * NPAGES; i++) {
			gfn_t gfn = rnd(NPAGES);
			uint8_t *wanted = want + gfn * REMUS_PAGE_SIZE;

			if (i == epoch % 4) {
				assert_int_equal(stage_spill(stage, fd, bytes), 0);
				memset(stage_blank(stage, NPAGES - epoch), (int)epoch, REMUS_PAGE_SIZE);
				memset(want + (NPAGES - epoch) * REMUS_PAGE_SIZE, (int)epoch,
				       REMUS_PAGE_SIZE);
				assert_int_equal(pread(fd, &first, 1, 0), 1);
				assert_true(i > 0 || first == epoch);
			}
			stage_read(stage, gfn, page);
			assert_memory_equal(page, wanted, REMUS_PAGE_SIZE);
			memset(wanted, (int)rnd(256), 1 + rnd(REMUS_PAGE_SIZE >> rnd(6)));
			stage_write(stage, gfn, wanted);
		}
		assert_true(untouched());
		if (epoch % 3 == 0) {
			stage_drop(stage);
			memcpy(want, before, BYTES);
		}
		while (stage_commit_some(stage, NULL, 7))
			;
		assert_memory_equal(image, want, BYTES);
		memcpy(before, image, BYTES);
	}
	close(fd);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(what_is_only_read_is_not_staged),
		TEST(changes_grow_block_by_block),
		TEST(a_change_that_is_taken_back_is_not_committed),
		TEST(forged_entries_stay_inside),
		TEST(what_is_written_whole_is_staged_like_any_other),
		TEST(random_epochs_commit_or_leave_no_trace),
		TEST(an_epoch_spills_into_a_file_until_that_is_full),
		TEST(an_epoch_commits_by_and_by),
		TEST(who_reads_the_image_is_told_before),
		cmocka_unit_test(memory_beyond_what_is_kept_is_given_back),
		cmocka_unit_test(too_many_pages_is_enomem),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
