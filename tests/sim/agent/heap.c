/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * heap.c - malloc() for small blocks in a program with one thread.
 *
 * XML trees and JSON values consist of very many small blocks, and the C library's allocator would
 * take a quarter of a schedule's time.  Here each size has a list of free blocks.  Large and aligned
 * blocks remain the C library's.  See "Replacing malloc" in its manual.
 */
#include <dlfcn.h>
#include <malloc.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#if !__has_feature(address_sanitizer) && !__has_feature(thread_sanitizer)

#define GRAIN 16
#define SMALL_MAX 4096
#define SLAB_BYTES 16384 /* of blocks of one size */
#define SLABS 16384

/* NOLINTBEGIN(bugprone-reserved-identifier,readability-inconsistent-declaration-parameter-name) */
void *__libc_malloc(size_t bytes);
void *__libc_calloc(size_t count, size_t bytes);
void *__libc_realloc(void *p, size_t bytes);
void __libc_free(void *p);

struct block {
	struct block *next;
};

static _Alignas(GRAIN) char slab[SLABS][SLAB_BYTES];
static uint16_t grains_in[SLABS]; /* each block of that slab */
static size_t slabs_used;
static struct block *unused[SMALL_MAX / GRAIN + 1];

/* 0: the block is the C library's. */
static size_t grains_of(const void *p)
{
	size_t at = ((uintptr_t)p - (uintptr_t)slab) / SLAB_BYTES;

	return at < SLABS ? grains_in[at] : 0;
}

static void put(void *p, size_t grains)
{
	struct block *b = p;

	b->next = unused[grains];
	unused[grains] = b;
}

static bool add_slab(size_t grains)
{
	if (slabs_used == SLABS)
		return false;
	for (size_t k = SLAB_BYTES / (grains * GRAIN); k-- > 0;)
		put(slab[slabs_used] + k * grains * GRAIN, grains);
	grains_in[slabs_used++] = (uint16_t)grains;
	return true;
}

/* NULL: the C library has to provide it. */
static void *take(size_t bytes)
{
	size_t grains = bytes == 0 ? 1 : (bytes + GRAIN - 1) / GRAIN;
	struct block *b;

	if (bytes > SMALL_MAX || (unused[grains] == NULL && !add_slab(grains)))
		return NULL;
	b = unused[grains];
	unused[grains] = b->next;
	__builtin_prefetch(b->next);
	return b;
}

void *malloc(size_t bytes)
{
	void *p = take(bytes);

	return p != NULL ? p : __libc_malloc(bytes);
}

void *calloc(size_t count, size_t bytes)
{
	void *p = count <= SMALL_MAX && bytes <= SMALL_MAX ? take(count * bytes) : NULL;

	return p != NULL ? memset(p, 0, count * bytes) : __libc_calloc(count, bytes);
}

void free(void *p)
{
	size_t grains = grains_of(p);

	if (grains == 0)
		__libc_free(p);
	else if (unused[grains] == p)
		abort(); /* it is freed twice */
	else
		put(p, grains);
}

void *realloc(void *p, size_t bytes)
{
	size_t grains = grains_of(p);
	void *larger;

	if (p == NULL)
		return malloc(bytes);
	if (grains == 0)
		return __libc_realloc(p, bytes);
	if (bytes <= grains * GRAIN)
		return p;
	larger = malloc(bytes);
	if (larger != NULL) {
		memcpy(larger, p, grains * GRAIN);
		put(p, grains);
	}
	return larger;
}

size_t malloc_usable_size(void *p)
{
	size_t (*of_library)(void *p);

	if (grains_of(p) != 0)
		return grains_of(p) * GRAIN;
	of_library = dlsym(RTLD_NEXT, "malloc_usable_size");
	return of_library(p);
}

/* NOLINTEND(bugprone-reserved-identifier,readability-inconsistent-declaration-parameter-name) */
#endif
