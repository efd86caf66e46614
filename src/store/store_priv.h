/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_priv.h - what the files of a store share.
 *
 *	store.c		the guest's requests
 *	store_bell.c	remusd's limits for them
 *	store_writer.c	the threads that write epochs
 *	store_epochs.c	what remusd asks for
 *	store_open.c	its files
 *	store_guard.c	whether another program changes them; store_source.c: accepting that
 *	store_undo.c	the older disks during a resync
 *	store_erase.c	guest data that are no longer needed
 *	store_snapshot.c an image of a disk
 *	store_link.c	a link's socket; _send.c, _stream.c and _copy.c the primary's, _take.c the backup's
 *	store_formers.c	former copies, from the primary to the backup
 *	store_resize.c	a disk grows; store_peer.c has the backup take part
 *	store_sizes.c	how much of a larger volume is the guest's
 *	store_new.c	a disk that is to be attached; store_members.c: it joins, or one leaves
 *
 * Each lock is in a struct with what it guards, and is called by that struct's name.  They are
 * taken in the order of those structs: erasing, changing, links, accepting, disks, loan, epochs, marks, wake.
 * An _Atomic member is also used without its lock.
 */
#ifndef REMUS_STORE_PRIV_H
#define REMUS_STORE_PRIV_H

#include <errno.h>
#include <pthread.h>

#include "backing.h"
#include "disk_direct.h"
#include "disk_file.h"
#include "disk_identity.h"
#include "pair.h"
#include "snapshot.h"
#include "store.h"
#include "store_guard.h"
#include "store_limits.h"
#include "store_new.h"
#include "store_page.h"
#include "store_sizes.h"
#include "thread.h"
#include "todo.h"

/* Regions keep their size while the store runs: 32 MiB of a dirty bitmap, 16 TiB at least. */
#define STORE_REGIONS_MAX (UINT64_C(1) << 28)
#define STORE_NEWEST UINT64_MAX /* the open epoch's writes too */

struct link;
struct store_new;
struct store_peer;
struct undo;
struct verifier;

/* What a snapshot reads from. */
struct checked_disk {
	struct store *store;
	unsigned int disk;
	_Atomic uint64_t damaged_at; /* UINT64_MAX: nowhere */
};

struct store {
	struct store_config config;
	struct disk_file disk[HELD_DISKS_MAX], map[HELD_DISKS_MAX], journal, spill,
		pair_file, formers_file, undo_file, hashes_file;
	uint64_t region_bytes;
	_Atomic bool lacks_undo; /* enum disk_risk */
	struct snapshot snapshot[HELD_DISKS_MAX]; /* in front of the disks */
	struct checked_disk checked[HELD_DISKS_MAX];
	struct disk_identity identity[HELD_DISKS_MAX];
	struct guard *guard; /* in front of the snapshots; NULL: the disks are shared */
	struct store_watch watch;
	struct verifier *verifier; /* NULL: the disks are shared */
	struct store_peer *peer;
	struct worker writer; /* the thread that writes epochs */
	struct worker journaller;
	int news;	      /* an eventfd for the link */

	struct store_limits limits;
	struct store_sizes sizes;

	/* Under no lock: */
	_Atomic uint64_t peer_changed_ms; /* of the last summary that a link brought */
	/* Counts the times that a disk may have been changed unseen: verification is due. */
	_Atomic uint64_t unguarded;
	_Atomic bool touched; /* another program had a disk open for writing, while in use */
	_Atomic bool new_cancelled;
	/* As wake.failed, of what goes through: the newest write's error; 0: it had none. */
	_Atomic int refused[HELD_DISKS_MAX];
	_Atomic int unread; /* the newest read's that failed, at this time */
	_Atomic uint64_t unread_ms;
	_Atomic uint64_t reads;	  /* store_reads() */
	_Atomic uint64_t differs; /* as store_status() found it last */
	struct store_page *_Atomic page; /* NULL: nobody shares one */

	struct {
		_Atomic int bell; /* -1: none */
		_Atomic uint64_t overdue_ns; /* when the next read may pass without credit */
	} reading;

	/* One step of store_erase.c at a time. */
	struct {
		pthread_mutex_t lock;
		struct worker worker;
		int undo_fd; /* its syncs take no error away from the log's (fsync(2)) */
	} erasing;

