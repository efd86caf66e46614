/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_backing.c - when a flush of the guest's waits for a disk, and what a disk that failed
 * gets. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "backing.h"
#include "store_ram.h"

#define BYTES ((size_t)1 << 20)
#define REGION ((uint64_t)64 << 10)

static struct ram_file disk, map, journal;

static int setup(void **state)
{
	(void)state;
	ram_file_init(&disk, BYTES);
	ram_file_init(&map, changes_file_bytes(BYTES, REGION));
	ram_file_init(&journal, JOURNAL_BYTES_MIN + 4 * BYTES);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ram_file_fini(&disk);
	ram_file_fini(&map);
	ram_file_fini(&journal);
	return 0;
}

static char data[512] = "what the guest wrote";

static struct backing *begin(bool lazy)
{
	const struct backing_config c = {
		.disks = 1,
		.disk[0] = { { &ram_file_ops, &disk }, { &ram_file_ops, &map }, BYTES },
		.region_bytes = REGION,
		.journal = { &ram_file_ops, &journal },
		.journal_bytes = journal.size,
		.seed = 3,
		.lazy = lazy,
	};
	struct backing *b;

	assert_int_equal(backing_open(&b, &c), 0);
	return b;
}

static void journal_epoch_of_data(struct backing *b, uint64_t epoch, bool flushed)
{
	struct iovec iov = { data, sizeof(data) };
	const struct run r = { .kind = EXTENT_DATA, .offset = epoch * 4096,
			       .bytes = sizeof(data), .iov = &iov, .iovs = 1 };

	assert_int_equal(backing_begin(b, epoch, flushed), 0);
	assert_int_equal(backing_add(b, &r), 0);
	assert_int_equal(backing_end(b), 0);
}

/* How often the journal was synced for an epoch; then the disk has it. */
static unsigned int syncs_of_epoch(bool lazy, bool flushed)
{
	struct backing *b = begin(lazy);
	unsigned int before = journal.syncs;

	journal_epoch_of_data(b, 1, flushed);
	before = journal.syncs - before;
	assert_int_equal(backing_settle(b, BACKING_ALL), 0);
	assert_memory_equal(disk.bytes + 4096, data, sizeof(data));
	assert_int_equal(backing_durable(b), 1);
	backing_close(b);
	return before;
}

static void a_flush_waits(void **state)
{
	(void)state;
	assert_int_equal(syncs_of_epoch(false, true), 1);
}

static void without_a_flush_nothing_waits(void **state)
{
	(void)state;
	assert_int_equal(syncs_of_epoch(false, false), 0);
}

static void a_lazy_one_waits_for_no_flush(void **state)
{
	(void)state;
	assert_int_equal(syncs_of_epoch(true, true), 0);
}

/* Linux tells of a write that was lost by one fsync, once, and has forgotten it then. */
static void a_disk_that_failed_gets_all_of_it_again(void **state)
{
	struct backing *b = begin(false);

	(void)state;
	journal_epoch_of_data(b, 1, true);
	journal_epoch_of_data(b, 2, true);
	disk.fail_writes = -ENOSPC;
	assert_int_equal(backing_settle(b, BACKING_ALL), -ENOSPC);
	disk.fail_writes = 0;
	disk.fail_syncs = -EIO;
	assert_int_equal(backing_settle(b, BACKING_ALL), -EIO);
	assert_false(backing_settled(b));
	memset(disk.bytes, 0, disk.size);
	backing_close(b);

	disk.fail_syncs = 0;
	b = begin(false);
	assert_int_equal(backing_settle(b, BACKING_ALL), 0);
	assert_memory_equal(disk.bytes + 4096, data, sizeof(data));
	assert_memory_equal(disk.bytes + 8192, data, sizeof(data));
	assert_true(backing_settled(b));
	backing_close(b);
}

static void the_journal_tells_its_own_errors(void **state)
{
	struct backing *b = begin(false);

	(void)state;
	journal.fail_writes = -ENOSPC;
	assert_int_equal(backing_begin(b, 1, true), 0);
	assert_int_equal(backing_end(b), -ENOSPC);
	assert_int_not_equal(-ENOSPC, JOURNAL_FULL);
	journal.fail_writes = 0;
	journal.fail_syncs = -EIO;
	assert_int_equal(backing_begin(b, 1, true), 0);
	assert_int_equal(backing_end(b), -EIO);
	assert_int_equal(backing_begin(b, 1, true), -EIO);
	backing_close(b);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_flush_waits),
		TEST(without_a_flush_nothing_waits),
		TEST(a_lazy_one_waits_for_no_flush),
		TEST(a_disk_that_failed_gets_all_of_it_again),
		TEST(the_journal_tells_its_own_errors),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
