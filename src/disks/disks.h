/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disks.h - a guest's disks, as remusd sees them: the store's process, and what is asked
 * of it (remus-store(8)).
 *
 *	stopped ─disks_start()─▶ ready() ... gone() ─▶ stopped
 *
 * Nothing blocks, and no event or answer comes from inside a call.  What is asked is done
 * in that order, but for disks_await().
 */
#ifndef REMUS_DISKS_H
#define REMUS_DISKS_H

#include <qb/qbloop.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "discard.h"
#include "disk_link.h"
#include "lineage.h"
#include "proof_result.h"
#include "verify_status.h"
#include "vm_config.h"

struct disks;

struct disks_events {
	/* The store serves the disks (rc 0), or cannot, with a line. */
	void (*ready)(void *ctx, int rc, const char *why);
	/* It has ended, or answers no more and was ended.  `lost`: what the guest here wrote
	 * last is lost with it, and it must not go on; else the guest, or the epoch that
	 * waits here, has all it needs once the store was started again. */
	void (*gone)(void *ctx, bool lost, const char *why);
	/* The store hangs, or cannot be asked any more.  It is killed only with a permit: one for
	 * COPY_GUEST if a guest runs here, else for COPY_CHECKPOINT.  Then gone() comes as ever. */
	struct discard_permit (*permit)(void *ctx);
	/* The store has answered its status: after ready(), and about each second. */
	void (*looked)(void *ctx);
};

/* rc 0, or -EIO with a line: what was asked for this epoch was not done. */
typedef void (*disks_done)(void *ctx, int rc, uint64_t epoch, const char *why);

static inline bool disks_needed(const struct vm_config *cfg)
{
	return cfg->stored > 0 || vm_config_new_disk(cfg) != NULL;
}

/* 0 with *out, or NULL there: none are needed; -errno. */
int disks_new(struct disks **out, const struct vm_config *cfg, qb_loop_t *loop,
	      const struct disks_events *events, void *ctx);
/* Ends the store, which no guest or checkpoint uses any more; NULL is allowed. */
void disks_free(struct disks *d);
void disks_tell(struct disks *d, const struct disks_events *events); /* these from now on */
/* A guest at rest stays here, and with it the devices that it has: what is asked of them
 * waits for the next store.  NULL is allowed. */
void disks_stay(struct disks *d);
/* Each store that starts from now on loads this file (store_retain.h); "": none.  `d` may be NULL. */
void disks_retained(struct disks *d, const char *path);

bool disks_ready(const struct disks *d);
/* -> ready().  `epoch`: a guest's memory of this one waits here, and the disks are to be
 * the same; 0: none does.  0, also when it is there already, or on its way; -errno with a
 * line. */
int disks_start(struct disks *d, uint64_t epoch, char *err, size_t err_bytes);

/* Ends the store without gone(), if the permit is for COPY_CHECKPOINT. */
void disks_stop(struct disks *d, const struct discard_permit *permit);
/* What has not answered for a second or more, to follow "waits for"; "": nothing.  NULL is
 * allowed. */
const char *disks_waits_for(const struct disks *d);

/* ---- what follows is for a store that is ready; on another one nothing happens, and
 * gone() has come or will; d may be NULL: there are no disks, and nothing to wait for ---- */

/* Before the guest is suspended, and after it has resumed. */
void disks_valve(struct disks *d, bool open);
/* Its part that needs no request: for a pause whose valve opens late, or never. */
void disks_note_pause(struct disks *d, bool paused);
/* In place of opening the valve, if writes are to go through during the suspend. */
void disks_lift_limits(struct disks *d);
/* Before a suspend, while writes go through and the gate is closed: writes are held from now
 * on, as after disks_seal().  A write that waits for free space then completes. */
void disks_hold_writes(struct disks *d);
/* The guest is suspended: what it has written belongs to this epoch; from now on writes
 * are held.  `done`: it may go on. */
