/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "image_digest.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>
#include <xxhash.h>

#include "disk_identity.h"
#include "disk_samples.h"
#include "util.h"

/* A block device has no time of its last change, and that of a file is coarse. */
#define READ_AGAIN_NS (600000 * NS_PER_MS)
#define PASS_AGAIN_NS (86400000 * NS_PER_MS)

static int digest_of(struct disk_file *f, uint64_t *out)
{
	const struct sampled_disk how = { .sample_bytes = SAMPLE_BYTES, .spread = SAMPLES_SPREAD };
	uint8_t *buf = malloc(SAMPLE_BYTES);
	int rc = buf == NULL ? -ENOMEM : disk_file_measure(f);
	uint64_t digest = f->bytes;
	struct sample_places places;

	samples_place(&how, f->bytes, &places);
	for (unsigned int i = 0; rc == 0 && i < places.n; i++) {
		size_t n = min_u64(SAMPLE_BYTES, f->bytes - places.at[i]);

		rc = disk_file_ops.read(f, places.at[i], buf, n);
		if (rc == 0)
			digest = XXH3_64bits_withSeed(buf, n, digest);
	}
	free(buf);
	if (rc == 0)
		*out = digest | 1;
	return rc;
}

static uint64_t hole(void *ctx, uint64_t at, uint64_t bytes)
{
	return disk_file_hole(ctx, at, bytes);
}

static int step_pass(struct image_digest *d, struct disk_file *f)
{
	const struct sampled_disk how = {
		.file = { &disk_file_ops, f }, .hole = hole, .ctx = f, .sample_bytes = SAMPLE_BYTES
	};
	uint8_t *buf = malloc(SAMPLE_BYTES);
	int rc = buf == NULL ? -ENOMEM : disk_file_measure(f);

	(void)posix_fadvise(f->fd, 0, 0, POSIX_FADV_NOREUSE);
	if (rc == 0)
		rc = disk_digest_step(&how, f->bytes, IMAGE_STEP_BYTES, buf, &d->pass.at,
				      &d->pass.digest);
	free(buf);
	if (rc == 0 && d->pass.at >= f->bytes) {
		d->whole = d->pass.digest | 1;
		d->pass.under_way = false;
	}
	return rc;
}

static bool is_unchanged(const struct stat *a, const struct stat *b)
{
	return path_watch_key(a) == path_watch_key(b) && a->st_size == b->st_size &&
	       a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

static bool are_samples_due(const struct image_digest *d)
{
	return d->rc != 0 || now_mono_ns() - d->read_ns >= READ_AGAIN_NS;
}

static bool is_pass_due(const struct image_digest *d)
{
	return !d->pass.under_way && now_mono_ns() - d->pass.began_ns >= PASS_AGAIN_NS;
}

/* While the samples are the same, the last pass's digest stands until the next one is complete. */
static int read_open(struct image_digest *d, struct disk_file *f)
{
	uint64_t before = d->value;
	struct stat st;
	bool changed;

	if (fstat(f->fd, &st) < 0)
		return -errno;
	changed = before == 0 || !is_unchanged(&st, &d->file);
	if (changed || are_samples_due(d)) {
		int rc = digest_of(f, &d->value);

		if (rc < 0)
			return rc;
		d->file = st;
		d->read_ns = now_mono_ns();
	}
	if (d->value != before)
		d->whole = 0;
	if (changed || d->value != before || is_pass_due(d)) {
		d->pass.under_way = true;
		d->pass.at = d->pass.digest = 0;
		d->pass.began_ns = now_mono_ns();
	}
	return d->pass.under_way ? step_pass(d, f) : 0;
}

static int read_image(struct image_digest *d, const char *path)
{
	struct disk_file f = { .fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) };
	int rc;

	if (f.fd < 0)
		return -errno;
	rc = read_open(d, &f);
	close(f.fd);
	return rc;
}

static bool is_current(const struct image_digest *d, const struct stat *st)
{
	return is_unchanged(st, &d->file) && !are_samples_due(d) && !d->pass.under_way &&
	       !is_pass_due(d);
}

void image_digest_update(struct image_digest *d, const char *path, bool pinned)
{
	struct stat st;
	bool same_file = stat(path, &st) == 0 && path_watch_key(&st) == path_watch_key(&d->file);

	if (d->value == 0 || (same_file ? !is_current(d, &st) : !pinned))
		d->rc = read_image(d, path);
}
