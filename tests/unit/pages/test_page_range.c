/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_page_range.c - ranges of empty pages: their bytes, and how they are found
 * without giving memory to them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "page_range.h"
#include "page_view.h"
#include "receiver.h"
#include "util.h"

static void a_range_is_read_as_written(void **state)
{
	static const struct page_range ranges[] = {
		{ 0, 1 }, { 127, 64 }, { 128, 1024 }, { (1ull << 40) - 1, 1 },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(ranges); i++) {
		uint8_t buf[PAGE_RANGE_BYTES_MAX + 1] = { 0 };
		size_t bytes = page_range_put(buf, &ranges[i]);
		struct page_range r;

		assert_true(bytes <= PAGE_RANGE_BYTES_MAX);
		assert_true(page_range_is(buf, bytes));
		assert_int_equal(page_range_get(buf, bytes, 1ull << 40, &r), 0);
		assert_int_equal(r.first, ranges[i].first);
		assert_int_equal(r.pages, ranges[i].pages);
		assert_int_equal(page_range_get(buf, bytes,
						r.first + r.pages - 1, &r),
				 -EBADMSG);
		for (size_t cut = 0; cut < bytes; cut++)
			assert_int_equal(page_range_get(buf, cut, 1ull << 40,
							&r), -EBADMSG);
		assert_int_equal(page_range_get(buf, bytes + 1, 1ull << 40, &r),
				 -EBADMSG);
	}
}

static void what_cannot_be_is_refused(void **state)
{
	static const struct {
		size_t len;
		uint8_t payload[6];
	} bad[] = {
		{ 3, { 4, 0, 0 } },		/* no page */
		{ 4, { 4, 0, 0x81, 0x08 } },	/* 1025 pages */
		{ 4, { 4, 0x80, 0, 1 } },	/* not the shortest */
		{ 3, { 4, 100, 1 } },		/* behind the end */
		{ 3, { 1, 0, 1 } },		/* another version */
	};
	struct page_range r;

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		assert_int_equal(page_range_get(bad[i].payload, bad[i].len, 100,
						&r), -EBADMSG);
}

/* ---- memory as the hypervisor's driver maps it ---- */

#define NPAGES 1024u

static uint8_t *map_file(int *fd)
{
	uint8_t *ram;

	*fd = memfd_create("ram", MFD_CLOEXEC);
	assert_true(*fd >= 0);
	assert_int_equal(ftruncate(*fd, NPAGES * REMUS_PAGE_SIZE), 0);
	ram = mmap(NULL, NPAGES * REMUS_PAGE_SIZE, PROT_READ | PROT_WRITE,
		   MAP_SHARED, *fd, 0);
	assert_true(ram != MAP_FAILED);
	return ram;
}

static uint64_t pages_with_memory(int fd)
{
	struct stat st;

	assert_int_equal(fstat(fd, &st), 0);
	return (uint64_t)st.st_blocks * 512 / REMUS_PAGE_SIZE;
}

static void looking_gives_no_memory(void **state)
{
	struct page_view v;
	uint8_t *ram;
	int fd;

	(void)state;
	ram = map_file(&fd);
	ram[300 * REMUS_PAGE_SIZE + 4095] = 1;
	page_view_open(&v, ram);
	assert_true(v.fd >= 0);
	for (gfn_t g = 0; g < NPAGES; g += PAGE_VIEW_CHUNK)
		assert_int_equal(page_view_empty(&v, g, PAGE_VIEW_CHUNK),
				 g != 256);
	assert_true(page_view_empty(&v, 299, 1));
	assert_false(page_view_empty(&v, 300, 1));
	assert_int_equal(pages_with_memory(fd), 1);
	page_view_close(&v);
	page_view_close(&v);
	/* From the middle of the file, and without a file at all. */
	page_view_open(&v, ram + 300 * REMUS_PAGE_SIZE);
	assert_false(page_view_empty(&v, 0, 1));
	assert_true(page_view_empty(&v, 1, PAGE_VIEW_CHUNK));
	page_view_close(&v);
	close(fd);
	page_view_open(&v, ram);
	assert_int_equal(v.fd, -1);
	assert_false(page_view_empty(&v, 256, PAGE_VIEW_CHUNK));
	assert_true(page_view_empty(&v, 0, PAGE_VIEW_CHUNK));
	page_view_close(&v);
	munmap(ram, NPAGES * REMUS_PAGE_SIZE);
}

