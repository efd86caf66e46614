/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_memory.h - the guest's memory as its own page tables arrange it (Intel SDM, volume 3,
 * 4.5).  Only read: what another process than the emulator writes there, no dirty tracking
 * sees (tracker.h), and so no backup gets it.
 */
#ifndef REMUS_GUEST_MEMORY_H
#define REMUS_GUEST_MEMORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GUEST_PAGE UINT64_C(4096)

struct guest_memory {
	const uint8_t *ram;  /* the RAM file from its start */
	uint64_t bytes;	     /* of main memory */
	uint64_t below_4g;   /* so many of them are at address 0, the rest from 4 GiB on */
	bool five_levels;
};

/* What QEMU puts below 4 GiB (hw/i386/pc_q35.c, pc_piix.c). */
uint64_t guest_below_4g(uint64_t bytes, bool q35);

/* So many bytes at a physical address, within a page; NULL: there is no memory. */
const uint8_t *guest_physical(const struct guest_memory *m, uint64_t pa, size_t bytes);

struct guest_page {
	uint64_t pa; /* of the address itself */
	bool writable, user;
};
/* `tables` is the physical address of the top table.  False: not mapped. */
bool guest_walk(const struct guest_memory *m, uint64_t tables, uint64_t va,
		struct guest_page *out);
/* All of it, or false. */
bool guest_read(const struct guest_memory *m, uint64_t tables, uint64_t va, void *to,
		size_t bytes);

/* Makes a string from the guest fit for a log and for JSON: printable ASCII, else '?'. */
void guest_text(char *text);

/* For each page of a program that it may write to, in the order of its addresses; false from
 * `fn` ends it, and so do more page tables than a program can have. */
void guest_each_writable(const struct guest_memory *m, uint64_t tables,
			 bool (*fn)(void *ctx, uint64_t va, const uint8_t *page), void *ctx);

#endif
