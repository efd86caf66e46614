/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backing.h - a node's disks, with their journal and their maps of changed regions:
 * the order of writes that keeps each disk at exactly one epoch (S2), and knows what
 * the other node may lack.
 *
 *	begin, add ..., end ─▶ journal ─(sync)─▶ maps ─(sync)─▶ disks ─(sync)─▶ released
 *	                                           backing_settle()
 *
 * The same on both nodes.  The backup acknowledges an epoch that end() has taken.  The
 * primary may journal it meanwhile, and lets the epoch's output go when it has both the
 * acknowledgement and its own end(): then a flush that was answered outlives the loss of
 * both hosts, whichever comes back.  It settles only what was acknowledged (S9).
 *
 * A node that runs the guest alone writes through.
 *
 * Every call but backing_progress() may block, and needs the caller's lock.
 */
#ifndef REMUS_BACKING_H
#define REMUS_BACKING_H

#include "changes.h"
#include "formers.h"
#include "hashes.h"
#include "held.h"
#include "journal.h"

struct backing_disk {
	struct store_file file, map; /* map: changes_file_bytes() */
	uint64_t bytes;
};

struct backing_config {
	unsigned int disks;
	struct backing_disk disk[HELD_DISKS_MAX];
	uint64_t region_bytes; /* of the maps; must not change */
	struct store_file journal;
	uint64_t journal_bytes;
	struct formers_config formers; /* zeroes: none are kept */
	struct store_file hashes; /* zeroes: none are kept */
	const struct writeback *writeback[HELD_DISKS_MAX]; /* for them */
	uint64_t seed; /* random */
	bool lazy; /* end() makes no epoch durable; settling does, as ever */
	/* Both nodes write to these very disks, one at a time.  Nothing is marked, and
	 * nothing is to be journalled, for what one node has kept the other one may have
	 * overwritten: instead a disk has each epoch in the order that the guest's flushes
	 * gave (RUN_BARRIER), so that it can be booted from at any time.  The journal and
	 * the maps are to be store_file_nothing. */
	bool shared;
};

struct backing;

/* After a failure the journal has epochs that the disks lack, or have in part:
 * backing_settle() makes them the newest epoch, which a guest can boot from;
 * backing_abandon() leaves them to a resync.  0, or -errno: nothing may be done with the
 * disks (journal.h: -EUCLEAN needs a resync of all). */
int backing_open(struct backing **out, const struct backing_config *c);
void backing_close(struct backing *b); /* writes nothing; NULL is allowed */
/* A disk joins, or leaves if it has no bytes.  Those below it have been set, and the journal has
 * nothing for it.  After an error nothing has changed. */
int backing_set_disk(struct backing *b, unsigned int disk, const struct backing_disk *d);
/* The journal had writes for a disk that has left; they were dropped. */
bool backing_skipped(const struct backing *b);
/* The disk, and the file of its map, have grown.  The new part may differ. */
int backing_grow(struct backing *b, unsigned int disk, uint64_t bytes);
/* As journal_grow(). */
int backing_grow_journal(struct backing *b, uint64_t bytes);
int backing_mend_journal(struct backing *b, journal_write_fn *write, void *ctx); /* journal_mend() */

/* One whole epoch, numbered above all before it (else -EINVAL).  Once end() has
 * returned 0 it may be acknowledged: the journal has it, and durably where the guest
 * flushed in it.  After an error the epoch is not there.  JOURNAL_FULL: settle, then try
 * again; the second time it is larger than the journal.  -ERANGE: not our disks. */
int backing_begin(struct backing *b, uint64_t epoch, bool flushed);
int backing_add(struct backing *b, const struct run *r);
int backing_end(struct backing *b);

#define BACKING_ALL UINT64_MAX
/* The epochs up to this one to the disks, durable.  An error leaves them in the
 * journal, to be tried again. */
int backing_settle(struct backing *b, uint64_t until);
/* The same where their writes are at hand, so that the journal need not be read: walk()
 * hands out those of all epochs that the journal has up to this one, the oldest first;
 * without data only their ranges. */
typedef int backing_walk_fn(void *from, uint64_t until, bool data, run_fn *fn, void *ctx);
int backing_settle_from(struct backing *b, uint64_t until, backing_walk_fn *walk,
			void *from);
/* Other threads sync the disks too, and may get the error of a write-back: synced() is called
 * after the sync, and returns it.  Then the epochs stay in the journal.  NULL is allowed. */
int backing_settle_checked(struct backing *b, uint64_t until, backing_walk_fn *walk,
			   int (*synced)(void *from), void *from);
