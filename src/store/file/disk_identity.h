/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_identity.h - which disk an open descriptor is, whatever its path.
 *
 * A file is known by its inode and its time of birth.  A block device is known by what the
 * kernel reports of it in sysfs; its name and its number change from boot to boot.
 */
#ifndef REMUS_DISK_IDENTITY_H
#define REMUS_DISK_IDENTITY_H

#include <sys/stat.h>

#include "disk_file.h"

#define DISK_IDENTITY_TEXT_BYTES 96

struct disk_identity {
	uint64_t id; /* the same after a reboot; 0: the kernel reports nothing */
	/* A world-wide name: the same on every host, and no copy has it.  A volume's UUID is
	 * not one, since it is cloned with the drive. */
	bool global;
	char text[DISK_IDENTITY_TEXT_BYTES]; /* printable: "WWID naa.6001..." */
};

/* Reads sysfs: call it before the process is confined.  0 or -errno. */
int disk_identity_of(const struct disk_file *f, struct disk_identity *out);
/* The same of a block device's directory in sysfs. */
void disk_identity_from_sysfs(const char *dir, struct disk_identity *out);

/* The same number for a path's stat(2) and for fstat(2) of the disk; valid within one boot. */
static inline uint32_t path_watch_key(const struct stat *st)
{
	uint64_t n = S_ISBLK(st->st_mode) ? ~(uint64_t)st->st_rdev :
					    (uint64_t)st->st_dev * 1000003u + (uint64_t)st->st_ino;

	return (uint32_t)(n * UINT64_C(0x9e3779b97f4a7c15) >> 32);
}

#endif
