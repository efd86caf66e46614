/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_store_journal.c - whole epochs or none: torn, stale, too large, in a ring that
 * wraps; and the map of changed regions, which never says too little.  Losses of power
 * are the simulation's (tests/sim/store_sim.c).
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "changes.h"
#include "journal.h"
#include "pair.h"
#include "store_ram.h"

#define RING (JOURNAL_BYTES_MIN - 2 * JOURNAL_BLOCK)

static struct ram_file file;
static const struct store_file as_file = { &ram_file_ops, &file };

static int setup(void **state)
{
	(void)state;
	ram_file_init(&file, JOURNAL_BYTES_MIN);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ram_file_fini(&file);
	return 0;
}

static struct journal *reopen(struct journal *j)
{
	struct journal *out;

	journal_close(j);
	assert_int_equal(journal_open(&out, &as_file, JOURNAL_BYTES_MIN, 77), 0);
	return out;
}

static int add(struct journal *j, uint64_t offset, size_t bytes, uint8_t value)
{
	uint8_t *data = malloc(bytes);
	struct iovec iov = { data, bytes };
	struct run r = { .kind = EXTENT_DATA, .offset = offset, .bytes = bytes,
			 .iov = &iov, .iovs = 1 };
	int rc;

	assert_non_null(data);
	memset(data, value, bytes);
	rc = journal_add(j, &r);
	free(data);
	return rc;
}

static int epoch(struct journal *j, uint64_t n, size_t bytes)
{
	struct run trim = { .kind = EXTENT_TRIM, .disk = 3, .offset = n,
			    .bytes = UINT64_C(1) << 40 };
	int rc = journal_begin(j, n, true);

	if (rc == 0)
		rc = add(j, n * 10, bytes, (uint8_t)n);
	if (rc == 0)
		rc = journal_add(j, &trim);
	return rc == 0 ? journal_end(j) : rc;
}

/* The epochs that are handed out, whole and in their order. */
struct seen {
	uint64_t next, trims;
};

static int see(void *ctx, const struct run *r)
{
	struct seen *s = ctx;

	if (r->kind == EXTENT_TRIM) {
		assert_int_equal(r->offset, s->next);
		assert_int_equal(r->disk, 3);
		assert_int_equal(r->bytes, UINT64_C(1) << 40);
		s->next++;
		s->trims++;
		return 0;
	}
	assert_int_equal(r->offset, s->next * 10);
	for (size_t i = 0; i < r->bytes; i++)
		assert_int_equal(((uint8_t *)r->iov[0].iov_base)[i],
				 (uint8_t)s->next);
	return 0;
}

static uint64_t walk(struct journal *j, uint64_t first)
{
	struct seen s = { .next = first };

	assert_int_equal(journal_walk(j, UINT64_MAX, see, &s), 0);
	return s.trims;
}

static void epochs_come_back_whole_through_many_laps(void **state)
{
	struct journal *j = reopen(NULL);
	uint64_t n = 0, first = 1;

	(void)state;
	srand(2);
	while (n < 3000) {
		size_t bytes = 1 + (size_t)rand() % 20000;

		if (epoch(j, n + 1, bytes) == JOURNAL_FULL) {
			assert_int_equal(journal_sync(j), 0);
			assert_int_equal(walk(j, first), n + 1 - first);
			assert_int_equal(journal_release(j), 0);
			assert_true(journal_empty(j));
			first = n + 1;
			assert_int_equal(epoch(j, n + 1, bytes), 0);
		}
		n++;
		if (rand() % 8 == 0) {
			j = reopen(j);
			assert_int_equal(journal_epoch(j), n);
			assert_int_equal(journal_durable(j), n);
		}
	}
	journal_close(j);
}

