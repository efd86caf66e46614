/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log_qemu.h - in libremus-track.so: the pages that QEMU writes, by its devices, its debugging stub
 * or TCG.  Unless it says otherwise, a function needs QEMU's big lock.
 */
#ifndef REMUS_LOG_QEMU_H
#define REMUS_LOG_QEMU_H

#include <stdbool.h>

#include "log_wire.h"

/* One of QEMU's RAM blocks; without pages, the guest has none such. */
struct log_block {
	uint8_t *host;
	uint64_t pages;
	uint64_t first_gfn; /* a multiple of 64, as is `first_bit` */
	uint64_t first_bit; /* in QEMU's bitmap */
	void *region;
};

/* ---- log_qemu.c: QEMU's bitmap ---- */

/* False: no other function may be called.  Needs no lock. */
bool log_qemu_exported(void);
/* Finds the blocks, which must have `pages`.  NULL, or why there can be no log. */
const char *log_qemu_find(struct log_block block[LOG_PARTS], const uint64_t pages[LOG_PARTS]);
/* Has QEMU log all its memory, and tests that.  NULL, or why there can be no log. */
const char *log_qemu_begin(const struct log_block block[LOG_PARTS]);
/* Does QEMU still log? */
bool log_qemu_runs(void);
/* Moves the block's bits to `to`; false: there were none.  Under TCG, further writes to these
 * pages are logged only after each vCPU's TLB is reset. */
bool log_qemu_take(const struct log_block *b, const struct log_bits *to);
/* Logs a write to that byte of any block, also for the display.  For any thread of QEMU's. */
void log_qemu_mark(void *host);

/* ---- log_devices.c: what devices write without logging it ---- */

/* NULL, or why there can be no log. */
const char *log_devices_begin(const struct log_block block[LOG_PARTS]);
/* Logs what they may have written since the last call. */
void log_devices_mark(const struct log_block block[LOG_PARTS]);

#endif
