/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * block_sums.h - hashes of an image's blocks, and their checksum.  Holes cost neither time nor space.
 *
 * A block's hash is 0 if it is all zeroes, and otherwise its XXH3-64, with 1 for 0.  A file of hashes has
 * 8 bytes for each block, little-endian, and is sparse.  The "blocksum" of an image is the XXH3-128 of the
 * number and the hash of each block that has one, and then of its size, all in that form.  These guard
 * against accidents only.
 */
#ifndef REMUS_BLOCK_SUMS_H
#define REMUS_BLOCK_SUMS_H

#include <stddef.h>
#include <stdint.h>
#include <xxhash.h>

#include "file_sum.h"
#include "image_reader.h"

#define BLOCK_BYTES_MIN 4096u
#define BLOCKS_IN_CHUNK_MAX (IMAGE_CHUNK_BYTES / BLOCK_BYTES_MIN)

struct block_sums {
	size_t block_bytes;
	XXH3_state_t *state;
	uint64_t first;			    /* the number of the first block of the last chunk, */
	size_t n;			    /* how many it has, */
	uint64_t hash[BLOCKS_IN_CHUNK_MAX]; /* and their hashes, as in a file */
};

void sum_to_text(XXH128_hash_t h, char sum[FILE_SUM_BYTES]); /* as file_sum() */

int block_sums_begin(struct block_sums *s, size_t block_bytes, char *err, size_t err_bytes);
void block_sums_add(struct block_sums *s, uint64_t at, const uint8_t *data, size_t bytes);
/* Also after a failure of block_sums_begin(). */
void block_sums_end(struct block_sums *s, uint64_t image_bytes, char sum[FILE_SUM_BYTES]);

/* The blocksum of a regular file, by the smallest blocks.  `name` is for messages. */
int block_sum_of(int fd, const char *name, char sum[FILE_SUM_BYTES], char *err, size_t err_bytes);

#endif
