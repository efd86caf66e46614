/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * machine_id.h - may a guest of one node go on at the other?  64 bits of each
 * side, compared before a byte of the guest is sent.  Pure.
 *
 *   63..40  version of the emulator: major, minor, micro, 8 bits each
 *   39      the guest's machine type is an i440FX, not a q35
 *   38..24  version of that type: major, minor; 0: none is pinned, as at a
 *           backup, which takes what its primary has
 *   23..0   digest of all that both must have alike, whatever the versions
 *
 * The digest is to catch mistakes in a definition: nobody gains by a collision.
 */
#ifndef REMUS_MACHINE_ID_H
#define REMUS_MACHINE_ID_H

#include <stddef.h>
#include <stdint.h>

#define MACHINE_VERSION(major, minor, micro)                              \
	((uint32_t)((major) & 255) << 16 | (uint32_t)((minor) & 255) << 8 | \
	 (uint32_t)((micro) & 255))

/* In the version of a machine type. */
#define MACHINE_I440FX ((uint32_t)1 << 23)

/* `emulator`: MACHINE_VERSION(); `type`: the same without its micro, perhaps
 * with MACHINE_I440FX, or 0.  Never 0. */
uint64_t machine_id_make(uint32_t emulator, uint32_t type, uint64_t digest);

/* `id` with the digest of `other`. */
uint64_t machine_id_with_digest(uint64_t id, uint64_t other);

/* 0, or -EXDEV with a line that names both versions and what to do. */
int machine_id_judge(uint64_t primary, const char *primary_node,
		     uint64_t backup, const char *backup_node, char *err,
		     size_t err_bytes);

#endif
