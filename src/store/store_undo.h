/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_undo.h - the store's older disks while a resync overwrites them (undo.h).
 *
 * A resync that was cut can go on where it was, so the older disks do not come back until somebody
 * needs them.  Meanwhile they stand in: store_summary() describes them, and not the torn ones.
 *
 * Only the guest's own disks stand in.  Others, which an order or an equal digest has let the resync
 * overwrite, come back only when they are named as the source.
 *
 * With shared disks these functions do nothing.  0 or -errno.
 */
#ifndef REMUS_STORE_UNDO_H
#define REMUS_STORE_UNDO_H

#include "undo.h"

struct store;

/* After the pair and the guard were checked. */
[[nodiscard]] int store_undo_open(struct store *s, const struct store_file *file, uint64_t bytes);

/* From any thread, with any locks but `wake`.  Replaces the summary of torn disks if older ones
 * stand in. */
void store_undo_stand_in(struct store *s, struct disk_summary *summary);

/* ---- `disks` is held ---- */

/* Before the pair notes the copy with this id.  `ours`: from store_summary(). */
[[nodiscard]] int store_undo_begin(struct store *s, const struct disk_summary *ours, uint64_t id);
/* The disks are whole, or something else is about to overwrite them. */
[[nodiscard]] int store_undo_end(struct store *s);

/* ---- `accepting` is held, and no other lock.  They end the link, and may take long ---- */

/* The disks that stand in come back.  0 also if there are none. */
[[nodiscard]] int store_undo_restore(struct store *s);
/* For `source`: the content of other older disks comes back.  1: it has, and the disks count as torn
 * until they are accepted; 0: there are none. */
[[nodiscard]] int store_undo_restore_foreign(struct store *s);

#endif
