/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reexec.h - remusd executes itself again, to start with another configuration.
 *
 * The process id and the lock stay, so that neither systemd nor Pacemaker's agent sees an exit.
 */
#ifndef REMUS_REEXEC_H
#define REMUS_REEXEC_H

#include <limits.h>
#include <stdbool.h>

struct reexec_origin {
	char program[PATH_MAX], directory[PATH_MAX];
};

/* First of all in main(): records the arguments, environment and directory.  True: an earlier
 * remusd has executed this one. */
bool reexec_init(char **argv);
struct reexec_origin *reexec_origin(void);
/* `fd` is the lock file, just opened.  Returns the descriptor to lock in its place: the earlier
 * remusd's if that is the same file, and then `fd` is closed. */
int reexec_lock(int fd);
/* Returns only on failure, with -errno. */
int reexec(int lock_fd);

#endif