static void only_what_is_durable_is_handed_out(void **state)
{
	struct journal *j = reopen(NULL);

	(void)state;
	assert_int_equal(epoch(j, 1, 10), 0);
	assert_int_equal(walk(j, 1), 0);
	assert_int_equal(journal_sync(j), 0);
	assert_int_equal(epoch(j, 2, 10), 0);
	assert_int_equal(walk(j, 1), 1);
	/* What is read back has been synced.  Nobody could write it again after a later failure. */
	journal_close(j);
	file.fail_syncs = -EIO;
	assert_int_equal(journal_open(&j, &as_file, JOURNAL_BYTES_MIN, 77), -EIO);
	file.fail_syncs = 0;
	j = reopen(NULL);
	file.fail_syncs = -EIO;
	assert_int_equal(journal_sync(j), 0);
	assert_int_equal(walk(j, 1), 2);
	journal_close(j);
}

static void a_failed_sync_lasts(void **state)
{
	struct journal *j = reopen(NULL);

	(void)state;
	assert_int_equal(epoch(j, 1, 10), 0);
	file.fail_syncs = -EIO;
	assert_int_equal(journal_sync(j), -EIO);
	file.fail_syncs = 0;
	assert_int_equal(journal_sync(j), -EIO);
	assert_int_equal(walk(j, 1), 0);
	journal_close(j);
}

static int write_again(void *ctx, uint64_t after, uint64_t until)
{
	int rc = 0;

	for (uint64_t n = after + 1; rc == 0 && n <= until; n++)
		rc = epoch(ctx, n, 10);
	return rc;
}

static int write_nothing(void *ctx, uint64_t after, uint64_t until)
{
	(void)ctx;
	assert_int_equal(after, 1);
	assert_int_equal(until, 3);
	return 0;
}

static void what_a_failed_sync_has_dropped_is_written_again(void **state)
{
	struct journal *j = reopen(NULL);

	(void)state;
	assert_int_equal(epoch(j, 1, 10), 0);
	assert_int_equal(journal_sync(j), 0);
	assert_int_equal(journal_mend(j, write_nothing, NULL), 0);
	assert_int_equal(epoch(j, 2, 10), 0);
	assert_int_equal(epoch(j, 3, 10), 0);
	file.fail_syncs = -EIO;
	assert_int_equal(journal_sync(j), -EIO);
	assert_int_equal(journal_mend(j, write_again, j), -EIO);
	file.fail_syncs = 0;
	memset(file.bytes + (size_t)3 * JOURNAL_BLOCK, 0, (size_t)2 * JOURNAL_BLOCK);

	assert_int_equal(journal_mend(j, write_nothing, NULL), -ENODATA);
	assert_int_equal(journal_epoch(j), 3);
	assert_int_equal(epoch(j, 4, 10), -ENODATA);

	assert_int_equal(journal_mend(j, write_again, j), 0);
	assert_int_equal(journal_durable(j), 3);
	assert_int_equal(epoch(j, 4, 10), 0);
	j = reopen(j);
	assert_int_equal(journal_sync(j), 0);
	assert_int_equal(walk(j, 1), 4);
	journal_close(j);
}

static void any_changed_byte_ends_the_row(void **state)
{
	struct journal *j = reopen(NULL);
	uint64_t start[4], end = 2 * JOURNAL_BLOCK;
	/* A frame's head, a record with 30 bytes, and one of a trim. */
	const uint64_t frame = 5 * 8 + 24 + 30 + 24;

	(void)state;
	for (uint64_t n = 1; n <= 3; n++) {
		start[n] = end;
		assert_int_equal(epoch(j, n, 30), 0);
		end = 2 * JOURNAL_BLOCK + RING - journal_room(j);
	}
	for (uint64_t i = 0; i < 3 * frame; i++) {
		uint64_t whole = i / frame, at = start[1 + whole] + i % frame;

		file.bytes[at] ^= 1;
		j = reopen(j);
		assert_int_equal(journal_epoch(j), whole);
		file.bytes[at] ^= 1;
	}
	/* While it runs: refused before anything is handed out. */
	j = reopen(j);
	assert_int_equal(journal_sync(j), 0);
	file.bytes[start[1] + frame - 1] ^= 1;
	assert_int_equal(journal_walk(j, UINT64_MAX, see, &(struct seen){ .next = 1 }), -EBADMSG);
	journal_close(j);
}

