/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log_qemu.c - the bitmap in which QEMU logs writes for a live migration, which remusd's guests
 * never undergo.
 *
 * QEMU's functions read it with an atomic exchange of every word, or in QEMU 11.1 of every bit,
 * and under TCG sweep all TLBs in each call.  It is therefore read in place, and only the words
 * that have bits are exchanged.  Its place is as include/exec/ramlist.h says in QEMU 7.2, 10.0 and
 * 11.1.  No word is written before QEMU's own functions are seen to set and clear bits there.
 */
#include "log_qemu.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "rpc_preload.h"

#define CLIENT_MIGRATION 2
/* GLOBAL_DIRTY_LIMIT: QEMU uses this reason only with rings of its own, and so never ends it. */
#define REASON (1u << 2)
#define CHUNK_WORDS 32768 /* DIRTY_MEMORY_BLOCK_SIZE */
#define CHUNK_PAGES (CHUNK_WORDS * UINT64_C(64))
#define LIST_WORDS 10 /* of ram_list: its mutex, the last block used, and the first block */
#define RCU_HEAD_WORDS 2
#define LINE_WORDS 8

IMPORTED void *ram_list[];
IMPORTED unsigned int global_dirty_tracking;
IMPORTED int qemu_ram_foreach_block(int (*fn)(void *block, void *data), void *data);
IMPORTED const char *qemu_ram_get_idstr(void *block);
IMPORTED void *qemu_ram_get_host_addr(void *block);
IMPORTED uint64_t qemu_ram_get_offset(void *block);
IMPORTED uint64_t qemu_ram_get_used_length(void *block);
IMPORTED void *memory_region_from_host(void *host, uint64_t *offset);
IMPORTED void memory_region_set_dirty(void *region, uint64_t offset, uint64_t bytes);
IMPORTED void memory_region_reset_dirty(void *region, uint64_t offset, uint64_t bytes,
					unsigned int client);
/* QEMU 7.2 has no second parameter. */
IMPORTED void memory_global_dirty_log_start(unsigned int reason, void **error);

static void *first_block;
static uint64_t **chunk; /* QEMU replaces its list of them when it grows, but frees no chunk */

bool log_qemu_exported(void)
{
	return ram_list && &global_dirty_tracking && qemu_ram_foreach_block && qemu_ram_get_idstr &&
	       qemu_ram_get_host_addr && qemu_ram_get_offset && qemu_ram_get_used_length &&
	       memory_region_from_host && memory_region_set_dirty && memory_region_reset_dirty &&
	       memory_global_dirty_log_start;
}

/* ---- the blocks ---- */

static int on_block(void *block, void *data)
{
	static const char *const names[LOG_PARTS] = { "ram0", "*vga.vram", "system.flash1" };
	const char *name = qemu_ram_get_idstr(block);
	struct log_block *b = data;
	uint64_t offset;

	if (first_block == NULL)
		first_block = block;
	for (int i = 0; i < LOG_PARTS; i++) {
		/* Machine types before 4.0 name the main memory by its path. */
		if (b[i].host != NULL ||
		    (fnmatch(names[i], name, 0) != 0 &&
		     (i != LOG_MAIN || fnmatch("/objects/ram0", name, 0) != 0)))
			continue;
		b[i].host = qemu_ram_get_host_addr(block);
		b[i].pages = qemu_ram_get_used_length(block) / LOG_PAGE_BYTES;
		b[i].first_bit = qemu_ram_get_offset(block) / LOG_PAGE_BYTES;
		b[i].region = memory_region_from_host(b[i].host, &offset);
	}
	return 0;
}

const char *log_qemu_find(struct log_block block[LOG_PARTS], const uint64_t pages[LOG_PARTS])
{
	uint64_t gfn = 0;

	qemu_ram_foreach_block(on_block, block);
	for (int i = 0; i < LOG_PARTS; gfn += pages[i++]) {
		if (pages[i] == 0)
			block[i] = (struct log_block){ 0 };
		else if (block[i].pages != pages[i] || (gfn | block[i].first_bit) % 64 != 0)
			return "QEMU's RAM blocks are not as expected";
		block[i].first_gfn = gfn;
	}
	return NULL;
}

/* ---- the bitmap ---- */

