/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "page.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/* calloc() may write all of a larger one, at a takeover; a mapping costs only what is used. */
#define MAPPED_BYTES 32768

static uint64_t bit(uint64_t i)
{
	return (uint64_t)1 << (i % 64);
}

/* Of the word that holds bit i: that bit and the higher ones. */
static uint64_t from_bit(const uint64_t *level, uint64_t i)
{
	return level[i / 64] & (~(uint64_t)0 << (i % 64));
}

static size_t lowest(size_t word, uint64_t bits)
{
	return word * 64 + (size_t)__builtin_ctzll(bits);
}

void page_bitmap_place(struct page_bitmap *b, uint64_t npages, void *memory)
{
	size_t words = bitmap_words(npages);

	b->npages = npages;
	b->words = memory;
	b->middle = b->words + words;
	b->top = b->middle + bitmap_words(words);
	b->count = 0;
}

int page_bitmap_init(struct page_bitmap *b, uint64_t npages)
{
	size_t bytes = page_bitmap_bytes(npages);
	void *memory = bytes < MAPPED_BYTES ? calloc(1, bytes) :
		mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	*b = (struct page_bitmap){ 0 };
	if (memory == NULL || memory == MAP_FAILED)
		return -ENOMEM;
	page_bitmap_place(b, npages, memory);
	return 0;
}

void page_bitmap_free(struct page_bitmap *b)
{
	size_t bytes = page_bitmap_bytes(b->npages);

	if (bytes < MAPPED_BYTES)
		free(b->words);
	else
		munmap(b->words, bytes);
	*b = (struct page_bitmap){ 0 };
}

static void set_in_word(struct page_bitmap *b, size_t word, uint64_t bits)
{
	bits &= ~b->words[word];
	if (bits == 0)
		return;
	b->count += (uint64_t)__builtin_popcountll(bits);
	b->words[word] |= bits;
	b->middle[word / 64] |= bit(word);
	b->top[word / 64 / 64] |= bit(word / 64);
}

void page_bitmap_clear_in_word(struct page_bitmap *b, size_t word, uint64_t bits)
{
	bits &= b->words[word];
	if (bits == 0)
		return;
	b->count -= (uint64_t)__builtin_popcountll(bits);
	b->words[word] &= ~bits;
	if (b->words[word] != 0)
		return;
	b->middle[word / 64] &= ~bit(word);
	if (b->middle[word / 64] == 0)
		b->top[word / 64 / 64] &= ~bit(word / 64);
}

/* The first word of the middle level at or after `from` that is not 0, or `end`. */
static size_t next_middle(const struct page_bitmap *b, size_t from, size_t end)
{
	for (; from < end; from = (from / 64 + 1) * 64) {
		uint64_t bits = from_bit(b->top, from);

		if (bits != 0)
			return lowest(from / 64, bits);
	}
	return end;
}

size_t page_bitmap_next_word(const struct page_bitmap *b, size_t from)
{
	size_t words = bitmap_words(b->npages), end = bitmap_words(words), m;
	uint64_t bits;

	if (from >= words)
		return words;
	bits = from_bit(b->middle, from);
	if (bits != 0)
		return lowest(from / 64, bits);
	m = next_middle(b, from / 64 + 1, end);
	return m < end ? lowest(m, b->middle[m]) : words;
}

gfn_t page_bitmap_next(const struct page_bitmap *b, gfn_t from)
{
	uint64_t bits;
	size_t w;

	if (from >= b->npages)
		return b->npages;
	bits = from_bit(b->words, from);
	if (bits != 0)
		return lowest((size_t)(from / 64), bits);
	w = page_bitmap_next_word(b, (size_t)(from / 64) + 1);
	return w < bitmap_words(b->npages) ? lowest(w, b->words[w]) : b->npages;
}

void page_bitmap_clear_all(struct page_bitmap *b)
{
	size_t end = bitmap_words(bitmap_words(b->npages));

	for (size_t m = next_middle(b, 0, end); m < end; m = next_middle(b, m, end)) {
		for (uint64_t left = b->middle[m]; left != 0; left &= left - 1)
			b->words[lowest(m, left)] = 0;
		b->middle[m] = 0;
		b->top[m / 64] &= ~bit(m);
	}
	b->count = 0;
}

void page_bitmap_set_all(struct page_bitmap *b)
{
	page_bitmap_set_range(b, 0, b->npages);
}

void page_bitmap_or(struct page_bitmap *dst, const struct page_bitmap *src)
{
	for (size_t w = page_bitmap_next_word(src, 0); w < bitmap_words(src->npages);
	     w = page_bitmap_next_word(src, w + 1))
		set_in_word(dst, w, src->words[w]);
}

void page_bitmap_set_bits(struct page_bitmap *b, gfn_t first, uint64_t bits)
{
	unsigned int shift = first % 64;

	if (first >= b->npages)
		return;
	if (b->npages - first < 64)
		bits &= bit(b->npages - first) - 1;
	set_in_word(b, (size_t)(first / 64), bits << shift);
	if (shift != 0 && bits >> (64 - shift) != 0)
		set_in_word(b, (size_t)(first / 64) + 1, bits >> (64 - shift));
}

void page_bitmap_set_range(struct page_bitmap *b, gfn_t first, uint64_t count)
{
	for (; count >= 64; first += 64, count -= 64)
		page_bitmap_set_bits(b, first, ~(uint64_t)0);
	page_bitmap_set_bits(b, first, bit(count) - 1);
}

void page_bitmap_take_placed(struct page_bitmap *dst, void *memory)
{
	const volatile uint64_t *words = memory; /* each is read once */

	for (size_t w = 0; w < bitmap_words(dst->npages); w++)
		page_bitmap_set_bits(dst, (gfn_t)w * 64, words[w]);
	memset(memory, 0, page_bitmap_bytes(dst->npages));
}
