/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * image_digest.h - two digests of a read-only image: one of its size and samples (disk_samples.h),
 * which is there at once, and one of all its content, which takes a step with each update.
 */
#ifndef REMUS_IMAGE_DIGEST_H
#define REMUS_IMAGE_DIGEST_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

#define IMAGE_STEP_BYTES (UINT64_C(128) << 20)

/* All zero: not read yet. */
struct image_digest {
	uint64_t value; /* the last that could be read; never 0 then */
	uint64_t whole; /* of the last complete pass over content with that value; 0: none yet */
	int rc;		/* of the last update */
	struct stat file;
	uint64_t read_ns;
	struct {
		bool under_way;
		uint64_t at, digest, began_ns;
	} pass;
};

/* Reads the image if it may have changed; that can block.  With `pinned`, the digests stay those of
 * the same file when the path leads elsewhere or nowhere. */
void image_digest_update(struct image_digest *d, const char *path, bool pinned);

#endif
