/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store.h - the disks of one guest on one node, for many threads at once: held writes
 * (held.h) in front of the disks and their journal (backing.h).
 *
 *	through ──hold(), seal() of a first epoch──▶ held ──through()──▶ through
 *	   └──── a link takes epochs ──▶ backup ──takeover()──▶ held; through()
 *
 * Through: writes go to the disks, a flush waits for them; the guest runs alone.
 * Held: writes stay here until their epoch was sealed and committed; a flush is answered
 * at once, for what it promises leaves with the epoch.
 * Backup: no guest runs here, and its writes are refused; the same epochs come by the
 * link (store_link.h), and go the same way.
 *
 * A thread of its own journals an epoch as soon as it is sealed, and writes it to the
 * disks as soon as it is committed.
 */
#ifndef REMUS_STORE_H
#define REMUS_STORE_H

#include "held.h"
#include "lineage.h"

#define STORE_NAME_MAX 32

struct store_disk {
	char name[STORE_NAME_MAX + 1]; /* letters, digits, - and _ */
	const char *path; /* NULL: a gap, store_members.h */
};

struct store_config {
	unsigned int disks;
	struct store_disk disk[HELD_DISKS_MAX];
	const char *state; /* a directory: journal, maps, spill file */
	uint64_t memory_bytes, spill_bytes; /* chunks.h */
	unsigned int formers; /* so many former copies are remembered: formers.h */
	/* The other node went on without this one, whose disks are to be copied anew:
	 * what the journal has is marked as different instead of written. */
	bool stale;
	/* An epoch counts as taken when it would outlive this process: a flush of the
	 * guest's need not outlive a loss of power. */
	bool lazy;
	/* Memory of this epoch waits here for a takeover: newer epochs in the journal are
	 * marked instead of written.  0: none does, write all. */
	uint64_t epoch;
	/* The other node has these very disks too: see shared in backing.h.  What the guest
	 * wrote is on them when the backup has acknowledged it; until then the backup holds it
	 * as well, in memory, for a takeover. */
	bool shared;
	const char *retained; /* a file that store_retain() has written; NULL: none */
	bool exposed; /* `state` is not encrypted and a disk is, so no link may fill its files */
	bool create; /* a disk's file that is missing is created, blank */
	/* The caller has seen that only a paused QEMU has the files open for writing.  The image
	 * locks still keep that from resuming. */
	bool paused_writer;
	/* How long the nodes may wait before they tell each other what is on their disks,
	 * so that the maps shrink.  0: it is told with each epoch. */
	unsigned int tell_ms;
	/* verify.h: seconds between two passes, 0: no schedule; bytes a second, 0: no bound. */
	uint64_t verify_every_s, verify_rate;
	/* From any thread: a line for the log. */
	void (*say)(const char *text);
};

struct store;

enum store_mode { STORE_THROUGH, STORE_HELD, STORE_BACKUP };

/* Opens everything, writes what the journal has to the disks, and starts no thread.
 * The store begins `through`, or as a backup where the disks are in the middle of a copy, or
 * shared.
 * 0 or -errno, and why in err. */
int store_open(struct store **out, const struct store_config *c, char *err,
	       size_t err_bytes);
int store_start(struct store *s); /* once, after all forks */
/* No request is under way.  What is held and not committed is gone. */
void store_close(struct store *s);

uint64_t store_disk_bytes(const struct store *s, unsigned int disk);
/* Any number.  False: a gap, or beyond the last disk. */
bool store_has_disk(const struct store *s, unsigned int disk);
const struct store_disk *store_disk_named(const struct store *s, unsigned int disk);

/* The guest's requests, within the disk, in multiples of anything.  0 or -errno.  A
 * held write waits while there is no room (chunks.h), and for the window (write_window.h). */
int store_read(struct store *s, unsigned int disk, uint64_t offset, void *buf,
	       uint64_t bytes);
uint64_t store_reads(const struct store *s); /* how many have succeeded; takes no lock */
int store_write(struct store *s, unsigned int disk, uint64_t offset, const void *buf,
		uint64_t bytes);
int store_zero(struct store *s, unsigned int disk, uint64_t offset, uint64_t bytes,
	       bool trim);
/* Fails if writes to this disk that went through were lost: store_faults.h. */
int store_flush_disk(struct store *s, unsigned int disk);
/* A bit for each disk whose loss the guest has yet to learn of.  A preserved guest takes them along to
 * the next store. */
uint64_t store_unreported(const struct store *s);
void store_inherit_unreported(struct store *s, uint64_t disks);

/* From now on this file is the struct store_page.  Once for a store.  0 or -errno. */
int store_share_page(struct store *s, int fd);

/* What remusd asks for, from any thread.  0 or -errno. */
int store_hold(struct store *s); /* -EBUSY: no guest runs here */
/* Commits all there is, and lets the guest wait until it is on the disks.  -EUCLEAN: the
 * disks are in the middle of a copy from the other node; -ESTALE: they are not the ones that the
 * last store left. */
