/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_flash.h - UEFI's variables of the committed epoch survive the start of another QEMU.
 *
 * They lie in the guest's RAM file (qemu_blocks.h), and each QEMU reads its flash disk into that
 * place when it starts (pflash_cfi01_realize() in hw/block/pflash_cfi01.c).  A backup's disk may
 * lag behind its memory.  So a copy follows the commits, and is put back.
 */
#ifndef REMUS_QEMU_FLASH_H
#define REMUS_QEMU_FLASH_H

#include <stdbool.h>
#include <stdint.h>

#include "page.h"
#include "qemu_blocks.h"

struct qemu_flash {
	uint8_t *copy;	  /* NULL: no flash, no commit yet, or no memory */
	bool overwritten; /* set by the caller: another QEMU has started */
};

/* An epoch is committed in `ram`; clears the flash's bits in `changed`. */
void qemu_flash_committed(struct qemu_flash *f, const struct qemu_blocks *b, const uint8_t *ram,
			  struct page_bitmap *changed);
/* After that, or before the guest runs, and while no QEMU is starting. */
void qemu_flash_restore(struct qemu_flash *f, const struct qemu_blocks *b, uint8_t *ram);
void qemu_flash_free(struct qemu_flash *f);

#endif
