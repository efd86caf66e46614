/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_last.h - the store's part in a guest's last epoch (remus-protocol(7), "The last epoch").
 *
 * Each node gives its disks the same new id (lineage.h) once it has that epoch durably.  So disks
 * that lack the epoch are older than those that have it, whichever node fails and whenever.
 */
#ifndef REMUS_STORE_LAST_H
#define REMUS_STORE_LAST_H

#include "store.h"

/* As store_seal(), and the epoch is made durable as if the guest had flushed in it. */
int store_seal_last(struct store *s, uint64_t epoch, struct held_epoch *out);
/* The disks get this id; shared disks have none.  0 or -errno.  -EUCLEAN: they are in the middle of
 * a copy; -ESTALE: another program has changed them. */
int store_mark_last(struct store *s, uint64_t id);

#endif
