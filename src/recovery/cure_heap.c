/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cure_heap.c - a function of the C library ended the program, mostly one of malloc(3) that
 * found its heap in disorder (glibc, malloc/malloc.c, malloc_printerr()).  Nothing is freed
 * then, or no memory is had; or the block's head is restored, and it is freed after all.
 *
 * Some of its checks are made with the lock of an arena.  The lock does not tell who has it; the
 * message does.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>

#include "cure.h"
#include "util.h"

#define WORDS_MAX 8192 /* of the library's frames */
#define FUTEX_WAKE_OWN 0x81 /* FUTEX_WAKE | FUTEX_PRIVATE_FLAG */

/* struct malloc_state, since glibc 2.27: the lock first, and where the bins are. */
#define BINS 127
#define AT_BINS 112
#define BINS_EMPTY 60
#define ARENA_BYTES (AT_BINS + BINS * 16)

#define BLOCK_MAX (UINT64_C(64) << 20)
#define IN_USE 1u  /* the block before: of the size's last bits */
#define SIZE_BITS 7u

/* i-th word that the library's frames hold, or a register. */
static bool word(struct fault *f, uint64_t i, uint64_t *out)
{
	uint64_t at = f->u.r[R_RSP] + (i - R_GENERAL) * 8;

	if (i < R_GENERAL) {
		*out = f->u.r[i];
		return true;
	}
	return i < WORDS_MAX && at < f->behind.r[R_RSP] &&
	       program_read(&f->p, at, out, sizeof(*out));
}

static bool starts(const char *text, const char *const *with)
{
	for (; *with != NULL; with++)
		if (strncmp(text, *with, strlen(*with)) == 0)
			return true;
	return false;
}

/* What it said; false: nothing about the heap. */
static bool find_message(struct fault *f, char text[48])
{
	static const char *const known[] = {
		"free()", "double free", "malloc()", "malloc_consolidate()", "corrupted ",
		"munmap_chunk()", "mremap_chunk()", "realloc()", "invalid fastbin", NULL
	};
	uint64_t v;

	for (uint64_t i = 0; word(f, i, &v); i++) {
		memset(text, 0, 48);
		if (v > GUEST_PAGE && program_read(&f->p, v, text, 47) && starts(text, known))
			return true;
	}
	return false;
}

static bool without_lock(const char *text)
{
	static const char *const free_of_it[] = {
		"munmap_chunk()", "mremap_chunk()", "free(): invalid pointer",
		"free(): invalid size", "free(): double free", "free(): too many",
		"free(): unaligned", "free(): invalid next size (fast)",
		"double free or corruption (fasttop)", "realloc(): invalid pointer",
		"malloc(): unaligned tcache", NULL
	};

	return starts(text, free_of_it);
}

/* An arena is known by its empty bins, which point at themselves. */
static bool is_arena(struct fault *f, uint64_t at, uint32_t *lock)
{
	uint64_t a[ARENA_BYTES / 8];
	int empty = 0;

	if ((at & 7) != 0 || at < GUEST_PAGE || !program_read(&f->p, at, a, sizeof(a)))
		return false;
	*lock = (uint32_t)a[0];
	for (unsigned int i = 0; i < BINS; i++)
		empty += a[AT_BINS / 8 + 2 * i] == at + AT_BINS - 16 + 16 * i;
	return empty >= BINS_EMPTY;
}

/* False: it is locked, and cannot be found. */
static bool unlock(struct fault *f, struct cure *out)
{
	uint64_t v, last = 0;
	uint32_t lock;

	for (uint64_t i = 0; word(f, i, &v); i++) {
		if (v == last || !is_arena(f, v, &lock))
			continue;
		last = v;
		if (lock != 1 && lock != 2)
			continue;
		cure_write(out, v, 0, sizeof(lock));
		if (lock == 2) { /* somebody waits */
			out->call = SYS_futex;
			out->arg[0] = v;
			out->arg[1] = FUTEX_WAKE_OWN;
			out->arg[2] = 1;
		}
		return true;
	}
	return !f->other_threads; /* then it takes no lock */
}

/* The size before a block makes no sense now, and did so once. */
static bool old_size(struct fault *f, const struct past *past, uint64_t block, struct cure *out,
		     uint64_t *size)
{
	uint64_t now, next;

	if ((block & 15) != 0 || block < GUEST_PAGE ||
	    !program_read(&f->p, block - 8, &now, sizeof(now)) || now < BLOCK_MAX)
		return false;
	for (out->age = 0; out->age < PAST_KEPT; out->age++)
		if (past_read(past, &f->p, (unsigned int)out->age, block - 8, size, 8) &&
		    *size > SIZE_BITS && *size < BLOCK_MAX && (*size & 8) == 0 &&
		    past_read(past, &f->p, (unsigned int)out->age,
			      block - 8 + (*size & ~(uint64_t)SIZE_BITS), &next, 8) &&
		    (next & IN_USE) != 0)
			return true;
	out->age = -1;
	return false;
}

static bool restore_head(struct fault *f, const struct past *past, struct cure *out)
{
	uint64_t v, size;

	for (uint64_t i = 0; word(f, i, &v); i++)
		for (uint64_t block = v; block - v <= 16; block += 16) {
			if (!old_size(f, past, block, out, &size))
				continue;
			cure_write(out, block - 8, size, sizeof(size));
			/* its return address is still there */
			out->u.r[R_RSP] -= 8;
			out->u.r[R_RDI] = block;
			out->u.r[R_RIP] = f->entry_start;
			snprintf(out->text, sizeof(out->text),
				 "the header of the block at 0x%" PRIx64 ", which is then freed",
				 block);
			return true;
		}
	return false;
}

bool cure_heap(struct fault *f, const struct cure_sources *s, struct cure *out)
{
	char message[48];
	bool heap = find_message(f, message);
	bool frees = strcmp(f->entry, "free") == 0 || strcmp(f->entry, "cfree") == 0 ||
		     strcmp(f->entry, "__libc_free") == 0;

	out->u = f->behind;
	if (heap && !without_lock(message) && !unlock(f, out))
		return false;
	if (frees && restore_head(f, s->past, out))
		return true;
	out->u.r[R_RAX] = 0;
	snprintf(out->text, sizeof(out->text), "%s returns 0%s%s", f->entry, heap ? ": " : "",
		 heap ? message : "");
	return true;
}
