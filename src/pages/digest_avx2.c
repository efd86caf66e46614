/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * digest_avx2.c - XXH3-64 of a page in 32-byte vectors.
 *
 * libxxhash is built for any x86-64, and its choice at run time is an option of its build.
 * Its header has the same code, which takes the widest vectors that the compiler may use.
 * digest.c asks the processor before it calls anything here.
 */
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "digest.h"

uint64_t digest_hash_avx2(const uint8_t *page)
{
	return XXH3_64bits(page, REMUS_PAGE_SIZE);
}