static void what_followed_a_lost_epoch_is_never_taken(void **state)
{
	struct journal *j = reopen(NULL);

	(void)state;
	for (uint64_t n = 1; n <= 3; n++)
		assert_int_equal(epoch(j, n, 100), 0);
	memset(file.bytes + 2 * JOURNAL_BLOCK + (RING - journal_room(j)) / 3, 0, 20);
	j = reopen(j);
	assert_int_equal(journal_epoch(j), 1);
	/* Epoch 2 anew, as long as before: 3 stands right behind it. */
	assert_int_equal(journal_begin(j, 2, false), 0);
	assert_int_equal(add(j, 20, 100, 99), 0);
	assert_int_equal(journal_add(j, &(struct run){ .kind = EXTENT_ZERO, .bytes = 1 }),
			 0);
	assert_int_equal(journal_end(j), 0);
	j = reopen(j);
	assert_int_equal(journal_epoch(j), 2);
	journal_close(j);
}

static void an_epoch_larger_than_the_ring_is_refused(void **state)
{
	struct journal *j = reopen(NULL);

	(void)state;
	assert_int_equal(epoch(j, 1, RING), JOURNAL_FULL);
	assert_int_equal(epoch(j, 1, 100), 0);
	j = reopen(j);
	assert_int_equal(journal_epoch(j), 1);
	journal_close(j);
}

/* The file grows first, and the store may die before the ring follows. */
static void an_empty_ring_grows_with_its_file(void **state)
{
	const uint64_t bytes = 3 * JOURNAL_BYTES_MIN;
	struct seen seen = { .next = 1 };
	struct journal *j;

	(void)state;
	ram_file_fini(&file);
	ram_file_init(&file, bytes);
	j = reopen(NULL);
	assert_int_equal(epoch(j, 1, RING / 2), 0);
	journal_close(j);
	assert_int_equal(journal_open(&j, &as_file, bytes, 77), 0);
	assert_int_equal(journal_grow(j, bytes), -EBUSY);
	assert_int_equal(journal_sync(j), 0);
	assert_int_equal(journal_walk(j, 1, see, &seen), 0);
	assert_int_equal(journal_release(j), 0);
	assert_int_equal(epoch(j, 2, 2 * RING), JOURNAL_FULL);
	assert_int_equal(journal_grow(j, bytes), 0);
	assert_int_equal(epoch(j, 2, 2 * RING), 0);
	journal_close(j);
	assert_int_equal(journal_open(&j, &as_file, bytes, 77), 0);
	assert_int_equal(journal_sync(j), 0);
	assert_int_equal(journal_walk(j, 2, see, &seen), 0);
	assert_int_equal(seen.next, 3);
	journal_close(j);
	assert_int_equal(journal_open(&j, &as_file, JOURNAL_BYTES_MIN, 77), -EUCLEAN);
}

static int take_any(void *ctx, const struct run *r)
{
	(void)ctx;
	(void)r;
	return 0;
}

static void a_record_of_an_unknown_kind_is_refused(void **state)
{
	const struct run r = { .kind = (enum extent_kind)7, .bytes = 512 };
	struct journal *j = reopen(NULL);

	(void)state;
	assert_true(journal_begin(j, 1, true) == 0 && journal_add(j, &r) == 0);
	assert_true(journal_end(j) == 0 && journal_sync(j) == 0);
	assert_int_equal(journal_walk(j, 1, take_any, NULL), -EBADMSG);
	journal_close(j);
}

static void a_slot_may_be_torn_but_not_both(void **state)
{
	struct journal *j = reopen(NULL);

	(void)state;
	for (uint64_t n = 1; n <= 2; n++) {
		assert_int_equal(epoch(j, n, 100), 0);
		assert_int_equal(journal_sync(j), 0);
		assert_int_equal(walk(j, n), 1);
		assert_int_equal(journal_release(j), 0);
	}
	/* Count 4 is in slot 0; 3, in slot 1, says that epoch 2 is still needed. */
	file.bytes[20] ^= 1;
	j = reopen(j);
	assert_int_equal(journal_epoch(j), 2);
	assert_false(journal_empty(j));
	journal_close(j);
	file.bytes[JOURNAL_BLOCK + 20] ^= 1;
	assert_int_equal(journal_open(&j, &as_file, JOURNAL_BYTES_MIN, 1), -EUCLEAN);
}

