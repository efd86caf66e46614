/* SPDX-License-Identifier: GPL-2.0-or-later */
/* page_sums.c - see page_sums.h: the definition, and the choice. */
#include "page_sums.h"

#include <errno.h>
#include <string.h>
#include <sys/random.h>
#if defined(__x86_64__)
#include <immintrin.h>

#include "byte_order.h"
#endif

/* x^4 + x^3 + x + 1: what x^64 is in the field */
#define REDUCED 0x1bu

static uint64_t product(uint64_t a, uint64_t b)
{
	uint64_t r = 0;

	for (; b != 0; b >>= 1) {
		r ^= a & -(b & 1);
		a = a << 1 ^ (REDUCED & -(a >> 63));
	}
	return r;
}

static uint64_t sum(const uint64_t *key, const uint8_t *group)
{
	uint64_t s = 0;

	for (size_t i = 0; i < PAGE_GROUP_BYTES / 8; i += 2)
		s ^= product(load_le64(group + 8 * i) ^ key[i],
			     load_le64(group + 8 * i + 8) ^ key[i + 1]);
	return s;
}

static unsigned int sums(struct page_sums *out, const struct page_sums_key *key,
			 const uint8_t *page, const struct page_sums *kept)
{
	unsigned int groups = 0;

	for (unsigned int i = 0; i < PAGE_GROUPS; i++) {
		out->of[i] = sum(key->words, page + i * PAGE_GROUP_BYTES);
		groups |= (unsigned int)(out->of[i] != kept->of[i]) << i;
	}
	return groups;
}

static const struct page_sums_impl impl_plain = { "plain", sums };

/*
 * Each half of a sum is the upper 32 bits of
 *
 *	S = b + (a[0] + m[0]) (a[1] + m[1]) + (a[2] + m[2]) (a[3] + m[3]) + ...   modulo 2^64
 *
 * where m[] are the group's words of 32 bits, and a[] and b are words of 64 bits of the key.
 *
 * Why 2^-64: let two groups differ in m[0], say, by d = 2^s times an odd number; s < 32.  Their
 * S differ by D = d a[1] + c, where c has nothing of a[1].  So D runs evenly through all values
 * with the lowest s bits of c.  The first group's S is independent of D, because b is not in D.
 * Whatever that S is, the upper half of S + D is therefore uniform, and equals that of S with a
 * probability of 2^-32.  The two halves have independent keys.
 *
 * The construction is known as pair-multiply-shift.
 */
static uint64_t integer_sum(const struct page_sums_key *key, const uint8_t *group)
{
	const uint64_t *low = key->halves[0].a, *high = key->halves[1].a;
	uint64_t s_low = key->halves[0].b, s_high = key->halves[1].b;

#pragma GCC unroll 8
	for (size_t i = 0; i < PAGE_GROUP_BYTES / 4; i += 2) {
		uint64_t w = load_le64(group + 4 * i), m0 = (uint32_t)w, m1 = w >> 32;

		s_low += (low[i] + m0) * (low[i + 1] + m1);
		s_high += (high[i] + m0) * (high[i + 1] + m1);
	}
	return (s_high & ~(uint64_t)UINT32_MAX) | s_low >> 32;
}

unsigned int page_sums_portable(struct page_sums *out, const struct page_sums_key *key,
				const uint8_t *page, const struct page_sums *kept)
{
	unsigned int groups = 0;

	for (unsigned int i = 0; i < PAGE_GROUPS; i++, page += PAGE_GROUP_BYTES) {
		out->of[i] = integer_sum(key, page);
		groups |= (unsigned int)(out->of[i] != kept->of[i]) << i;
	}
	return groups;
}

/* In files of their own; without a name when the compiler had no such flags. */
extern const struct page_sums_impl page_sums_impl_avx2, page_sums_impl_avx512;

#if defined(__x86_64__)
#define WITH_PCLMUL __attribute__((target("avx2,pclmul")))

/* One product at a time; reduced as in page_sums_avx512.c. */
WITH_PCLMUL static inline uint64_t pclmul_sum(const __m128i *key, const uint8_t *group)
{
	const __m128i by = _mm_set1_epi64x(REDUCED);
	__m128i s = _mm_setzero_si128(), once, twice;

#pragma GCC unroll 16
	for (size_t i = 0; i < PAGE_GROUP_BYTES / 16; i++) {
		__m128i v = _mm_xor_si128(_mm_loadu_si128((const __m128i *)(group + 16 * i)), key[i]);

		s = _mm_xor_si128(s, _mm_clmulepi64_si128(v, v, 0x10));
	}
	once = _mm_clmulepi64_si128(s, by, 0x01);
	twice = _mm_clmulepi64_si128(once, by, 0x01);
	return (uint64_t)_mm_cvtsi128_si64(_mm_xor_si128(s, _mm_xor_si128(once, twice)));
}

WITH_PCLMUL static unsigned int pclmul_sums(struct page_sums *out, const struct page_sums_key *key,
					    const uint8_t *page, const struct page_sums *kept)
{
	unsigned int groups = 0;

	for (unsigned int i = 0; i < PAGE_GROUPS; i++, page += PAGE_GROUP_BYTES) {
		out->of[i] = pclmul_sum((const __m128i *)key->words, page);
		groups |= (unsigned int)(out->of[i] != kept->of[i]) << i;
	}
	return groups;
}

static const struct page_sums_impl impl_pclmul = { "pclmul", pclmul_sums };

static bool cpu_has(const struct page_sums_impl *impl)
{
	if (!__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("pclmul"))
		return false;
	if (impl == &impl_pclmul)
		return true;
	return __builtin_cpu_supports("vpclmulqdq") &&
	       (impl == &page_sums_impl_avx2 || __builtin_cpu_supports("avx512f"));
}
#else
static const struct page_sums_impl impl_pclmul = { NULL, NULL };

static bool cpu_has(const struct page_sums_impl *impl)
{
	(void)impl;
	return false;
}
#endif

const struct page_sums_impl *const *page_sums_impls(size_t *count)
{
	static const struct page_sums_impl *const known[] = {
		&impl_plain, &impl_pclmul, &page_sums_impl_avx2, &page_sums_impl_avx512,
	};

	/* Who has one of them has those before it. */
	*count = 1;
	while (*count < sizeof(known) / sizeof(known[0]) &&
	       known[*count]->name != NULL && cpu_has(known[*count]))
		++*count;
	return known;
}

page_sums_fn *page_sums_fast(void)
{
	size_t n;
	const struct page_sums_impl *const *impls = page_sums_impls(&n);

	return n > 1 ? impls[n - 1]->sums : NULL;
}

int page_sums_new_key(struct page_sums_key *key)
{
	uint8_t *at = (uint8_t *)key;
	size_t left = sizeof(*key);

	while (left > 0) {
		ssize_t n = getrandom(at, left, 0);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		at += n;
		left -= (size_t)n;
	}
	return 0;
}
