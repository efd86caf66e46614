/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_file.c - the file that keeps nothing. */
#include "store_file.h"

#include <string.h>

static int read_zeroes(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	(void)ctx;
	(void)at;
	memset(buf, 0, bytes);
	return 0;
}

static int write_nothing(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	(void)ctx;
	(void)at;
	(void)iov;
	(void)iovs;
	return 0;
}

static int zero_nothing(void *ctx, uint64_t at, uint64_t bytes, bool keep_room)
{
	(void)ctx;
	(void)at;
	(void)bytes;
	(void)keep_room;
	return 0;
}

static int sync_nothing(void *ctx)
{
	(void)ctx;
	return 0;
}

const struct store_file_ops store_file_nothing = {
	.read = read_zeroes,
	.write = write_nothing,
	.zero = zero_nothing,
	.sync = sync_nothing,
};

static int part_read(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	const struct store_file_part *p = ctx;

	return store_file_read(&p->whole, p->at + at, buf, bytes);
}

static int part_write(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	const struct store_file_part *p = ctx;

	return store_file_writev(&p->whole, p->at + at, iov, iovs);
}

static int part_zero(void *ctx, uint64_t at, uint64_t bytes, bool keep_room)
{
	const struct store_file_part *p = ctx;

	return store_file_zero(&p->whole, p->at + at, bytes, keep_room);
}

static int part_sync(void *ctx)
{
	const struct store_file_part *p = ctx;

	return store_file_sync(&p->whole);
}

struct store_file store_file_from(struct store_file_part *part, const struct store_file *whole,
				  uint64_t at)
{
	static const struct store_file_ops ops = {
		.read = part_read,
		.write = part_write,
		.zero = part_zero,
		.sync = part_sync,
	};

	*part = (struct store_file_part){ *whole, at };
	return (struct store_file){ &ops, part };
}