	/* One change of the disks or their sizes at a time. */
	struct {
		pthread_mutex_t lock;
		struct store_new *new; /* NULL: none */
		char joined_path[HELD_DISKS_MAX][NEW_PATH_BYTES];
	} changing;

	/* One link at a time. */
	struct {
		pthread_mutex_t lock;
		_Atomic bool shared_proven; /* by the newest link: store_shared.h */
	} links;

	/* A change of the disks' condition. */
	struct {
		pthread_mutex_t lock;
		/* They were not found as the last store left them: neither the journal nor
		 * anything else is written to them until they are accepted, or a copy is allowed
		 * to overwrite them. */
		_Atomic bool foreign;
		bool journal_waits;   /* then: it is not empty */
		_Atomic bool suspect; /* another program wrote: nothing is repaired from here */
	} accepting;

	/* The journal and what is written from it, and the pair's note: for the thread that writes,
	 * links, and changes of mode. */
	struct {
		pthread_mutex_t lock;
		struct backing *backing;
		bool half; /* an epoch was written to the disks in part */
		struct pair pair;
		struct undo *undo; /* NULL: the disks are shared */
		uint64_t undo_erased; /* bytes of its file, since the last write */
		uint64_t paired; /* `first`, once the maps were cleared for it */
		uint64_t copied; /* a backup's first epoch, while its maps have the copy's marks */
		uint64_t confirmed, confirmed_ms, tidied_ms;
		uint64_t wrote_ms; /* the last epoch, to the disks */
		bool heard_waits;  /* to be stored; the writer's own */
		unsigned int batch_left_ms; /* the writer's own too */
		uint64_t ahead_bytes; /* AHEAD_MS at the disks' last speed */
	} disks;

	/* The journal, while the writer holds `disks` and lends it to the journaller. */
	struct {
		pthread_mutex_t lock;
		_Atomic int64_t bytes; /* that it may still take */
	} loan;

	/* Held writes, epochs and the mode: for reading by all requests that change none. */
	struct {
		pthread_rwlock_t lock;
		struct held *held;
		enum store_mode mode;
		struct store_status at; /* its epochs */
		/* The first epoch since which all writes are held for the same backup; 0: none. */
		uint64_t first;
		/* The next epoch's number may be any, and once it is sealed: which one it was,
		 * until the journal has it. */
		bool anew;
		uint64_t restart;
		_Atomic bool whole; /* pair.whole */
		_Atomic bool exact; /* the disks are at.settled, and nothing went through since */
		uint64_t heard;	    /* what the other node has durably on its disks */
		struct link *link;  /* NULL: what a former one does is void */
		enum store_link_state link_state;
		uint64_t newest_link; /* counted */
		uint64_t offer_at;    /* the link waits for this held_position(); 0: for none */
		/* A copy's, while writes still belong to it: until its first epoch is sealed. */
		struct todo *todo[HELD_DISKS_MAX];
		bool copying;
	} epochs;

	/* Also the maps in `backing`, while writes go through; else `disks` has them. */
	struct {
		pthread_mutex_t lock;
		_Atomic bool departed; /* the lineage has advanced for the writes that go through */
	} marks;

	/* What requests wait for. */
	struct {
		pthread_mutex_t lock;
		pthread_cond_t room, done;
		uint64_t rooms;	 /* how often there was room again */
		uint64_t events; /* how often store_await() had to look again */
		unsigned int waiting;
		_Atomic int settle_waiters;
		int failed; /* the error of the thread that writes */
		bool has_older; /* store_undo_stand_in() */
		struct disk_summary older;
	} wake;
};

