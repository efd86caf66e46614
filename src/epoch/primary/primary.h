/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary.h - the side that runs the guest: does what epoch.c decides.
 *
 * Read epoch.h for the order of things; here are the effects, one function an
 * action (primary.c), and what is remembered of the epochs in flight
 * (inflight.h).
 */
#ifndef REMUS_PRIMARY_H
#define REMUS_PRIMARY_H

#include <stdbool.h>
#include <stdint.h>

#include "env.h"
#include "status.h"

struct primary;

struct primary_events {
	/* The guest was handed over: end it here. */
	void (*handed_over)(void *ctx);
	/* It was not: the link was lost on the way, the guest goes on here. */
	void (*handover_failed)(void *ctx, const char *why);
	/* A newer ticket exists: end the guest here, nothing of it counts. */
	void (*superseded)(void *ctx, uint64_t generation, const char *why);
	/* The backup is lost; output waits unless the ticket is `alone`. */
	void (*unprotected)(void *ctx);
	/* The link is about to time out; or no longer, for the backup is heard again, or is lost. */
	void (*silent)(void *ctx, bool silent);
	/* Protection is off, and the backup has no checkpoint: ask for `alone`.  If it `knows`
	 * that ticket, call primary_alone() then, else primary_off_continue().  It comes again
	 * until then. */
	void (*backup_empty)(void *ctx, bool knows);
};

/* The driver is RUNNING, the gate HOLDING `first_epoch`; `permit` comes from the
 * arbiter; one that permits nothing: the guest has the ticket since before it was
 * started here, and its output waits until the backup is there or the arbiter
 * grants `alone`.  0 or -errno with a line.  A lack of memory delays only the protection. */
int primary_new(struct primary **out, struct env *env, uint64_t first_epoch,
		const struct permit *permit,
		const struct primary_events *events, void *ctx, char *err,
		size_t err_bytes);
void primary_free(struct primary *p);

/* Connect to the backup, and from now on whenever the link is lost. */
void primary_protect(struct primary *p);
/* Stop replicating, and make the backup unable to take over (primary_off.c). */
void primary_switch_off(struct primary *p);
void primary_off_continue(struct primary *p);
bool primary_is_off(const struct primary *p);
/* Replicate again; not while output waits for an answer to backup_empty().  False: the ticket
 * has moved, and primary_alone() has to come first. */
bool primary_switch_on(struct primary *p);
/* The arbiter granted `alone`. */
void primary_alone(struct primary *p, const struct permit *permit);
/* The permit of that `alone` holds longer now. */
void primary_renewed(struct primary *p, const struct permit *permit);
/* No backup, and no permit to go on without it. */
bool primary_wants_alone(const struct primary *p);
/* No backup, and for certain none that could take over: another node may become the peer, */
bool primary_is_free(const struct primary *p);
/* and has. */
void primary_peer_changed(struct primary *p);
/* Output leaves, by acknowledgement or by permit. */
bool primary_serves(const struct primary *p);
/* Once a second, for the next: the guest has not completed a pause that was due seconds ago. */
void primary_watch_pauses(struct primary *p);
bool primary_has_stalled(const struct primary *p);
/* The gate opens by a ticket's permit. */
bool primary_is_alone(const struct primary *p);
/* When the newest epoch was captured that the backup has acknowledged under `protected`, in ms of
 * CLOCK_BOOTTIME or earlier; 0: it has none. */
uint64_t primary_confirmed_ms(const struct primary *p);
/* Begin a planned handover.  0, or -errno with a line: -EAGAIN: not protected; -EPERM: there is an
 * obstacle.  One that appears later cancels the handover.  `force` ignores obstacles. */
int primary_handover(struct primary *p, bool force, char *err, size_t err_bytes);
/* The failed check by which the backup could not run the guest; "": there is none. */
const char *primary_handover_obstacle(const struct primary *p);
bool primary_handing_over(const struct primary *p);

/* The guest is ended on purpose: the backup is told that there is nothing to take
 * over. */
void primary_farewell(struct primary *p);
/* No backup is wanted any more, nor a pause.  True: the guest runs, and nothing
 * is asked of the driver; false: not yet, ask again when it has resumed. */
bool primary_rest(struct primary *p);
/* Is there a backup, or one to be found? */
bool primary_wants_backup(const struct primary *p);
/* The epoch that the guest's output belongs to now. */
uint64_t primary_epoch(const struct primary *p);

/* One epoch now; `done` (rc 0: acknowledged) comes once, from the loop or, on
 * primary_free(), from there.  -EAGAIN: no backup; -EBUSY: one is wanted. */
typedef void (*checkpoint_done)(void *ctx, int rc, uint64_t epoch);
int primary_checkpoint(struct primary *p, checkpoint_done done, void *ctx);

/* The gate holds the first frame of the open epoch. */
void primary_output_waits(struct primary *p);
/* cfg->interval_ms or cfg->compression changed. */
void primary_reconfigured(struct primary *p);

/* env->disks becomes a store without disks that is ready, or NULL in the place of such a one.  The
 * connection is made anew, and the backup keeps its epoch.  False: not now. */
bool primary_set_disks(struct primary *p, struct disks *d);

bool primary_link_up(const struct primary *p);
/* Since the audit's last pass on this connection, for each 64 GiB of memory.  0: none runs. */
uint64_t primary_audit_age_ms(const struct primary *p);
/* Once a second: updates the backup's knowledge of this node (fitness.h). */
void primary_send_fitness(struct primary *p);
/* Likewise.  `may_leave`: somebody would let the VM run alone, so output_timeout applies.
 * It also retries an allocation that has failed. */
void primary_watch_backup(struct primary *p, bool may_leave);
/* The backup has a checkpoint and the ticket, and reports that all its checks for a switchover
 * pass; and it has all these bits of handshake.h. */
bool primary_may_hand_over(const struct primary *p);
/* A connected backup has all that was visible, has loaded a checkpoint on trial, and no check on
 * either node speaks against a switchover.  The VM may still lack the votes to be "protected". */
bool primary_could_switch_over(const struct primary *p);
/* For disks that hang: ends the connection, and makes none while this is called each second. */
void primary_stay_away(struct primary *p);
/* The guest has stopped for its last checkpoint here, unless that is cancelled. */
bool primary_guest_is_leaving(const struct primary *p);

/* Events of the driver, passed on. */
void primary_suspended(struct primary *p, int rc, const char *why);
void primary_device_state(struct primary *p, int rc, const void *data,
			  size_t bytes, const char *why);
void primary_resumed(struct primary *p, int rc, const char *why);
void primary_guest_gone(struct primary *p);

/* Fills in what this side knows; view: only state, reason and link_up, which
 * cost nothing. */
void primary_view(const struct primary *p, struct vm_status *out);
void primary_status(const struct primary *p, struct vm_status *out);

#endif
