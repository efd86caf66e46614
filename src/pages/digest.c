/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "digest.h"

#include <endian.h>
#include <stdbool.h>
#include <stdlib.h>

#include "xxh3_add.h"

struct digest {
	XXH3_state_t *state;
	bool hashed;
};

struct digest *digest_new(void)
{
	struct digest *d = malloc(sizeof(*d));

	if (d == NULL)
		return NULL;
	d->state = XXH3_createState();
	if (d->state == NULL) {
		free(d);
		return NULL;
	}
	digest_start(d);
	return d;
}

void digest_free(struct digest *d)
{
	if (d == NULL)
		return;
	XXH3_freeState(d->state);
	free(d);
}

void digest_start(struct digest *d)
{
	XXH3_64bits_reset(d->state);
	d->hashed = false;
}

void digest_start_hashed(struct digest *d)
{
	digest_start(d);
	d->hashed = true;
}

uint64_t digest_hash(const uint8_t *page)
{
#ifdef __x86_64__
	if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi") &&
	    __builtin_cpu_supports("bmi2"))
		return digest_hash_avx2(page);
#endif
	return XXH3_64bits(page, REMUS_PAGE_SIZE);
}

void digest_hashed(struct digest *d, gfn_t gfn, uint64_t hash)
{
	uint64_t le[2] = { htole64(gfn), htole64(hash) };

	XXH3_64bits_update(d->state, le, sizeof(le));
}

void digest_page(struct digest *d, gfn_t gfn, const uint8_t *page)
{
	uint64_t le = htole64(gfn);

	if (d->hashed) {
		digest_hashed(d, gfn, digest_hash(page));
		return;
	}
	XXH3_64bits_update(d->state, &le, sizeof(le));
	xxh3_add(d->state, page, REMUS_PAGE_SIZE);
}

void digest_range(struct digest *d, gfn_t first, uint64_t pages)
{
	uint64_t le[2] = { htole64(first), htole64(pages) };

	XXH3_64bits_update(d->state, le, sizeof(le));
}

void digest_bytes(struct digest *d, const void *data, size_t bytes)
{
	xxh3_add(d->state, data, bytes);
}

uint64_t digest_value(const struct digest *d)
{
	return XXH3_64bits_digest(d->state);
}

uint64_t digest_chain(uint64_t base_chain, uint64_t epoch, uint64_t digest)
{
	uint64_t le[3] = { htole64(base_chain), htole64(epoch),
			   htole64(digest) };

	return XXH3_64bits(le, sizeof(le));
}

uint32_t digest_of_page(const uint8_t *page)
{
	return (uint32_t)digest_hash(page);
}
