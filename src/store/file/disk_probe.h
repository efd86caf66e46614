/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_probe.h - a write to a shared disk that the other node can look for, and that no guest
 * ever sees.
 *
 * A probe replaces a sector in the disk's first mebibyte whose 512 bytes are all equal.  It is
 * written as one sector, and says itself what it replaced.  So it needs no other record: after
 * a failure of either node, or of both, every store reads the original, and the next one that
 * runs the guest restores it.  Little-endian:
 *
 *	magic 16 | offset of the sector 8 | random 16 | the replaced byte 1 | zeroes |
 *	XXH3-64 of all before 8
 *
 * The disk is open with O_DIRECT.  The caller keeps all other writers out during a function
 * that writes.  Results are 0 or -errno.
 */
#ifndef REMUS_DISK_PROBE_H
#define REMUS_DISK_PROBE_H

#include "disk_file.h"

#define DISK_PROBE_AREA (UINT64_C(1) << 20)

/* Puts the originals in the place of all probes in whole sectors that were read from `at`.
 * True: there was one. */
bool disk_probe_hide(uint64_t at, uint8_t *buf, size_t bytes);

/* Writes one into the first suitable sector at or after *at, and sets *at and its digest.
 * -ENODATA: there is no such sector. */
int disk_probe_place(struct disk_file *f, uint64_t *at, uint64_t *digest);
/* Of a sector as the disk has it.  -ERANGE: no probe can be there. */
int disk_probe_digest(struct disk_file *f, uint64_t at, uint64_t *digest);
/* Restores all sectors that have a probe, durably. */
int disk_probe_remove(struct disk_file *f);

/* For a file without such a sector: writes the first block again as it is; and the time of the
 * last change, which a network file system gets from its server. */
int disk_probe_touch(struct disk_file *f);
int disk_probe_ctime(const struct disk_file *f, uint64_t *ns);

#endif