void disks_seal(struct disks *d, uint64_t epoch, disks_done done, void *ctx);
/* Epochs up to this one are the guest's past, whatever happens. */
void disks_commit(struct disks *d, uint64_t epoch);
/* `done`: the epoch outlives a loss of power here, as far as the guest asked for that. */
void disks_await(struct disks *d, uint64_t epoch, disks_done done, void *ctx);
/* This node may go on alone: write through, until the next disks_seal().  True: so it is;
 * false: `done` tells when, and of each error; then it is tried again. */
bool disks_through(struct disks *d, disks_done done, void *ctx);
/* A backup has the newest writes to shared disks in its store's memory only.  This copies those
 * up to the committed `epoch`, for a successor of that store, until the next commit or the guest
 * runs.  True: it is done, not needed, or has failed, which is logged; false: call again. */
bool disks_retain(struct disks *d, uint64_t epoch);
/* The guest is started from this epoch.  `done`: the disks are that epoch. */
void disks_takeover(struct disks *d, uint64_t epoch, disks_done done, void *ctx);
/* The guest that ran here has ended, and goes on at the other node: what that never
 * acknowledged is forgotten.  True: `done` tells when; false: there is nothing. */
bool disks_discard(struct disks *d, disks_done done, void *ctx);
/* Shared disks: the guest here has ended, and may go on, or boot, at the other node as soon as
 * anybody hears of that.  `alone`: nobody can go on from an epoch, and the disks get what it
 * wrote; else what they do not have is at the backup.  True: `done` tells when nothing is
 * written any more; false: it is so. */
bool disks_leave(struct disks *d, bool alone, void (*done)(void *ctx), void *ctx);
/* What the guest here writes is held, and not on the disks yet. */
bool disks_hold(const struct disks *d);
/* It goes through, or will as soon as the store can. */
bool disks_go_through(const struct disks *d);
/* The store is to end, the guest here has: the disks get everything that it wrote, or, of
 * a backup, everything up to this epoch and nothing behind it.  `done` comes also when
 * that fails: the journal has it then.  The store is ready(). */
void disks_settle(struct disks *d, uint64_t epoch, void (*done)(void *ctx), void *ctx);
/* Any other request of remus-store(8); `number` 0: it has none. */
void disks_request(struct disks *d, const char *line, uint64_t number, disks_done done, void *ctx);
/* The same with a descriptor, which stays the caller's. */
void disks_request_file(struct disks *d, const char *line, int fd, disks_done done, void *ctx);
/* The same for one that changes the disks: it may take hours, and nothing else waits behind it. */
void disks_change(struct disks *d, const char *line, uint64_t number, disks_done done, void *ctx);
/* Whoever waits with this ctx hears no `done` any more. */
void disks_forget(struct disks *d, const void *ctx);

/* disk_link_open() to this store.  `peer`: handshake_store_peer(). */
int disks_link(struct disks *d, struct disk_link **out, unsigned int role, uint64_t peer,
	       uint64_t epoch, const struct disk_link_events *events, void *ctx);

/* ---- epochs that the store does not hear of ---- */

/* The guest has neither written nor flushed since the last seal, and the store can do without an
 * epoch: its own work, such as a verification, goes with them. */
bool disks_are_idle(const struct disks *d);
/* The guest wrote or flushed in the last epoch, or since.  `d` may be NULL. */
bool disks_were_written(const struct disks *d);
/* In the epochs after `sealed`, up to `until`, the disks are as in that one.  Only the last call counts,
 * also for a later store.  All functions above but disks_seal() and the requests take those numbers.
 * `d` may be NULL. */
void disks_pass_by(struct disks *d, uint64_t sealed, uint64_t until);
/* The number that the store knows. */
uint64_t disks_epoch(const struct disks *d, uint64_t epoch);

/* ---- the configuration changes while the store runs ---- */

