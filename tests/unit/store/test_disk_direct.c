/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_disk_direct.c - bytes at any place go past the page cache and come back, beside those
 * that another thread writes into the same blocks. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "disk_direct.h"

#define BYTES ((size_t)1 << 20)
#define THREADS 4u
#define ROUNDS 400u

static char path[] = "/tmp/test_disk_direct.XXXXXX";
static struct disk_file file;
static const struct store_file disk = { &disk_direct_ops, &file };

/* Each has its own sectors, so that no block is one thread's. */
struct writer {
	unsigned int number, seed;
	int wrong;
};

static void *run_writer(void *ctx)
{
	struct writer *w = ctx;
	uint8_t out[512], in[512];

	for (unsigned int i = 0; i < ROUNDS; i++) {
		uint64_t sector = (uint64_t)rand_r(&w->seed) % (BYTES / 512 / THREADS),
			 at = (sector * THREADS + w->number) * 512;

		memset(out, (int)(i % 255), sizeof(out));
		if (i % 5 == 0) {
			memset(out, 0, sizeof(out));
			w->wrong |= store_file_zero(&disk, at, 512, i % 2 == 0);
		} else {
			w->wrong |= store_file_write(&disk, at, out, 512);
		}
		w->wrong |= store_file_read(&disk, at, in, 512);
		w->wrong |= memcmp(in, out, 512);
	}
	return NULL;
}

static void threads_write_into_the_same_blocks(void **state)
{
	struct writer w[THREADS];
	pthread_t t[THREADS];

	(void)state;
	for (unsigned int i = 0; i < THREADS; i++) {
		w[i] = (struct writer){ .number = i, .seed = i };
		assert_int_equal(pthread_create(&t[i], NULL, run_writer, &w[i]), 0);
	}
	for (unsigned int i = 0; i < THREADS; i++) {
		pthread_join(t[i], NULL);
		assert_int_equal(w[i].wrong, 0);
	}
}

static void any_bytes_at_any_place(void **state)
{
	static uint8_t model[BYTES], got[BYTES], out[BYTES];
	unsigned int seed = 7;

	(void)state;
	assert_int_equal(store_file_zero(&disk, 0, BYTES, true), 0);
	for (unsigned int i = 0; i < ROUNDS; i++) {
		size_t at = (size_t)rand_r(&seed) % BYTES,
		       n = 1 + (size_t)rand_r(&seed) % (i % 7 == 0 ? BYTES : 9000), half;
		struct iovec iov[2];

		if (n > BYTES - at)
			n = BYTES - at;
		if (i % 4 == 0) {
			memset(model + at, 0, n);
			assert_int_equal(store_file_zero(&disk, at, n, i % 8 == 0), 0);
			continue;
		}
		half = (size_t)rand_r(&seed) % n;
		memset(out, (int)(i % 255 + 1), n);
		memcpy(model + at, out, n);
		iov[0] = (struct iovec){ out, half };
		iov[1] = (struct iovec){ out + half, n - half };
		assert_int_equal(store_file_writev(&disk, at, iov, 2), 0);
		assert_int_equal(store_file_read(&disk, at, got, n), 0);
		assert_memory_equal(got, out, n);
	}
	assert_int_equal(store_file_sync(&disk), 0);
	assert_int_equal(store_file_read(&disk, 0, got, BYTES), 0);
	assert_memory_equal(got, model, BYTES);
}

static void what_cannot_be_one_is_refused(void **state)
{
	struct disk_file f;

	(void)state;
	assert_int_equal(truncate(path, 6 * 512), 0);
	assert_int_equal(disk_direct_open(&f, path), -EMEDIUMTYPE);
	assert_int_equal(truncate(path, 0), 0);
	assert_int_equal(disk_direct_open(&f, path), -EINVAL);
	assert_int_equal(disk_direct_open(&f, "/nowhere/disk"), -ENOENT);
	assert_int_equal(f.fd, -1);
}

static int set_up(void **state)
{
	int fd = mkstemp(path);

	(void)state;
	if (fd < 0 || ftruncate(fd, BYTES) < 0)
		return -1;
	close(fd);
	return disk_direct_open(&file, path);
}

static int take_down(void **state)
{
	(void)state;
	disk_file_close(&file);
	return unlink(path);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_bytes_at_any_place),
		cmocka_unit_test(threads_write_into_the_same_blocks),
		cmocka_unit_test(what_cannot_be_one_is_refused),
	};

	return cmocka_run_group_tests(tests, set_up, take_down);
}
