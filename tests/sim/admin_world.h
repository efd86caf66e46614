/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * admin_world.h - a guest's disks on two to four nodes, and an administrator who changes them.
 *
 *	admin_sim.c	the schedules, and the rules that can be broken
 *	admin_files.c	media and state files on hosts that lose power
 *	admin_store.c	a store's start, checks and end, around the real store_source.c
 *	admin_link.c	a copy and its epochs, around the real link_source.c
 *	admin_cluster.c	boots, takeovers, failures, and the commands of remusctl
 *	admin_hands.c	what the administrator does to the disks
 *	admin_snapshots.c hosts that return to a snapshot
 *	admin_oracle.c	which data counts, and which changes must be noticed
 *
 * The guard, the lineage, boot_choose(), the journal, the maps and the pairing are the real ones.
 * A sector holds one number, its value; each write has a new one.  Disks keep their size.
 *
 * What must hold:
 *
 *  1. No copy overwrites a value that was acknowledged or that an administrator put there, unless
 *     the source has it or a successor, or an administrator has given it up.
 *  2. The changes that admin_oracle.c lists are noticed at the next check or start.
 *  3. Protected disks are equal, or a verification is due.
 *  4. Without an administrator no disk is suspected, and no boot, takeover or copy is refused.
 *  5. After `source` the guest boots there, and all nodes become equal.
 *  6. Disks that were rolled back do not boot by themselves while their partner answers.
 *  7. After a copy that was cut, the target's older disks come back exactly as they were.
 */
#ifndef ADMIN_WORLD_H
#define ADMIN_WORLD_H

#include "store_priv.h"

#define NODES 4u
#define DISKS 2u
#define MEDIA (4 * DISKS + 1) /* of a node */
#define SECTOR 512u
#define SECTORS 64u
#define DISK_BYTES ((uint64_t)SECTORS * SECTOR)
#define REGION UINT64_C(4096)
#define SPREAD 4u

#define MS UINT64_C(1000000)
#define SECONDS (1000 * MS)

enum rule {
	NO_RULE,
	OVERWRITE_ANY,
	NO_DEPARTURE,
	NO_ADOPTION,
	NO_NAMING,
	NO_IDENTITY,
	NO_TIMES,
	NO_STAMPS,
	NO_INSPECTION,
	NO_RECORD_SYNC,
	NO_TIMES_SYNC,
	NO_VERIFICATION,
	NO_PROGRESS,
	OUTDOES_BLANK,
	CLAIMS_UNASKED,
	NO_UNDO,
	NO_UNDO_SYNC,
	RULES,
};

struct counts {
	uint64_t schedules, steps, undisturbed, boots, manual_boots, takeovers, kills, power_cuts,
		copies, refusals, changes, noticed, unnoticed, swaps, namings, restores, compared,
		repairs, rollbacks, undone;
};

struct image {
	uint32_t at[SECTORS]; /* 0: zeroes */
};

enum medium_kind { LOCAL_FILE, NETWORK_FILE, DEVICE, NAMELESS_DEVICE, KINDS };

struct times {
	uint64_t mtime_ns, ctime_ns;
};

struct medium {
	struct node *node;
	uint64_t id;
	struct image now, durable;
	struct times times, durable_times;
	bool times_late; /* NETWORK_FILE: the next sync sets them */
	/* The oracle's: */
	bool exact_copy; /* of another file, with its mtime */
	bool rotten;	 /* changed past the host */
	bool timed;	 /* its times prove a change */
	bool noticed;	 /* and a store has seen them */
};

struct state_file {
	struct node *node;
	uint8_t *now, *durable;
	uint64_t bytes, dirty_from, dirty_to;
};

enum { RECORD, STAMPS, JOURNAL, NOTE, FORMERS, UNDO, MAP, STATE_FILES = MAP + DISKS };

/* The oracle's: a disk as its store has left it. */
struct slot {
	struct node *node;
	unsigned int disk;
	struct medium *medium; /* NULL: there is no record */
	struct image left;
	bool filled[SECTORS], solid[SECTORS]; /* with data; and synced since */
	bool rested;			      /* no write since a start or a clean stop */
	bool burst;			      /* a write since the last check */
	bool rebooted;			      /* since the store ran */
	bool vague; /* a store died while it took another disk for this one */
};

struct node {
	enum medium_kind kind;
	struct medium media[MEDIA], *path[DISKS], *open[DISKS], *spare[DISKS];
	struct state_file file[STATE_FILES];
	uint64_t skew_ns, boot_id, boot_ns, ran_ns;
	unsigned int fuse; /* the store dies at this file operation from now; 0: never */
	unsigned int poke; /* another program writes at this one */
	bool up, dead;
	bool closed[DISKS], poked; /* inotify has an event */
	bool owed;		   /* a verification; as durable as the state directory */
	uint64_t unguarded, refreshed_ns;
	unsigned int unsettled; /* epochs */
	struct store s;
	/* The oracle's: */
	struct slot slot[DISKS];
	unsigned int naming; /* the last one that its disks descend from */
	bool claimed;
	struct node *partner;	   /* has writes that a rollback has taken from this one, or NULL */
	struct image older[DISKS]; /* before the copy that has torn the disks */
	bool owes_older;	   /* they were the guest's, and no hand has touched them since */
};

