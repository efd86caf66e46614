/* SPDX-License-Identifier: GPL-2.0-or-later */
/* block_refs.c - see block_refs.h. */
#include "block_refs.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

#include "byte_order.h"

static void put_word(uint8_t *at, size_t i, uint64_t n)
{
	store_le64(at + i * sizeof(n), n);
}

static uint64_t get_word(const uint8_t *at, size_t i)
{
	return load_le64(at + i * sizeof(uint64_t));
}

void block_refs_put_epoch(uint8_t *payload, uint64_t epoch)
{
	put_word(payload, 0, epoch);
}

void block_refs_put(uint8_t *payload, size_t i, const struct block_ref *ref)
{
	uint8_t *at = payload + BLOCK_REFS_BYTES(i);

	put_word(at, 0, ref->gfn);
	put_word(at, 1, ref->place);
	put_word(at, 2, ref->hash);
}

int block_refs_get(const uint8_t *payload, size_t bytes, uint64_t *epoch,
		   struct block_ref refs[BLOCK_REFS_MAX])
{
	size_t n = 0;

	for (; n < BLOCK_REFS_MAX && BLOCK_REFS_BYTES(n + 1) <= bytes; n++) {
		const uint8_t *at = payload + BLOCK_REFS_BYTES(n);

		refs[n] = (struct block_ref){ get_word(at, 0), get_word(at, 1), get_word(at, 2) };
		if (n > 0 && refs[n].gfn <= refs[n - 1].gfn)
			return -EBADMSG;
	}
	if (n == 0 || bytes != BLOCK_REFS_BYTES(n))
		return -EBADMSG;
	*epoch = get_word(payload, 0);
	return (int)n;
}

void block_filled_put(uint8_t *payload, size_t i, uint64_t gfn, const uint8_t *content)
{
	uint8_t *at = payload + i * BLOCK_FILLED_BYTES;

	put_word(at, 0, gfn);
	memcpy(at + sizeof(gfn), content, BLOCK_PAGE_BYTES);
}

const uint8_t *block_filled_get(const uint8_t *payload, size_t i, uint64_t *gfn)
{
	const uint8_t *at = payload + i * BLOCK_FILLED_BYTES;

	*gfn = get_word(at, 0);
	return at + sizeof(*gfn);
}

void blocks_read_put(uint8_t payload[BLOCKS_READ_BYTES], const struct blocks_read *r)
{
	put_word(payload, 0, r->blocks);
	put_word(payload, 1, r->ns);
}

struct blocks_read blocks_read_get(const uint8_t payload[BLOCKS_READ_BYTES])
{
	return (struct blocks_read){ .blocks = get_word(payload, 0), .ns = get_word(payload, 1) };
}
