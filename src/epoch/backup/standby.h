/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * standby.h - the side that waits: listens for the primary, does what commit.c
 * decides, and starts the guest when told to.
 *
 * The listener is here in both roles: a primary listens too, so that two
 * primaries that meet find out which of them is obsolete.
 */
#ifndef REMUS_STANDBY_H
#define REMUS_STANDBY_H

#include <stdbool.h>
#include <stdint.h>

#include "env.h"
#include "kept.h"
#include "status.h"

struct standby;

enum standby_parting {
	STANDBY_LOST,	/* the connection ended, and nobody said why */
	STANDBY_CLOSED,	/* this side did not want it any more */
	STANDBY_LEFT,	/* the primary has ended its guest on purpose */
};

struct standby_events {
	/* Which role does this node have now, and can it take a primary's
	 * connection (a reason why not, or NULL)? */
	enum vm_role (*role)(void *ctx, const char **not_ready);
	/* An incoming primary has a newer ticket than our guest. */
	void (*superseded)(void *ctx, uint64_t generation, const char *why);
	/* standby_load(): the driver was told to start; or -ENODATA: there is no
	 * epoch.  -EAGAIN: not yet, and what it waits for; the epoch is still here, and
	 * this event comes again. */
	void (*loading)(void *ctx, int rc, const char *why);
	/* The guest has ended for good, and its last writes are about to come. */
	void (*last_writes)(void *ctx);
	/* The primary is about to call the VM protected: no check may wait for its second. */
	void (*relied_on)(void *ctx);
	/* The primary is not connected any more. */
	void (*parted)(void *ctx, enum standby_parting how);
	/* A connection that is not the primary's brings a frame; type 0: it is gone.
	 * True: that is no affair of the standby's. */
	bool (*aside)(void *ctx, struct conn *c, unsigned int type, const uint8_t *payload,
		      size_t len);
};

/* Starts to listen.  0 or -errno with a line. */
int standby_new(struct standby **out, struct env *env,
		const struct standby_events *events, void *ctx, char *err,
		size_t err_bytes);
void standby_free(struct standby *s);
/* The key of the connections that are accepted from now on.  0 or -errno with a line. */
int standby_set_key(struct standby *s, const uint8_t *key, size_t bytes, char *err,
		    size_t err_bytes);

/* The driver is STANDBY: its RAM image may be written to.  Call standby_close()
 * before the driver is made STANDBY again.  0 or -errno. */
int standby_ready(struct standby *s);
/* After that: the driver's memory is not blank, so a primary may compare it with its own. */
void standby_has_memory(struct standby *s);
/* The driver is about to be killed, and its RAM image to go: no more comes from the primary.
 * standby_epoch() stays. */
void standby_disconnect(struct standby *s);
/* Adds what this side knows of its checkpoint to `facts`. */
void standby_facts(const struct standby *s, struct copy_facts *facts);
/* The driver is about to be something else: drop connection and state.  False, and nothing
 * happens, without a permit for COPY_CHECKPOINT. */
bool standby_close(struct standby *s, const struct discard_permit *permit);

/* What a process that ends now would lose, but for the memory, into `k`, which
 * is empty.  Nothing is committed or acknowledged any more: standby_close() is
 * to follow.  0, -ENODATA: there is no committed epoch; -ENOMEM. */
int standby_keep(struct standby *s, struct kept *k);
/* After standby_ready(), the driver's RAM image being k's: the epoch is here
 * again.  0 or -errno. */
int standby_restore(struct standby *s, struct kept *k);

/* May activate be asked of the arbiter?  0, or -errno with a line: nothing
 * committed, its writes to shared disks are lost, or the primary is connected (unless it
 * handed over, or peer_is_dead). */
int standby_may_activate(const struct standby *s, bool peer_is_dead, char *err,
			 size_t err_bytes);
/* The gate is HOLDING: it gets what the committed epoch has sent, and the old
 * primary may not have let out (WIRE_OUTPUT). */
void standby_put_output(struct standby *s);
/* The arbiter granted it: start the guest from the committed epoch.
 * -> loading() */
void standby_load(struct standby *s);
/* The store is gone: standby_epoch() stays what it is until there is another one. */
void standby_disks_gone(struct standby *s);
/* The disks are there again, which standby_load() may wait for. */
void standby_disks_back(struct standby *s);
/* The guest runs, or did not start. */
void standby_loaded(struct standby *s, bool runs);
/* When the last connection of the primary's ended, by CLOCK_BOOTTIME: nothing has been
 * acknowledged since.  0: there is one, or there was none. */
uint64_t standby_parted_ms(const struct standby *s);
/* Epoch that load starts from. */
uint64_t standby_epoch(const struct standby *s);
/* Is that epoch the last one of a planned switchover? */
bool standby_handed_over(const struct standby *s);
/* A primary is connected, and the first trial has yet to pass. */
bool standby_is_untried(const struct standby *s);

/* It has a checkpoint, and a primary that is to send more. */
bool standby_is_fed(const struct standby *s);

/* Once a second: asks driver and arbiter whether activation would work, and updates the
 * primary's knowledge of this node (fitness.h). */
void standby_check_fitness(struct standby *s);
/* Once a second. */
void standby_tell_health(struct standby *s);
void standby_status(const struct standby *s, struct vm_status *out);


/* The primary has a store, or may come back with one. */
bool standby_needs_store(const struct standby *s);

#endif
