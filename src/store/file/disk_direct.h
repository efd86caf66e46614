/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_direct.h - store_file.h over a disk that the other node writes to as well, in turns:
 * past the page cache.
 *
 * Nothing is read that was cached before the other node wrote.  And nothing is written any
 * more once this process has ended, whatever ended it: the kernel has it wait for its
 * requests, where dirty pages would go to the disk half a minute later.
 */
#ifndef REMUS_DISK_DIRECT_H
#define REMUS_DISK_DIRECT_H

#include "disk_file.h"

/* No device wants more (open(2), O_DIRECT); a part of one is read, changed and written. */
#define DIRECT_BLOCK 4096u

extern const struct store_file_ops disk_direct_ops; /* ctx: struct disk_file */

/* disk_file_open(), but for its lock: the other node has it open too, and on some file
 * systems (NFS) the lock of a node that died stays for a while.  -EMEDIUMTYPE: it cannot be
 * written past the cache, or is no multiple of DIRECT_BLOCK. */
int disk_direct_open(struct disk_file *f, const char *path);

#endif
