/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verify_state.h - what a store remembers of verification, and the decisions about it.
 *
 *	idle ──begin──▶ running ──found, retire ...──▶ cursor == total: idle
 *
 * A position counts the bytes of all disks in a row.  The cursor never passes a difference
 * that may still be repaired, so a pass that resumes finds it again.  The primary decides;
 * the backup keeps a copy, and resumes from it when the roles change.
 *
 * A difference does not tell which disks are wrong, so both are in doubt there: the place is
 * `disputed`, and neither a repair nor a resync overwrites it.  It stays so until a pass finds it
 * equal.  Only an administrator's order lets one pass repair it.  What a node cannot read, or knows
 * to be damaged by its hash, is not disputed, and needs no order.
 *
 * The file has two slots, written by turns, each in a block of its own, little-endian:
 *	magic 8 | count 8 | struct verify_state before `named`, 8 each | XXH3-64 of all before 8
 * A slot's label (slot_label.h) has the other members.
 *
 * Pure, but for verify_state_load() and verify_state_save().
 */
#ifndef REMUS_VERIFY_STATE_H
#define REMUS_VERIFY_STATE_H

#include "store_file.h"
#include "verify_places.h"

#define VERIFY_FILE_BYTES (UINT64_C(8) << 10)

enum verify_flag {
	VERIFY_RUNNING = 1,
	VERIFY_REQUESTED = 2, /* the running pass is an operator's */
	VERIFY_OWED = 4,      /* the running pass follows a time without a guard */
	/* This node wants a pass from the start, and none has begun for it yet. */
	VERIFY_WANT_REQUESTED = 8,
	VERIFY_WANT_OWED = 16,
	/* This node has found a difference as the primary.  A backup of version 0.5.0 that hears
	 * this repairs nothing after a takeover. */
	VERIFY_FOUND_HERE = 32,
};
#define VERIFY_WANTS ((uint64_t)(VERIFY_WANT_REQUESTED | VERIFY_WANT_OWED))
#define VERIFY_FLAGS UINT64_C(127) /* 64 means nothing */

/* Times are seconds since 1970; the rest are bytes, but for `flags` and `pass`. */
struct verify_state {
	uint64_t flags;
	uint64_t pass; /* random; 0: there was none */
	uint64_t cursor, total;
	uint64_t differed, unreadable; /* of the newest pass; unreadable on the primary */
	uint64_t left;		       /* of `differed`: not repaired, and passed */
	uint64_t pending, pending_end; /* of `differed`: between the cursor and pending_end */
	uint64_t repaired;	       /* by all passes */
	uint64_t completed_at;	       /* 0: never */
	uint64_t created_at;	       /* the schedule counts from here until then */

	/* verify_state_put() leaves these out. */
	uint64_t named; /* 1: these disks are the source, until a pass from the start has ended */
	struct verify_places disputed;
	struct verify_places unread; /* by this node, in either role */
	uint64_t damaged;	     /* 1: RISK_DAMAGE, until an administrator names these disks */
};
#define VERIFY_STATE_BYTES offsetof(struct verify_state, named)

void verify_state_put(uint8_t out[VERIFY_STATE_BYTES], const struct verify_state *v);
/* 0, or -EBADMSG: no store writes that. */
int verify_state_get(const uint8_t in[VERIFY_STATE_BYTES], struct verify_state *out);

/* 0 or -errno of the file.  A file of zeroes is a new state; after a damaged one a pass is
 * owed, since it may have known of a difference.  *count goes to verify_state_save(). */
int verify_state_load(const struct store_file *f, uint64_t now, struct verify_state *out,
		      uint64_t *count);
/* Durably.  After an error the file has this state or the previous one. */
int verify_state_save(const struct store_file *f, const struct verify_state *v, uint64_t *count);

/* The bytes that are known to differ.  It may be an estimate, but is 0 only if none are. */
[[nodiscard]] uint64_t verify_unrepaired(const struct verify_state *v);

/* An administrator has named these disks as the source. */
void verify_name(struct verify_state *v);
/* For a state from version 0.5.0, which has no places: its difference may be anywhere. */
void verify_assume_places(struct verify_state *v);

/* When the schedule wants the next pass; 0: never, for every_s is. */
uint64_t verify_due_at(const struct verify_state *v, uint64_t every_s, uint64_t now);
/* A request joins a running pass that was requested too. */
void verify_want(struct verify_state *v, enum verify_flag want);
/* Is a pass to begin, from the start?  `retry`: what the last one left may be tried again. */
bool verify_must_begin(const struct verify_state *v, uint64_t total, uint64_t every_s, uint64_t now,
		       bool retry);
void verify_begin(struct verify_state *v, uint64_t pass, uint64_t total);

/* The batches under way have found `open` bytes in all, the newest in one that ends at `end`.
 * What was known before an interruption is not counted again. */
void verify_found(struct verify_state *v, uint64_t open, uint64_t end);
struct verify_result {
	uint64_t found, left, unreadable; /* left <= found */
	struct place_range range;	  /* of the batch, */
	struct verify_places disputed;	  /* and what is still disputed in it */
};
/* The batch at the cursor is done, and ends at `end`. */
void verify_retire(struct verify_state *v, uint64_t end, const struct verify_result *r,
		   uint64_t now);

/* A batch outside of a pass is done. */
void verify_retire_early(struct verify_state *v, const struct verify_result *r);

/* The primary, once for each link.  `copied_all`: the link has copied the whole disks. */
void verify_meet(struct verify_state *v, const struct verify_state *backup, bool copied_all);
/* The backup.  `heard`: the primary has taken on all that this node wants, and has found. */
void verify_adopt(struct verify_state *v, const struct verify_state *primary, bool heard);

#endif
