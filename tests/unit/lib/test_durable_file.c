/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_durable_file.c - in what order a file is written, what is left when one
 * of the steps fails, and that a full disk and a full table of descriptors do
 * not matter.
 *
 * The system calls of durable_file_write() are this program's own: each notes
 * that it was called, and the one named by fail_at fails.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <cmocka.h>

#include "durable_file.h"
#include "util.h"

static char log_[256];
static const char *fail_at; /* name of the step that fails; NULL: none */
static int fail_errno;
static size_t write_max; /* a write takes at most so much; 0: all */
static bool interrupted; /* the next write is */
static char dir[64], file[128], file_new[160];

static bool step(const char *name)
{
	strcat(log_, log_[0] ? " " : "");
	strcat(log_, name);
	if (fail_at == NULL || strcmp(fail_at, name) != 0)
		return true;
	errno = fail_errno;
	return false;
}

ssize_t write(int fd, const void *data, size_t bytes)
{
	if (fd <= 2)
		return syscall(SYS_write, fd, data, bytes);
	if (interrupted) {
		interrupted = false;
		errno = EINTR;
		return -1;
	}
	if (!step("write"))
		return -1;
	if (write_max > 0 && bytes > write_max)
		bytes = write_max;
	return syscall(SYS_write, fd, data, bytes);
}

int fsync(int fd)
{
	struct stat st;

	fstat(fd, &st);
	return step(S_ISDIR(st.st_mode) ? "fsync-dir" : "fsync") ? 0 : -1;
}

int fdatasync(int fd)
{
	(void)fd;
	return step("fdatasync") ? 0 : -1;
}

int renameat2(int from_fd, const char *from, int to_fd, const char *to,
	      unsigned int flags)
{
	assert_int_equal(flags, RENAME_EXCHANGE);
	if (!step("exchange"))
		return -1;
	return (int)syscall(SYS_renameat2, from_fd, from, to_fd, to, flags);
}

int rename(const char *from, const char *to)
{
	if (!step("rename"))
		return -1;
	return (int)syscall(SYS_rename, from, to);
}

static void content_is(const char *path, const char *want)
{
	char buf[256] = "";
	FILE *f = fopen(path, "re");

	assert_non_null(f);
	assert_int_equal(fread(buf, 1, sizeof(buf) - 1, f), strlen(want));
	assert_string_equal(buf, want);
	fclose(f);
}

static int store(const char *text)
{
	log_[0] = '\0';
	return durable_file_write(file, text, strlen(text));
}

static int setup(void **state)
{
	(void)state;
	strcpy(dir, "/tmp/remus-util-XXXXXX");
	if (mkdtemp(dir) == NULL)
		return -1;
	snprintf(file, sizeof(file), "%s/x", dir);
	snprintf(file_new, sizeof(file_new), "%s.new", file);
	fail_at = NULL;
	write_max = 0;
	interrupted = false;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	unlink(file_new);
	unlink(file);
	return rmdir(dir);
}

static void content_is_synced_before_it_gets_its_name(void **state)
{
	struct stat st;

	(void)state;
	umask(0);
	assert_int_equal(store("one"), 0);
	/* a block of its own, the content, its name, and the next one's room */
	assert_string_equal(log_, "write fsync write fdatasync exchange rename "
				  "fsync-dir write fsync");
	content_is(file, "one");
	assert_int_equal(stat(file, &st), 0);
	assert_int_equal(st.st_mode & 07777, 0600);
	assert_int_equal(store("two"), 0);
	assert_string_equal(log_, "write fdatasync exchange fsync-dir");
	content_is(file, "two");
}

static void a_later_content_replaces_all_of_an_earlier_one(void **state)
{
	(void)state;
	assert_int_equal(store("a long one"), 0);
	assert_int_equal(store("short"), 0);
	content_is(file, "short");
	assert_int_equal(store(""), 0);
	content_is(file, "");
	assert_int_equal(store("again"), 0);
	content_is(file, "again");
}

static void short_and_interrupted_writes_go_on(void **state)
{
	(void)state;
	assert_int_equal(store("before"), 0);
	write_max = 2;
	interrupted = true;
	assert_int_equal(store("seven b"), 0);
	assert_string_equal(log_, "write write write write fdatasync exchange "
				  "fsync-dir");
	content_is(file, "seven b");
}

static void any_step_that_fails_leaves_the_old_content(void **state)
{
	static const char *const steps[] = { "write", "fdatasync", "exchange" };

	(void)state;
	assert_int_equal(store("old"), 0);
	for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
		fail_at = steps[i];
		fail_errno = ENOSPC;
		assert_int_equal(store("new"), -ENOSPC);
		content_is(file, "old");
	}
	fail_at = NULL;
	assert_int_equal(store("new"), 0);
	content_is(file, "new");
}

static void a_name_that_may_not_last_is_a_failure(void **state)
{
	(void)state;
	fail_at = "fsync-dir";
	fail_errno = EIO;
	assert_int_equal(store("new"), -EIO);
	content_is(file, "new"); /* whole, though nobody may rely on it */
}

static void a_torn_temporary_file_is_overwritten(void **state)
{
	FILE *f = fopen(file_new, "we");

	(void)state;
	assert_non_null(f);
	fputs("left by a crash, longer than what comes", f);
	fclose(f);
	assert_int_equal(store("good"), 0);
	content_is(file, "good");
}

static void a_place_that_cannot_be_written_is_told(void **state)
{
	char longer[PATH_MAX + 8];

	(void)state;
	assert_int_equal(durable_file_write("/nonexistent/x", "a", 1),
			 -ENOENT);
	memset(longer, 'a', sizeof(longer));
	longer[sizeof(longer) - 1] = '\0';
	assert_int_equal(durable_file_write(longer, "a", 1), -ENAMETOOLONG);
	longer[PATH_MAX - 1] = '\0'; /* fits, but not with its suffix */
	assert_int_equal(durable_file_write(longer, "a", 1), -ENAMETOOLONG);
}

