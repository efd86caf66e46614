/* SPDX-License-Identifier: GPL-2.0-or-later */
/* image_digest.h - a digest of a read-only image's size and samples (disk_samples.h). */
#ifndef REMUS_IMAGE_DIGEST_H
#define REMUS_IMAGE_DIGEST_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

/* All zero: not read yet. */
struct image_digest {
	uint64_t value; /* the last that could be read; never 0 then */
	int rc;		/* of the last update */
	struct stat file;
	uint64_t read_ns;
};

/* Reads the image if it may have changed; that can block.  With `pinned`, the digest stays that of
 * the same file when the path leads elsewhere or nowhere. */
void image_digest_update(struct image_digest *d, const char *path, bool pinned);

#endif
