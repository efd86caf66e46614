/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_zero.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <limits.h>
#include <linux/falloc.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "read_file.h"

#define PIECE_BYTES ((size_t)1 << 20)

/* ---- which devices ---- */
/* LVM ends the UUID of a thin pool with its layer's name. */
static bool is_thin_pool(const char *uuid_file)
{
	char uuid[160];

	return read_file_start(uuid, sizeof(uuid), "%s", uuid_file) > 0 &&
	       (fnmatch("LVM-*-tpool\n", uuid, 0) == 0 || fnmatch("LVM-*-pool\n", uuid, 0) == 0);
}

static bool is_thin_volume(const char *dir)
{
	char pattern[PATH_MAX];
	glob_t found;
	bool thin;

	if (snprintf(pattern, sizeof(pattern), "%s/slaves/*/dm/uuid", dir) >=
		    (int)sizeof(pattern) ||
	    glob(pattern, 0, NULL, &found) != 0)
		return false;
	thin = found.gl_pathc == 1 && is_thin_pool(found.gl_pathv[0]);
	globfree(&found);
	return thin;
}

/* Thin volumes, zvols and loop devices unmap in their own tables, whatever drive is below. */
bool disk_discard_is_stable(const char *dir)
{
	char path[PATH_MAX];
	const char *name;

	if (realpath(dir, path) == NULL)
		return false;
	name = strrchr(path, '/') + 1;
	return fnmatch("zd[0-9]*", name, 0) == 0 || fnmatch("loop[0-9]*", name, 0) == 0 ||
	       is_thin_volume(path);
}

/* ---- zeroing ---- */
static size_t piece_of(uint64_t at, uint64_t end)
{
	size_t most = PIECE_BYTES - at % PIECE_BYTES;

	return end - at < most ? (size_t)(end - at) : most;
}

static int write_zeroes(struct disk_file *f, uint64_t at, uint8_t *buf, size_t bytes)
{
	const struct store_file file = { &disk_file_ops, f };

	memset(buf, 0, bytes);
	return bytes == 0 ? 0 : store_file_write(&file, at, buf, bytes);
}

/* Writes each row of blocks that do not read as zeroes. */
static int clear_piece(struct disk_file *f, uint64_t at, uint8_t *buf, size_t bytes)
{
	size_t row = 0, n;
	int rc;

	if (disk_file_hole(f, at, bytes) == bytes)
		return 0;
	rc = disk_file_ops.read(f, at, buf, bytes);
	for (size_t i = 0; rc == 0 && i < bytes; i += n) {
		n = DISK_ZERO_BLOCK - (at + i) % DISK_ZERO_BLOCK;
		if (n > bytes - i)
			n = bytes - i;
		if (!all_zeroes(buf + i, n))
			continue;
		rc = write_zeroes(f, at + row, buf + row, i - row);
		row = i + n;
	}
	if (rc == 0)
		rc = write_zeroes(f, at + row, buf + row, bytes - row);
	/* Gigabytes of zeroes would push everything else out of the page cache. */
	if (bytes == PIECE_BYTES)
		posix_fadvise(f->fd, (off_t)at, (off_t)bytes, POSIX_FADV_DONTNEED);
	return rc;
}

static int each_piece(struct disk_file *f, uint64_t at, uint64_t end,
		      int (*fn)(struct disk_file *f, uint64_t at, uint8_t *buf, size_t bytes))
{
	uint8_t *buf;
	int rc = 0;

	if (at == end)
		return 0;
	buf = aligned_alloc(DISK_ZERO_BLOCK, PIECE_BYTES);
	if (buf == NULL)
		return -ENOMEM;
	for (; rc == 0 && at < end; at += piece_of(at, end))
		rc = fn(f, at, buf, piece_of(at, end));
	free(buf);
	return rc;
}

static bool allocate(const struct disk_file *f, int mode, uint64_t at, uint64_t end)
{
	return fallocate(f->fd, mode | FALLOC_FL_KEEP_SIZE, (off_t)at, (off_t)(end - at)) == 0;
}

/* On a block device PUNCH_HOLE needs the command "write zeroes", which dm-thin lacks; for
 * ZERO_RANGE the kernel writes them itself then (blkdev_fallocate()). */
static int trim(struct disk_file *f, uint64_t at, uint64_t end)
{
	uint64_t range[2] = { at, end - at };

	if (allocate(f, FALLOC_FL_PUNCH_HOLE, at, end))
		return 0;
	if (f->stable_discard) /* it may fail, or skip parts of chunks: reading finds those */
		(void)ioctl(f->fd, BLKDISCARD, range);
	return each_piece(f, at, end, clear_piece);
}

/* A device refuses a range that begins or ends within one of its sectors. */
static int trim_device(struct disk_file *f, uint64_t at, uint64_t end)
{
	uint64_t from = (at + DISK_ZERO_BLOCK - 1) / DISK_ZERO_BLOCK * DISK_ZERO_BLOCK,
		 to = end / DISK_ZERO_BLOCK * DISK_ZERO_BLOCK;
	int rc;

	if (from >= to)
		return each_piece(f, at, end, clear_piece);
	rc = trim(f, from, to);
	if (rc == 0)
		rc = each_piece(f, at, from, clear_piece);
	return rc == 0 ? each_piece(f, to, end, clear_piece) : rc;
}

int disk_zero(struct disk_file *f, uint64_t at, uint64_t bytes, bool keep_room)
{
	uint64_t end = at + bytes;

	if (!keep_room)
		return f->device ? trim_device(f, at, end) : trim(f, at, end);
	if (allocate(f, FALLOC_FL_ZERO_RANGE, at, end))
		return 0;
	return each_piece(f, at, end, write_zeroes);
}
