/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_members.h - a disk joins or leaves a store that runs.
 *
 * Every disk keeps its number, which is its place in the journal, in the guard's record and on the
 * link.  A number without a disk is a gap: a disk of no bytes, with an empty file behind its
 * descriptor, so that a thread that still uses the number does no harm.  The other disks keep their
 * dirty bitmaps and the pair's ids.  Previous replicas are forgotten.
 *
 * Each node does this by itself.  The guest must not have the disk unless both do.
 *
 * Results are 0, or -errno with a line.
 */
#ifndef REMUS_STORE_MEMBERS_H
#define REMUS_STORE_MEMBERS_H

#include "store.h"

/* The new disk (store_new.h) becomes the export "diskN". */
int store_join(struct store *s, unsigned int disk, char *err, size_t err_bytes);
/* Waits until the disk has what was held for it, and closes it. */
int store_drop(struct store *s, unsigned int disk, char *err, size_t err_bytes);

#endif
