/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * digest.h - the proof that both sides hold the same epoch (S5).
 *
 * XXH3-64 (libxxhash) over, for each page record in stream order, the gfn
 * (8 bytes, little-endian) and the page's new content (4,096 bytes), whatever
 * the record's kind, for a range of empty pages its first gfn and their number, and
 * after them the device state.  The chain binds epochs
 * together: XXH3-64 of (base chain, epoch, digest), 8 bytes little-endian each.
 * It finds differing old pages, lost records and our own bugs; forgery is kept
 * out by TLS.  See remus-protocol(7).
 *
 * In an epoch with WIRE_BEGIN_HASHED a page's hash (8 bytes, little-endian) stands for its
 * content.  Any threads make the hashes, in any order; one adds them in stream order.
 */
#ifndef REMUS_DIGEST_H
#define REMUS_DIGEST_H

#include <stddef.h>
#include <stdint.h>

#include "page.h"

struct digest; /* opaque: a running digest */

struct digest *digest_new(void); /* NULL: no memory */
void digest_free(struct digest *d);
void digest_start(struct digest *d);
void digest_start_hashed(struct digest *d);
/* Behind either of these. */
void digest_page(struct digest *d, gfn_t gfn, const uint8_t *page);
/* Behind digest_start_hashed(): digest_page() of the page that has this digest_hash(). */
void digest_hashed(struct digest *d, gfn_t gfn, uint64_t hash);
/* page_range.h: in the place of the pages. */
void digest_range(struct digest *d, gfn_t first, uint64_t pages);
void digest_bytes(struct digest *d, const void *data, size_t bytes);
uint64_t digest_value(const struct digest *d);

uint64_t digest_chain(uint64_t base_chain, uint64_t epoch, uint64_t digest);

/* XXH3-64 of a page's content.  May be called from several threads at once. */
uint64_t digest_hash(const uint8_t *page);
/* For digest.c: the same, where the processor has AVX2, BMI and BMI2. */
uint64_t digest_hash_avx2(const uint8_t *page);

/* For the memory audit: the low 32 bits of XXH3-64 of one page's content. */
uint32_t digest_of_page(const uint8_t *page);

#endif
