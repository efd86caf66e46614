/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_migration.h - between QEMU's own migration stream and a guest as remusd has it: the content of
 * a RAM file (qemu_blocks.h), and a device state (qemu_stream.h).
 *
 * Only the plain pre-copy stream is known, with no capability that changes it.
 */
#ifndef REMUS_QEMU_MIGRATION_H
#define REMUS_QEMU_MIGRATION_H

#include <stdio.h>

#include "qemu_stream.h"

struct qemu_migration {
	uint8_t *ram; /* the main memory, and after it the video memory */
	uint64_t main_bytes, vram_bytes;
	uint8_t *state;
	size_t state_bytes;
	/* Of reading: called with the bytes of memory so far, every few megabytes.  May be NULL. */
	void (*progress)(void *ctx, uint64_t bytes);
	void *ctx;
};

/* Reads to the end of the file, which may have any bytes (S8).  m->state is from malloc(), has the
 * firmware and the ROMs, and room for a tail.  0, or -errno with a line. */
int qemu_migration_read(struct qemu_migration *m, FILE *f, char *err, size_t err_bytes);

/* For a QEMU of libvirt's with this machine type.  0 or -errno; the caller checks `f`. */
int qemu_migration_write(const struct qemu_migration *m, const char *machine, FILE *f);

#endif
