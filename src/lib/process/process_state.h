/* SPDX-License-Identifier: GPL-2.0-or-later */
/* process_state.h - processes and their threads, from proc(5). */
#ifndef REMUS_PROCESS_STATE_H
#define REMUS_PROCESS_STATE_H

#include <dirent.h>
#include <stdint.h>
#include <sys/types.h>

enum process_state {
	PROCESS_BUSY = 0, /* a thread runs, or waits for a CPU or for I/O; or /proc does not tell */
	PROCESS_IDLE,	  /* every thread sleeps, or is held by a debugger or a cgroup's freezer */
	PROCESS_STOPPED,  /* by a signal */
};

/* Tells a slow process from one that does not run at all.
 * `mark` is 0 at first, and kept between calls: a process that has run since the last one is busy,
 * whatever it does now.  NULL: only this moment counts. */
enum process_state process_state(pid_t pid, uint64_t *mark);

struct process_stat {
	char name[16];
	char state; /* the letter of proc_pid_stat(5) */
	pid_t parent, group;
	uint64_t user_us, system_us, resident_bytes;
};

/* Of one thread, or with tid 0 of the whole process.  0, or -errno; -ESRCH if it is gone. */
int process_stat(pid_t pid, pid_t tid, struct process_stat *out);
/* /proc/PID/NAME: a descriptor, or -errno. */
int process_open(pid_t pid, const char *name, int flags);
/* NULL with errno. */
DIR *process_threads(pid_t pid);
/* The next id in that directory, or in /proc; 0 at the end.  Threads come oldest first. */
pid_t process_next(DIR *list);

#endif
