/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_faults.h - errors of a store's files, and who learns of them: the guest, a resync, and
 * the status.  writeback.h has the latch.
 *
 * Every write that may have been lost is in a dirty bitmap, or in the journal.  Its bit is
 * cleared only after link_flush(), so a link ends at a failure and the next one sends the
 * region again, as the disk has it.
 */
#ifndef REMUS_STORE_FAULTS_H
#define REMUS_STORE_FAULTS_H

#include "store_link.h"

#define STORE_FAULT_TEXT_BYTES 200

/* The failed syncs of all disks, counted; store_sync_error() is the error if the count has
 * changed since then, or 0. */
uint64_t store_sync_failures(const struct store *s);
int store_sync_error(const struct store *s, uint64_t failures);

/* The answer to the guest's flush of one disk, after any sync that is due.  `paused`: the flush
 * may be QEMU's own, whose error the guest never sees; the loss then stays latched. */
int store_fault_for_flush(struct store *s, unsigned int disk, enum store_mode mode, bool paused);

/* Syncs all disks.  Fails the link if any write-back has failed since the link began, or if
 * the guest has not been told of a loss: the other node could not tell it after a takeover. */
int link_flush(struct link *l);

/* -errno of a disk that fails, or has failed within the last minute; 0: none. */
int store_fault(const struct store *s, enum store_mode mode);
/* The error in words, with the file that had it last, and the next step if there is one. */
const char *store_fault_text(const struct store *s, int rc, char text[STORE_FAULT_TEXT_BYTES]);

/* The guest's writes go through from now on; or no guest runs here any more. */
void store_faults_through(struct store *s);
void store_faults_backup(struct store *s);

#endif
