/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kept_files.c - the names of the preserved state, and their life; see kept.h. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kept.h"
#include "util.h"

/* A name that is too long becomes "", for which every call fails. */
const char *kept_path(char path[PATH_MAX], const struct vm_config *c, const char *ending)
{
	if (snprintf(path, PATH_MAX, "%s/%s%s", c->run_dir, c->name, ending) >= PATH_MAX)
		path[0] = '\0';
	return path;
}

/* Only ENOENT proves that it is not there. */
static bool may_exist(const struct vm_config *c, const char *ending)
{
	char path[PATH_MAX];
	struct stat st;

	return lstat(kept_path(path, c, ending), &st) == 0 || errno != ENOENT;
}

bool kept_waits(const struct vm_config *c)
{
	const struct copy_facts f = kept_facts(c);

	return !f.empty && !f.torn;
}

struct copy_facts kept_facts(const struct vm_config *c)
{
	struct copy_facts f = { 0 };
	char path[PATH_MAX];
	struct stat st;

	if (may_exist(c, KEPT_WHOLE))
		return f;
	if (lstat(kept_path(path, c, KEPT_TAKEN), &st) == 0)
		f.torn = true;
	else
		f.empty = errno == ENOENT;
	return f;
}

/* With the file that it is a link to. */
static int remove_file(const char *path)
{
	char target[PATH_MAX];
	ssize_t n = readlink(path, target, sizeof(target) - 1);

	if (unlink(path) < 0)
		return errno == ENOENT ? 0 : -errno;
	if (n > 0) {
		target[n] = '\0';
		unlink(target); /* or kept_clean() finds it */
	}
	return 0;
}

/* ---- writing ---- */

/* Closes `fd`, which is -1 with errno if `path` could not be created. */
static int fill(int fd, const char *path, const void *data, size_t bytes)
{
	int rc;

	if (fd < 0)
		return -errno;
	rc = write_fully(fd, data, bytes);
	if (close(fd) < 0 && rc == 0)
		rc = -errno;
	if (rc < 0)
		unlink(path);
	return rc;
}

/* A short symbolic link needs no block, so it fits into a full file system: tmpfs stores up to
 * 127 bytes with the inode (SHORT_SYMLINK_LEN in mm/shmem.c). */
static int put_elsewhere(const char *link, const char *dir, const char *name, const void *data,
			 size_t bytes)
{
	char path[PATH_MAX];
	int rc;

	if (snprintf(path, sizeof(path), "%s/remus-%s.kept.XXXXXX", dir, name) >= PATH_MAX)
		return -ENAMETOOLONG;
	rc = fill(mkostemp(path, O_CLOEXEC), path, data, bytes);
	if (rc == 0 && symlink(path, link) < 0) {
		rc = -errno;
		unlink(path);
	}
	return rc;
}

int kept_put(const struct vm_config *c, const char *ending, const void *data, size_t bytes,
	     bool anywhere)
{
	char path[PATH_MAX];
	int rc = remove_file(kept_path(path, c, ending));

	if (rc == 0)
		rc = fill(open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600), path, data,
			  bytes);
	if (rc < 0 && anywhere &&
	    (put_elsewhere(path, c->ram_dir, c->name, data, bytes) == 0 ||
	     put_elsewhere(path, c->state_dir, c->name, data, bytes) == 0))
		return 0;
	return rc;
}

int kept_retain(struct kept *k, const struct vm_config *c, int fd, bool anywhere)
{
	struct stat st;
	void *data;
	int rc;

	if (fstat(fd, &st) < 0)
		return -errno;
	if (st.st_size == 0) /* the store has lost them before; the memory is still of use */
		return 0;
	data = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (data == MAP_FAILED)
		return -errno;
	rc = kept_put(c, KEPT_RETAINED, data, (size_t)st.st_size, anywhere);
	munmap(data, (size_t)st.st_size);
	k->retained = true;
	return rc;
}

static int rename_kept(const struct vm_config *c, const char *from, const char *to)
{
	char a[PATH_MAX], b[PATH_MAX];

	return rename(kept_path(a, c, from), kept_path(b, c, to)) < 0 ? -errno : 0;
}

int kept_publish(const struct vm_config *c)
{
	return rename_kept(c, KEPT_STAGED, KEPT_WHOLE);
}

int kept_take(const struct vm_config *c)
{
	return rename_kept(c, KEPT_WHOLE, KEPT_TAKEN);
}

int kept_put_back(const struct vm_config *c)
{
	return rename_kept(c, KEPT_TAKEN, KEPT_WHOLE);
}

void kept_nothing(const struct vm_config *c, bool ended)
{
	char path[PATH_MAX];

	kept_path(path, c, ".again");
	if (ended)
		mknod(path, S_IFREG | 0600, 0);
	else
		unlink(path);
}

/* ---- removing ---- */

int kept_forget(const struct vm_config *c, const struct discard_permit *permit)
{
	static const char *const rest[] = { KEPT_TAKEN, KEPT_STAGED, KEPT_RETAINED };
	char path[PATH_MAX];
	int rc;

	if (!discard_allowed(permit, COPY_PRESERVED))
		return -EPERM;
	rc = remove_file(kept_path(path, c, KEPT_WHOLE));
	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(rest); i++) {
		int error = remove_file(kept_path(path, c, rest[i]));

		if (error < 0) /* nothing resumes from these alone */
			qb_log(LOG_WARNING, "%s: cannot remove %s: %s", c->name, path,
			       strerror(-error));
	}
	return rc;
}

static void clean_dir(const char *dir, const char *name)
{
	char pattern[PATH_MAX];
	glob_t found;

	if (snprintf(pattern, sizeof(pattern), "%s/remus-%s.kept.*", dir, name) >= PATH_MAX ||
	    glob(pattern, 0, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		struct stat st;

		if (lstat(found.gl_pathv[i], &st) == 0 && S_ISREG(st.st_mode) &&
		    st.st_uid == geteuid())
			unlink(found.gl_pathv[i]);
	}
	globfree(&found);
}

void kept_clean(const struct vm_config *c, const struct discard_permit *permit)
{
	if (!discard_allowed(permit, COPY_PRESERVED))
		return;
	clean_dir(c->ram_dir, c->name);
	clean_dir(c->state_dir, c->name);
}
