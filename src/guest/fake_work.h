/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fake_work.h - a fake guest that writes to its first disk, and checks its own disk and memory.
 * driver_fake.c uses it if REMUS_FAKE_WORK is in remusd's environment.
 *
 * The guest numbers its writes from 1.  Write n fills sector n % FAKE_WORK_SECTORS with n, with
 * FUA.  Before each write the guest reads these sectors, and compares them with what it remembers.
 * Like QEMU, it pauses only with no request in flight, and repeats a request to a new store.
 * No call blocks.
 */
#ifndef REMUS_FAKE_WORK_H
#define REMUS_FAKE_WORK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FAKE_WORK_SECTORS 8
#define FAKE_WORK_SECTOR_BYTES 512

enum { FAKE_WRONG_DISK = 1, FAKE_WRONG_MEMORY = 2 };

struct vm_config;

/* In the guest's memory, and in each of its frames.  Zero at a boot. */
struct fake_work_state {
	uint64_t boot;	  /* differs from boot to boot; 0: the disk has not been read yet */
	uint64_t written; /* the last write that has completed */
	uint64_t wrong;	  /* FAKE_WRONG_... */
	uint64_t balance; /* makes the words of the memory but for the three above sum up to 0 */
};

struct fake_work {
	enum { FAKE_CLOSED, FAKE_GREETING, FAKE_EXPORT, FAKE_READY, FAKE_REPLY } link;
	enum { FAKE_IDLE, FAKE_READS, FAKE_WRITES } request;
	int fd;
};

bool fake_work_wanted(void);
/* Advances the request in flight, and with `begin` starts one.  A zeroed `w` is idle. */
void fake_work_step(struct fake_work *w, const struct vm_config *cfg, struct fake_work_state *s,
		    bool begin);
/* The guest is gone. */
void fake_work_end(struct fake_work *w);
/* Writes a word of the guest's memory. */
void fake_work_store(struct fake_work_state *s, uint64_t *word, uint64_t value);
/* Sets FAKE_WRONG_MEMORY if `ram`, which contains `s`, is not as the guest has left it. */
void fake_work_check(struct fake_work_state *s, const uint64_t *ram, size_t words);

#endif
