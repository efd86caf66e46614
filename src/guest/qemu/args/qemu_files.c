/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "ram_file.h"
#include "ram_free.h"
#include "util.h"

static int open_kept(const char *path)
{
	int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);

	return fd < 0 ? -errno : fd;
}

static void check_ram_dir(int fd, const char *dir)
{
	struct statfs fs;

	if (fstatfs(fd, &fs) == 0 && fs.f_type != TMPFS_MAGIC && fs.f_type != HUGETLBFS_MAGIC)
		qb_log(LOG_WARNING, "%s is not a tmpfs: guest memory there is written to disk",
		       dir);
}

static int map_ram(struct qemu_files *f)
{
	if (ftruncate(f->ram_fd, (off_t)f->ram_bytes) < 0)
		return -errno;
	f->ram = mmap(NULL, f->ram_bytes, PROT_READ | PROT_WRITE, MAP_SHARED,
		      f->ram_fd, 0);
	if (f->ram == MAP_FAILED) {
		f->ram = NULL;
		return -errno;
	}
	/* Neither page tables for a fork() nor the guest in a core file. */
	madvise(f->ram, f->ram_bytes, MADV_DONTFORK);
	madvise(f->ram, f->ram_bytes, MADV_DONTDUMP);
	return 0;
}

int qemu_files_take(struct qemu_files *f, int ram_fd, uint64_t ram_bytes)
{
	int rc;

	*f = (struct qemu_files){ .ram_fd = ram_fd, .state_fd = -1, .ram_bytes = (size_t)ram_bytes };
	rc = ram_fd < 0 ? ram_fd : map_ram(f);
	if (rc == 0 && (f->state_fd = memfd_create("remus-state", MFD_CLOEXEC)) < 0)
		rc = -errno;
	if (rc < 0)
		qemu_files_free(f);
	return rc;
}

int qemu_files_create(struct qemu_files *f, const char *ram_dir,
		      const char *name, uint64_t ram_bytes, const char *kept,
		      char *err, size_t err_bytes)
{
	int rc = qemu_files_take(f, kept != NULL ? open_kept(kept) : ram_file_open(ram_dir, name),
				 ram_bytes);

	if (rc == 0)
		check_ram_dir(f->ram_fd, ram_dir);
	if (rc == 0 && kept != NULL) {
		f->stays = true;
		f->named = strdup(kept);
		rc = f->named == NULL ? -ENOMEM : 0;
	}
	if (rc < 0) {
		qemu_files_free(f);
		return set_err(err, err_bytes, rc, "cannot create the RAM image"
			       " in %s: %s", ram_dir, strerror(-rc));
	}
	return 0;
}

/* Nothing may fail after the link: a file of O_TMPFILE that has lost its name never gets another
 * (vfs_link() in Linux's fs/namei.c clears I_LINKABLE). */
static int give_name(struct qemu_files *f, const char *ram_dir, const char *name)
{
	char path[PATH_MAX], other[32], *named = malloc(PATH_MAX);
	int rc;

	if (named == NULL)
		return -ENOMEM;
	snprintf(other, sizeof(other), "/proc/self/fd/%d", f->dir_fd); /* a link stays in its mount */
	rc = ram_file_name(f->ram_fd, f->dir_fd > 0 ? other : ram_dir, name, path);
	if (rc < 0) {
		free(named);
		return rc;
	}
	snprintf(named, PATH_MAX, "%s%s", ram_dir, strrchr(path, '/'));
	f->named = named;
	return 0;
}

int qemu_files_keep(struct qemu_files *f, const char *ram_dir,
		    const char *name, char *path, char *err, size_t err_bytes)
{
	int rc = f->named != NULL ? 0 : give_name(f, ram_dir, name);

	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot preserve the guest's memory in %s: %s",
			       ram_dir, strerror(-rc));
	strcpy(path, f->named);
	f->stays = true;
	return 0;
}

void qemu_files_unmap_pages(struct qemu_files *f)
{
	(void)madvise(f->ram, f->ram_bytes, MADV_DONTNEED); /* else munmap() does it */
}

void qemu_files_free(struct qemu_files *f)
{
	if (f->ram != NULL)
		munmap(f->ram, f->ram_bytes);
	if (f->ram_fd >= 0)
		close(f->ram_fd);
	if (f->state_fd >= 0)
		close(f->state_fd);
	if (f->named != NULL && !f->stays)
		unlink(f->named);
	free(f->named);
	if (f->dir_fd > 0)
		close(f->dir_fd);
	free(f->state);
	memset(f, 0, sizeof(*f));
	f->ram_fd = f->state_fd = -1;
}

void qemu_files_free_beside(struct qemu_files *f)
{
	ram_free_beside(f->ram, f->ram_bytes, f->ram_fd);
	f->ram = NULL;
	f->ram_fd = -1;
	qemu_files_free(f);
}

/* ---- the state ---- */

static int state_room(struct qemu_files *f, size_t bytes)
{
	void *p;

	if (bytes <= f->state_cap)
		return 0;
	p = realloc(f->state, bytes * 2);
	if (p == NULL)
		return -ENOMEM;
	f->state = p;
	f->state_cap = bytes * 2;
	return 0;
}

int64_t qemu_state_read(struct qemu_files *f, size_t most, size_t room)
{
	struct stat st;
	size_t bytes, at = 0;
	int rc;

	if (fstat(f->state_fd, &st) < 0)
		return -errno;
	if ((uint64_t)st.st_size > most)
		return -EMSGSIZE;
	bytes = (size_t)st.st_size;
	if (bytes == 0)
		return -ENODATA;
	rc = state_room(f, bytes + room);
	if (rc < 0)
		return rc;
	while (at < bytes) {
		ssize_t n = pread(f->state_fd, (char *)f->state + at,
				  bytes - at, (off_t)at);

		if (n <= 0)
			return n < 0 ? -errno : -EIO;
		at += (size_t)n;
	}
	return (int64_t)bytes;
}