int store_through(struct store *s);
/* held.h; the number has to be above store_status.epoch, but for the first one after
 * `through`.  -EBUSY: writes go through, and no link waits for a first epoch. */
int store_seal(struct store *s, uint64_t epoch, struct held_epoch *out);
int store_commit(struct store *s, uint64_t epoch);
/* The guest that ran here has ended, and may go on elsewhere.  Of shared disks committed
 * epochs are forgotten as well: the backup has them. */
int store_discard(struct store *s);
void store_valve(struct store *s, bool open);
/* Until this epoch is in the journal, or, of shared disks, on them.  -ENOENT: there is none,
 * or it was taken back; -errno of the journal or a disk, which is tried again all the same. */
int store_await(struct store *s, uint64_t epoch);
/* The same, but a disk that fails is waited for, as one that hangs is: the other node may take
 * the guest meanwhile.  Shared disks fail there too, and are not. */
int store_outwait(struct store *s, uint64_t epoch);
/* The backup's guest goes on here: the disks become this epoch, newer ones are forgotten,
 * writes are held.  A guest that ran here, and through, goes on from the disks as they are,
 * whatever number its epoch has.  -EBUSY: a guest runs here; -ENOENT: the disks cannot be this
 * epoch; -EUCLEAN as above. */
int store_takeover(struct store *s, uint64_t epoch);

/* For store_lend.h. */
struct store_image {
	const char *disk; /* its name */
	int fd;
};

/* The nodes are known to differ, and nobody has said which is right. */
[[nodiscard]] bool store_is_disputed(struct store *s);
/* A unit has lost its hash, and awaits its repair. */
[[nodiscard]] bool store_knows_damage(struct store *s);
/* Reads a disk from *at to `end`, and advances *at.  -EBADMSG: the unit at *at has lost its hash,
 * which is on record for a repair, or for an order; or the disk's error. */
[[nodiscard]] int store_check_hashes(struct store *s, unsigned int disk, uint64_t *at, uint64_t end);

/* ---- which disks these are (guard.h); shared disks are not checked ---- */

/* False: the disks are shared. */
bool store_summary(struct store *s, struct disk_summary *out);
bool store_outdated(struct store *s); /* guard_outdated() */
unsigned int store_disks(const struct store *s);
uint32_t store_disk_key(const struct store *s, unsigned int disk); /* path_watch.h */
/* Checks now whether another program has written to the disks. */
int store_check(struct store *s);
/* The guest has ended, and nobody has seen what it wrote last: as store_through(), but the disks
 * do not depart from the backup's by that. */
int store_finish(struct store *s);
/* Nothing is written any more until the next store_open(): records the disks as they are. */
int store_rest(const struct store *s);
/* Writes back what the disks have got so far.  Whoever needs a failure learns of it too. */
int store_sync(struct store *s);
/* If a resync was cut, and the older disks stand in (store_undo.h), they come back now.  It may take
 * as long as that resync has.  store_accept() and store_name_source() begin with this. */
[[nodiscard]] int store_bring_back(struct store *s);
/* The guest is about to boot from disks that are new, or that were found changed at the start.
 * `peers_content`: the backup's new disks that are not blank, if known; see guard_narrow_origin().
 * -ESTALE: they are in another condition; -EUCLEAN: torn. */
int store_accept(struct store *s, uint32_t peers_content);
/* An administrator names these disks as the source.  They may then overwrite any that last changed
 * before now, or at peer_changed_ms.  -EUCLEAN: torn; -EOPNOTSUPP: shared. */
int store_name_source(struct store *s, uint64_t peer_changed_ms);
/* Around a restore, each in a store of its own: the disks are torn from the first call to the
 * second, which names them all as the source.  `disks` has a bit for each that is restored;
 * -ESTALE, and nothing is done, unless the others are whole and as the guest has left them. */
int store_restore_begin(struct store *s, uint32_t disks);
int store_restore_end(struct store *s);
/* After store_restore_begin(): the disk gets an image of so many bytes. */
[[nodiscard]] int store_restore_make_room(struct store *s, unsigned int disk, uint64_t bytes);

enum store_link_state { STORE_LINK_NONE, STORE_LINK_STATE, STORE_LINK_COPYING,
			STORE_LINK_STEADY };

struct store_status {
	enum store_mode mode;
	enum chunks_state room;
	struct chunks_use use;
	unsigned int waiting; /* writes, for room */
	/* The newest epoch that was sealed, committed, is in the journal (durably where
	 * the guest flushed in it), and is on the disks. */
	uint64_t epoch, committed, journalled, settled;
	/* -errno of the journal or a disk: of epochs, tried again each second, of the newest
	 * write or flush that went through, or of a read within the last minute. */
	int failed;
	bool whole; /* no: a copy is under way, or was cut and cannot be undone */
	uint64_t differs; /* bytes that the other node may lack, about */
	enum store_link_state link;
};
void store_status(struct store *s, struct store_status *out);

#endif
