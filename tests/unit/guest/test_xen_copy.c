/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_xen_copy.c - a checkpoint's image goes to a file and back, also while the storage stalls. */
#include <dirent.h>
#include <fcntl.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "util.h"
#include "xen_copy.h"
#include "xen_image.h"

#define PAGES 256
#define BYTES ((uint64_t)PAGES * REMUS_PAGE_SIZE)
#define WAIT_MS 60000

static char dir[] = "/tmp/remus-test-XXXXXX";
static struct vm_config cfg = { .name = "vm1" };
static qb_loop_t *loop;
static sem_t storage; /* each new file waits for it */

int __real_ram_file_open(const char *in, const char *name);
int __wrap_ram_file_open(const char *in, const char *name);
int __wrap_ram_file_open(const char *in, const char *name)
{
	while (sem_wait(&storage) < 0)
		continue;
	return __real_ram_file_open(in, name);
}

static void stop(void *ctx)
{
	(void)ctx;
	qb_loop_stop(loop);
}

static void turn(void)
{
	qb_loop_timer_handle timer;

	assert_int_equal(qb_loop_timer_add(loop, QB_LOOP_LOW, 2 * NS_PER_MS, NULL, stop, &timer),
			 0);
	qb_loop_run(loop);
}

static int result_of(struct xen_copy **c, char *path)
{
	const uint64_t end_ms = now_boot_ms() + WAIT_MS;
	int rc;

	while ((rc = xen_copy_result(*c, path)) == -EINPROGRESS && now_boot_ms() < end_ms)
		turn();
	xen_copy_leave(c);
	return rc;
}

static int entries(const char *path)
{
	DIR *d = opendir(path);
	int n = 0;

	assert_non_null(d);
	while (readdir(d) != NULL)
		n++;
	closedir(d);
	return n - 2;
}

static void count(void *ctx)
{
	++*(int *)ctx;
}

static void pages_come_back_and_zeros_take_no_room(void **state)
{
	static const size_t written[] = { 0, 1, 63, 64, 100, PAGES - 1 };
	struct xen_image *a, *b;
	struct xen_copy *c = NULL;
	char path[PATH_MAX];
	struct stat st;
	int done = 0;

	(void)state;
	assert_int_equal(xen_image_new(&a, XEN_RUN_PAGES), 0);
	assert_int_equal(xen_image_new(&b, XEN_RUN_PAGES), 0);
	for (size_t i = 0; i < ARRAY_LEN(written); i++)
		a->pages[written[i] * REMUS_PAGE_SIZE + REMUS_PAGE_SIZE - 1] = (uint8_t)(i + 1);
	assert_int_equal(sem_post(&storage), 0);
	assert_int_equal(xen_copy_out(&c, &cfg, a->fd, BYTES), 0);
	assert_int_equal(result_of(&c, path), 0);
	assert_int_equal(xen_copy_in(&c, path, b->fd, BYTES, count, &done), 0);
	assert_int_equal(result_of(&c, NULL), 0);
	assert_int_equal(done, 1);
	assert_int_equal(fstat(b->fd, &st), 0);
	assert_true((uint64_t)st.st_blocks * 512 == ARRAY_LEN(written) * REMUS_PAGE_SIZE ||
		    st.st_blksize > (blksize_t)REMUS_PAGE_SIZE); /* with huge pages */
	assert_memory_equal(a->pages, b->pages, BYTES);

	assert_int_equal(truncate(path, (off_t)BYTES - 1), 0);
	assert_int_equal(xen_copy_in(&c, path, b->fd, BYTES, count, &done), 0);
	assert_int_equal(result_of(&c, NULL), -ENODATA);
	assert_int_equal(unlink(path), 0);
	xen_image_free(a);
	xen_image_free(b);
}

static void stalled_storage_blocks_nobody_and_leaves_no_file(void **state)
{
	const uint64_t end_ms = now_boot_ms() + WAIT_MS;
	const int descriptors = entries("/proc/self/fd");
	struct xen_copy *c = NULL;
	struct xen_image *image;
	char path[PATH_MAX];

	(void)state;
	assert_int_equal(xen_image_new(&image, XEN_RUN_PAGES), 0);
	assert_int_equal(xen_copy_out(&c, &cfg, image->fd, BYTES), 0);
	while (xen_copy_stalled_ms(c) < 20 && now_boot_ms() < end_ms)
		turn();
	assert_true(xen_copy_stalled_ms(c) >= 20);
	assert_int_equal(xen_copy_result(c, path), -EINPROGRESS);
	xen_copy_leave(&c);
	xen_image_free(image);

	assert_int_equal(sem_post(&storage), 0);
	while (entries("/proc/self/fd") > descriptors && now_boot_ms() < end_ms)
		turn();
	assert_int_equal(entries("/proc/self/fd"), descriptors);
	assert_int_equal(entries(dir), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pages_come_back_and_zeros_take_no_room),
		cmocka_unit_test(stalled_storage_blocks_nobody_and_leaves_no_file),
	};
	int failed;

	loop = qb_loop_create();
	if (loop == NULL || mkdtemp(dir) == NULL || sem_init(&storage, 0, 0) < 0)
		return 1;
	cfg.ram_dir = cfg.state_dir = dir;
	jobs_begin(loop);
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	jobs_end();
	qb_loop_destroy(loop);
	return rmdir(dir) < 0 ? 1 : failed;
}
