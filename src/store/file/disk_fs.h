/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_fs.h - a disk's file and its file system, before a store opens it. */
#ifndef REMUS_DISK_FS_H
#define REMUS_DISK_FS_H

#include "disk_file.h"

#define DISK_FS_IN_USE                                                                     \
	"in use: a QEMU, another store, a loop device or another program has it open for " \
	"writing (see fuser -v and losetup -j)"

/* A write sets the mtime at once.  NFS, CIFS and FUSE set it when the data reach the server. */
bool disk_fs_is_local(int fd);
/* The identity of the directory that the path names; 0: unknown. */
uint64_t disk_fs_directory(const char *path);
/* -EBUSY: the file is open for writing.  0: it is not, or is no local file; else -errno. */
int disk_fs_writers(const char *path);
/* A blank file that is smaller than any disk, until a primary tells the size.  0 or -errno. */
int disk_fs_create(const char *path);
/* disk_file_open(), or disk_direct_open() of a shared disk; -errno comes with a line. */
int disk_fs_open(struct disk_file *f, const char *path, bool shared, char *err, size_t err_bytes);

#endif