static bool is_mapped(const void *p, size_t bytes)
{
	uintptr_t in_page = (uintptr_t)p % LOG_PAGE_BYTES;

	return (uintptr_t)p % sizeof(uint64_t) == 0 &&
	       msync((void *)((uintptr_t)p - in_page), in_page + bytes, MS_ASYNC) == 0;
}

/* The clients' bitmaps follow the first block, before which a mutex of any size may stand. */
static bool find_chunks(size_t n)
{
	uint64_t **list = NULL;

	for (int i = 0; i < LIST_WORDS; i++)
		if (ram_list[i] == first_block)
			list = ram_list[i + 1 + CLIENT_MIGRATION];
	if (list == NULL || !is_mapped(list, (RCU_HEAD_WORDS + n) * sizeof(*list)))
		return false;
	chunk = calloc(n, sizeof(*chunk));
	for (size_t i = 0; chunk != NULL && i < n; i++) {
		chunk[i] = list[RCU_HEAD_WORDS + i];
		if (!is_mapped(chunk[i], CHUNK_WORDS * sizeof(**chunk)))
			return false;
	}
	return chunk != NULL;
}

static uint64_t *word_of(uint64_t bit)
{
	return chunk[bit / CHUNK_PAGES] + bit % CHUNK_PAGES / 64;
}

static bool is_set(uint64_t bit)
{
	return (__atomic_load_n(word_of(bit), __ATOMIC_SEQ_CST) >> bit % 64 & 1) != 0;
}

static bool follows_qemu(const struct log_block *b, uint64_t page)
{
	memory_region_reset_dirty(b->region, page * LOG_PAGE_BYTES, LOG_PAGE_BYTES,
				  CLIENT_MIGRATION);
	if (is_set(b->first_bit + page))
		return false;
	log_qemu_mark(b->host + page * LOG_PAGE_BYTES);
	return is_set(b->first_bit + page);
}

/* Its last page, and one in every chunk. */
static bool prove(const struct log_block *b)
{
	for (uint64_t page = 0; page < b->pages; page += CHUNK_PAGES)
		if (!follows_qemu(b, page))
			return false;
	return b->pages == 0 || follows_qemu(b, b->pages - 1);
}

const char *log_qemu_begin(const struct log_block block[LOG_PARTS])
{
	uint64_t end = 0;

	for (int i = 0; i < LOG_PARTS; i++)
		if (end < block[i].first_bit + block[i].pages)
			end = block[i].first_bit + block[i].pages;
	if (end == 0 || !find_chunks((size_t)((end + CHUNK_PAGES - 1) / CHUNK_PAGES)))
		return "this QEMU's dirty log has an unknown form";
	memory_global_dirty_log_start(REASON, NULL);
	for (int i = 0; i < LOG_PARTS; i++)
		if (!log_qemu_runs() || !prove(&block[i]))
			return "QEMU's dirty log has missed a test write to the guest's memory";
	return NULL;
}

bool log_qemu_runs(void)
{
	return (global_dirty_tracking & REASON) != 0;
}

static bool is_zero_line(const uint64_t *w)
{
	return (w[0] | w[1] | w[2] | w[3] | w[4] | w[5] | w[6] | w[7]) == 0;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the exchange writes */
static bool take_words(uint64_t *w, size_t n, const struct log_bits *to, size_t first_word)
{
	bool any = false;

	for (size_t i = 0; i < n; i++) {
		while (n - i > LINE_WORDS && is_zero_line(w + i))
			i += LINE_WORDS;
		if (w[i] == 0)
			continue;
		log_bits_set(to, first_word + i, __atomic_exchange_n(&w[i], 0, __ATOMIC_SEQ_CST));
		any = true;
	}
	return any;
}

/* A block begins at a word, so the rest of its last word is no other block's (find_ram_offset()). */
bool log_qemu_take(const struct log_block *b, const struct log_bits *to)
{
	bool any = false;

	for (uint64_t page = 0, n; page < b->pages; page += n) {
		n = CHUNK_PAGES - (b->first_bit + page) % CHUNK_PAGES;
		if (n > b->pages - page)
			n = b->pages - page;
		any |= take_words(word_of(b->first_bit + page), (size_t)((n + 63) / 64), to,
				  (size_t)((b->first_gfn + page) / 64));
	}
	return any;
}

void log_qemu_mark(void *host)
{
	uint64_t offset;
	void *region = memory_region_from_host(host, &offset);

	if (region != NULL)
		memory_region_set_dirty(region, offset, 1);
}
