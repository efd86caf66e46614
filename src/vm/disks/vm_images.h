/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_images.h - are the backup's CDs and read-only disks those of the guest (S11)?
 *
 * They are not replicated, and a checkpoint only says whether each is there.  So a thread on each
 * node digests the configured images, and the digests travel in the frame CONFIG (peer_config.h):
 *
 *	image ID DIGEST		ID: qemu_disk_id(); DIGEST: in hex, "pending" or "unreadable"
 *
 * The primary compares those that the guest has, and sets FITNESS_IMAGES.
 */
#ifndef REMUS_VM_IMAGES_H
#define REMUS_VM_IMAGES_H

#include <stddef.h>

struct vm;

/* Once a second, and when a guest or standby has started or its devices have changed. */
void vm_images_check(struct vm *vm);
/* When the peer's digests have changed. */
void vm_images_judge(struct vm *vm);
/* After a reload: the images that the guest lacks are pending until they are checked again. */
void vm_images_reloaded(struct vm *vm);
/* On the primary: does a connected backup have disk[index] too?  0, also without a backup or for a
 * writable disk; or with a line -EAGAIN: that is not known yet; -EXDEV: no; -ENOMEDIUM: no,
 * and this node cannot reach that CD's file either. */
int vm_images_compare(const struct vm *vm, unsigned int index, char *err, size_t err_bytes);
void vm_images_free(struct vm *vm);

#endif
