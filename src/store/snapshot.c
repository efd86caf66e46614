/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "snapshot.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util.h"

#define REGION_BYTES SNAPSHOT_REGION_BYTES

void snapshot_init(struct snapshot *s, const struct store_file *disk, uint64_t bytes,
		   uint64_t (*hole)(void *ctx, uint64_t at, uint64_t bytes))
{
	*s = (struct snapshot){ .disk = *disk, .checked = *disk, .bytes = bytes, .hole = hole };
	pthread_mutex_init(&s->lock, NULL);
}

/* `lock` is held. */
static void copy_region(struct snapshot *s, uint64_t region)
{
	uint64_t at = region * REGION_BYTES, left = s->bytes - at;
	size_t bytes = left < REGION_BYTES ? (size_t)left : (size_t)REGION_BYTES;
	uint64_t *word = &s->done[region / 64], bit = UINT64_C(1) << region % 64;

	if (s->rc != 0 || at < s->at || (*word & bit) != 0)
		return;
	*word |= bit;
	if (s->hole(s->disk.ctx, at, bytes) >= bytes)
		return;
	s->rc = store_file_read(&s->checked, at, s->buf, bytes);
	if (s->rc == 0 && !is_all_zero(s->buf, bytes))
		s->rc = store_file_write(&s->out, at, s->buf, bytes);
}

static void copy_before(struct snapshot *s, uint64_t at, uint64_t bytes)
{
	if (!s->taken || bytes == 0)
		return;
	s->written = true;
	pthread_mutex_lock(&s->lock);
	for (uint64_t r = at / REGION_BYTES;
	     s->taken && r <= (at + bytes - 1) / REGION_BYTES; r++)
		copy_region(s, r);
	pthread_mutex_unlock(&s->lock);
}

/* ---- in the disk's place ---- */

static int snapshot_read(void *ctx, uint64_t at, void *buf, size_t bytes)
{
	const struct snapshot *s = ctx;

	return store_file_read(&s->disk, at, buf, bytes);
}

static int snapshot_write(void *ctx, uint64_t at, const struct iovec *iov, int iovs)
{
	struct snapshot *s = ctx;
	uint64_t bytes = 0;

	for (int i = 0; i < iovs; i++)
		bytes += iov[i].iov_len;
	copy_before(s, at, bytes);
	return store_file_writev(&s->disk, at, iov, iovs);
}

static int snapshot_zero(void *ctx, uint64_t at, uint64_t bytes, bool keep_room)
{
	struct snapshot *s = ctx;

	copy_before(s, at, bytes);
	return store_file_zero(&s->disk, at, bytes, keep_room);
}

static int snapshot_sync(void *ctx)
{
	const struct snapshot *s = ctx;

	return store_file_sync(&s->disk);
}

const struct store_file_ops snapshot_ops = {
	.read = snapshot_read,
	.write = snapshot_write,
	.zero = snapshot_zero,
	.sync = snapshot_sync,
};

/* ---- a copy ---- */

int snapshot_begin(struct snapshot *s, const struct store_file *out)
{
	uint64_t words = (s->bytes / REGION_BYTES + 64) / 64;
	int rc = 0;

	pthread_mutex_lock(&s->lock);
	if (s->taken) {
		rc = -EBUSY;
	} else {
		s->done = calloc(words, sizeof(*s->done));
		s->buf = malloc(REGION_BYTES);
		s->out = *out;
		s->at = 0;
		s->rc = s->done == NULL || s->buf == NULL ? -ENOMEM : 0;
		rc = s->rc;
		s->taken = rc == 0;
	}
	if (rc == -ENOMEM) {
		free(s->done);
		free(s->buf);
	}
	pthread_mutex_unlock(&s->lock);
	return rc;
}

static bool is_saved(const struct snapshot *s, uint64_t at)
{
	return (s->done[at / REGION_BYTES / 64] >> at / REGION_BYTES % 64 & 1) != 0;
}

static uint64_t next_region(uint64_t at)
{
	return (at / REGION_BYTES + 1) * REGION_BYTES;
}

/* Writers do not wait for the read of the disk.  What they have changed meanwhile was saved first. */
int snapshot_read_then(struct snapshot *s, uint64_t at, void *buf, size_t bytes)
{
	const uint64_t end = at + bytes;
	int rc = s->taken ? store_file_read(&s->checked, at, buf, bytes) : -ESTALE;

	for (uint64_t p = at; rc == 0 && p < end; p = next_region(p)) {
		pthread_mutex_lock(&s->lock);
		rc = !s->taken || p < s->at || end > s->bytes ? -ESTALE : s->rc;
		if (rc == 0 && is_saved(s, p))
			rc = store_file_read(&s->out, p, (uint8_t *)buf + (p - at),
					     (size_t)(min_u64(next_region(p), end) - p));
		pthread_mutex_unlock(&s->lock);
	}
	return rc;
}

uint64_t snapshot_hole_then(struct snapshot *s, uint64_t at, uint64_t bytes)
{
	const uint64_t end = at + s->hole(s->disk.ctx, at, bytes);
	uint64_t p = at;

	pthread_mutex_lock(&s->lock);
	while (s->taken && s->rc == 0 && p >= s->at && p < min_u64(end, s->bytes) && !is_saved(s, p))
		p = next_region(p);
	pthread_mutex_unlock(&s->lock);
	return min_u64(p, end) - at;
}

int snapshot_pass(struct snapshot *s, uint64_t at)
{
	uint64_t from;
	int rc;

	at = at >= s->bytes ? s->bytes : at / REGION_BYTES * REGION_BYTES;
	pthread_mutex_lock(&s->lock);
	from = s->at;
	s->at = max_u64(from, at);
	rc = s->rc;
	pthread_mutex_unlock(&s->lock);
	return rc == 0 && at > from ? store_file_zero(&s->out, from, at - from, false) : rc;
}

void snapshot_end(struct snapshot *s)
{
	pthread_mutex_lock(&s->lock);
	s->taken = false;
	free(s->done);
	free(s->buf);
	s->done = NULL;
	s->buf = NULL;
	pthread_mutex_unlock(&s->lock);
}