static void a_bare_name_is_in_the_working_directory(void **state)
{
	char *was = getcwd(NULL, 0);

	(void)state;
	assert_non_null(was);
	assert_int_equal(chdir(dir), 0);
	assert_int_equal(durable_file_write("x", "bare", 4), 0);
	assert_int_equal(chdir(was), 0);
	free(was);
	content_is(file, "bare");
}

static void a_file_system_that_cannot_exchange_renames(void **state)
{
	(void)state;
	assert_int_equal(store("old"), 0);
	fail_at = "exchange";
	fail_errno = EINVAL;
	assert_int_equal(store("new"), 0);
	assert_string_equal(log_, "write fdatasync exchange rename fsync-dir "
				  "write fsync");
	content_is(file, "new");
}

/* A small file system of this process alone, in `dir`; the test ends here
 * where that is not allowed. */
static void mount_small(void)
{
	if (unshare(CLONE_NEWNS) < 0 ||
	    mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) < 0 ||
	    mount("tmpfs", dir, "tmpfs", 0, "size=64k") < 0) {
		print_message("no mount namespace: skipped\n");
		skip();
	}
}

static void fill_disk(void)
{
	char path[128], block[4096] = "";
	int fd;

	snprintf(path, sizeof(path), "%s/log", dir);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	assert_true(fd >= 0);
	while (syscall(SYS_write, fd, block, sizeof(block)) > 0)
		;
	assert_int_equal(errno, ENOSPC);
	close(fd);
}

static void free_disk(void)
{
	char path[128];

	snprintf(path, sizeof(path), "%s/log", dir);
	assert_int_equal(unlink(path), 0);
}

static void a_full_disk_takes_what_it_took_before(void **state)
{
	char text[256];

	(void)state;
	mount_small();
	/* As an older version leaves it: the file, and nothing beside it. */
	assert_int_equal(store("{\"generation\": 1}"), 0);
	unlink(file_new);
	assert_int_equal(durable_file_keep_room(file), 0);
	fill_disk();
	assert_int_equal(durable_file_check(file), 0);
	for (int i = 0; i < 100; i++) {
		snprintf(text, sizeof(text), "%0*d", 1 + i, i);
		assert_int_equal(store(text), 0);
		content_is(file, text);
	}
	umount(dir);
}

static void a_full_disk_without_room_is_told_beforehand(void **state)
{
	(void)state;
	mount_small();
	assert_int_equal(store("old"), 0);
	unlink(file_new);
	fill_disk();
	assert_int_equal(durable_file_keep_room(file), -ENOSPC);
	assert_int_equal(durable_file_check(file), -ENOSPC);
	assert_int_equal(store("new"), -ENOSPC);
	content_is(file, "old");
	free_disk();
	assert_int_equal(durable_file_check(file), 0);
	umount(dir);
}

static void a_read_only_file_system_is_told_beforehand(void **state)
{
	(void)state;
	mount_small();
	assert_int_equal(store("old"), 0);
	assert_int_equal(mount("none", dir, "none", MS_REMOUNT | MS_RDONLY, NULL),
			 0);
	assert_int_equal(durable_file_check(file), -EROFS);
	assert_int_equal(store("new"), -EROFS);
	content_is(file, "old");
	umount(dir);
}

static void no_descriptor_left_is_no_obstacle(void **state)
{
	struct rlimit was, few = { 32, 32 };
	int fd, first = -1;

	(void)state;
	assert_int_equal(durable_file_keep_room(file), 0);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &was), 0);
	few.rlim_max = was.rlim_max;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
	while ((fd = open("/dev/null", O_RDONLY | O_CLOEXEC)) >= 0)
		if (first < 0)
			first = fd;
	assert_int_equal(errno, EMFILE);
	for (int i = 0; i < 3; i++)
		assert_int_equal(store("new"), 0);
	for (fd = first; fd < 32; fd++)
		close(fd);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &was), 0);
	content_is(file, "new");
}

static void what_was_linked_elsewhere_is_not_written_to(void **state)
{
	char kept[160];

	(void)state;
	snprintf(kept, sizeof(kept), "%s/copy", dir);
	assert_int_equal(store("one"), 0);
	assert_int_equal(store("two"), 0);
	assert_int_equal(link(file_new, kept), 0); /* it holds "one" */
	assert_int_equal(store("three"), 0);
	content_is(kept, "one");
	content_is(file, "three");
	unlink(kept);
	unlink(file_new);
	assert_int_equal(link(file, file_new), 0); /* the one that counts */
	fail_at = "exchange";
	fail_errno = EIO;
	assert_int_equal(store("four"), -EIO);
	content_is(file, "three");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(content_is_synced_before_it_gets_its_name),
		TEST(a_later_content_replaces_all_of_an_earlier_one),
		TEST(short_and_interrupted_writes_go_on),
		TEST(any_step_that_fails_leaves_the_old_content),
		TEST(a_name_that_may_not_last_is_a_failure),
		TEST(a_torn_temporary_file_is_overwritten),
		TEST(a_place_that_cannot_be_written_is_told),
		TEST(a_bare_name_is_in_the_working_directory),
		TEST(a_file_system_that_cannot_exchange_renames),
		TEST(a_full_disk_takes_what_it_took_before),
		TEST(a_full_disk_without_room_is_told_beforehand),
		TEST(a_read_only_file_system_is_told_beforehand),
		TEST(no_descriptor_left_is_no_obstacle),
		TEST(what_was_linked_elsewhere_is_not_written_to),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
