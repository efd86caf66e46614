/* SPDX-License-Identifier: GPL-2.0-or-later */
/* medium.c - see medium.h. */
#include "medium.h"

#define SECTOR_WORDS 128

struct medium *medium_of(uint32_t device, uint32_t unit)
{
	static struct medium all[32];
	static uint32_t key[COUNT(all)];
	uint32_t i = 0;

	for (; key[i] != 0 && key[i] != (device << 8 | unit); i++)
		CHECK(i + 1 < COUNT(all));
	key[i] = device << 8 | unit;
	return &all[i];
}

static uint32_t word_of(uint32_t stamp, uint32_t i)
{
	return stamp == STAMP_ZEROES ? 0 : stamp + i % SECTOR_WORDS;
}

void medium_renew(struct medium *m, uint32_t n, struct block *b)
{
	m->stamp[n] = STAMP_ZEROES + 1 + random_below(1u << 31);
	for (uint32_t i = 0; i < COUNT(b->word); i++)
		b->word[i] = word_of(m->stamp[n], i);
}

void medium_check(const struct medium *m, uint32_t n, struct block *b)
{
	for (uint32_t i = 0; i < COUNT(b->word); i++) {
		CHECK(m->stamp[n] == STAMP_UNKNOWN || b->word[i] == word_of(m->stamp[n], i));
		b->word[i] = ~0u;
	}
}

void medium_check_image(uint32_t n, struct block *b)
{
	for (uint32_t i = 0; i < COUNT(b->word); i++) {
		CHECK(b->word[i] == (n * BLOCK_BYTES + 4 * i) / CD_SECTOR_BYTES * 0x01010101);
		b->word[i] = ~0u;
	}
}
