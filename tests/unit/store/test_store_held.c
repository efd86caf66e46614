/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_store_held.c - held writes against an array: reads see the newest, each epoch
 * holds its own writes, the bound's states come in their order.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "held.h"
#include "store_ram.h"

#define DISK_BYTES 8192u
#define DISKS 2u

static struct ram_file spill;

static struct held *new_held(unsigned int memory_chunks, unsigned int spill_chunks)
{
	struct chunks_config room = {
		.memory_bytes = memory_chunks * CHUNK_BYTES,
		.spill_bytes = spill_chunks * CHUNK_BYTES,
		.spill = { &ram_file_ops, &spill },
	};
	struct held *h = held_new(DISKS, &room);

	assert_non_null(h);
	return h;
}

static int setup(void **state)
{
	(void)state;
	ram_file_init(&spill, 16 * CHUNK_BYTES);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ram_file_fini(&spill);
	return 0;
}

/* What a guest reads: held bytes, and the disk's for the rest. */
static void read_all(const struct held *h, unsigned int disk,
		     const uint8_t *under, uint8_t *out)
{
	size_t at = 0;
	bool here;

	while (at < DISK_BYTES) {
		int64_t n = held_read(h, disk, at, out + at, DISK_BYTES - at, &here);

		assert_true(n > 0 && (size_t)n <= DISK_BYTES - at);
		if (!here)
			memcpy(out + at, under + at, (size_t)n);
		at += (size_t)n;
	}
}

struct disks {
	uint8_t bytes[DISKS][DISK_BYTES];
	uint64_t last; /* offset of the last run, to see the order */
	unsigned int last_disk;
};

static int apply(void *ctx, const struct run *r)
{
	struct disks *d = ctx;
	uint8_t *to = d->bytes[r->disk] + r->offset;
	uint64_t sum = 0;

	assert_true(r->disk > d->last_disk || r->offset >= d->last);
	d->last_disk = r->disk;
	d->last = r->offset + r->bytes;
	assert_true(r->offset + r->bytes <= DISK_BYTES);
	if (r->kind != EXTENT_DATA) {
		memset(to, 0, r->bytes);
		return 0;
	}
	for (int i = 0; i < r->iovs; i++) {
		memcpy(to + sum, r->iov[i].iov_base, r->iov[i].iov_len);
		sum += r->iov[i].iov_len;
	}
	assert_int_equal(sum, r->bytes);
	return 0;
}

static void settle(struct held *h, struct disks *under)
{
	struct held_epoch e;

	while (held_next(h, 0, &e) && e.committed) {
		under->last = under->last_disk = 0;
		assert_int_equal(held_walk(h, e.epoch, apply, under), 0);
		assert_int_equal(held_drop(h, e.epoch), 0);
	}
}

static void random_write(struct held *h, struct disks *model)
{
	unsigned int disk = (unsigned int)rand() % DISKS;
	size_t at = (size_t)rand() % DISK_BYTES;
	size_t bytes = 1 + (size_t)rand() % (rand() % 4 != 0 ? 64 : DISK_BYTES);
	uint8_t buf[DISK_BYTES];

	if (bytes > DISK_BYTES - at)
		bytes = DISK_BYTES - at;
	if (rand() % 4 == 0) {
		assert_int_equal(held_zero(h, disk, at, bytes, rand() % 2), 0);
		memset(model->bytes[disk] + at, 0, bytes);
		return;
	}
	for (size_t i = 0; i < bytes; i++)
		buf[i] = (uint8_t)rand();
	assert_int_equal(held_write(h, disk, at, buf, bytes), 0);
	memcpy(model->bytes[disk] + at, buf, bytes);
}

static void reads_see_the_newest_write(void **state)
{
	static struct disks model, under;
	struct held *h = new_held(4, 12);
	uint8_t got[DISK_BYTES];
	struct held_epoch e;
	uint64_t epoch = 0;

	(void)state;
	srand(1);
	for (unsigned int i = 0; i < 20000; i++) {
		if (rand() % 8 != 0)
			random_write(h, &model);
		else if (rand() % 2 != 0)
			assert_int_equal(held_seal(h, ++epoch, &e), 0);
		else if (held_next(h, 0, &e))
			assert_int_equal(held_commit(h, e.epoch), 0);
		if (held_state(h) == CHUNKS_WAIT && epoch > 0)
			held_commit(h, epoch);
		if (rand() % 16 == 0 || held_state(h) == CHUNKS_WAIT)
			settle(h, &under);
		for (unsigned int d = 0; d < DISKS; d++) {
			read_all(h, d, under.bytes[d], got);
			assert_memory_equal(got, model.bytes[d], DISK_BYTES);
		}
	}
	assert_int_equal(held_seal(h, ++epoch, &e), 0);
	assert_int_equal(held_commit(h, epoch), 0);
	settle(h, &under);
	assert_memory_equal(under.bytes, model.bytes, sizeof(model.bytes));
	for (unsigned int d = 0; d < DISKS; d++)
		assert_false(held_any(h, d));
	held_free(h);
}

