/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * arrival.h - a guest that is paused in another QEMU of this host, or saved by xl, and is to resume
 * under remusd in the place of a boot.  Two files in run_dir:
 *
 *	NAME.incoming	where its memory is, and its device state
 *	NAME.owner	a symbolic link that says who resumes it
 *
 * Both sides have the guest and the same disks, so only one may ever run it (S3).  Each side creates
 * NAME.owner before it does, and the first one wins.  NAME.incoming stays until remusd has won or has
 * exited, so no cold boot comes in between.
 *
 * An int is 0 or -errno.
 */
#ifndef REMUS_ARRIVAL_H
#define REMUS_ARRIVAL_H

#include "vm_config.h"

enum arrival_owner { ARRIVAL_SOURCE, ARRIVAL_REMUSD };

/* The memory has no name: the caller keeps `ram_fd` open until remusd has the guest. */
int arrival_offer(const struct vm_config *c, int ram_fd, const void *state, size_t bytes);
/* Also true if that cannot be told. */
bool arrival_waits(const struct vm_config *c);
/* A descriptor of the memory, or -errno. */
int arrival_memory(const struct vm_config *c);
/* The same of ram_dir, in the mount namespace of the process that made the memory. */
int arrival_directory(const struct vm_config *c);
/* *state is from malloc(). */
int arrival_state(const struct vm_config *c, char **state, size_t *bytes);
/* -EEXIST: the other side has won. */
int arrival_claim(const struct vm_config *c, enum arrival_owner who);
/* Removes both files, once the loser's QEMU is gone. */
int arrival_end(const struct vm_config *c);

#endif
