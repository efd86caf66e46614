/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_fs.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "disk_direct.h"
#include "util.h"

#define CREATED_BYTES (64 << 10)

#define ZFS_MAGIC 0x2fc12fc1
#define BCACHEFS_MAGIC 0xca451a4e

bool disk_fs_is_local(int fd)
{
	struct statfs fs;

	if (fstatfs(fd, &fs) != 0)
		return false;
	switch ((uint32_t)fs.f_type) {
	case EXT4_SUPER_MAGIC:
	case XFS_SUPER_MAGIC:
	case BTRFS_SUPER_MAGIC:
	case F2FS_SUPER_MAGIC:
	case TMPFS_MAGIC:
	case OVERLAYFS_SUPER_MAGIC:
	case ZFS_MAGIC:
	case BCACHEFS_MAGIC:
		return true;
	default:
		return false;
	}
}

uint64_t disk_fs_directory(const char *path)
{
	char copy[PATH_MAX];
	struct disk_file dir = { .fd = -1 };
	uint64_t id;

	snprintf(copy, sizeof(copy), "%s", path);
	dir.fd = open(dirname(copy), O_PATH | O_DIRECTORY | O_CLOEXEC);
	id = dir.fd < 0 ? 0 : disk_file_identity(&dir);
	disk_file_close(&dir);
	return id;
}

/* A read lease is refused while anybody has the file open for writing, a loop device too
 * (fcntl(2), "Leases"); another user's file takes CAP_LEASE.  The signal for a lease that is broken
 * meanwhile must not end us. */
int disk_fs_writers(const char *path)
{
	struct stat st;
	int fd, rc = 0;

	if (stat(path, &st) != 0 || !S_ISREG(st.st_mode))
		return 0;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return 0; /* the open for writing says why */
	if (disk_fs_is_local(fd) &&
	    (fcntl(fd, F_SETSIG, SIGURG) != 0 || fcntl(fd, F_SETLEASE, F_RDLCK) != 0))
		rc = errno == EAGAIN ? -EBUSY : -errno;
	close(fd); /* and the lease with it */
	return rc;
}

int disk_fs_create(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int rc = fd < 0 || ftruncate(fd, CREATED_BYTES) != 0 ? -errno : 0;

	if (fd >= 0)
		close(fd);
	return rc;
}

int disk_fs_open(struct disk_file *f, const char *path, bool shared, char *err, size_t err_bytes)
{
	int rc;

	rc = shared ? disk_direct_open(f, path) : disk_file_open(f, path);
	if (rc == -EBUSY)
		return set_err(err, err_bytes, rc,
			       "%s: in use: it or a partition is "
			       "mounted, part of a volume group or an array, or another "
			       "store has it open (see lsblk)",
			       path);
	if (rc == -EWOULDBLOCK)
		return set_err(err, err_bytes, rc,
			       "%s: in use: a QEMU or another store has it "
			       "open",
			       path);
	if (rc == -EINVAL)
		return set_err(err, err_bytes, rc,
			       "%s: not a file or block device whose size is a multiple of %u "
			       "bytes",
			       path, DISK_SECTOR);
	if (rc == -EMEDIUMTYPE)
		return set_err(err, err_bytes, rc,
			       "%s: shared disks bypass the page cache: they need a file system "
			       "with O_DIRECT, and a size that is a multiple of %u bytes",
			       path, DIRECT_BLOCK);
	if (rc != 0)
		return set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc));
	return 0;
}
