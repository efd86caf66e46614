/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_sizes.h - the guest's disk may be only the beginning of a larger volume.
 *
 * Two nodes' volumes seldom have the same size.  A backup serves as much of its own as the primary
 * does, so that neither a takeover nor an archive changes the size of a disk.
 *
 * Such a disk grows only by `resize`, a restore or its primary; or if another program has filled the
 * volume, so that no data are hidden.  A disk that takes its whole volume grows with that.
 *
 * The file `sizes` is one sector, with two little-endian numbers for each disk:
 *	the bytes that are served, + 1 if they are not all | XXH3-64 of that, seeded with the disk's number
 *
 * Shared disks are served whole.  So are files, for the other nodes enlarge their own.  An int is 0 or -errno.
 */
#ifndef REMUS_STORE_SIZES_H
#define REMUS_STORE_SIZES_H

#include <pthread.h>

#include "disk_file.h"
#include "held.h"

struct store;

struct size_note {
	uint64_t number; /* 0: there is no note */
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
/* The size that the disk had last; 0: not known. */
[[nodiscard]] uint64_t store_sizes_noted(struct store *s, unsigned int disk);
/* What is noted for this disk, or else all of its capacity. */
[[nodiscard]] uint64_t store_sizes_served(struct store *s, unsigned int disk, bool is_device);
/* The size for the next store, durably.  Without `bytes` the note is withdrawn. */
[[nodiscard]] int store_sizes_note(struct store *s, unsigned int disk, uint64_t capacity,
				   uint64_t bytes);
/* The disks keep the sizes that they have now.  A part that was hidden counts as dirty.  `disks` is
 * held, and no write goes through. */
[[nodiscard]] int store_sizes_keep(struct store *s);
/* What a backup's disk has beyond the primary's size. */
enum rest_of_disk {
	REST_FOREIGN,  /* the disk has nothing of the guest's */
	REST_UNUSED,   /* it is a replica of the primary's disk */
	REST_OF_GUEST, /* an order has replaced the primary's disk, maybe by a smaller one */
};
/* A backup that may be overwritten takes the primary's size, unless an administrator has enlarged
 * the guest's disk here first, or an undo may need the rest. */
[[nodiscard]] int store_sizes_follow(struct store *s, unsigned int disk, uint64_t bytes,
				     enum rest_of_disk rest);
/* The next store would serve another size. */
[[nodiscard]] bool store_sizes_changed(struct store *s);

#endif
