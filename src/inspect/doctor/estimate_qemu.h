/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * estimate_qemu.h - a running QEMU, whoever started it, and its guest's memory, through /proc.
 * Nothing here stops the process, writes to it or makes it allocate a page.
 */
#ifndef REMUS_ESTIMATE_QEMU_H
#define REMUS_ESTIMATE_QEMU_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define ESTIMATE_BLOCKS_MAX 512

struct estimate_qemu {
	int mem, pagemap;
	uint64_t pages; /* of all blocks */
	size_t blocks;
	struct {
		uint64_t address, pages;
	} block[ESTIMATE_BLOCKS_MAX];
};

/* The only QEMU whose -name is `name`; with `*pid` not 0, that one has to have the name.  0, or
 * -errno with a line. */
int estimate_qemu_find(const char *name, pid_t *pid, char *err, size_t err_bytes);

/* 0, or -errno with a line; there is nothing to close then. */
int estimate_qemu_open(struct estimate_qemu *q, pid_t pid, char *err, size_t err_bytes);
void estimate_qemu_close(struct estimate_qemu *q);

/* A page below q->pages.  One that QEMU has not touched reads as zeros.  1; 0 and zeros if its
 * content is unknown, because the kernel has swapped it out or is moving it; or -errno, which is
 * -ESRCH when QEMU has exited. */
int estimate_qemu_read(const struct estimate_qemu *q, uint64_t page, uint8_t *to);

#endif