static void a_journal_that_was_never_finished_is_new(void **state)
{
	struct journal *j;

	(void)state;
	memset(file.bytes + JOURNAL_BLOCK, 0x55, 100);
	j = reopen(NULL);
	assert_int_equal(epoch(j, 1, 100), 0);
	j = reopen(j);
	assert_int_equal(journal_epoch(j), 1);
	journal_close(j);
}

/* ---- the map ---- */
#define REGION UINT64_C(4096)
#define DISK (10000 * REGION + 512)

static struct changes *map_open(struct changes *c)
{
	struct changes *out;

	changes_close(c);
	assert_true(changes_file_bytes(DISK, REGION) <= file.size);
	assert_int_equal(changes_open(&out, &as_file, DISK, REGION), 0);
	return out;
}

/* As after a first copy. */
static struct changes *equal_disks(void)
{
	struct changes *c = map_open(NULL);

	assert_int_equal(changes_regions(c), 10001);
	assert_true(changes_cut(c, 1));
	changes_confirmed(c, 1);
	assert_int_equal(changes_regions(c), 0);
	assert_int_equal(changes_tidy(c), 0);
	return c;
}

static void an_empty_map_is_a_disk_that_was_never_copied(void **state)
{
	struct changes *c = map_open(NULL);
	uint64_t offset, bytes;

	(void)state;
	assert_true(changes_next(c, 0, &offset, &bytes));
	assert_int_equal(offset, 0);
	assert_int_equal(bytes, DISK);
	assert_false(changes_next(c, DISK, &offset, &bytes));
	changes_close(c);
}

static void a_mark_is_stored_once(void **state)
{
	struct changes *c = equal_disks();
	uint64_t offset, bytes;
	unsigned int syncs;

	(void)state;
	assert_true(changes_mark(c, 5 * REGION - 1, 2));
	file.fail_syncs = -EIO;
	assert_int_equal(changes_store(c), -EIO);
	file.fail_syncs = 0;
	assert_true(changes_mark(c, 4 * REGION, 1));
	assert_int_equal(changes_store(c), 0);
	syncs = file.syncs;
	assert_false(changes_mark(c, 5 * REGION, 100));
	assert_int_equal(changes_store(c), 0);
	assert_int_equal(file.syncs, syncs);
	c = map_open(c);
	assert_int_equal(changes_regions(c), 2);
	assert_true(changes_next(c, 0, &offset, &bytes));
	assert_int_equal(offset, 4 * REGION);
	assert_int_equal(bytes, 2 * REGION);
	assert_false(changes_next(c, offset + bytes, &offset, &bytes));
	changes_close(c);
}

/* The store before may have been killed between a write and its sync. */
static void nothing_is_believed_that_cannot_be_synced(void **state)
{
	struct journal *j = reopen(NULL);
	struct changes *c;
	struct pair p;

	(void)state;
	journal_close(j);
	file.fail_syncs = -EIO;
	assert_int_equal(journal_open(&j, &as_file, JOURNAL_BYTES_MIN, 77), -EIO);
	assert_int_equal(changes_open(&c, &as_file, DISK, REGION), -EIO);
	assert_int_equal(pair_open(&p, &as_file), -EIO);
}

static void only_marks_before_the_cut_are_confirmed(void **state)
{
	struct changes *c = equal_disks();

	(void)state;
	changes_mark(c, 0, 1);
	assert_true(changes_cut(c, 10));
	changes_mark(c, 100 * REGION, 1);
	assert_false(changes_cut(c, 11));
	changes_confirmed(c, 9);
	assert_int_equal(changes_regions(c), 2);
	changes_confirmed(c, 10);
	assert_int_equal(changes_regions(c), 1);
	assert_int_equal(changes_store(c), 0);
	assert_int_equal(changes_tidy(c), 0);
	c = map_open(c);
	assert_int_equal(changes_regions(c), 1);
	changes_close(c);
}

