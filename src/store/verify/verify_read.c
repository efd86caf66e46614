/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "verify_read.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "disk_wait.h"
#include "util.h"

#define UNIT (UINT64_C(1) << VERIFY_UNIT_LOG2)

/* Through /proc, since the path may name another disk by now. */
void verify_disk_open(struct verify_disk *d, const struct disk_file *file)
{
	char path[40];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", file->fd);
	d->file = file;
	d->direct = file->bytes == 0 ? -1 : open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
}

void verify_disk_close(struct verify_disk *d)
{
	if (d->file != NULL && d->direct >= 0)
		close(d->direct);
	d->file = NULL;
}

/* `at` is aligned.  A disk may end within the last block: the read is short then. */
static int read_direct(int fd, uint8_t *buf, uint64_t at, size_t bytes)
{
	size_t blocks = (bytes + VERIFY_ALIGN - 1) / VERIFY_ALIGN * VERIFY_ALIGN;

	for (size_t done = 0; done < bytes;) {
		disk_wait *w = disk_wait_begin();
		ssize_t n = pread(fd, buf + done, blocks - done, (off_t)(at + done));
		int rc = n < 0 ? -errno : -EIO;

		disk_wait_end(w);
		if (n <= 0 && rc != -EINTR)
			return rc;
		done += n > 0 ? (size_t)n : 0;
	}
	return 0;
}

/* The advice may be ignored; nothing else reaches such a file system's medium. */
static int read_cached(const struct disk_file *f, uint8_t *buf, uint64_t at, size_t bytes)
{
	struct disk_file file = *f;
	int rc;

	posix_fadvise(f->fd, (off_t)at, (off_t)bytes, POSIX_FADV_DONTNEED);
	rc = disk_file_ops.read(&file, at, buf, bytes);
	posix_fadvise(f->fd, (off_t)at, (off_t)bytes, POSIX_FADV_DONTNEED);
	return rc;
}

int verify_read(const struct verify_reader *r, const struct verify_disk *d, uint64_t at,
		size_t bytes, const uint8_t **data)
{
	size_t skip = at % VERIFY_ALIGN;
	int rc;

	if (r->may_read != NULL && !r->may_read(r->ctx, bytes))
		return -ECANCELED;
	*data = r->buffer + skip;
	rc = d->direct < 0 ? -EINVAL : read_direct(d->direct, r->buffer, at - skip, skip + bytes);
	return rc == -EINVAL ? read_cached(d->file, r->buffer, at - skip, skip + bytes) : rc;
}

static int digest_piece(const struct verify_reader *r, const struct verify_disk *d, uint64_t at,
			size_t bytes, size_t unit, uint64_t *digest)
{
	const uint8_t *data;
	int rc = verify_read(r, d, at, bytes, &data);
	bool one_by_one = rc != 0 && bytes > unit; /* which of them is unreadable? */

	for (size_t i = 0; i < bytes && rc != -ECANCELED; i += unit) {
		size_t n = (size_t)min_u64(unit, bytes - i);

		if (one_by_one)
			rc = verify_read(r, d, at + i, n, &data);
		*digest++ = rc != 0 ? VERIFY_UNREADABLE : hash_of(one_by_one ? data : data + i, n);
	}
	return rc == -ECANCELED ? rc : 0;
}

/* Units in a row. */
static int digest_row(const struct verify_reader *r, const struct verify_disk *d, uint64_t at,
		      uint64_t end, size_t unit, uint64_t *digest)
{
	int rc = 0;

	while (rc == 0 && at < end) {
		uint64_t hole = disk_file_hole(d->file, at, end - at);
		uint64_t bytes = hole == end - at ? hole : hole / unit * unit;

		if (bytes > 0) {
			memset(digest, 0, (bytes + unit - 1) / unit * sizeof(*digest));
		} else {
			bytes = min_u64(r->piece_bytes, end - at);
			rc = digest_piece(r, d, at, (size_t)bytes, unit, digest);
		}
		digest += bytes / unit;
		at += bytes;
	}
	return rc;
}

int verify_digest(const struct verify_reader *r, const struct verify_disk *d,
		  const struct verify_ask *a, uint64_t *digest)
{
	size_t unit = (size_t)1 << a->unit_log2;
	int rc = 0;

	for (size_t i = 0, n; rc == 0 && i < a->units; i += n) {
		uint64_t at = (uint64_t)a->unit[i] * unit;

		for (n = 1; i + n < a->units && a->unit[i + n] == a->unit[i] + n;)
			n++;
		rc = digest_row(r, d, a->offset + at, a->offset + min_u64(at + n * unit, a->bytes),
				unit, digest + i);
	}
	return rc;
}

uint64_t verify_span(const struct verify_disk *d, uint64_t at, uint64_t data_bytes,
		     size_t piece_bytes)
{
	uint64_t most = min_u64(VERIFY_SPAN_MAX, d->file->bytes - at), span = 0;

	for (uint64_t data = 0; data < data_bytes && span < most; data += piece_bytes)
		span += disk_file_hole(d->file, at + span, most - span) / UNIT * UNIT + piece_bytes;
	return min_u64(span, most);
}
