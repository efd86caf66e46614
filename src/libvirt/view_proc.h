/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_proc.h - processes and their threads, from proc(5). */
#ifndef REMUS_VIEW_PROC_H
#define REMUS_VIEW_PROC_H

#include <dirent.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

struct view_proc_stat {
	char name[16];
	pid_t parent;
	uint64_t user_us, system_us, resident_bytes;
};

/* A file below /proc, for reading; NULL with errno. */
FILE *view_proc_open(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* NULL with errno. */
DIR *view_proc_threads(pid_t pid);
/* The next id in that directory, or in /proc; 0 at the end.  Threads come oldest first. */
pid_t view_proc_next(DIR *dir);
/* Of one thread, or with tid 0 of the whole process.  0 or -errno. */
int view_proc_stat(pid_t pid, pid_t tid, struct view_proc_stat *out);

#endif
