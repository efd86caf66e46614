/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verify.h - online verification of the disks against the other node's (remus-safety(7), S11).
 *
 *	primary:  ASK ─▶ read and digest ─▶ compare ─▶ what differs: with the next epochs ─▶ ASK
 *	backup:       └▶ read and digest ─▶ DIGESTS
 *
 * Threads of its own do the reading, so no epoch waits for it.  A repair travels as writes of an
 * epoch to the backup alone, and counts when a new comparison has confirmed it.
 * The primary mends its own disk from the backup.  Either happens only to a unit that its node cannot
 * read, or that has lost its hash (hashes.h).
 * verify_batch.h compares; verify_state.h remembers, and says what may be overwritten.
 *
 * Shared disks have no verifier: every function here is allowed, and verifies nothing.
 */
#ifndef REMUS_VERIFY_H
#define REMUS_VERIFY_H

#include "runs.h"
#include "store_link.h"
#include "verify_status.h"

/* ---- life ---- */
/* The disks are open, and the process is not confined yet.  0 or -errno with a line. */
int verify_open(struct store *s, char *err, size_t err_bytes);
int verify_start(struct store *s); /* the threads; 0 or -errno */
/* No link runs.  Both are allowed without verify_open(). */
void verify_stop(struct store *s);
void verify_close(struct store *s); /* after verify_stop() */

/* ---- from any thread that holds none of the store's locks ---- */
/* A pass from the start, unless a requested one is under way.  0, or -errno with a line. */
int verify_request(struct store *s, char *err, size_t err_bytes);
/* The unit at this byte has lost its hash, and the other node is no help. */
void verify_note_damage(struct store *s, unsigned int disk, uint64_t at);
void verify_status(struct store *s, struct verify_status *out);
/* Makes durable now what `unguarded` says; else that takes up to a second.  0 or -errno. */
int verify_note_unguarded(struct store *s);
/* An administrator has named these disks as the source: the next pass repairs from them.  0 or
 * -errno. */
int verify_note_named(struct store *s);
/* The backup has other data than the guest has read.  Durable; 0 or -errno. */
[[nodiscard]] int verify_note_difference(struct store *s, struct place_range r);
/* Reads the disk itself, and takes from the backup what has lost its hash.  0 or -errno of the disk. */
[[nodiscard]] int verify_read_for_guest(struct store *s, unsigned int disk, uint64_t offset,
					void *buf, size_t bytes);
/* Advances *at to `end`.  -EBADMSG: the unit at *at has lost its hash; or the disk's error. */
[[nodiscard]] int verify_find_damage(struct store *s, unsigned int disk, uint64_t *at,
				     uint64_t end);
/* The primary cannot read these bytes of its disk.  True: `buf` has the backup's. */
[[nodiscard]] bool verify_read_backup(struct store *s, unsigned int disk, uint64_t offset,
				      void *buf, size_t bytes);
/* ---- from any thread, with any locks ---- */
/* The two nodes differ in this range.  It is saved within a second. */
void verify_dispute(struct store *s, struct place_range r);
/* A read of this range has failed. */
void verify_note_unread(struct store *s, struct place_range r);
/* Whether a resync must leave this range of the backup's disks alone. */
[[nodiscard]] bool verify_is_disputed(struct store *s, struct place_range r);
/* A bit for each disk that is blank on the backup, and gets a full resync: nothing is to lose. */
void verify_note_blank(struct store *s, uint32_t disks);
/* Another disk has this number; `direct` reads it with O_DIRECT, or is -1. */
void verify_reopen(struct store *s, unsigned int disk, int direct);
/* Sets the size that the store serves of a disk; shared disks too. */
void verify_resize(struct store *s, unsigned int disk, uint64_t bytes);
/* Has a pass that began after the latest increment of `unguarded` completed, also before a
 * restart, and is no difference known?  True too if there never was an increment. */
bool verify_is_current(struct store *s);

/* ---- from a link's thread ---- */
/* The backup, before anything else: the primary plans its resync by this.  As link_put(). */
[[nodiscard]] int verify_tell_places(struct link *l);
/* A frame for which verify_msg_type() is not 0.  0 or -EBADMSG. */
int verify_hear(struct link *l, const struct store_frame *f);
/* The primary, before the writes of an epoch: fn gets the repairs that are ready.  `copied_all`:
 * this link began with a full resync.  0, or what fn returned. */
int verify_epoch_begins(struct link *l, uint64_t epoch, bool copied_all, run_fn *fn, void *ctx);
/* The primary, before each write of the guest's that it sends. */
void verify_sending(struct store *s, const struct run *r);

#endif