static int watched_fd = -1;
static unsigned int watched_stats;

int __wrap_fstat(int fd, struct stat *st);
int __wrap_fstat64(int fd, struct stat *st);

int __wrap_fstat(int fd, struct stat *st)
{
	watched_stats += fd == watched_fd;
	return fstatat(fd, "", st, AT_EMPTY_PATH);
}

int __wrap_fstat64(int fd, struct stat *st)
{
	return __wrap_fstat(fd, st);
}

int __real_statx(int fd, const char *path, int flags, unsigned int mask, struct statx *st);
int __wrap_statx(int fd, const char *path, int flags, unsigned int mask, struct statx *st);

int __wrap_statx(int fd, const char *path, int flags, unsigned int mask, struct statx *st)
{
	watched_stats += fd == watched_fd && (flags & AT_STATX_DONT_SYNC) == 0;
	return __real_statx(fd, path, flags, mask, st);
}

/* The other file is on no tmpfs, and has the lower descriptor. */
static void other_file_systems_are_not_asked(void **state)
{
	struct page_view v;
	uint8_t *ram;
	int fd;

	(void)state;
	watched_fd = open("/proc/version", O_RDONLY | O_CLOEXEC);
	ram = map_file(&fd);
	assert_in_range(watched_fd, 0, fd - 1);
	page_view_open(&v, ram);
	assert_true(v.fd >= 0);
	assert_int_equal(watched_stats, 0);
	page_view_close(&v);
	/* Nor when all descriptors have to be looked at. */
	close(fd);
	page_view_open(&v, ram);
	assert_int_equal(watched_stats, 0);
	page_view_close(&v);
	munmap(ram, NPAGES * REMUS_PAGE_SIZE);
	close(watched_fd);
	watched_fd = -1;
}

/* A hole stays one; what was there is gone. */
static void a_backup_writes_only_what_is_not_empty(void **state)
{
	struct wire_begin direct = { .stream = 1, .epoch = 1,
				     .flags = WIRE_BEGIN_DIRECT };
	struct wire_begin staged = { .stream = 1, .epoch = 2 };
	struct page_range all = { 0, NPAGES };
	uint8_t payload[PAGE_RANGE_BYTES_MAX];
	size_t len = page_range_put(payload, &all);
	struct receiver *r;
	uint8_t *ram;
	int fd;

	(void)state;
	ram = map_file(&fd);
	memset(ram + 500 * REMUS_PAGE_SIZE, 7, 3 * REMUS_PAGE_SIZE);
	assert_int_equal(receiver_new(&r, ram, NPAGES, NULL, 1), 0);
	receiver_begin(r, &direct);
	assert_int_equal(receiver_pages(r, payload, len), 0);
	assert_int_equal(receiver_records(r), NPAGES / PAGE_RANGE_A_RECORD);
	assert_true(pages_with_memory(fd) <= PAGE_VIEW_CHUNK);
	receiver_commit(r);
	assert_true(page_bitmap_count(receiver_changed(r)) <= PAGE_VIEW_CHUNK);
	for (gfn_t g = 500; g < 503; g++) {
		assert_true(page_bitmap_test(receiver_changed(r), g));
		assert_int_equal(ram[g * REMUS_PAGE_SIZE + 9], 0);
	}
	receiver_drop(r);
	/* The committed state is not to be touched. */
	receiver_begin(r, &staged);
	assert_int_equal(receiver_pages(r, payload, len), -EBADMSG);
	receiver_free(r);
	munmap(ram, NPAGES * REMUS_PAGE_SIZE);
	close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_range_is_read_as_written),
		cmocka_unit_test(what_cannot_be_is_refused),
		cmocka_unit_test(looking_gives_no_memory),
		cmocka_unit_test(other_file_systems_are_not_asked),
		cmocka_unit_test(a_backup_writes_only_what_is_not_empty),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
