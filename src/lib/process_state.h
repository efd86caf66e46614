/* SPDX-License-Identifier: GPL-2.0-or-later */
/* process_state.h - tells a slow process from one that does not run at all. */
#ifndef REMUS_PROCESS_STATE_H
#define REMUS_PROCESS_STATE_H

#include <sys/types.h>

enum process_state {
	PROCESS_BUSY = 0, /* a thread runs, or waits for a CPU or for I/O; or /proc does not tell */
	PROCESS_IDLE,	  /* every thread sleeps, or is held by a debugger or a cgroup's freezer */
	PROCESS_STOPPED,  /* by a signal */
};

enum process_state process_state(pid_t pid);

#endif
