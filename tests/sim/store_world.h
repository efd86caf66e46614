/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_world.h - the disks of a guest on two of up to four nodes, through random failures, around
 * the code of src/store.
 *
 *   store_sim.c    one schedule
 *   store_files.c  files that lose or tear what was not synced, sector by sector
 *   store_guest.c  what the guest wrote, and what its disks were at each epoch
 *   store_nodes.c  the two nodes: the guest's requests, epochs on their way
 *   store_failures.c  failures at any moment, takeover, cold boot
 *   store_resync.c    copies while the guest writes
 *   store_snapshots.c hosts that return to a snapshot, their own or another's
 *
 * What must be true: a read sees the newest write; after any failure a disk is exactly
 * one epoch, which the guest's owner had committed; nothing is missing that was flushed
 * and acknowledged to the outside; after a resync, by nothing but the maps, both disks
 * are equal, also if the other node was rolled back; and without a rollback the maps are trusted.
 * A valid hash is that of what the disk has.
 */
#ifndef STORE_WORLD_H
#define STORE_WORLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "backing.h"

#define SECTOR 512u
#define DISKS 2u
#define DISK_SECTORS 124u /* the last region of the map is a part of one */
#define DISK_BYTES ((uint64_t)DISK_SECTORS * SECTOR)

enum rule {
	KEEP_ALL,
	NO_JOURNAL_SYNC,
	NO_MAP_SYNC,
	NO_DISK_SYNC,
	NO_MARKS,
	FORGET_FLUSH,
	WRITE_UNACKED,
	DROP_EARLY,
	CONFIRM_UNDURABLE,
	ONE_MAP,
	TORN_EPOCH,
	MISS_WRITES,
	CLEAR_EARLY,
	FORGET_EARLY,
	FORMERS_UNMARKED,
	FORMERS_UNSTORED,
	FORMERS_TRUSTED,
	TRUST_ANY_MAP,
	FORGET_NEW_WRITES,
	HASHES_UNSTORED,
	RULES
};

struct counts {
	uint64_t schedules, steps, reads, epochs, takeovers, cold_boots,
		power_cuts, store_deaths, resyncs, resync_cuts, recover_cuts, step_cuts, resynced, regions,
		returns, rollbacks, rollbacks_noticed, hashes;
};

struct world {
	uint64_t seed, random;
	bool verbose;
	enum rule broken;
	struct counts *n;
	char violation[200];
};
extern struct world world;

uint64_t draw(uint64_t below); /* 0 .. below - 1 */
bool chance(unsigned int percent);
/* Ends the schedule: does not return. */
_Noreturn void violate(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void tell(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* ---- store_files.c ---- */
enum sim_file_kind { SIM_DISK, SIM_MAP, SIM_JOURNAL };
struct sim_old;
/* Its store may end in the middle of a call, alone or with the power: after `fuse` more operations
 * on files, if that is not 0. */
struct sim_host {
	unsigned int fuse;
	bool dead;
};
struct sim_file {
	enum sim_file_kind kind;
	struct sim_host *host;
	uint8_t *bytes; /* as the system shows it */
	uint64_t sectors;
	struct sim_old *old; /* what sectors were, since the last sync */
	size_t nold, room;
};
extern const struct store_file_ops sim_file_ops;
void sim_file_init(struct sim_file *f, struct sim_host *host, enum sim_file_kind kind,
		   uint64_t bytes);
void sim_file_clear(struct sim_file *f); /* zeroes, durable */
void sim_file_power_cut(struct sim_file *f);

/* ---- store_guest.c ---- */
/* One number a sector; 0: zeroes. */
struct image {
	uint32_t stamps[DISKS][DISK_SECTORS];
};
extern struct image guest; /* as the guest has to see its disks */

void guest_reset(void);
/* One request of the guest; `data`, where it is not NULL, gets the bytes. */
void guest_write(unsigned int disk, uint64_t sector, uint64_t sectors,
		 uint8_t *data);
void guest_expect(unsigned int disk, uint64_t sector, uint64_t sectors,
		  const uint8_t *data);
void guest_sealed(uint64_t epoch, bool flushed);
bool guest_has_flushed(uint64_t epoch);
void guest_outside(uint64_t epoch); /* what was sent until its end was seen */
/* No disk of this node has anything that was written after the epoch. */
void guest_expect_past(const struct image *disks, uint64_t epoch);

/* What a node's disks are after a failure; the guest goes on from them.  They have to
 * be exactly this epoch, which is none before the last flush that was seen outside. */
void guest_goes_on(const struct image *disks, uint64_t epoch);
/* From here on it writes through, and what the disks have is durable. */
void guest_alone(void);
/* The same after a failure of a node that was alone: each sector is as the last flush
 * left it, or newer; after a mere end of the store, as the guest saw it last. */
void guest_boots(const struct image *disks, bool power_cut);

void image_read(struct image *to, const struct sim_file *disks);

/* ---- store_nodes.c ---- */
void nodes_init(void);
void nodes_reset(void);
void nodes_step(void);
void nodes_end(void); /* everything heals; both disks are equal */

#endif
