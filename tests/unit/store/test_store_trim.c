/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_store_trim.c - what happens while a store zeroes a long range: this test acts from
 * inside fallocate(), in the thread that writes.
 */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <cmocka.h>

#include "disk_zero.h"
#include "store_priv.h"

#define DISK_BYTES (4 * DISK_ZERO_SLICE)

static char dir[40], path[80];
static struct store *store;
static void (*meanwhile)(unsigned int call);
static _Atomic unsigned int calls;
static _Atomic bool sync_fails, sync_seals;
static void seal_then_look(unsigned int call);
static struct store_status seen;

int __real_fallocate64(int fd, int mode, off64_t at, off64_t bytes);
int __wrap_fallocate64(int fd, int mode, off64_t at, off64_t bytes);
int __wrap_fallocate(int fd, int mode, off_t at, off_t bytes);
int __real_fdatasync(int fd);
int __wrap_fdatasync(int fd);

int __wrap_fallocate64(int fd, int mode, off64_t at, off64_t bytes)
{
	if (meanwhile != NULL)
		meanwhile(calls++);
	return __real_fallocate64(fd, mode, at, bytes);
}

int __wrap_fallocate(int fd, int mode, off_t at, off_t bytes)
{
	return __wrap_fallocate64(fd, mode, at, bytes);
}

int __wrap_fdatasync(int fd)
{
	if (sync_seals && fd == store->disk[0].fd && store->disks.half) {
		sync_seals = false;
		seal_then_look(0);
	}
	if (!atomic_exchange(&sync_fails, false))
		return __real_fdatasync(fd);
	errno = EIO;
	return -1;
}

static void say(const char *text)
{
	(void)text;
}

static void shell(const char *commands)
{
	char line[600];

	snprintf(line, sizeof(line), "cd %s && %s", dir, commands);
	assert_int_equal(system(line), 0);
}

static int setup(void **state)
{
	struct store_config c = { .disks = 1,
				  .disk = { { "vda", path } },
				  .state = dir,
				  .memory_bytes = 4 * CHUNK_BYTES,
				  .say = say };
	char err[300];

	(void)state;
	meanwhile = NULL;
	strcpy(dir, "/tmp/test_store_trim.XXXXXX");
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/disk", dir);
	shell("touch disk");
	assert_int_equal(truncate(path, DISK_BYTES), 0);
	if (store_open(&store, &c, err, sizeof(err)) != 0)
		fail_msg("%s", err);
	calls = 0;
	return store_start(store);
}

static int teardown(void **state)
{
	(void)state;
	store_close(store);
	shell("rm -r \"$PWD\"");
	return 0;
}

static void trim_in_epoch_1(void)
{
	struct held_epoch e;

	assert_int_equal(store_hold(store), 0);
	assert_int_equal(store_zero(store, 0, 0, DISK_BYTES, true), 0);
	assert_int_equal(store_seal(store, 1, &e), 0);
	assert_int_equal(store_commit(store, 1), 0);
}

static void seal_then_look(unsigned int call)
{
	struct held_epoch e;

	if (call == 0 && store_write(store, 0, 0, "x", 1) == 0 && store_seal(store, 2, &e) == 0)
		(void)store_await(store, 2); /* a failure shows in `seen` */
	store_status(store, &seen);
}

static void output_does_not_wait_for_a_trim(void **state)
{
	(void)state;
	meanwhile = seal_then_look;
	trim_in_epoch_1();
	assert_int_equal(store_await_settled(store, 0), 0);
	assert_int_equal(seen.settled, 0);
	assert_int_equal(seen.journalled, 2);
}

static void output_does_not_wait_for_a_sync_of_the_disk(void **state)
{
	struct held_epoch e;

	(void)state;
	seen = (struct store_status){ 0 };
	sync_seals = true;
	assert_int_equal(store_hold(store), 0);
	assert_int_equal(store_write(store, 0, 0, "w", 1), 0);
	assert_int_equal(store_seal(store, 1, &e), 0);
	assert_int_equal(store_commit(store, 1), 0);
	assert_int_equal(store_await_settled(store, 0), 0);
	assert_int_equal(seen.settled, 0);
	assert_int_equal(seen.journalled, 2);
}

static void another_thread_gets_the_error(unsigned int call)
{
	if (call == 0) {
		sync_fails = true;
		disk_file_ops.sync(&store->disk[0]);
	}
}

static void an_epoch_is_written_again_after_any_failed_sync(void **state)
{
	(void)state;
	meanwhile = another_thread_gets_the_error;
	trim_in_epoch_1();
	while (store_await_settled(store, 0) == -EIO)
		usleep(1000);
	assert_int_equal(calls, 2 * DISK_BYTES / DISK_ZERO_SLICE);
	assert_int_equal(store_flush_disk(store, 0), 0); /* the guest has lost nothing */
}

/* QEMU's own flush at a pause must not use up the guest's error. */
static void a_loss_is_reported_after_the_pause_too(void **state)
{
	(void)state;
	assert_int_equal(store_write(store, 0, 0, "x", 1), 0);
	assert_int_equal(store_hold(store), 0);
	store_valve(store, true);
	sync_fails = true;
	assert_int_equal(store_flush_disk(store, 0), -EIO);
	store_valve(store, false);
	assert_int_equal(store_flush_disk(store, 0), -EIO);
	assert_int_equal(store_flush_disk(store, 0), 0);
}

static bool is_stable(const char *device)
{
	char at[80];

	snprintf(at, sizeof(at), "%s/%s", dir, device);
	return disk_discard_is_stable(at);
}

static void only_thin_devices_get_discards(void **state)
{
	(void)state;
	shell("mkdir -p sda zd16 dm-1/slaves/dm-0/dm dm-2/slaves/sda dm-4/slaves/dm-3/dm && "
	      "ln -s zd16 230:16 && echo LVM-abc-tpool >dm-1/slaves/dm-0/dm/uuid && "
	      "echo mpath-3600 >dm-4/slaves/dm-3/dm/uuid");
	assert_true(is_stable("230:16"));
	assert_true(is_stable("dm-1"));
	assert_false(is_stable("sda"));
	assert_false(is_stable("dm-2"));
	assert_false(is_stable("dm-4"));
	assert_false(is_stable("none"));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(output_does_not_wait_for_a_trim),
		TEST(output_does_not_wait_for_a_sync_of_the_disk),
		TEST(an_epoch_is_written_again_after_any_failed_sync),
		TEST(a_loss_is_reported_after_the_pause_too),
		TEST(only_thin_devices_get_discards),
	};

	alarm(300); /* a writer that waits for itself */
	return cmocka_run_group_tests(tests, NULL, NULL);
}
