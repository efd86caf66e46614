/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_file.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "disk_wait.h"
#include "disk_zero.h"
#include "util.h"

#define LONG_WRITE ((ssize_t)256 << 10)

/* Reads, writes and syncs are watched.  fallocate() is not: of a device without such a
 * command the kernel writes all the zeroes within one call. */
static ssize_t read_at(int fd, void *buf, size_t bytes, uint64_t at)
{
	disk_wait *w = disk_wait_begin();
	ssize_t n = pread(fd, buf, bytes, (off_t)at);

	disk_wait_end(w);
	return n;
}

static ssize_t write_at(int fd, const struct iovec *iov, int iovs, uint64_t at)
{
	disk_wait *w = disk_wait_begin();
	ssize_t n = pwritev(fd, iov, iovs, (off_t)at);

	/* Its way to the disk begins now, not with the sync that will wait for it. */
	if (n >= LONG_WRITE)
		sync_file_range(fd, (off_t)at, n, SYNC_FILE_RANGE_WRITE);
	disk_wait_end(w);
	return n;
}

int disk_file_did_read(struct disk_file *f, int rc)
{
	if (rc != 0) {
		f->error = rc;
		f->error_ns = now_mono_ns();
	}
	return rc;
}

int disk_file_did_write(struct disk_file *f, int rc)
{
	if (rc == 0)
		f->writeback.written = true;
	return disk_file_did_read(f, rc);
}

static int file_read(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	struct disk_file *f = ctx;
	char *p = buf;

	while (bytes > 0) {
		ssize_t n = read_at(f->fd, p, bytes, at);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0) /* 0: it became shorter */
			return disk_file_did_read(f, n < 0 ? -errno : -EIO);
		p += n;
		at += (uint64_t)n;
		bytes -= (size_t)n;
	}
	return 0;
}

static int write_one(const struct disk_file *f, uint64_t at, const char *p,
		     size_t bytes)
{
	while (bytes > 0) {
		const struct iovec rest = { (void *)(uintptr_t)p, bytes };
		ssize_t n = write_at(f->fd, &rest, 1, at);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return n < 0 ? -errno : -EIO;
		p += n;
		at += (uint64_t)n;
		bytes -= (size_t)n;
	}
	return 0;
}

static int file_write(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	struct disk_file *f = ctx;
	ssize_t n = write_at(f->fd, iov, iovs, at);
	size_t done = n > 0 ? (size_t)n : 0;

	/* Nearly always all of it; the rest piece by piece, which also says why. */
	for (int i = 0; i < iovs; i++) {
		size_t skip = done < iov[i].iov_len ? done : iov[i].iov_len;
		int rc = write_one(f, at + skip, (char *)iov[i].iov_base + skip,
				   iov[i].iov_len - skip);

		if (rc != 0)
			return disk_file_did_write(f, rc);
		done -= skip;
		at += iov[i].iov_len;
	}
	return disk_file_did_write(f, 0);
}

static int file_zero(void *ctx, uint64_t at, uint64_t bytes, bool keep_room)
{
	return disk_file_did_write(ctx, disk_zero(ctx, at, bytes, keep_room));
}

static int file_sync(void *ctx)
{
	struct disk_file *f = ctx;

	return disk_file_did_read(f, writeback_sync(&f->writeback, f->fd));
}

const struct store_file_ops disk_file_ops = {
	.read = file_read,
	.write = file_write,
	.zero = file_zero,
	.sync = file_sync,
};

/* QEMU's permission 0 is to read something consistent; others write or resize. */
enum { USES = 100, LEAVES_TO_NOBODY = 200, END = 300, READS = 0 };

static int set_lock(int fd, int from, int to)
{
	struct flock l = { .l_type = F_RDLCK, .l_whence = SEEK_SET,
			   .l_start = from, .l_len = to - from };

	return fcntl(fd, F_OFD_SETLK, &l) == 0 ? 0 : -errno;
}

/* First the locks, then the look: of two at once both may be refused, never none.  Who
 * only reads, and minds no writer (qemu-img -U), is let in. */
static int lock(int fd)
{
	struct flock l = { .l_type = F_WRLCK, .l_whence = SEEK_SET,
			   .l_start = USES + READS + 1,
			   .l_len = END - (USES + READS + 1) };
	int rc = set_lock(fd, USES, LEAVES_TO_NOBODY);

	if (rc == 0)
		rc = set_lock(fd, LEAVES_TO_NOBODY + READS + 1, END);
	if (rc != 0)
		return rc == -EACCES || rc == -EAGAIN ? -EWOULDBLOCK : rc;
	if (fcntl(fd, F_OFD_GETLK, &l) != 0)
		return -errno;
	return l.l_type == F_UNLCK ? 0 : -EWOULDBLOCK;
}

