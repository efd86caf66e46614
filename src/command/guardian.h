/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guardian.h - a process that cleans up after a command, however that dies. */
#ifndef REMUS_GUARDIAN_H
#define REMUS_GUARDIAN_H

#include <sys/types.h>

struct guardian {
	pid_t pid;
	int fd;
};

/* clean_up() sees the memory and the descriptors of this moment, so no node_group may hold a lock.
 * 0, or -errno with a line. */
int guardian_start(struct guardian *g, void (*clean_up)(void *ctx), void *ctx, char *err,
		   size_t err_bytes);
/* The command has cleaned up by itself. */
void guardian_dismiss(struct guardian *g);

#endif
