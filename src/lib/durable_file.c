/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * durable_file.c - see durable_file.h.
 *
 *	write PATH.new in place, fsync   a crash here: PATH is the old one
 *	PATH.new <-> PATH                one step of the file system's journal
 *	fsync the directory              from here on it is PATH for good
 *	give PATH.new its room           the old PATH may have had none
 *
 * RENAME_EXCHANGE is known to ext4, XFS, btrfs, f2fs and tmpfs (rename(2)).
 * Elsewhere PATH.new takes the place of PATH, and a new one is made.
 */
#include "durable_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "util.h"

/* Closed when there is no other descriptor left; one at a time is needed. */
static _Atomic int reserve = -1;

static void keep_descriptor(void)
{
	int none = -1, fd = reserve < 0 ? open("/dev/null", O_RDONLY | O_CLOEXEC) : -1;

	if (fd >= 0 && !atomic_compare_exchange_strong(&reserve, &none, fd))
		close(fd);
}

static int open_surely(const char *path, int flags)
{
	int fd = open(path, flags | O_CLOEXEC, 0600);

	if (fd >= 0 || (errno != EMFILE && errno != ENFILE))
		return fd < 0 ? -errno : fd;
	fd = atomic_exchange(&reserve, -1);
	if (fd < 0)
		return -errno;
	close(fd);
	fd = open(path, flags | O_CLOEXEC, 0600);
	return fd < 0 ? -errno : fd;
}

int durable_file_sync_dir(const char *path)
{
	char dir[PATH_MAX];
	const char *slash = strrchr(path, '/');
	size_t len = slash == NULL ? 0 : (size_t)(slash - path);
	int fd, rc;

	if (slash == NULL)
		strcpy(dir, ".");
	else if (len == 0)
		strcpy(dir, "/");
	else
		snprintf(dir, sizeof(dir), "%.*s", (int)len, path);
	fd = open_surely(dir, O_RDONLY | O_DIRECTORY);
	if (fd < 0)
		return fd;
	rc = fsync(fd) < 0 ? -errno : 0;
	close(fd);
	return rc;
}

/* ---- PATH.new ---- */

static int spare_name(char spare[PATH_MAX], const char *path)
{
	return snprintf(spare, PATH_MAX, "%s.new", path) >= PATH_MAX
		       ? -ENAMETOOLONG
		       : 0;
}

/* What another user left, or a link to a file that counts, is not written to:
 * a new one takes its place. */
static int open_spare(const char *spare)
{
	int fd = open_surely(spare, O_RDWR | O_CREAT | O_NOFOLLOW);
	struct stat st;

	if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
	    st.st_nlink == 1)
		return fd;
	if (fd >= 0)
		close(fd);
	else if (fd != -EACCES && fd != -ELOOP)
		return fd;
	if (unlink(spare) < 0)
		return fd < 0 ? fd : -errno;
	return open_surely(spare, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW);
}

/* btrfs overwrites in place what is marked so (chattr(1), C), which only an
 * empty file can be; ext4 and XFS do it anyway. */
static bool is_marked(int fd)
{
	struct statfs fs;
	int flags;

	return fstatfs(fd, &fs) < 0 || fs.f_type != BTRFS_SUPER_MAGIC ||
	       (ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0 &&
		(flags & FS_NOCOW_FL) != 0);
}

static void mark(int fd)
{
	int flags;

	if (ioctl(fd, FS_IOC_GETFLAGS, &flags) < 0)
		return;
	flags |= FS_NOCOW_FL;
	(void)ioctl(fd, FS_IOC_SETFLAGS, &flags);
}

/* A whole block: less may lie in the inode, and need one when it grows. */
static bool has_room(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 &&
	       st.st_blocks * 512 >= DURABLE_FILE_BYTES && is_marked(fd);
}

