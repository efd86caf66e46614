/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_file.h - what the store wants of a file or block device.  The disks, the
 * journal, the map of changed regions and the spill file are all reached through
 * this, so that the tests can put a disk there that loses power.
 *
 * Whoever opens one of the store's own files syncs it before reading: a store that was killed
 * may have left a write that can be read, and that a loss of power would take back.
 */
#ifndef REMUS_STORE_FILE_H
#define REMUS_STORE_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

/* Each may block, and returns 0 or -errno; none is ever NULL.  Offsets and
 * lengths lie within the file. */
struct store_file_ops {
	/* All of it; what was never written reads as zeroes. */
	int (*read)(void *ctx, uint64_t at, void *buf, size_t bytes);
	/* All of it, or an error, after which any part may have been written. */
	int (*write)(void *ctx, uint64_t at, const struct iovec *iov, int iovs);
	/* Zeroes from now on; keep_room: later writes there cannot fail for want
	 * of room. */
	int (*zero)(void *ctx, uint64_t at, uint64_t bytes, bool keep_room);
	/* What was written before is there after a loss of power.  An error: it
	 * may never be, and asking again proves nothing. */
	int (*sync)(void *ctx);
};

struct store_file {
	const struct store_file_ops *ops;
	void *ctx;
};

/* Zeroes, and what is written to it is gone.  Needs no context. */
extern const struct store_file_ops store_file_nothing;

/* What a file has from `at` on, as a file, for as long as `part` lives. */
struct store_file_part {
	struct store_file whole;
	uint64_t at;
};
struct store_file store_file_from(struct store_file_part *part, const struct store_file *whole,
				  uint64_t at);

static inline int store_file_read(const struct store_file *f, uint64_t at,
				  void *buf, size_t bytes)
{
	return f->ops->read(f->ctx, at, buf, bytes);
}

static inline int store_file_writev(const struct store_file *f, uint64_t at,
				    const struct iovec *iov, int iovs)
{
	return f->ops->write(f->ctx, at, iov, iovs);
}

static inline int store_file_write(const struct store_file *f, uint64_t at,
				   const void *buf, size_t bytes)
{
	struct iovec iov = { .iov_base = (void *)(uintptr_t)buf, .iov_len = bytes };

	return f->ops->write(f->ctx, at, &iov, 1);
}

static inline int store_file_zero(const struct store_file *f, uint64_t at,
				  uint64_t bytes, bool keep_room)
{
	return f->ops->zero(f->ctx, at, bytes, keep_room);
}

static inline int store_file_sync(const struct store_file *f)
{
	return f->ops->sync(f->ctx);
}

#endif
