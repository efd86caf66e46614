/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which hashes outlast a failed write-back. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "hashes.h"
#include "store_ram.h"

constexpr uint64_t UNIT = HASH_UNIT_MAX;

static bool is_good(struct hashes *h, uint64_t unit, uint8_t byte)
{
	static uint8_t data[UNIT];

	memset(data, byte, sizeof(data));
	return hashes_check_data(h, &(struct hash_row){ .offset = unit * UNIT, .bytes = UNIT },
				 data) == UNIT;
}

static void only_hashes_of_synced_data_do(void **)
{
	struct writeback w = {};
	struct changes *own[HELD_DISKS_MAX] = {};
	struct ram_file file, map;
	struct hashes *h;
	uint64_t hash;

	ram_file_init(&file, 1 << 20);
	ram_file_init(&map, changes_file_bytes(4 * UNIT, UNIT));
	assert_int_equal(
		changes_open(own, &(struct store_file){ &ram_file_ops, &map }, 4 * UNIT, UNIT), 0);
	assert_int_equal(hashes_open(&h,
				     &(struct hashes_config){ .file = { &ram_file_ops, &file },
							      .region_bytes = UNIT,
							      .disk_bytes = { 4 * UNIT },
							      .writeback = { &w } },
				     own),
			 0);
	assert_true(is_good(h, 1, 1));
	writeback_expose_begin(&w);
	writeback_expose_end(&w);
	assert_true(is_good(h, 0, 3));
	assert_true(is_good(h, 1, 1));
	assert_true(is_good(h, 2, 2));
	assert_false(is_good(h, 2, 0));

	assert_int_equal(writeback_sync(&w, -1), -EBADF);
	assert_false(hashes_get(h, 0, 2 * UNIT, &hash));
	assert_true(is_good(h, 2, 0));
	assert_true(is_good(h, 0, 0));
	assert_false(is_good(h, 1, 0));
	hashes_close(h);
	changes_close(own[0]);
	ram_file_fini(&file);
	ram_file_fini(&map);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(only_hashes_of_synced_data_do) };

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
