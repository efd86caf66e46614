/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ram_file.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

/* Without a name from the start (but it may get one later: no O_EXCL), or, where
 * the file system cannot do that, with one for an instant. */
int ram_file_open(const char *dir, const char *name)
{
	int fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	char path[PATH_MAX];

	if (fd >= 0 || (errno != EOPNOTSUPP && errno != EISDIR))
		return fd < 0 ? -errno : fd;
	if (snprintf(path, sizeof(path), "%s/remus-%s.ram.XXXXXX", dir,
		     name) >= (int)sizeof(path))
		return -ENAMETOOLONG;
	fd = mkostemp(path, O_CLOEXEC);
	if (fd < 0)
		return -errno;
	unlink(path);
	return fd;
}

/* Others may write to the directory (/dev/shm): a name that cannot be guessed, and
 * linkat(), which follows nothing and replaces nothing. */
int ram_file_name(int fd, const char *dir, const char *name, char *path)
{
	char from[32];
	uint64_t salt;

	snprintf(from, sizeof(from), "/proc/self/fd/%d", fd);
	if (getrandom(&salt, sizeof(salt), 0) < 0)
		return -errno;
	if (snprintf(path, PATH_MAX, "%s/remus-%s.kept.%016llx", dir, name,
		     (unsigned long long)salt) >= PATH_MAX)
		return -ENAMETOOLONG;
	return linkat(AT_FDCWD, from, AT_FDCWD, path, AT_SYMLINK_FOLLOW) < 0 ? -errno : 0;
}

bool ram_file_find(int fd, const char *dir, const char *name, char *path)
{
	struct stat own, st;
	bool found = false;
	glob_t all;

	if (fstat(fd, &own) < 0 || own.st_nlink == 0 ||
	    snprintf(path, PATH_MAX, "%s/remus-%s.kept.*", dir, name) >= PATH_MAX ||
	    glob(path, 0, NULL, &all) != 0)
		return false;
	for (size_t i = 0; i < all.gl_pathc && !found; i++) {
		snprintf(path, PATH_MAX, "%s", all.gl_pathv[i]);
		found = lstat(path, &st) == 0 && st.st_dev == own.st_dev && st.st_ino == own.st_ino;
	}
	globfree(&all);
	return found;
}