struct world {
	struct counts *n;
	uint64_t random, now_ns, skew_ns;
	enum rule broken;
	bool verbose;
	char violation[200];
	unsigned int nodes, disks;
	struct node node[NODES];
	struct node *source; /* of the configuration, or NULL */
	struct node *acting; /* whose clock clock_gettime() reads */
	struct node *primary, *backup;
	enum { APART, OFFERED, COPYING, STEADY } link;
	unsigned int holders; /* the ticket: a bit for each node that may boot; 0: any */
	bool meddled;	      /* by an administrator */
	bool booted_blindly;  /* from disks that were rolled back, without their partner */
	bool latent;	      /* only the scheduled verification finds a difference */
};

extern struct world world;

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is a name to declare */
#define FOR_NODES(n) for (struct node *n = world.node; n < world.node + world.nodes; n++)
#define FOR_DISKS(d) for (unsigned int d = 0; d < world.disks; d++)
#define FOR_SECTORS(i) for (unsigned int i = 0; i < SECTORS; i++)
/* NOLINTEND(bugprone-macro-parentheses) */

/* ---- admin_sim.c ---- */
/* At most one call in an expression, so that every compiler draws in the same order. */
uint64_t draw(uint64_t below);
bool chance(unsigned int percent);
void tell(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void violate(const char *fmt, ...) __attribute__((format(printf, 1, 2), noreturn));
char name(const struct node *n);
/* True: it worked.  Only a store that has died may fail. */
bool worked(const struct node *n, int rc, const char *what);

/* ---- admin_files.c ---- */
extern const struct store_file_ops medium_ops, state_ops;

uint64_t clock_of(const struct node *n);
bool is_file(const struct node *n);
bool is_blank(const struct image *i);
bool lives(struct node *n); /* one file operation */
struct medium *medium_new(struct node *n, const struct image *content);
void medium_put(struct medium *m, const struct image *content, bool keep_mtime); /* durably */
int medium_sync_times(struct medium *m);
void state_remove(struct node *n);
void files_lose_power(struct node *n);

/* ---- admin_store.c ---- */
bool node_start(struct node *n);
void node_close(struct node *n);
void node_watch(struct node *n);
void node_rest(struct node *n);
bool node_settle(struct node *n);
bool node_moved(const struct node *n);
struct disk_summary node_summary(struct node *n);

/* ---- admin_link.c ---- */
void link_begin(struct node *backup);
void link_step(void);
void link_end(void);
void link_verify(void);
bool link_is_protected(void);
void guest_writes(void);
void guest_flushes(void);

/* ---- admin_cluster.c ---- */
void cluster_reset(void);
void cluster_step(void);
void cluster_heal(void);
void cluster_stop(struct node *n);

/* ---- admin_hands.c ---- */
void hands_install(void);
void hands_step(struct node *n);
void hands_poke(struct node *n);
void hands_image(struct image *out, unsigned int disk); /* an old one, or a foreign one */
void hands_keep_image(const struct node *n);

/* ---- admin_snapshots.c ---- */
void snapshots_reset(void);
void snapshot_take(const struct node *n);
bool snapshot_exists(const struct node *n);
void snapshot_restore(struct node *n); /* its store has ended */

/* ---- admin_oracle.c ---- */
void oracle_reset(void);
uint32_t oracle_value(void); /* an administrator's */
/* No administrator has asked for this boot, and the ticket names other nodes. */
void oracle_overrules_ticket(const struct node *n);
void oracle_guest_starts(const struct node *n);
uint32_t oracle_guest_writes(unsigned int disk, unsigned int sector, bool data);
void oracle_acknowledged(void);
void oracle_discharge(const struct image *a, const struct image *b); /* where they differ */
void oracle_named(struct node *n);
void oracle_give_up_all_but(const struct node *n);
void oracle_overwrites(const struct node *source, const struct node *target, bool stands_in);
void oracle_came_back(struct node *n); /* after a step that may have undone a copy */

void oracle_store_writes(struct slot *s, uint64_t at, uint64_t bytes, bool data);
void oracle_store_synced(struct slot *s);
void oracle_changed(struct medium *m, bool sets_mtime);
void oracle_undated(const struct image *was, const struct image *now); /* a change without times */
void oracle_opened(struct node *n);
void oracle_checked(struct node *n);
void oracle_taken(struct node *n, bool surely); /* its disks count as they are */
void oracle_power_cut(struct node *n);
void oracle_review(void); /* after each change of any of this */
void oracle_compare(void);

#endif
