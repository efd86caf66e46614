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

static int read_image(struct image_digest *d, const char *path)
{
	struct disk_file f = { .fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) };
	int rc;

	if (f.fd < 0)
		return -errno;
	rc = fstat(f.fd, &d->file) < 0 ? -errno : digest_of(&f, &d->value);
	close(f.fd);
	d->read_ns = now_mono_ns();
	return rc;
}

static bool is_current(const struct image_digest *d, const struct stat *st)
{
	return d->rc == 0 && st->st_size == d->file.st_size &&
	       st->st_ctim.tv_sec == d->file.st_ctim.tv_sec &&
	       st->st_ctim.tv_nsec == d->file.st_ctim.tv_nsec &&
	       now_mono_ns() - d->read_ns < READ_AGAIN_NS;
}

void image_digest_update(struct image_digest *d, const char *path, bool pinned)
{
	struct stat st;
	bool same_file = stat(path, &st) == 0 && path_watch_key(&st) == path_watch_key(&d->file);

	if (d->value == 0 || (same_file ? !is_current(d, &st) : !pinned))
		d->rc = read_image(d, path);
}
