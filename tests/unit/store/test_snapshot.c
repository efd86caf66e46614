/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_snapshot.c - whatever is written meanwhile, the copy is the disk as it was. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "snapshot.h"
#include "store_ram.h"

#define BYTES ((size_t)(5 << 20) + 512)
#define ROUNDS 60

static struct ram_file disk, out;
static const struct store_file disk_file = { &ram_file_ops, &disk };
static const struct store_file out_file = { &ram_file_ops, &out };
static struct snapshot snapshot;
static const struct store_file front = { &snapshot_ops, &snapshot };
static unsigned int seed = 7;

static unsigned int draw(unsigned int below)
{
	return (unsigned int)rand_r(&seed) % below;
}

static unsigned int holes_asked;

static uint64_t hole(void *ctx, uint64_t at, uint64_t bytes)
{
	const struct ram_file *f = ctx;
	uint64_t n = 0;

	holes_asked++;
	while (n < bytes && f->bytes[at + n] == 0)
		n++;
	return n;
}

static int setup(void **state)
{
	(void)state;
	ram_file_init(&disk, BYTES);
	ram_file_init(&out, BYTES);
	for (size_t i = 0; i < BYTES; i++)
		disk.bytes[i] = i >> 16 & 1 ? (uint8_t)draw(256) : 0;
	snapshot_init(&snapshot, &disk_file, BYTES, hole);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ram_file_fini(&disk);
	ram_file_fini(&out);
	return 0;
}

static void write_somewhere(void)
{
	uint8_t data[200000];
	uint64_t at = draw(BYTES), n = 1 + draw(sizeof(data));

	if (n > BYTES - at)
		n = BYTES - at;
	memset(data, (int)draw(256), n);
	if (draw(4) == 0)
		assert_int_equal(store_file_zero(&front, at, n, true), 0);
	else
		assert_int_equal(store_file_write(&front, at, data, n), 0);
}

static void its_errors_reach_no_writer(void **state)
{
	(void)state;
	assert_int_equal(snapshot_begin(&snapshot, &out_file), 0);
	out.fail_writes = -ENOSPC;
	for (int n = 0; n < 10; n++)
		write_somewhere();
	assert_int_equal(snapshot_pass(&snapshot, BYTES), -ENOSPC);
	snapshot_end(&snapshot);
	write_somewhere();
}

static void what_is_read_in_place_is_the_disk_as_it_was(void **state)
{
	static uint8_t then[BYTES], read[300000];

	(void)state;
	memcpy(then, disk.bytes, BYTES);
	assert_int_equal(snapshot_begin(&snapshot, &out_file), 0);
	for (uint64_t at = 0, n; at < BYTES; at += n) {
		write_somewhere();
		n = snapshot_hole_then(&snapshot, at, BYTES - at);
		for (uint64_t i = 0; i < n; i++)
			assert_int_equal(then[at + i], 0);
		n = 1 + draw(sizeof(read));
		n = n < BYTES - at ? n : BYTES - at;
		assert_int_equal(snapshot_read_then(&snapshot, at, read, n), 0);
		assert_memory_equal(read, then + at, n);
		assert_int_equal(snapshot_pass(&snapshot, at + n), 0);
	}
	assert_int_equal(snapshot_read_then(&snapshot, 0, read, 1), -ESTALE);
	snapshot_end(&snapshot);
	assert_int_equal(snapshot_read_then(&snapshot, BYTES - 1, read, 1), -ESTALE);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(what_is_read_in_place_is_the_disk_as_it_was),
		TEST(its_errors_reach_no_writer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