struct seen {
	unsigned int runs;
	struct run last;
};

static int see(void *ctx, const struct run *r)
{
	struct seen *s = ctx;

	s->runs++;
	s->last = *r;
	return 0;
}

static void neighbours_are_merged(void **state)
{
	struct held *h = new_held(8, 0);
	struct seen s = { 0 };
	struct held_epoch e;
	uint8_t block[512] = { 1 };

	(void)state;
	for (uint64_t i = 9; i > 0; i--)
		assert_int_equal(held_write(h, 0, i * 512, block, 512), 0);
	assert_int_equal(held_seal(h, 1, &e), 0);
	assert_int_equal(e.extents, 9);
	assert_int_equal(held_walk(h, 1, see, &s), 0);
	assert_int_equal(s.runs, 1);
	assert_int_equal(s.last.offset, 512);
	assert_int_equal(s.last.bytes, 9 * 512);
	assert_int_equal(s.last.iovs, 9);
	assert_int_equal(held_walk(h, 2, see, &s), -ENOENT);
	held_free(h);
}

static void a_trim_of_the_whole_disk_is_one_entry(void **state)
{
	struct held *h = new_held(8, 0);
	uint8_t block[512] = { 1 }, got[512];
	struct held_epoch e;
	bool here;

	(void)state;
	for (uint64_t i = 0; i < 100; i++)
		assert_int_equal(held_write(h, 0, i * 1024, block, 512), 0);
	assert_int_equal(held_zero(h, 0, 0, UINT64_C(1) << 50, true), 0);
	assert_int_equal(held_read(h, 0, UINT64_C(1) << 49, got, 512, &here), 512);
	assert_true(here);
	assert_int_equal(got[0], 0);
	assert_int_equal(held_seal(h, 1, &e), 0);
	assert_int_equal(e.extents, 1);
	held_free(h);
}

static void a_flush_belongs_to_its_epoch(void **state)
{
	struct held *h = new_held(8, 0);
	struct held_epoch e;

	(void)state;
	held_flush(h);
	assert_int_equal(held_seal(h, 5, &e), 0);
	assert_true(e.flushed);
	assert_int_equal(held_seal(h, 6, &e), 0);
	assert_false(e.flushed);
	assert_int_equal(held_seal(h, 6, &e), -EINVAL);
	assert_int_equal(held_commit(h, 7), -ENOENT);
	assert_int_equal(held_drop(h, 5), -EINVAL);
	held_free(h);
}

static void a_discard_keeps_what_was_acknowledged(void **state)
{
	struct held *h = new_held(8, 0);
	struct held_epoch e;
	uint8_t got;
	bool here;

	(void)state;
	for (uint64_t i = 1; i <= 3; i++) {
		uint8_t value = (uint8_t)i;

		assert_int_equal(held_write(h, 0, 0, &value, 1), 0);
		if (i < 3)
			assert_int_equal(held_seal(h, i, &e), 0);
	}
	assert_int_equal(held_commit(h, 1), 0);
	assert_int_equal(held_discard(h), 2);
	assert_int_equal(held_read(h, 0, 0, &got, 1, &here), 1);
	assert_true(here);
	assert_int_equal(got, 1);
	assert_true(held_next(h, 0, &e));
	assert_int_equal(e.epoch, 1);
	assert_false(held_next(h, 1, &e));
	assert_int_equal(held_drop(h, 1), 0);
	assert_false(held_any(h, 0));
	held_free(h);
}

/* Fill chunks until the answer is not 0 any more. */
static int fill(struct held *h, uint64_t *at, unsigned int chunks)
{
	static uint8_t block[HELD_WRITE_MAX];
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < chunks; i++) {
		memset(block, (int)(*at / sizeof(block)) + 1, sizeof(block));
		rc = held_write(h, 0, *at, block, sizeof(block));
		if (rc == 0)
			*at += sizeof(block);
	}
	return rc;
}

