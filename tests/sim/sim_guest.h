/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sim_guest.h - the model of a guest (sim_guest.c), for its driver
 * (sim_driver.c). */
#ifndef REMUS_SIM_GUEST_H
#define REMUS_SIM_GUEST_H

#include "sim.h"

enum guest_phase {
	G_EMPTY = 0,
	G_BOOTING,
	G_PREPARING,
	G_STANDBY,
	G_LOADING,
	G_RUNNING,
	G_SUSPENDING,
	G_SAVING, /* suspended, the device state is being saved */
	G_SUSPENDED,
	G_RESUMING,
};

/* At the beginning of page 0, and of the device state. */
struct head {
	uint64_t magic, state, sum;
	uint64_t disk[DISK_REGIONS]; /* what it has written there */
	uint64_t check;
};

struct driver {
	struct node *n;
	const struct driver_events *ev;
	void *ctx;
	enum guest_phase phase;
	uint64_t call; /* answers to older calls do not come any more */
	bool dying, runs, tracking;
	struct {
		uint64_t began, ended; /* 0: not yet, or it failed */
		uint64_t output;       /* when some began to wait after it; 0: none */
		bool idle;	       /* the guest was found so after it */
	} pause;		       /* the last one */
	bool ahead; /* resume_ahead() in this pause */
	unsigned int failed_suspends; /* in a row */
	uint8_t *ram;
	struct head head;
	struct page_bitmap dirty;
	uint8_t *device;
	uint64_t next_burst;
};

/* Take or give back the memory; it holds garbage, or zeros, at first. */
void guest_memory_new(struct driver *d);
void guest_memory_open(struct driver *d, bool garbage);
void guest_memory_shut(struct driver *d);

/* State 1 of a new guest, which knows what is on its disk. */
void guest_boot(struct driver *d);
/* Bursts of instructions from now on, until d->runs is false. */
void guest_goes(struct driver *d);
/* Make d->device; returns its bytes. */
size_t guest_save(struct driver *d);
/* Is the memory, with this device state, one state of one guest? */
bool guest_whole(const struct driver *d, const void *device, size_t bytes,
		 struct head *h);
/* And is the disk here of that state too? */
bool guest_has_disk(const struct driver *d, const struct head *h);
/* sim_when.c: when the daemon asks for it; and after it has heard of a failure. */
void check_suspend(const struct driver *d);
void check_failed_suspend(struct driver *d);

#endif