/* The other node went on from an older epoch, or a newer one: what the journal has is
 * marked as different, and never written. */
int backing_abandon(struct backing *b);

/* After backing_settle(epoch): the guest goes on from there, and newer epochs, of which no
 * disk has anything yet, are gone. */
int backing_forget(struct backing *b, uint64_t epoch);

/* Alone, or in a resync: past the journal, which has to be empty (else -EBUSY: it would
 * be written over newer bytes at the next start). */
int backing_through(struct backing *b, const struct run *r);
/* Its three steps, for many writers.  The first uses the journal, and is seldom needed.  The second
 * lets nobody else in.  The third may go on beside anything but the writing of epochs, and so may
 * backing_flush(). */
[[nodiscard]] bool backing_through_is_cleared(const struct backing *b, const struct run *r);
[[nodiscard]] int backing_through_clear(struct backing *b, const struct run *r);
int backing_through_mark(struct backing *b, const struct run *r);
int backing_through_write(const struct backing *b, const struct run *r);
int backing_flush(const struct backing *b);
[[nodiscard]] int backing_read(const struct backing *b, unsigned int disk, uint64_t at, void *buf,
			       size_t bytes);

/* The other node's disks are, on stable storage, what ours were at this epoch.  Heard
 * only from backing_paired() on, until a write goes through: what else the maps say, the
 * other node lacks whatever epoch it has. */
void backing_confirmed(struct backing *b, uint64_t epoch);
/* Marks that are gone leave the maps' files, after backing_store_progress(): changes_tidy(). */
int backing_tidy(struct backing *b);
/* The disks are this epoch from now on, durably, whatever the numbers were before.  The
 * journal has to be empty (else -EBUSY). */
int backing_restart(struct backing *b, uint64_t epoch);
/* The other node's disks are this epoch too, or will be before it goes on from another:
 * what the maps say may go with backing_confirmed(epoch); at once if that is 0, for it is
 * there durably.  Here the epoch becomes durable first. */
int backing_paired(struct backing *b, uint64_t epoch);
/* A copy begins, or the guest goes on without the other node: nothing is confirmed until
 * backing_paired(), and epochs are no progress until backing_follow(). */
void backing_apart(struct backing *b);

/* ---- progress.h ---- */
struct disk_progress backing_progress(struct backing *b); /* from any thread */
/* False: version 0.4.0 has had the journal since, and the progress is all zeroes. */
bool backing_knows_progress(const struct backing *b);
/* It is stored with the next release or restart, or by backing_store_progress(). */
void backing_set_progress(struct backing *b, const struct disk_progress *p);
/* From here on the epochs that are settled are those of the progress's pair. */
void backing_follow(struct backing *b);
/* What backing_confirmed() does to the progress; no mark goes. */
void backing_heard(struct backing *b, uint64_t epoch);
bool backing_progress_is_stored(const struct backing *b);
int backing_store_progress(struct backing *b);
uint64_t backing_released(const struct backing *b); /* the epoch that the disks have */

/* ---- landmarks.h ---- */
/* Before anything is written.  1: the disks lack writes that they had; 0, or -errno. */
int backing_check_landmarks(struct backing *b);
/* The disks have been written to past this backing. */
void backing_drop_landmarks(struct backing *b);
/* False: as version 0.5.0 has left them, which writes through without a look at them. */
[[nodiscard]] bool backing_has_kept_landmarks(const struct backing *b);
/* While writes go through: the places that were written before the last renewal, and not since.
 * After backing_flush() they are read, beside the guest's writes.  The renewal takes those that are
 * still unwritten; no write is under way then, and backing_store_progress() follows. */
[[nodiscard]] struct landmarks backing_quiet_landmarks(const struct backing *b);
void backing_read_landmarks(const struct backing *b, struct landmarks *l);
void backing_renew_landmarks(struct backing *b, struct landmarks *read);

bool backing_settled(const struct backing *b); /* the journal is empty */
uint64_t backing_epoch(const struct backing *b);   /* the newest whole one */
uint64_t backing_durable(const struct backing *b); /* the newest durable one */
unsigned int backing_disks(const struct backing *b);
uint64_t backing_bytes(const struct backing *b, unsigned int disk);
/* What the other node may lack, complete when the journal is empty. */
struct changes *backing_changes(struct backing *b, unsigned int disk);
struct formers *backing_formers(struct backing *b); /* as complete as these */
struct journal *backing_journal(struct backing *b); /* to erase it */
struct hashes *backing_hashes(const struct backing *b); /* from any thread; may be NULL */

#endif