int disk_file_measure(struct disk_file *f)
{
	struct stat st;
	uint64_t bytes;

	if (fstat(f->fd, &st) != 0)
		return -errno;
	f->device = S_ISBLK(st.st_mode);
	bytes = (uint64_t)st.st_size;
	if (f->device && ioctl(f->fd, BLKGETSIZE64, &bytes) != 0)
		return -errno;
	f->bytes = bytes;
	return f->device || S_ISREG(st.st_mode) ? 0 : -EINVAL;
}

void disk_file_probe(struct disk_file *f)
{
	char dir[64];
	struct stat st;

	if (!f->device || fstat(f->fd, &st) != 0)
		return;
	snprintf(dir, sizeof(dir), "/sys/dev/block/%u:%u", major(st.st_rdev), minor(st.st_rdev));
	f->stable_discard = disk_discard_is_stable(dir);
}

/* O_EXCL: a block device that is mounted, or part of a volume group or an array, is refused, and
 * cannot become so while it is open here.  Linux ignores it for a file (open(2)). */
static int open_locked(struct disk_file *f, int dir, const char *path)
{
	int rc;

	*f = (struct disk_file){ .fd = openat(dir, path, O_RDWR | O_EXCL | O_CLOEXEC) };
	if (f->fd < 0)
		return -errno;
	rc = disk_file_measure(f);
	return rc == 0 ? lock(f->fd) : rc;
}

int disk_file_open(struct disk_file *f, const char *path)
{
	int rc = open_locked(f, AT_FDCWD, path);

	if (rc == 0 && (f->bytes == 0 || f->bytes % DISK_SECTOR != 0))
		rc = -EINVAL;
	if (rc != 0)
		disk_file_close(f);
	else
		disk_file_probe(f);
	/* A store that was killed may have left the guest's writes in the page cache. */
	writeback_expose_begin(&f->writeback);
	writeback_expose_end(&f->writeback);
	return rc;
}

/* A number is used again after its file was removed; the time when it was made, where the
 * file system has one (statx(2)), tells them apart. */
uint64_t disk_file_identity(const struct disk_file *f)
{
	struct statx st;

	if (f->device || statx(f->fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME,
			       &st) != 0)
		return 0;
	return (st.stx_mask & STATX_BTIME) == 0 ?
		       st.stx_ino :
		       st.stx_ino ^ ((uint64_t)st.stx_btime.tv_sec << 30 |
				     st.stx_btime.tv_nsec) * UINT64_C(0x9e3779b97f4a7c15);
}

/* lseek(2): where a file system does not know, all of it is data; ENXIO: no data behind.
 * Bytes that are only in the page cache count as data. */
uint64_t disk_file_hole(const struct disk_file *f, uint64_t at, uint64_t bytes)
{
	off_t data = f->device ? (off_t)at : lseek(f->fd, (off_t)at, SEEK_DATA);

	if (data < 0)
		return errno == ENXIO ? bytes : 0;
	return (uint64_t)data - at < bytes ? (uint64_t)data - at : bytes;
}

/* Under another name until it is there, as durably as its content will be. */
static int make(int dir, const char *name, uint64_t bytes)
{
	char draft[64];
	int fd, rc;

	snprintf(draft, sizeof(draft), "%s.new", name);
	fd = openat(dir, draft, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	rc = -posix_fallocate(fd, 0, (off_t)bytes);
	if (rc == 0 && (fsync(fd) != 0 || renameat(dir, draft, dir, name) != 0 ||
			fsync(dir) != 0))
		rc = -errno;
	close(fd);
	if (rc != 0)
		unlinkat(dir, draft, 0);
	return rc;
}

int disk_file_make(struct disk_file *f, int dir, const char *name, uint64_t bytes)
{
	int rc = open_locked(f, dir, name);

	if (rc == -ENOENT) {
		rc = make(dir, name, bytes);
		if (rc == 0)
			rc = open_locked(f, dir, name);
	}
	if (rc != 0)
		disk_file_close(f);
	return rc;
}

int disk_file_grow(struct disk_file *f, uint64_t bytes)
{
	int rc = f->bytes >= bytes ? 0 : -posix_fallocate(f->fd, 0, (off_t)bytes);

	if (rc == 0 && f->bytes < bytes)
		f->bytes = bytes;
	return disk_file_did_read(f, rc); /* so that the message names this file */
}

int disk_file_spill(struct disk_file *f, int dir, const char *name)
{
	*f = (struct disk_file){ .fd = -1 };
	f->fd = openat(dir, name, O_RDWR | O_CREAT | O_CLOEXEC | O_DSYNC, 0600);
	return f->fd < 0 ? -errno : disk_file_measure(f);
}

/* Between two open descriptors dup3() cannot fail. */
void disk_file_replace(int *fd, int by)
{
	if (by >= 0 && *fd >= 0) {
		dup3(by, *fd, O_CLOEXEC);
		return;
	}
	if (*fd >= 0)
		close(*fd);
	*fd = by < 0 ? -1 : fcntl(by, F_DUPFD_CLOEXEC, 0);
}

void disk_file_close(struct disk_file *f)
{
	if (f->fd >= 0)
		close(f->fd);
	f->fd = -1;
}