static void a_torn_sector_means_all_its_regions(void **state)
{
	struct changes *c = equal_disks();

	(void)state;
	file.bytes[CHANGES_SECTOR + 100] ^= 1;
	c = map_open(c);
	assert_int_equal(changes_regions(c), 488 * 8);
	changes_close(c);
}

/* Regions grow with a VM's largest disk, and shrink again when that is detached. */
static void a_map_is_void_after_regions_of_another_size(void **state)
{
	struct changes *c = NULL;

	(void)state;
	for (int tidied = 0; tidied < 2; tidied++) {
		changes_close(c);
		memset(file.bytes, 0, file.size);
		changes_close(equal_disks());
		assert_int_equal(changes_open(&c, &as_file, DISK, 2 * REGION), 0);
		if (tidied) {
			changes_clear(c);
			assert_int_equal(changes_tidy(c), 0);
		}
		changes_mark(c, DISK - 1, 1);
		assert_int_equal(changes_store(c), 0);
		c = map_open(map_open(c));
		assert_int_equal(changes_regions(c), 10001);
	}
	changes_close(c);
}

static void erase_stale(struct journal *j)
{
	for (struct journal_range r; (r = journal_stale(j, 3 * JOURNAL_BLOCK)).bytes > 0;) {
		assert_int_equal(store_file_zero(&as_file, r.at, r.bytes, true), 0);
		journal_note_erased(j, r.bytes);
	}
}

static bool file_has_epoch(uint64_t n)
{
	static uint8_t all[JOURNAL_BYTES_MIN];
	uint8_t data[100];

	memset(data, (int)n, sizeof(data));
	assert_int_equal(store_file_read(&as_file, 0, all, sizeof(all)), 0);
	return memmem(all, sizeof(all), data, sizeof(data)) != NULL;
}

static void only_released_epochs_are_erased(void **)
{
	struct journal *j = reopen(NULL);

	for (uint64_t n = 1; n < 60; n++) {
		assert_int_equal(epoch(j, n, 1000 + n * 977 % 20000), 0);
		assert_int_equal(journal_sync(j), 0);
		assert_int_equal(journal_walk(j, n - 1, NULL, NULL), 0);
		assert_int_equal(journal_release(j), 0);
		if (n % 5 == 0)
			j = reopen(j);
		assert_int_equal(journal_age(j), 0);
		assert_int_equal(journal_age(j), 0);
		erase_stale(j);
		assert_false(n > 1 && file_has_epoch(n - 1));
		if (n % 3 == 0)
			j = reopen(j);
		assert_int_equal(journal_epoch(j), n);
	}
	journal_close(j);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(epochs_come_back_whole_through_many_laps),
		TEST(only_what_is_durable_is_handed_out),
		TEST(a_failed_sync_lasts),
		TEST(what_a_failed_sync_has_dropped_is_written_again),
		TEST(any_changed_byte_ends_the_row),
		TEST(what_followed_a_lost_epoch_is_never_taken),
		TEST(an_epoch_larger_than_the_ring_is_refused),
		TEST(an_empty_ring_grows_with_its_file),
		TEST(a_record_of_an_unknown_kind_is_refused),
		TEST(only_released_epochs_are_erased),
		TEST(a_slot_may_be_torn_but_not_both),
		TEST(a_journal_that_was_never_finished_is_new),
		TEST(an_empty_map_is_a_disk_that_was_never_copied),
		TEST(a_mark_is_stored_once),
		TEST(nothing_is_believed_that_cannot_be_synced),
		TEST(only_marks_before_the_cut_are_confirmed),
		TEST(a_torn_sector_means_all_its_regions),
		TEST(a_map_is_void_after_regions_of_another_size),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
