/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_retain.h - the writes that a store of shared disks holds, across a restart of remusd.
 *
 * Shared disks have no journal, so these writes are in the store's memory only.  They belong to a
 * preserved checkpoint or guest, which cannot run without them (S10).  The file, little-endian:
 *
 *	magic 8 | epoch 8 | settled 8 | (bytes 4 | a payload of records.h)... | 0 4 | digest 8
 *
 * Epoch 0 marks a guest's writes.  The next store holds all of them as not yet acknowledged: the
 * other node may have taken over meanwhile, and then none may reach the disks (S9).
 */
#ifndef REMUS_STORE_RETAIN_H
#define REMUS_STORE_RETAIN_H

#include "store.h"

/*
 * Writes to `fd` what the disks lack of a backup's `epoch`, or with 0 of the paused guest.  It
 * touches no disk, and changes nothing.  Returns 1; 0 with nothing written if the backup could
 * not take over from that epoch anyway; -EINVAL if the disks are not shared, or the role is the
 * other one; or -errno.
 */
int store_retain(struct store *s, uint64_t epoch, int fd);

/* Of store_open(): loads config.retained.  0 or -errno; -EBADMSG: damaged, or of another epoch. */
int store_retained_load(struct store *s);

#endif
