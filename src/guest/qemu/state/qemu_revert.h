/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_revert.h - throw-away disks: `revert=SNAPSHOT` of remus.conf(5).
 *
 * qemu-img applies the snapshot through the store's export, before the QEMU of a cold boot opens
 * it.  To the store these are writes like the guest's, so the backup gets them too.
 */
#ifndef REMUS_QEMU_REVERT_H
#define REMUS_QEMU_REVERT_H

#include <stddef.h>

#include "vm_config.h"

/* Blocks, and the store may need remusd meanwhile: call it in a child.  0, or -errno with a
 * line. */
int qemu_revert_disks(const struct vm_config *c, char *err, size_t err_bytes);

#endif
