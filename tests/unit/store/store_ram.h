/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_ram.h - a file of the store that is memory, and fails when told to. */
#ifndef REMUS_TESTS_STORE_RAM_H
#define REMUS_TESTS_STORE_RAM_H

#include <stdlib.h>
#include <string.h>

#include "store_file.h"

struct ram_file {
	uint8_t *bytes;
	size_t size;
	int fail_writes, fail_syncs; /* -errno */
	unsigned int writes, syncs;
};

static void ram_file_init(struct ram_file *f, size_t size)
{
	*f = (struct ram_file){ .bytes = calloc(1, size), .size = size };
	assert_non_null(f->bytes);
}

static void ram_file_fini(struct ram_file *f)
{
	free(f->bytes);
	f->bytes = NULL;
}

static int ram_read(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	struct ram_file *f = ctx;

	assert_true(at <= f->size && bytes <= f->size - at);
	memcpy(buf, f->bytes + at, bytes);
	return 0;
}

static int ram_write(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	struct ram_file *f = ctx;

	f->writes++;
	if (f->fail_writes != 0)
		return f->fail_writes;
	for (int i = 0; i < iovs; i++) {
		assert_true(at <= f->size && iov[i].iov_len <= f->size - at);
		memcpy(f->bytes + at, iov[i].iov_base, iov[i].iov_len);
		at += iov[i].iov_len;
	}
	return 0;
}

static int ram_zero(void *ctx, uint64_t at, uint64_t bytes, bool keep_room)
{
	struct ram_file *f = ctx;

	(void)keep_room;
	assert_true(at <= f->size && bytes <= f->size - at);
	memset(f->bytes + at, 0, bytes);
	return f->fail_writes;
}

static int ram_sync(void *ctx)
{
	struct ram_file *f = ctx;

	f->syncs++;
	return f->fail_syncs;
}

static const struct store_file_ops ram_file_ops = {
	.read = ram_read,
	.write = ram_write,
	.zero = ram_zero,
	.sync = ram_sync,
};

#endif
