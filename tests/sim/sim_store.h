/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sim_store.h - a node's store and its disks, as remusd meets them.
 *
 *   sim_store.c       what is on the disks, in the journal and held
 *   sim_store_ask.c   its process, and its control socket: store_process.h, store_ask.h
 *   sim_store_link.c  its link socket: disk_link.h
 *   sim_store_copy.c  what it does with a link
 *
 * A disk is a few regions; in each stands the state of the guest (sim_gate.c) that has
 * written it last.  The store works beside remusd: what it was asked for is done later,
 * and what it says is heard later.
 */
#ifndef REMUS_SIM_STORE_H
#define REMUS_SIM_STORE_H

#include "disk_link.h"
#include "sim.h"

/* What an epoch, or the open one, has written. */
struct layer {
	uint64_t epoch;
	uint32_t mask; /* of regions */
	bool flushed;  /* the guest asked for durability in it */
	uint64_t value[DISK_REGIONS];
};

enum store_mode {
	STORE_THROUGH = 0, /* the guest writes to the disks */
	STORE_HELD,	   /* its writes wait for their epoch */
	STORE_BACKUP,	   /* they come from the other node */
};

#define FOR_EVER (1000000 * SEC) /* a store hangs, and somebody else has to act */

struct store {
	uint64_t count; /* of the guest's writes and flushes */
	struct node *n;

	/* What outlives its process: the disks, as the kernel has them and as they are
	 * after a loss of power; the journal: the first of the layers; the pair's id. */
	uint64_t disk[DISK_REGIONS], safe[DISK_REGIONS];
	struct layer *layer; /* sealed epochs, oldest first */
	size_t layers, cap, journalled, synced;
	uint64_t settled; /* newest on the disks */
	bool whole; /* not in the middle of a copy from the other node */
	uint64_t pair;

	/* The process. */
	bool up;
	bool is_told_of_pause; /* store_ask_note_pause() */
	unsigned int life;
	uint64_t hung_since, hung_until, failing_until;
	bool disk_hangs; /* and the process would answer */
	enum store_mode mode;
	struct layer open;
	uint64_t epoch, committed; /* newest sealed, newest committed */
	uint64_t first; /* all since this one is held, for one and the same backup */
	bool anew;	/* the next epoch's number may be any */
	bool exact;	/* the disks are an epoch of the guest's */
	bool copying;	/* the backup's disks are copied over; this may differ: */
	uint32_t todo;
	struct disk_link *link; /* whose word counts; NULL: nobody's */
	struct disk_link *served;
	bool journalling;
};
extern struct store stores[2];

/* Call fn with this life of the store, for: */
void store_at(struct store *s, uint64_t delay_ns, world_fn fn, void *data);
/* To be asked first in fn.  False: that life is over; or it hangs, and fn is called
 * later. */
bool store_acts(struct store *s, uint64_t life, world_fn fn, void *data);
bool store_failing(const struct store *s);

/* What is read at the end of that epoch; UINT64_MAX: now. */
uint64_t store_read_at(const struct store *s, uint64_t epoch, unsigned int region);
void store_put(struct layer *l, unsigned int region, uint64_t value);

/* 0 or -errno */
int store_seal(struct store *s, uint64_t epoch);
int store_commit(struct store *s, uint64_t epoch);
int store_through(struct store *s);
int store_takeover(struct store *s, uint64_t epoch);
int store_discard(struct store *s);
/* 0: the journal has it; -EAGAIN: not yet. */
int store_journalled(const struct store *s, uint64_t epoch);
/* The disks become this epoch; newer ones are forgotten.  -ENOENT: they cannot. */
int store_go_back(struct store *s, uint64_t epoch);
/* The open epoch, at the backup. */
void store_seal_taken(struct store *s, uint64_t epoch, bool flushed);
void store_sync(struct store *s);

/* Its process begins and ends. */
void store_start(struct store *s, uint64_t epoch);
void store_dies(struct store *s);

/* ---- sim_store_ask.c ---- */
/* Somebody may wait for what has just happened. */
void store_news(struct store *s);
void store_asks_lost(struct store *s);
void store_asks_clear(void);

/* ---- sim_store_link.c ---- */

/* A frame on its way between remusd and its store. */
struct message {
	struct message *next;
	unsigned int type;
	uint64_t number; /* as in struct store_frame */
	size_t bytes;	 /* payload */
	uint8_t payload[];
};

struct messages {
	struct message *head, **tail;
	unsigned int n;
};

#define TAKEN_MAX 64

/* What a copying store has to remember (sim_store_copy.c). */
struct copying {
	bool planned, direct, based, copy_wanted, first_sent;
	uint64_t sent;	  /* the backup's store has all up to this epoch; what was */
	uint64_t merge;	  /* sealed up to this one goes with the next */
	uint64_t sending; /* this one, of which these regions are left: */
	uint32_t left;
	bool flushed;
	/* the backup's: */
	bool began;
	bool copy;		   /* what comes goes to the disks */
	uint64_t taken[TAKEN_MAX]; /* sealed, and not in the journal yet */
	size_t ntaken;
};

struct words {
	uint64_t epoch; /* first, as in a DISK_END */
	uint64_t what, pair, mask, first, flushed;
	uint64_t value[DISK_REGIONS];
};

struct disk_link {
	struct disk_link *next;
	struct store *store;
	unsigned int life; /* the store's */
	struct node *node;
	unsigned int role;
	uint64_t memory;
	const struct disk_link_events *events;
	void *ctx;
	struct messages in, out; /* as the store sees it */
	unsigned int room;	 /* messages, each way */
	bool listens, hearing, wants_room, told_down; /* remusd's end */
	bool closed; /* by remusd */
	bool over;   /* by the store */
	bool woken;  /* the store's thread will look */
	struct copying c;
	struct words have; /* the backup's disks */
};

struct message *message_take(struct messages *q);
bool link_full(const struct disk_link *l);
/* To remusd, whatever there is room for. */
void link_say(struct disk_link *l, unsigned int type, uint64_t number,
	      const void *payload, size_t bytes);
void link_fail(struct disk_link *l, const char *why);
/* The store closes it. */
void link_over(struct disk_link *l);
void link_wake(struct disk_link *l);
void links_clear(void);

/* ---- sim_store_copy.c ---- */
/* One piece of work.  False: there is none until something happens. */
bool copy_step(struct disk_link *l);

#endif
