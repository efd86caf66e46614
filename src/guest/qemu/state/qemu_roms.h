/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_roms.h - the ROMs of a guest's PCI cards: the VGA BIOS, and the NICs' boot ROMs.
 *
 * The firmware runs them at each boot.  A QEMU that was started with -incoming leaves them empty
 * since 8.1, for a migration would bring them (pci_add_option_rom() in hw/pci/pci.c).  So they go
 * with each device state, at the end of the packed firmware (qemu_stream.h): a skippable frame of
 * Zstandard's (RFC 8878, 3.1.2) holds the packed list.  A remusd that does not know the frame
 * unpacks the firmware as ever, and hands the frame on.  With UEFI the frame is all there is.
 *
 * Pure; takes any bytes (S8).
 */
#ifndef REMUS_QEMU_ROMS_H
#define REMUS_QEMU_ROMS_H

#include "named_list.h"

#define QEMU_ROMS_MAX ((size_t)6 << 20)

/* Replaces the ROMs in a packed firmware, which is from malloc() or NULL.  0, or -ENOMEM and
 * nothing has changed. */
int qemu_roms_put(uint8_t **packed, size_t *packed_bytes, const struct named_list *roms);

/* Appends those of a state with its tail to `out`.  0, also if it has none; -EBADMSG: they are
 * damaged, or do not fit. */
int qemu_roms_get(const void *state, size_t bytes, struct named_list *out);

#endif
