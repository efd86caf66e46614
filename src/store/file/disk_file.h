/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_file.h - store_file.h over the system's files and block devices.
 *
 * A disk is locked as QEMU locks an image that it writes to (its block/file-posix.c, 2.10
 * and later: a read lock on byte 100 + i for each permission that it uses, on 200 + i for
 * each that it leaves to nobody): neither a QEMU nor another store opens it meanwhile,
 * nor this one while they have it.
 */
#ifndef REMUS_DISK_FILE_H
#define REMUS_DISK_FILE_H

#include "store_file.h"
#include "writeback.h"

#define DISK_SECTOR 512u

struct disk_file {
	int fd;
	bool device;
	bool stable_discard; /* disk_zero.h */
	_Atomic uint64_t bytes;
	struct writeback writeback;
	/* The newest request that failed, for messages: its -errno and its now_mono_ns(). */
	_Atomic int error;
	_Atomic uint64_t error_ns;
};

extern const struct store_file_ops disk_file_ops; /* ctx: struct disk_file */
/* For other ops over a disk_file: the result of a read, or of a write.  They return rc. */
int disk_file_did_read(struct disk_file *f, int rc);
int disk_file_did_write(struct disk_file *f, int rc);

/* The guest's disk: a file or a block device, as large as it is.  0; -EWOULDBLOCK:
 * somebody else uses it; -EBUSY: the kernel does; -EINVAL: neither, empty, or no multiple of
 * DISK_SECTOR. */
int disk_file_open(struct disk_file *f, const char *path);
/* What fd is, and how large.  0, -EINVAL: neither a file nor a block device, or -errno. */
int disk_file_measure(struct disk_file *f);
/* How the guest's disk unmaps.  Reads sysfs: the functions that open a disk call it. */
void disk_file_probe(struct disk_file *f);
/* Another number for another file, wherever it is; 0 for a device: disk_identity.h. */
uint64_t disk_file_identity(const struct disk_file *f);
/* How many of these bytes, from the first one on, take no room and read as zeroes, as
 * far as the file system says. */
uint64_t disk_file_hole(const struct disk_file *f, uint64_t at, uint64_t bytes);
/* A file of the store's own, locked too, in the directory `dir`.  Where it is missing it
 * is made: whole or not at all, mode 0600, zeroes, with its room taken from the file
 * system.  One that is there keeps its size: f->bytes. */
int disk_file_make(struct disk_file *f, int dir, const char *name, uint64_t bytes);
/* Zeroes behind its end, where it is shorter than this. */
int disk_file_grow(struct disk_file *f, uint64_t bytes);
/* One whose content outlives nothing, and that grows as it is written.  A write returns when
 * it is on the disk: its errors are told at once, not to nobody. */
int disk_file_spill(struct disk_file *f, int dir, const char *name);
/* *fd becomes a duplicate of `by`, and keeps its number, which other threads may be using.  Either
 * may be -1. */
void disk_file_replace(int *fd, int by);
void disk_file_close(struct disk_file *f); /* fd -1 is allowed */

#endif
