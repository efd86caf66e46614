/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * writeback.h - the latch for a file's failed write-backs.
 *
 * Linux reports a failed write-back once for each open file, to the first fsync(2) after it, and
 * marks the pages clean (Documentation/filesystems/vfs.rst, "Handling errors during
 * writeback").  Many threads sync one descriptor, so the thread that gets the error is seldom
 * the one that needs it.  Every sync therefore records its result here:
 *
 * - A writer that can write again (an epoch, a resync) compares writeback_failures() before its
 *   first write and after its sync.
 * - A write of the guest that exists nowhere else is exposed until a sync has ended.  A failure
 *   meanwhile is a loss, and stays latched until it is reported to the guest.
 *
 * Any thread may call anything.  Zeroes are a valid state.
 */
#ifndef REMUS_WRITEBACK_H
#define REMUS_WRITEBACK_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct writeback {
	/* Held during a sync: no sync succeeds while the failure of another is not recorded. */
	pthread_mutex_t lock;
	_Atomic uint64_t begun, ended, synced; /* exposed writes, counted */
	_Atomic uint64_t failures;
	_Atomic int error;	  /* -errno of the newest failure */
	_Atomic bool written;	  /* set after every write; a sync clears it */
	_Atomic bool broken;	  /* no write has been synced since the newest failure */
	_Atomic bool unreported;  /* a loss that the guest does not know of */
	_Atomic uint64_t lost_ms; /* now_boot_ms() of the newest loss; 0: none */
};

/* fdatasync(2); 0 or -errno.  A failure also drops the file's clean pages from the page cache,
 * so that later reads return what the disk has. */
int writeback_sync(struct writeback *w, int fd);
int writeback_sync_times(struct writeback *w, int fd); /* the same by fsync(2) */
/* How long the newest sync of any file has taken; 0 if that is not recent. */
#define WRITEBACK_RECENT_MS 10000
uint64_t writeback_last_sync_ms(void);

/* Around a write that cannot be repeated, whether it succeeds or not. */
void writeback_expose_begin(struct writeback *w);
void writeback_expose_end(struct writeback *w);
bool writeback_exposed(const struct writeback *w); /* a sync is due for such a write */

uint64_t writeback_failures(const struct writeback *w);

/* Latches a loss with this -errno. */
void writeback_lose(struct writeback *w, int rc);
/* The guest that wrote has ended: nothing is exposed, and no loss is to be reported. */
void writeback_forget_guest(struct writeback *w);

#endif
