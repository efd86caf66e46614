/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verify_priv.h - what the files of the verifier share.
 *
 *	verify.c		its life; the thread that schedules, saves and reports
 *	verify_link.c		the link: what arrives, what is sent, the epochs that pass by
 *	verify_worker.c		the threads that read: a batch each, on either node
 *	verify_mend.c		the primary takes a unit from the backup
 *	verify_unread.c		what this node has failed to read
 *
 * `mutex` is taken last, and nothing blocks under it.  `saving` and `claiming` come before it.
 */
#ifndef REMUS_VERIFY_PRIV_H
#define REMUS_VERIFY_PRIV_H

#include "store_priv.h"
#include "verify.h"
#include "verify_batch.h"
#include "verify_read.h"

/* One reads while the others wait for an epoch or for the peer.  Part of the protocol: a worker
 * of the backup serves the ids that leave its number when divided by this. */
#define VERIFY_WORKERS 3u
/* Of 64 KiB, with one epoch: its output waits for them. */
#define VERIFY_REPAIR_UNITS 32u
/* Between two passes for a fault that stays. */
constexpr uint64_t VERIFY_RETRY_MS = UINT64_C(3600) * 1000;

enum repair_step { REPAIR_NONE, REPAIR_READY, REPAIR_SENDING };

struct verify_worker {
	struct store *store;
	unsigned int number;
	pthread_t thread;
	bool started;
	struct verify_reader reader;
	uint8_t *frame;	     /* STORE_FRAME_MAX */
	uint64_t link;	     /* the number of the link that it works for */
	uint64_t generation; /* the primary's, when the batch was claimed; 0: backup */
	uint64_t asks;
	uint64_t mended; /* bytes of the batch, on this node */
	struct verify_ask ask;
	struct verify_digests ours;
	uint64_t expected[VERIFY_UNITS_MAX]; /* of `ours`, by this node's hashes */

	/* Under `mutex`: */
	bool watching; /* batch.written follows the epochs */
	struct verify_batch batch;
	struct verify_digests theirs;
	struct verify_ask next_ask; /* the backup's; id 0: none */
	uint64_t next_link;
	enum repair_step repair; /* the link's thread owns what follows, while SENDING */
	size_t repair_units;
	struct {
		uint64_t at;
		size_t bytes;
		uint8_t data[1u << VERIFY_UNIT_LOG2];
	} repair_unit[VERIFY_REPAIR_UNITS];
};

/* The store's link, as verification sees it. */
struct verify_peer {
	uint64_t link;		       /* its number; 0: it is of no use, */
	enum verify_obstacle obstacle; /* for this reason */
	bool backup;		       /* this node is */
	bool places;		       /* the peer knows VERIFY_MSG_PLACES */
};

struct verifier {
	struct verify_disk disk[HELD_DISKS_MAX];
	uint64_t total; /* bytes of all disks */
	struct disk_file file;
	pthread_t thread;
	bool started;
	unsigned int told_faults; /* that thread's own */

	pthread_mutex_t saving;
	struct verify_state saved;
	uint64_t saves;
	int save_error;

	pthread_mutex_t claiming;

	pthread_mutex_t mutex;
	pthread_cond_t changed; /* of anything here; CLOCK_MONOTONIC */
	bool stop, urgent;
	struct verify_state state;
	uint64_t unguarded; /* the store's count that `state` accounts for */
	uint64_t token;	    /* counts what this node has wanted */
	/* The newest VERIFY_MSG_STATE: */
	struct verify_state heard;
	uint64_t heard_link, heard_token; /* heard_link 0: it was dealt with */
	/* The primary's newest VERIFY_MSG_PLACES, which goes with its next state: */
	struct verify_places heard_places;
	bool heard_named;
	bool primary_is_named; /* as of the state that this backup has adopted */
	uint64_t backup_link;  /* the newest on which this node was the backup */
	uint64_t retry_ms;     /* when a known fault may start the next pass */
	uint64_t unread_since_ns, reread_ns;
	uint64_t rests_until_ns; /* verify_guest.c has spent its reads until then */
	/* The primary: */
	uint64_t link;	     /* on which the backup's state has come; 0: none */
	uint64_t peer_token; /* what it has taken on */
	uint64_t generation; /* of the batches under way */
	uint64_t next;	     /* the position of the next batch */
	uint64_t open;	     /* bytes that they have found to differ */
	uint64_t sending_link, sending_epoch;
	struct verify_places first;	    /* known to be bad: compared before the next batch */
	uint64_t mended_here, mended_there; /* bytes, by evidence, since the store started */
	bool copied_all;
	_Atomic unsigned int watchers;
	uint64_t pace_ns; /* when the next read may begin */

	struct verify_worker worker[VERIFY_WORKERS];
};

/* ---- verify.c ---- */
/* `state`, if the file has another one.  0, or -errno, which is logged. */
int verify_save(struct store *s);
void verify_wake(struct verifier *v); /* its thread; `mutex` is held */
/* The batches under way are void, and the next one begins at the cursor.  `mutex` is held. */
void verify_rewind(struct verifier *v);
void verify_wait_until(struct verifier *v, uint64_t mono_ns); /* for `changed` */
void verify_say(const struct store *s, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* ---- verify_link.c: these take the store's `epochs` ---- */
struct verify_peer verify_peer(struct store *s);
/* Both wait, and return false if that link has ended. */
bool verify_send(struct store *s, uint64_t link, const uint8_t *frame, size_t bytes);
bool verify_await_settled(struct store *s, uint64_t link, uint64_t epoch);

/* ---- verify_mend.c: no lock is held ---- */
/* The unit at this offset is damaged here, or not readable.  True: it has been rewritten, and has
 * *hash now. */
[[nodiscard]] bool verify_mend(const struct verify_worker *w, unsigned int disk, uint64_t offset,
			       bool is_readable, uint64_t *hash);

/* ---- verify_unread.c: `mutex` is held ---- */
void verify_add_unread(struct verifier *v, struct place_range r);
/* Tries the first unread place, and sets `reread_ns`.  Releases `mutex` meanwhile. */
void verify_reread(struct verify_worker *w);

/* ---- verify_worker.c ---- */
int verify_worker_init(struct verify_worker *w, struct store *s, unsigned int number);
void verify_worker_fini(struct verify_worker *w); /* also of zeroes */
void *verify_worker_run(void *worker);

#endif
