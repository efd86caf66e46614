/* SPDX-License-Identifier: GPL-2.0-or-later */
/* block_sums.c - see block_sums.h. */
#include "block_sums.h"

#include <endian.h>
#include <inttypes.h>

#include "util.h"

/* Only a libxxhash that was built with DISPATCH=1 has it, such as Debian's (xxh_x86dispatch.h). */
extern __attribute__((weak)) XXH64_hash_t XXH3_64bits_dispatch(const void *data, size_t bytes);

static uint64_t hash_of(const uint8_t *data, size_t bytes)
{
	if (is_all_zero(data, bytes))
		return 0;
	return max_u64(XXH3_64bits_dispatch != NULL ? XXH3_64bits_dispatch(data, bytes) :
						      XXH3_64bits(data, bytes),
		       1);
}

void sum_to_text(XXH128_hash_t h, char sum[FILE_SUM_BYTES])
{
	snprintf(sum, FILE_SUM_BYTES, "%016" PRIx64 "%016" PRIx64, (uint64_t)h.high64,
		 (uint64_t)h.low64);
}

int block_sums_begin(struct block_sums *s, size_t block_bytes, char *err, size_t err_bytes)
{
	s->block_bytes = block_bytes;
	s->state = XXH3_createState();
	if (s->state == NULL || XXH3_128bits_reset(s->state) != XXH_OK)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	return 0;
}

void block_sums_add(struct block_sums *s, uint64_t at, const uint8_t *data, size_t bytes)
{
	uint64_t pairs[2 * BLOCKS_IN_CHUNK_MAX], *pair = pairs;

	s->first = at / s->block_bytes;
	s->n = (bytes + s->block_bytes - 1) / s->block_bytes;
	for (size_t i = 0; i < s->n; i++, data += s->block_bytes) {
		s->hash[i] = htole64(hash_of(data, s->block_bytes));
		if (s->hash[i] != 0) {
			*pair++ = htole64(s->first + i);
			*pair++ = s->hash[i];
		}
	}
	if (pair > pairs) /* it fails only for NULL */
		(void)XXH3_128bits_update(s->state, pairs, (size_t)(pair - pairs) * sizeof(*pair));
}

void block_sums_end(struct block_sums *s, uint64_t image_bytes, char sum[FILE_SUM_BYTES])
{
	const uint64_t size = htole64(image_bytes);

	sum[0] = '\0';
	if (s->state == NULL)
		return;
	(void)XXH3_128bits_update(s->state, &size, sizeof(size));
	sum_to_text(XXH3_128bits_digest(s->state), sum);
	XXH3_freeState(s->state);
	s->state = NULL;
}

static int add_chunk(void *ctx, uint64_t at, const uint8_t *data, size_t bytes,
		     __attribute__((unused)) char *err, __attribute__((unused)) size_t err_bytes)
{
	block_sums_add(ctx, at, data, bytes);
	return 0;
}

int block_sum_of(int fd, const char *name, char sum[FILE_SUM_BYTES], char *err, size_t err_bytes)
{
	struct image_reader r = { .name = name, .place = JOB_TARGET };
	struct block_sums s;
	int rc = block_sums_begin(&s, BLOCK_BYTES_MIN, err, err_bytes);

	if (rc == 0)
		rc = image_open_file(&r, fd, err, err_bytes);
	if (rc == 0)
		rc = image_walk(&r, "checking", add_chunk, &s, err, err_bytes);
	block_sums_end(&s, r.bytes, sum);
	image_close(&r);
	return rc;
}
