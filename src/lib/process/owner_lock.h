/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * owner_lock.h - a lock that one process owns and others observe.
 *
 * The owner holds flock(2) exclusively.  An observer, which asks whether there is an owner or waits
 * for its exit, holds it shared for a moment, and must not be mistaken for an owner.
 */
#ifndef REMUS_OWNER_LOCK_H
#define REMUS_OWNER_LOCK_H

#include <stdbool.h>

#define OWNER_LOCK_OBSERVERS_MS 5000

/* Waits `owner_ms` for another owner, and OWNER_LOCK_OBSERVERS_MS longer for observers.
 * 0; -EADDRINUSE: there is an owner; -EBUSY: an observer does not let go; or another -errno. */
int owner_lock_take(int fd, unsigned int owner_ms);

/* By the owner, before it gives another process a copy of `fd`.  It closes no copy afterwards.  0 or -errno. */
int owner_lock_sign(int fd);
/* The owner that has signed is gone, and that other process still holds the lock. */
bool owner_lock_is_orphaned(int fd);

#endif
