/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_wait.h - for how long a disk has not answered: of all calls of this process that
 * are under way now, the oldest one's time.
 *
 * A path that is gone, or a server that hangs, shows in nothing else: the call does not
 * return, and its thread may hold locks.  So this takes none.
 */
#ifndef REMUS_DISK_WAIT_H
#define REMUS_DISK_WAIT_H

#include <stdatomic.h>
#include <stdint.h>

typedef _Atomic uint64_t disk_wait;

/* Around one system call, from any thread.  NULL: more calls are under way than are
 * watched, and this one is not. */
disk_wait *disk_wait_begin(void);
void disk_wait_end(disk_wait *w);

uint64_t disk_wait_ms(void); /* 0: none is under way */

#endif