/* ---- store.c, store_writer.c ---- */
bool store_may_be_paused(struct store *s);
void store_tell_pace(struct store *s); /* after an epoch has advanced; `epochs` */
void store_wake(struct store *s);
/* Before and after a wait for the disks: no epoch waits for its batch meanwhile. */
void store_want_settled(struct store *s, bool wants);
void store_room_again(struct store *s);
/* `disks` is held; the epoch is sealed, and the next one for the journal. */
int store_journal(struct store *s, const struct held_epoch *e);
/* After a failed sync of the journal.  `disks` is held; `locked`: so is `epochs`. */
int store_mend_journal(struct store *s, bool locked);
void store_drop_settled(struct store *s); /* `epochs` for writing */
int store_settle(struct store *s, uint64_t until); /* backing_settle(); `disks` */
/* Until more than this epoch is on the disks; as store_await(). */
int store_await_settled(struct store *s, uint64_t epoch);
/* As of the end of an epoch, or STORE_NEWEST. */
int store_read_at(struct store *s, uint64_t epoch, unsigned int disk, uint64_t offset,
		  void *buf, uint64_t bytes);

/* ---- store_members.c ---- */
int store_gap(struct store *s, unsigned int disk); /* gives a number without a disk its empty file */

/* ---- store_open.c ---- */
struct backing_disk store_backing_disk(struct store *s, unsigned int disk, uint64_t bytes);
struct formers_config store_formers_config(struct store *s);
/* formers_reset(), with room in the file.  `disks` is held, and `epochs` for writing. */
int store_formers_reset(struct store *s, const struct formers_config *c);
uint64_t store_files_key(const struct store *s); /* pair.disks */
int store_recover(struct store *s); /* what the journal has: to the disks, or marked */

/* ---- store_source.c ---- */
/* At the start, before the journal is applied: completes the progress, and checks it against the
 * disks. */
int store_check_progress(struct store *s);
/* About every half minute, by one thread: a guest without a backup gets newer landmarks. */
[[nodiscard]] int store_renew_landmarks(struct store *s);
/* `accepting`, `disks`, and `epochs` for writing. */
void store_lock_all(struct store *s);
void store_unlock_all(struct store *s);
/* Torn disks are whole again without an epoch, and a guest may boot from them.  `disks` is held, and
 * `epochs` for writing. */
[[nodiscard]] int store_mark_whole(struct store *s);
/* Before the guest writes without a backup.  `marks` is held, or `epochs` for writing. */
int store_depart(struct store *s);
/* The disks are not what the guest, its epochs and the maps assume. */
bool store_is_tainted(struct store *s);
/* No map says any more how any other node's disks differ.  `disks` is held. */
int store_forget_pairs(struct store *s);

/* ---- store_epochs.c ---- */
/* What the link does from here on is void, and it ends soon.  `epochs` for writing. */
void store_end_link(struct store *s);
void store_end_pace(struct store *s); /* no request waits for a backup any more */
/* Shared disks, a backup: what the primary has on them is not needed for a takeover at
 * `until`.  `epochs` for writing. */
void store_follow(struct store *s, uint64_t until);
/* Before a guest runs here: the pause of a handover has left it open.  `epochs` for writing. */
static inline void store_close_valve(struct store *s)
{
	held_valve(s->epochs.held, false);
	store_limits_valve(&s->limits, false);
	if (s->page != NULL)
		s->page->paused = false;
}

/* A node without a guest: the disks become this epoch, newer ones are forgotten, and the
 * journal is empty.  `disks`, and `epochs` for writing.  -ENOENT: they cannot. */
int store_go_back(struct store *s, uint64_t epoch);

static inline struct store_file store_disk(struct store *s, unsigned int disk)
{
	return (struct store_file){ s->config.shared ? &disk_direct_ops : &disk_file_ops,
				    &s->disk[disk] };
}

static inline struct hashes *store_hashes(const struct store *s)
{
	return backing_hashes(s->disks.backing);
}

/* How long a node may keep to itself what is on its disks, and leave unstored what it has heard.  A
 * rollback by less, before both nodes fail, goes unnoticed. */
static inline unsigned int store_progress_ms(const struct store *s)
{
	return s->config.tell_ms / 4;
}

/* It has a gap and no disk: a VM's first disk is being attached, or its last one was detached. */
static inline bool store_is_empty(const struct store *s)
{
	return s->config.disks == 1 && s->disk[0].bytes == 0;
}

/* The disks are this epoch, and nothing is held.  `epochs` is held for writing. */
static inline void store_is_at(struct store *s, uint64_t epoch)
{
	struct store_status *at = &s->epochs.at;

	at->epoch = at->committed = at->journalled = at->settled = epoch;
}

#endif
