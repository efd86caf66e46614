/* SPDX-License-Identifier: GPL-2.0-or-later */
/* process_state.h - tells a slow process from one that does not run at all. */
#ifndef REMUS_PROCESS_STATE_H
#define REMUS_PROCESS_STATE_H

#include <stdint.h>
#include <sys/types.h>

enum process_state {
	PROCESS_BUSY = 0, /* a thread runs, or waits for a CPU or for I/O; or /proc does not tell */
	PROCESS_IDLE,	  /* every thread sleeps, or is held by a debugger or a cgroup's freezer */
	PROCESS_STOPPED,  /* by a signal */
};

/* `mark` is 0 at first, and kept between calls: a process that has run since the last one is busy,
 * whatever it does now.  NULL: only this moment counts. */
enum process_state process_state(pid_t pid, uint64_t *mark);

#endif