static void expect_filled(const struct held *h, uint64_t end)
{
	static uint8_t got[HELD_WRITE_MAX];
	bool here;

	for (uint64_t at = 0; at < end; at += sizeof(got)) {
		int64_t n = held_read(h, 0, at, got, sizeof(got), &here);

		assert_int_equal(n, sizeof(got));
		assert_true(here);
		assert_int_equal(got[0], at / sizeof(got) + 1);
		assert_int_equal(got[sizeof(got) - 1], at / sizeof(got) + 1);
	}
}

static void memory_then_spill_then_waiting_then_the_valve(void **state)
{
	struct held *h = new_held(2, 2);
	struct chunks_use use;
	struct held_epoch e;
	uint64_t at = 0;

	(void)state;
	assert_int_equal(held_state(h), CHUNKS_OPEN);
	assert_int_equal(fill(h, &at, 1), 0);
	/* The entry costs something too: no second chunk fits. */
	assert_int_equal(held_state(h), CHUNKS_SPILL);
	assert_int_equal(fill(h, &at, 2), 0);
	assert_int_equal(held_state(h), CHUNKS_WAIT);
	assert_int_equal(fill(h, &at, 1), -EAGAIN);
	assert_int_equal(held_zero(h, 0, 0, 1, true), -EAGAIN);
	held_valve(h, true);
	assert_int_equal(fill(h, &at, 3), 0);
	held_valve(h, false);
	assert_int_equal(fill(h, &at, 1), -EAGAIN);
	held_use(h, &use);
	assert_int_equal(use.spill_bytes, 2 * CHUNK_BYTES);
	expect_filled(h, at);
	assert_int_equal(held_seal(h, 1, &e), 0);
	assert_int_equal(held_commit(h, 1), 0);
	assert_int_equal(held_drop(h, 1), 0);
	held_use(h, &use);
	assert_int_equal(use.memory_bytes + use.spill_bytes, 0);
	assert_int_equal(held_state(h), CHUNKS_OPEN);
	held_free(h);
}

static void a_broken_spill_file_slows_the_guest_and_loses_nothing(void **state)
{
	struct held *h = new_held(2, 4);
	struct chunks_use use;
	struct held_epoch e;
	uint64_t at = 0;

	(void)state;
	assert_int_equal(fill(h, &at, 2), 0);
	spill.fail_writes = -ENOSPC;
	assert_int_equal(fill(h, &at, 1), -EAGAIN);
	held_use(h, &use);
	assert_true(use.spill_failed);
	expect_filled(h, at);

	/* When there is space again it is used again. */
	spill.fail_writes = 0;
	assert_int_equal(held_seal(h, 1, &e), 0);
	assert_int_equal(held_commit(h, 1), 0);
	assert_int_equal(held_drop(h, 1), 0);
	assert_int_equal(fill(h, &at, 4), 0);
	held_use(h, &use);
	assert_false(use.spill_failed);
	assert_true(use.spill_bytes > 0);
	held_free(h);
}

static void flushes_in_order_cannot_fill_the_memory(void **state)
{
	struct held *h = new_held(8, 8);
	unsigned int n = 0;

	(void)state;
	held_in_order(h);
	while (n <= HELD_LAYERS_MAX && held_write(h, 0, 0, &n, sizeof(n)) == 0 && held_flush(h) == 0)
		n++;
	assert_int_equal(n, HELD_LAYERS_MAX);
	assert_int_equal(held_state(h), CHUNKS_WAIT);
	held_valve(h, true);
	assert_int_equal(held_write(h, 0, 0, &n, sizeof(n)), 0);
	held_valve(h, false);
	assert_int_equal(held_seal(h, 1, &(struct held_epoch){ 0 }), 0);
	assert_int_equal(held_commit(h, 1), 0);
	assert_int_equal(held_drop(h, 1), 0);
	assert_int_equal(held_write(h, 0, 0, &n, sizeof(n)), 0);
	held_free(h);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reads_see_the_newest_write),
		cmocka_unit_test(neighbours_are_merged),
		cmocka_unit_test(a_trim_of_the_whole_disk_is_one_entry),
		cmocka_unit_test(a_flush_belongs_to_its_epoch),
		cmocka_unit_test(a_discard_keeps_what_was_acknowledged),
		cmocka_unit_test(memory_then_spill_then_waiting_then_the_valve),
		cmocka_unit_test(flushes_in_order_cannot_fill_the_memory),
		cmocka_unit_test(a_broken_spill_file_slows_the_guest_and_loses_nothing),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
