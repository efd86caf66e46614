/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_extras.h - what goes with some guests' device states, after QEMU's sections (qemu_stream.h).
 * Pure; takes any bytes (S8).
 *
 *   1 byte     1: the guest sleeps
 *   16 bytes   its generation ID; all zero: none
 *   8 bytes    the digest of its UEFI firmware; 0: none
 *   4 bytes    the length of that firmware, which follows; 0: the receiver has it
 *   12 bytes   optional, after the firmware: "uncached", and rpc_page.uncached
 */
#ifndef REMUS_QEMU_EXTRAS_H
#define REMUS_QEMU_EXTRAS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qemu_genid.h"

#define QEMU_EXTRAS_BYTES (1 + QEMU_GENID_BYTES + 8 + 4)
#define QEMU_EXTRAS_ROOM (QEMU_EXTRAS_BYTES + 12) /* without the firmware */

struct qemu_extras {
	bool asleep;
	struct qemu_genid genid;
	uint64_t uefi_digest;
	uint32_t uefi_bytes, uncached;
	const uint8_t *uefi; /* set by qemu_extras_get() */
};

/* Writes all but the firmware, and returns the bytes with it.  0: they are all zero, and left out. */
size_t qemu_extras_put(uint8_t *out, const struct qemu_extras *x);
/* From a state with its tail.  All zero if it has none. */
void qemu_extras_get(const void *state, size_t bytes, struct qemu_extras *out);

#endif
