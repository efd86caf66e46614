/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_direct.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

#include "disk_probe.h"
#include "disk_wait.h"
#include "disk_zero.h"
#include "iov_source.h"

#define PIECE_BYTES ((size_t)256 << 10)

/* Two writes to parts of one block: each would write the other's part as it was. */
static pthread_mutex_t parts = PTHREAD_MUTEX_INITIALIZER;

int disk_direct_open(struct disk_file *f, const char *path)
{
	int rc;

	*f = (struct disk_file){ .fd = open(path, O_RDWR | O_CLOEXEC | O_DIRECT) };
	if (f->fd < 0)
		return errno == EINVAL ? -EMEDIUMTYPE : -errno;
	rc = disk_file_measure(f);
	if (rc == 0 && f->bytes == 0)
		rc = -EINVAL;
	if (rc == 0 && f->bytes % DIRECT_BLOCK != 0)
		rc = -EMEDIUMTYPE;
	if (rc != 0)
		disk_file_close(f);
	else
		disk_file_probe(f);
	return rc;
}

/* Whole blocks, `buf` aligned to them. */
static int whole(const struct disk_file *f, uint64_t at, uint8_t *buf, size_t bytes,
		 bool write)
{
	while (bytes > 0) {
		disk_wait *w = disk_wait_begin();
		ssize_t n = write ? pwrite(f->fd, buf, bytes, (off_t)at) :
				    pread(f->fd, buf, bytes, (off_t)at);

		disk_wait_end(w);
		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0 || n % DIRECT_BLOCK != 0)
			return n < 0 ? -errno : -EIO;
		if (!write)
			disk_probe_hide(at, buf, (size_t)n);
		buf += n;
		at += (uint64_t)n;
		bytes -= (size_t)n;
	}
	return 0;
}

/* What lies around the bytes of a piece, in whole blocks. */
struct piece {
	uint64_t at;
	size_t skip, bytes, whole;
};

static struct piece piece_at(uint64_t at, uint64_t bytes)
{
	struct piece p = { .skip = at % DIRECT_BLOCK };

	p.at = at - p.skip;
	p.bytes = PIECE_BYTES - p.skip < bytes ? PIECE_BYTES - p.skip : (size_t)bytes;
	p.whole = (p.skip + p.bytes + DIRECT_BLOCK - 1) / DIRECT_BLOCK * DIRECT_BLOCK;
	return p;
}

static _Thread_local _Alignas(DIRECT_BLOCK) uint8_t blocks[PIECE_BYTES];

static int direct_read(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	uint8_t *to = buf;
	int rc = 0;

	while (rc == 0 && bytes > 0) {
		struct piece p = piece_at(at, bytes);

		rc = whole(ctx, p.at, blocks, p.whole, false);
		memcpy(to, blocks + p.skip, p.bytes);
		to += p.bytes;
		at += p.bytes;
		bytes -= p.bytes;
	}
	return disk_file_did_read(ctx, rc);
}

/* `from` without iovecs: zeroes. */
static int write_piece(const struct disk_file *f, const struct piece *p,
		       struct iov_source *from)
{
	bool part = p->bytes != p->whole;
	uint8_t *last = blocks + p->whole - DIRECT_BLOCK;
	int rc = 0;

	if (part) {
		pthread_mutex_lock(&parts);
		rc = whole(f, p->at, blocks, DIRECT_BLOCK, false);
		if (rc == 0 && last != blocks)
			rc = whole(f, p->at + p->whole - DIRECT_BLOCK, last, DIRECT_BLOCK,
				   false);
	}
	if (from->iov != NULL)
		iov_source_take(from, blocks + p->skip, p->bytes);
	else
		memset(blocks + p->skip, 0, p->bytes);
	if (rc == 0)
		rc = whole(f, p->at, blocks, p->whole, true);
	if (part)
		pthread_mutex_unlock(&parts);
	return rc;
}

static int write_from(struct disk_file *f, uint64_t at, uint64_t bytes,
		      struct iov_source from)
{
	int rc = 0;

	while (rc == 0 && bytes > 0) {
		struct piece p = piece_at(at, bytes);

		rc = write_piece(f, &p, &from);
		at += p.bytes;
		bytes -= p.bytes;
	}
	return disk_file_did_write(f, rc);
}

static int direct_write(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	uint64_t bytes = 0;

	for (int i = 0; i < iovs; i++)
		bytes += iov[i].iov_len;
	return write_from(ctx, at, bytes, (struct iov_source){ iov, 0 });
}

/* Less than two blocks.  Zeroes that are there already may be a hole. */
static int zero_part(struct disk_file *f, uint64_t at, uint64_t bytes, bool keep_room)
{
	uint8_t part[2 * DIRECT_BLOCK];
	int rc = direct_read(f, at, part, bytes);

	if (rc != 0 || (!keep_room && all_zeroes(part, bytes)))
		return rc;
	return bytes == 0 ? 0 : write_from(f, at, bytes, (struct iov_source){ NULL, 0 });
}

/* Whole blocks by the file system or the device, which would have the ends in the cache. */
static int direct_zero(void *ctx, uint64_t at, uint64_t bytes, bool keep_room)
{
	uint64_t from = (at + DIRECT_BLOCK - 1) / DIRECT_BLOCK * DIRECT_BLOCK,
		 to = (at + bytes) / DIRECT_BLOCK * DIRECT_BLOCK;
	int rc;

	if (from >= to)
		return zero_part(ctx, at, bytes, keep_room);
	rc = disk_file_ops.zero(ctx, from, to - from, keep_room);
	if (rc == 0)
		rc = zero_part(ctx, at, from - at, keep_room);
	return rc == 0 ? zero_part(ctx, to, at + bytes - to, keep_room) : rc;
}

static int direct_sync(void *ctx)
{
	return disk_file_ops.sync(ctx);
}

const struct store_file_ops disk_direct_ops = {
	.read = direct_read,
	.write = direct_write,
	.zero = direct_zero,
	.sync = direct_sync,
};
