/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_sizes.h - the guest's disk may be only the beginning of a larger volume or file.
 *
 * Two nodes' volumes seldom have the same size.  A backup serves as much of its own as the primary
 * does, so that neither a takeover nor an archive changes the size of a disk.
 *
 * All of a volume is served again once it has another size, as after lvextend, or once another
 * program has filled it.  So no data are hidden.
 *
 * The file `sizes` is one sector, with two little-endian numbers for each disk:
 *	the bytes that are served | XXH3-64 of these and the volume's bytes, seeded with the disk's number
 *
 * Shared disks are served whole.  An int is 0 or -errno.
 */
#ifndef REMUS_STORE_SIZES_H
#define REMUS_STORE_SIZES_H

#include <pthread.h>

#include "disk_file.h"
#include "held.h"

struct store;

struct size_note {
	uint64_t bytes; /* 0: there is no note */
	uint64_t sum;
};

struct store_sizes {
	pthread_mutex_t lock; /* no other is taken under it */
	struct disk_file file;
	struct size_note note[HELD_DISKS_MAX]; /* as in the file */
	_Atomic uint64_t capacity[HELD_DISKS_MAX];
};

/* After the guard has examined the whole disks, and before anything else knows their sizes. */
[[nodiscard]] int store_sizes_open(struct store *s, int dir);
/* What is noted for this disk on a volume of `capacity` bytes, or else all of those. */
[[nodiscard]] uint64_t store_sizes_served(struct store *s, unsigned int disk, uint64_t capacity);
/* The size for the next store, durably.  Without `bytes` the note is withdrawn. */
[[nodiscard]] int store_sizes_note(struct store *s, unsigned int disk, uint64_t capacity,
				   uint64_t bytes);
/* The disks keep the sizes that they have now.  A part that was hidden counts as dirty.  `disks` is
 * held, and no write goes through. */
[[nodiscard]] int store_sizes_keep(struct store *s);
/* A backup that may be overwritten takes the primary's size, unless an administrator has enlarged
 * the guest's disk here first.  `is_foreign`: the disk has nothing of the guest's. */
[[nodiscard]] int store_sizes_follow(struct store *s, unsigned int disk, uint64_t bytes,
				     bool is_foreign);
/* The next store would serve another size. */
[[nodiscard]] bool store_sizes_changed(struct store *s);

#endif