static int make_room(int fd)
{
	char blank[DURABLE_FILE_BYTES];
	int rc;

	if (has_room(fd))
		return 0;
	if (ftruncate(fd, 0) < 0 || lseek(fd, 0, SEEK_SET) < 0)
		return -errno;
	mark(fd);
	memset(blank, '\n', sizeof(blank));
	rc = write_fully(fd, blank, sizeof(blank));
	return rc == 0 && fsync(fd) < 0 ? -errno : rc;
}

static int close_with(int fd, int rc)
{
	return close(fd) < 0 && rc == 0 ? -errno : rc;
}

static int keep_room(const char *spare)
{
	int fd = open_spare(spare);

	return fd < 0 ? fd : close_with(fd, make_room(fd));
}

static bool has_size(int fd, size_t bytes)
{
	struct stat st;

	return fstat(fd, &st) == 0 && st.st_size == (off_t)bytes;
}

/* What keeps its size is not waited for but for the data: fdatasync(2). */
static int fill(const char *spare, const void *data, size_t bytes)
{
	int fd = open_spare(spare), rc;

	if (fd < 0)
		return fd;
	/* Without a block of its own it may still fit into the inode. */
	(void)make_room(fd);
	rc = lseek(fd, 0, SEEK_SET) < 0 ? -errno : 0;
	if (rc == 0)
		rc = write_fully(fd, data, bytes);
	if (rc == 0 && !has_size(fd, bytes) && ftruncate(fd, (off_t)bytes) < 0)
		rc = -errno;
	if (rc == 0 && fdatasync(fd) < 0)
		rc = -errno;
	return close_with(fd, rc);
}

/* ---- both ---- */

static int change_names(const char *spare, const char *path)
{
	if (renameat2(AT_FDCWD, spare, AT_FDCWD, path, RENAME_EXCHANGE) == 0)
		return 0;
	/* Not there yet, or not known to this file system. */
	if (errno != ENOENT && errno != EINVAL && errno != ENOSYS &&
	    errno != EOPNOTSUPP)
		return -errno;
	return rename(spare, path) < 0 ? -errno : 0;
}

int durable_file_write(const char *path, const void *data, size_t bytes)
{
	char spare[PATH_MAX];
	int rc = spare_name(spare, path);

	if (rc == 0)
		rc = fill(spare, data, bytes);
	if (rc == 0)
		rc = change_names(spare, path);
	if (rc == 0)
		rc = durable_file_sync_dir(path);
	/* Of no concern to what was just written; asked about by
	 * durable_file_keep_room(). */
	if (rc == 0)
		(void)keep_room(spare);
	keep_descriptor();
	return rc;
}

/* An older version has left PATH without a block of its own, and it is the next
 * PATH.new. */
static int give_room(const char *path)
{
	char text[DURABLE_FILE_BYTES];
	int fd = open_surely(path, O_RDONLY | O_NONBLOCK);
	ssize_t n;
	int rc;

	if (fd < 0)
		return fd == -ENOENT ? 0 : fd;
	n = has_room(fd) ? 0 : read(fd, text, sizeof(text));
	rc = n < 0 ? -errno : 0;
	close(fd);
	if (n > 0 && n < (ssize_t)sizeof(text))
		rc = durable_file_write(path, text, (size_t)n);
	return rc;
}

int durable_file_keep_room(const char *path)
{
	char spare[PATH_MAX];
	int rc = spare_name(spare, path);

	if (rc == 0)
		rc = keep_room(spare);
	if (rc == 0)
		rc = durable_file_sync_dir(path);
	if (rc == 0)
		rc = give_room(path);
	keep_descriptor();
	return rc;
}

int durable_file_check(const char *path)
{
	char spare[PATH_MAX];
	struct stat st;
	int rc = spare_name(spare, path);

	if (rc < 0)
		return rc;
	if (access(spare, W_OK) < 0 && errno != ENOENT)
		return -errno; /* a file system that became read-only */
	if (stat(spare, &st) == 0 && st.st_blocks * 512 >= DURABLE_FILE_BYTES)
		return 0;
	return durable_file_keep_room(path);
}
