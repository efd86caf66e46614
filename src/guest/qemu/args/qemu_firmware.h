/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_firmware.h - the firmware that a guest was booted with.
 *
 * It goes with the guest, as in QEMU's own migration.  At a reset the copy that
 * SeaBIOS runs of itself in main memory fetches what it has to begin with from
 * the ROM (qemu_prep_reset() in its src/fw/shadow.c): with another build of it in
 * there, a guest resets for ever.
 */
#ifndef REMUS_QEMU_FIRMWARE_H
#define REMUS_QEMU_FIRMWARE_H

#include <stddef.h>
#include <stdint.h>

#define QEMU_FIRMWARE_MAX ((size_t)16 << 20)

/* `-bios` of qemu_args, or QEMU's own. */
const char *qemu_firmware_name(char *const *qemu_args);

/* The file of that name, as QEMU finds it: also in the
 * directories that `BINARY -L help` tells, at most 5 s.  To be given to free();
 * NULL with a line in `err`: not found. */
char *qemu_firmware_find(const char *binary, const char *name, char *err, size_t err_bytes);

/* The file's content, whole pages, to be given to free().  0 or -errno: -EINVAL
 * for a size that QEMU would not take either. */
int qemu_firmware_read(const char *path, uint8_t **out, size_t *bytes);

/* Packed, as it goes with a guest, and back; to be given to free().  0 or -errno.
 * unpack() takes any bytes (S8): -EBADMSG; what it makes is whole pages. */
int qemu_firmware_pack(const uint8_t *data, size_t bytes, uint8_t **out,
		       size_t *out_bytes);
int qemu_firmware_unpack(const uint8_t *packed, size_t bytes, uint8_t **out,
			 size_t *out_bytes);

#endif
