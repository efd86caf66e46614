/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_guard.h - the guard (guard.h) on the store's real files, and the thread that runs its
 * checks.  Shared disks have none: s->guard is NULL then, and these functions do nothing.
 */
#ifndef REMUS_STORE_GUARD_H
#define REMUS_STORE_GUARD_H

#include "disk_file.h"
#include "guard.h"
#include "thread.h"

struct new_disk;
struct store;

struct store_watch {
	struct disk_file record, stamps;
	bool prompt[HELD_DISKS_MAX];	/* struct disk_facts */
	uint32_t inode[HELD_DISKS_MAX]; /* path_watch_key() */
	int inotify, stop;		/* -1: none */
	int watch[HELD_DISKS_MAX];
	int joined[HELD_DISKS_MAX]; /* NEW_FD_INOTIFY of a disk that has joined; -1: none */
	struct worker worker;
	bool unwatched; /* inotify has failed for a disk */
};

void store_guard_init(struct store_watch *w);
/* Before the disk is opened.  A missing file is created, if the configuration allows it, and a
 * file that another program has open for writing is refused, but for `paused_writer`.  0, or -errno
 * with a line. */
int store_guard_prepare(const struct store *s, unsigned int disk, char *err, size_t err_bytes);
/* The disks, their snapshots and the pair's file are open; `dir` is the state directory.
 * `files`: what version 0.1.0 knows the disks by. */
int store_guard_open(struct store *s, int dir, uint64_t files);
int store_guard_start(struct store *s);
/* guard_join() of a disk whose descriptor is in place, and guard_drop(). */
int store_guard_join(struct store *s, const struct new_disk *d, unsigned int disks);
int store_guard_drop(struct store *s, unsigned int disk, unsigned int disks);
void store_guard_close(struct store *s);

#endif
