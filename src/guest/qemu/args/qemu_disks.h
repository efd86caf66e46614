/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_disks.h - a guest's disks as words for QEMU.  Pure.
 *
 * What the guest can write to, QEMU has from the store: run_dir/NAME.nbd, exports disk0,
 * disk1, ...  That socket must accept when QEMU starts.  What the guest can only read,
 * QEMU opens itself.  A trial has the same devices with nothing behind them, and so has a
 * stand-in (qemu_images.h).
 *
 * A device does not depend on what is on its disk, which a standby's is not yet: QEMU would
 * guess a geometry from it.
 */
#ifndef REMUS_QEMU_DISKS_H
#define REMUS_QEMU_DISKS_H

#include <stddef.h>

#include <jansson.h>

#include "qemu_cmdline.h"
#include "qemu_words.h"

void qemu_disks_words(struct qemu_words *w, const struct qemu_start *s);
/* Of one virtio disk. */
void qemu_disk_words(struct qemu_words *w, const struct qemu_start *s, unsigned int i);

/* The number in QEMU's names of c->disk[i]: device "diskN", nodes "driveN" and "imageN".  It stays
 * when removable disks come and go. */
unsigned int qemu_disk_id(const struct vm_config *c, unsigned int i);

/* The arguments of blockdev-add for an export of the store.  Takes `node`, its name. */
json_t *qemu_disk_export(const struct vm_config *c, int number, json_t *node);

/* What both nodes must have in common of a disk, as text: not its path. */
void qemu_disk_in_common(const struct vm_disk *d, char *out, size_t bytes);

/* Its bus has a TRIM or an UNMAP of many ranges, which a pause must not interrupt (drain.h). */
bool qemu_disk_trims_in_steps(const struct vm_disk *d);

#endif
