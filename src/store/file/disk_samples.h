/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_samples.h - what a few reads tell about a disk's content: digests of sampled regions,
 * and whether it is blank.
 *
 * The samples are the disk's first and last regions, where partition tables and the tables of
 * qcow2 are; those at 1 MiB, where the first partition has its superblock; and `spread` more at
 * even distances.  Their places depend on the disk's size alone.
 */
#ifndef REMUS_DISK_SAMPLES_H
#define REMUS_DISK_SAMPLES_H

#include "store_file.h"

#define SAMPLE_BYTES (UINT32_C(64) << 10)
#define SAMPLES_SPREAD 256u
#define SAMPLES_MAX (SAMPLES_SPREAD + 16u)

#define SAMPLE_UNKNOWN UINT64_C(0) /* as a digest: written since it was read */
#define SAMPLE_ZEROES UINT64_C(1)

struct sampled_disk {
	struct store_file file;
	/* How many bytes from `at` on are zeroes that take no room; 0: not known. */
	uint64_t (*hole)(void *ctx, uint64_t at, uint64_t bytes);
	void *ctx;
	uint32_t sample_bytes; /* SAMPLE_BYTES, less in simulations; 512 at least */
	unsigned int spread;   /* SAMPLES_SPREAD at most */
};

struct sample_places {
	uint64_t disk_bytes;
	unsigned int n;
	uint64_t at[SAMPLES_MAX]; /* ascending */
};

void samples_place(const struct sampled_disk *d, uint64_t disk_bytes, struct sample_places *out);
/* The samples that these bytes touch are [*first, *end). */
void samples_touched(const struct sampled_disk *d, const struct sample_places *p, uint64_t at,
		     uint64_t bytes, unsigned int *first, unsigned int *end);

/* The functions below read, into `buf` of sample_bytes, and return 0 or -errno. */

/* Never SAMPLE_UNKNOWN. */
int sample_digest(const struct sampled_disk *d, const struct sample_places *p, unsigned int i,
		  uint8_t *buf, uint64_t *out);

/* Blank: all samples are zeroes, and so are the first BLANK_READ_BYTES that are no hole; or it is
 * a qcow2 image without a cluster of data and without a backing file. */
#define BLANK_READ_BYTES (UINT64_C(256) << 20)
int disk_is_blank(const struct sampled_disk *d, const struct sample_places *p,
		  const uint64_t *digests, uint8_t *buf, bool *blank);
/* Of a disk that disk_is_blank() calls so: it may have data further on.  Such a disk has to be read
 * to its end before it is overwritten. */
[[nodiscard]] bool disk_blank_is_unproven(const struct sample_places *p, const uint64_t *digests);

/* Reads up to `budget` bytes from *at on into *digest, and moves *at.  Zeroes leave the digest
 * alone, so that neither holes nor the disk's size count. */
int disk_digest_step(const struct sampled_disk *d, uint64_t disk_bytes, uint64_t budget,
		     uint8_t *buf, uint64_t *at, uint64_t *digest);

#endif
