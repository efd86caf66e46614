/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reserve.h - memory and descriptors that are held only to be given back when something needs them.
 *
 * Each call that takes or gives memory does a few milliseconds of work, so a large reserve comes and
 * goes over several calls.
 */
#ifndef REMUS_RESERVE_H
#define REMUS_RESERVE_H

#include <stddef.h>
#include <stdint.h>

#define RESERVE_FDS 32u

/* All zero: empty. */
struct reserve {
	struct reserve_chunk *chunks;
	uint64_t bytes;
	int fd[RESERVE_FDS];
	unsigned int fds;
};

/* All descriptors, within the present RLIMIT_NOFILE, and a step towards `bytes` of memory.  0, or
 * -errno with a line. */
int reserve_fill(struct reserve *r, uint64_t bytes, char *err, size_t err_bytes);
void reserve_release_fds(struct reserve *r);
/* The descriptors, and a step of the memory. */
void reserve_release(struct reserve *r);
void reserve_free(struct reserve *r);

#endif
