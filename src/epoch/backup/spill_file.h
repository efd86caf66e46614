/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spill_file.h - a file for the part of an epoch that is too large to stage in memory.
 *
 * The first epoch after a link failure can be as large as the guest.  While the ticket is
 * `protected` the old checkpoint must stay intact beside it (S2, S10).  In a mapped file the epoch
 * is page cache: as fast as memory while the host has enough, and written out when it has not.
 *
 * The file has no name, so that a crash leaves nothing behind.
 */
#ifndef REMUS_SPILL_FILE_H
#define REMUS_SPILL_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "page.h"

/* Page records of such an epoch before it spills: an eighth of the guest, and at least 16 MiB. */
static inline uint64_t spill_after_records(uint64_t npages)
{
	return npages / 8 > 4096 ? npages / 8 : 4096;
}

/* Allocates `*bytes` in `dir`, but at most half of its free space; `*bytes` says how many.  Returns
 * the descriptor, or -errno; -EMEDIUMTYPE: the file system is itself in memory. */
int spill_file_open(const char *dir, size_t *bytes);

/* 0, or -errno: the kernel has failed to write a part of it out since the last call, so that what
 * is read from it may be wrong. */
int spill_file_error(int fd);

/* From a message of jailed_send() whose data is the size.  The descriptor, or -errno. */
int spill_file_receive(int socket, size_t *bytes);

/* Does not wait until its pages are freed.  `idle`: no process touches its mapping any more. */
void spill_file_close(int fd, bool idle);

#endif
