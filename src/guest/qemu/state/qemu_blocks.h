/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_blocks.h - memory of a guest's that is not its main memory, and changes all the same:
 *
 *   vga.vram        what the screen shows
 *   system.flash1   the variables of UEFI firmware; disk `bus=flash` has them too
 *
 * Both lie in the guest's RAM file, behind the main memory (block_preload.c), where they are
 * tracked, sent and committed with the pages of their epoch (S2).
 */
#ifndef REMUS_QEMU_BLOCKS_H
#define REMUS_QEMU_BLOCKS_H

#include <stdint.h>

#include "tracker.h"
#include "vm_config.h"

struct qemu_blocks {
	unsigned int n;
	struct qemu_block {
		const char *what;	/* for people */
		uint64_t bytes, offset; /* in the RAM file */
	} block[2];
};

/* Of the machine in `cfg`, on this node.  0, or -errno with a line: the flash's disk cannot
 * be read, or has a size with which it cannot be told from other blocks. */
int qemu_blocks_of(const struct vm_config *cfg, struct qemu_blocks *out, char *err,
		   size_t err_bytes);

/* Size of the flash; 0: none. */
uint64_t qemu_blocks_flash(const struct qemu_blocks *b);

enum qemu_blocks_use {
	BLOCKS_BOOT,	/* the emulator fills them */
	BLOCKS_STANDBY, /* they are a checkpoint's, and it gets them only after its start */
	BLOCKS_TRIAL,	/* it is not to change anything there */
};

/* "REMUS_BLOCKS=..." for an emulator that has the RAM file as descriptor `fd`. */
void qemu_blocks_env(const struct qemu_blocks *b, int fd, enum qemu_blocks_use use, char *out,
		     size_t bytes);

/* Has the emulator mapped them where they belong?  0, or -ENXIO with a line that names the
 * first one which is not there. */
int qemu_blocks_check(const struct qemu_blocks *b, const struct tracker_target *t, char *err,
		      size_t err_bytes);

#endif