uint32_t disks_configured(const struct vm_config *c); /* a bit for the number of each writable disk */
/* Has the store take the next step: a disk joins or leaves, the new one is offered or withdrawn.
 * 0: it has what the configuration says; -EAGAIN: call again; -EIO with a line: a step has failed,
 * and the next call repeats it. */
int disks_follow(struct disks *d, char *err, size_t err_bytes);
/* Forgets an error that was not returned yet, and a new disk that its path no longer leads to. */
void disks_follow_anew(struct disks *d, uint32_t key); /* path_watch_key() of the new disk now */
bool disks_differ(const struct disks *d);  /* the store has other disks than the configuration */
bool disks_empty(const struct disks *d);   /* it has none */
bool disks_offered(const struct disks *d); /* it has the configuration's new disk */

struct disks_status {
	bool whole;	  /* the disks are not in the middle of a copy */
	bool shared_proven; /* both nodes have shown that they see the same disks */
	bool paced;	  /* writes wait for replication: write_pace.h */
	bool failing;	  /* the journal or a disk cannot be written */
	const char *why;  /* then, until the loop goes on: a line */
	uint64_t differs; /* bytes that the other node may lack */
	struct verify_status verify;
};
/* As of about a second ago; or, in `done`, of this moment, if the store is still there. */
void disks_status(const struct disks *d, struct disks_status *out);
void disks_look(struct disks *d, void (*done)(void *ctx), void *ctx);
/* Of the same moment.  NULL: there are no disks, they are shared, or the store is not ready. */
const struct disk_summary *disks_summary(const struct disks *d);
/* `done`: disks_summary() shows all that was asked before.  Any number may wait for this. */
void disks_refresh(struct disks *d, disks_done done, void *ctx);
/* How long a disk keeps the store waiting, or has done so in its last sync; 0 without disks. */
uint64_t disks_slow_ms(const struct disks *d);
/* A count of the guest's finished reads, as of the last second.  NULL is allowed. */
uint64_t disks_reads(const struct disks *d);
/* `done`: what was written so far is durable.  False, and it does not come: no store is ready. */
bool disks_sync(struct disks *d, disks_done done, void *ctx);
/* A synced write to each disk (store_proof.h), one at a time.  False, and `done` does not come: no
 * store is ready.  Else it comes once; if the store is ended, from inside the call that ends it. */
typedef void (*disks_proved)(void *ctx, enum proof_result result, const char *why);
bool disks_prove(struct disks *d, disks_proved done, void *ctx);
/* The same write, for a disks_sync() that follows to wait for. */
void disks_exercise(struct disks *d);
bool disks_outdated(const struct disks *d); /* guard_outdated() */
int disks_moved(const struct disks *d); /* path_watch_moved(), as a disk's number */
/* Whether any path has moved at this moment, by a job in *slot (disk_job.h). */
struct disk_job;
void disks_check_paths(const struct disks *d, struct disk_job **slot,
		       void (*done)(void *ctx, bool moved), void *ctx);
/* -errno: the paths are not watched, which is tried again each second; else 0. */
int disks_paths_error(const struct disks *d);

/* ---- disks_page.c ---- */

/* All are as in store_page.h, and `d` may be NULL.  A new store counts from 0. */
struct disks_read_counts {
	uint64_t bytes, waited, waiting;
};
struct disks_read_counts disks_read_counts(const struct disks *d);
/* rung() comes with the bell.  The store forgets the limit at the end of its link. */
void disks_limit_reads(struct disks *d, uint64_t until, uint64_t bell_at, void (*rung)(void *ctx),
		       void *ctx);
void disks_free_reads(struct disks *d);
/* NULL: there is no store.  Valid until the caller returns to the loop. */
struct block_table *disks_block_table(const struct disks *d);
void disks_pace_writes(struct disks *d, uint64_t interval_ns);
void disks_set_window(struct disks *d, uint64_t span_ns);
uint64_t disks_writes_waited(const struct disks *d);
void disks_send_plain(struct disks *d, bool plain);

#endif
