/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_nodes.h - what store_nodes.c and store_failures.c share. */
#ifndef STORE_NODES_H
#define STORE_NODES_H

#include "pairing.h"
#include "store_world.h"

#define REGION 4096u
#define NODES 4u

struct node {
	struct sim_host host;
	struct sim_file disks[DISKS], maps[DISKS], journal, note, formers, hashes;
	struct pair pair;
	struct backing *b; /* NULL: down */
	bool rolled_back;  /* since its last copy */
	uint64_t heard;	   /* on its way: what the other one has durably */
};

extern struct node nodes[NODES];

struct now {
	struct node *owner, *other;
	unsigned int nodes, keep; /* this schedule's: nodes in use, former copies */
	bool alone;
	bool lazy; /* this schedule: few flushes, and epochs stay in the journal */
	bool snapshots; /* this schedule: hosts are rolled back */
	bool frail; /* this schedule: stores often end in the middle of something */
	struct held *held;
	bool flushed; /* in the open epoch */
	struct todo **todo; /* of a copy under way, or NULL */
	bool paired;	    /* there was a copy between these two, and no other since */
	bool told;	    /* the owner knows that it is done */
	/* The newest epoch that was ...; all others at most `sealed`. */
	uint64_t sealed, sent, acked, journalled, outside;
	uint64_t settled; /* on the owner's disks, of those that are held */
};
extern struct now now;

/* ---- store_nodes.c ---- */
const char *name(const struct node *n);
void expect(int rc, const char *what); /* unless a host lost power meanwhile */
void start(struct node *n);
void stop(struct node *n, bool power_cut); /* its store ends; the host too? */
void hold_anew(void);
void seal(void);
/* False: not before more was settled. */
bool journal(struct node *n, uint64_t epoch, uint64_t settle_until);
void drop(uint64_t until);
void guest_writes(void);

/* ---- store_failures.c ---- */
void arm(unsigned int percent); /* a host may lose power in the next calls */
void disarm(void);
void fail_protected(uint64_t which); /* 0: the owner, 1: the other one, 2: both */
void fail_alone(void);
void boot_alone(struct node *n); /* one of the two */
/* After a failure, and perhaps others in the middle of that: then true. */
bool recover(struct node *n, int make(struct backing *b, uint64_t until));

/* ---- store_snapshots.c ---- */
void snapshots_reset(void);
void snapshot_take(const struct node *n); /* whether it runs or not */
void snapshot_restore(struct node *n);	  /* it is down */

/* ---- store_resync.c ---- */
void resync(bool faults);
void owner_hears_of_it(void); /* before it settles an epoch */

#endif
