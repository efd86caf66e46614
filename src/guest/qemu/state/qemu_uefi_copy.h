/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_uefi_copy.h - the UEFI firmware that a guest was booted with, as run_dir/NAME.firmware.
 *
 * Every QEMU of the guest starts from that file, on either node, so neither an upgrade nor a takeover
 * changes what a reboot runs and a TPM measures.  The file outlives a remusd that preserves the guest.
 */
#ifndef REMUS_QEMU_UEFI_COPY_H
#define REMUS_QEMU_UEFI_COPY_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "vm_config.h"

/* All zero: there is none. */
struct uefi_copy {
	char path[PATH_MAX];
	uint64_t digest;
	uint32_t bytes;
};

uint64_t uefi_digest(const uint8_t *data, size_t bytes); /* never 0 */
/* *data is for free().  0 or -errno. */
int uefi_read(const char *path, uint8_t **data, size_t *bytes);

/* These return 0, or -errno; then `c` and its file are as before. */
int uefi_copy_store(struct uefi_copy *c, const struct vm_config *cfg, const uint8_t *data,
		    size_t bytes);
/* The copy that an earlier remusd has left. */
int uefi_copy_find(struct uefi_copy *c, const struct vm_config *cfg);
/* `out` has c->bytes. */
int uefi_copy_read(const struct uefi_copy *c, uint8_t *out);

void uefi_copy_remove(struct uefi_copy *c);

#endif
