/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Seeded resyncs that change parts of units, again and again, are undone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "undo.h"
#include "util.h"

constexpr size_t DISK_BYTES = 3 * UNDO_UNIT_MAX + 5120;
constexpr size_t LOG_BYTES = (size_t)16 << 20;

static uint8_t disk[DISK_BYTES], older[DISK_BYTES], data[DISK_BYTES], log_file[LOG_BYTES];
static unsigned int seed;

static size_t below(size_t n)
{
	return (size_t)rand_r(&seed) % n;
}

static int read_log(void *, uint64_t at, void *buf, size_t bytes)
{
	memcpy(buf, log_file + at, bytes);
	return 0;
}

static int write_log(void *, uint64_t at, const struct iovec *iov, int iovs)
{
	assert_int_equal(iovs, 1);
	assert_true(at + iov->iov_len <= LOG_BYTES);
	memcpy(log_file + at, iov->iov_base, iov->iov_len);
	return 0;
}

static int sync_log(void *)
{
	return 0;
}

static int read_disk(void *, unsigned int, uint64_t at, void *buf, size_t bytes)
{
	memcpy(buf, disk + at, bytes);
	return 0;
}

static uint64_t no_hole(void *, unsigned int, uint64_t, uint64_t)
{
	return 0;
}

static int reserve(void *, uint64_t)
{
	return 0;
}

static void given_up(void *, int rc)
{
	fail_msg("given up: %d", rc);
}

static int write_disk(void *, const struct run *r)
{
	if (r->kind == EXTENT_DATA)
		memcpy(disk + r->offset, r->iov->iov_base, r->bytes);
	else
		memset(disk + r->offset, 0, r->bytes);
	return 0;
}

/* `summary` begins a log; without it the last one goes on. */
static struct undo *begin(const struct disk_summary *summary)
{
	static const struct store_file_ops file = { .read = read_log,
						    .write = write_log,
						    .sync = sync_log };
	static const struct undo_ops ops = { read_disk, no_hole, reserve, given_up };
	const struct undo_config c = { .ops = &ops,
				       .file = { &file, nullptr },
				       .file_bytes = LOG_BYTES,
				       .unit_bytes = UNDO_UNIT_MAX };
	struct undo *u = nullptr;

	assert_int_equal(undo_open(&u, &c), 0);
	assert_int_equal(undo_begin(u,
				    &(struct undo_copy){ .id = seed, .disk_bytes = { DISK_BYTES } },
				    summary),
			 0);
	return u;
}

static struct undo *begin_anew()
{
	for (size_t at = 0; at < DISK_BYTES; at += 512)
		memset(older + at, (int)below(4), 512);
	memset(older + UNDO_UNIT_MAX, 0, below(2) * UNDO_UNIT_MAX);
	memcpy(disk, older, DISK_BYTES);
	memcpy(data, older, DISK_BYTES);
	return begin(&(struct disk_summary){ .lineage = { .family = 1, .count = 1, .id = { 1 } } });
}

static void copy(struct undo *u, size_t at, size_t bytes, bool is_trim)
{
	struct iovec iov = { data + at, bytes };
	const struct run r = { .kind = is_trim ? EXTENT_TRIM : EXTENT_DATA,
			       .offset = at,
			       .bytes = bytes,
			       .iov = &iov,
			       .iovs = 1 };

	assert_int_equal(undo_write(u, &r, write_disk, nullptr), 0);
}

static void the_oldest_data_come_back(void **)
{
	for (unsigned int round = 1; round <= 300; round++) {
		struct undo *u;

		seed = round;
		u = begin_anew();
		for (size_t steps = below(30); steps > 0; steps--) {
			const size_t at = below(DISK_BYTES / 512) * 512;

			data[below(DISK_BYTES)]++;
			data[at]++;
			copy(u, at, min_u64(DISK_BYTES - at, 512 * (1 + below(256))),
			     below(8) == 0);
			if (below(3) == 0)
				assert_int_equal(undo_flush(u, write_disk, nullptr), 0);
			if (below(10) == 0) {
				undo_close(u);
				u = begin(nullptr);
			}
		}
		assert_int_equal(undo_write_back(u, true, write_disk, nullptr), 0);
		undo_close(u);
		if (memcmp(disk, older, DISK_BYTES) != 0)
			fail_msg("round %u", round);
	}
}

static void a_changed_block_takes_one_in_the_log(void **)
{
	struct undo *u = begin_anew();
	const uint64_t before = undo_bytes(u);

	data[20000]++;
	copy(u, 0, UNDO_UNIT_MAX, false);
	assert_int_equal(undo_bytes(u) - before, UNDO_BLOCK);
	undo_close(u);
}

int main()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_oldest_data_come_back),
		cmocka_unit_test(a_changed_block_takes_one_in_the_log),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
