/* SPDX-License-Identifier: GPL-2.0-or-later */
/* image_file.c - see image_file.h. */
#include "image_file.h"

#include <fcntl.h>
#include <libgen.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "copy_manners.h"
#include "durable_file.h"
#include "node/node_files.h"
#include "util.h"

#define FLUSH_BYTES (UINT64_C(16) << 20)

static int make_file(struct image *i, char *err, size_t err_bytes)
{
	char dir[PATH_MAX], part[PATH_MAX];
	struct stat st;

	if (lstat(i->path, &st) == 0)
		return set_err(err, err_bytes, -EEXIST, "%s: %s", i->path, strerror(EEXIST));
	memcpy(dir, i->path, sizeof(dir));
	i->fd = open(dirname(dir), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	if (i->fd < 0 && (errno == EOPNOTSUPP || errno == EISDIR || errno == EINVAL) &&
	    snprintf(part, sizeof(part), "%s.part", i->path) < (int)sizeof(part)) {
		i->fd = open(part, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		if (i->fd >= 0)
			memcpy(i->part, part, sizeof(part));
		else if (errno == EEXIST)
			return set_err(
				err, err_bytes, -EEXIST,
				"%s is an unfinished snapshot: remove it, unless one is under way",
				part);
	}
	return i->fd >= 0 ? 0 : set_err(err, err_bytes, -errno, "%s: %s", i->path, strerror(errno));
}

/* NFS rejects every flag of renameat2() with EINVAL.  link() does not replace a file either. */
int rename_new(const char *from, const char *to)
{
	if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0)
		return 0;
	if (errno != EINVAL && errno != ENOSYS && errno != EOPNOTSUPP)
		return -1;
	return link(from, to) < 0 ? -1 : unlink(from);
}

int image_file_name(struct image *i, time_t when, char *err, size_t err_bytes)
{
	const struct timespec times[2] = { { .tv_nsec = UTIME_OMIT }, { .tv_sec = when } };
	char at[40];
	int rc;

	if (fsync(i->fd) < 0 || (when != 0 && futimens(i->fd, times) < 0))
		return set_err(err, err_bytes, -errno, "%s: %s", i->path, strerror(errno));
	snprintf(at, sizeof(at), "/proc/self/fd/%d", i->fd);
	rc = i->part[0] != '\0' ? rename_new(i->part, i->path) :
				  linkat(AT_FDCWD, at, AT_FDCWD, i->path, AT_SYMLINK_FOLLOW);
	if (rc < 0)
		return set_err(err, err_bytes, -errno, "%s: %s", i->path, strerror(errno));
	i->part[0] = '\0';
	rc = durable_file_sync_dir(i->path);
	return rc < 0 ? set_err(err, err_bytes, rc, "cannot sync the directory of %s: %s", i->path,
				strerror(-rc)) :
			0;
}

int image_files_make(struct images *v, char *err, size_t err_bytes)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < v->n; i++)
		rc = make_file(&v->of[i], err, err_bytes);
	return rc;
}

void image_files_close(struct images *v)
{
	for (unsigned int i = 0; i < v->n; i++) {
		if (v->of[i].part[0] != '\0')
			unlink(v->of[i].part);
		if (v->of[i].fd >= 0)
			close(v->of[i].fd);
	}
}

/* ---- writing ---- */

static bool is_on(const char *path, dev_t device)
{
	struct stat st;

	return stat(path, &st) == 0 && !S_ISBLK(st.st_mode) && st.st_dev == device;
}

void target_file_init(struct target_file *t, int fd, const char *name, const struct vm_config *cfg)
{
	const int self = node_self(cfg);
	struct stat st;

	*t = (struct target_file){ .fd = fd, .name = name };
	if (fstat(fd, &st) < 0)
		return; /* the first write tells why */
	t->is_beside_vm = is_on(cfg->state_dir, st.st_dev);
	for (unsigned int i = 0; self >= 0 && i < cfg->disks; i++)
		t->is_beside_vm |=
			!cfg->disk[i].readonly &&
			is_on(vm_disk_path(&cfg->disk[i], (unsigned int)self), st.st_dev);
}

static int fail(const struct target_file *t, int rc, char *err, size_t err_bytes)
{
	return set_err(err, err_bytes, rc, "%s: %s", t->name, strerror(-rc));
}

static int check_space(const struct target_file *t, char *err, size_t err_bytes)
{
	struct statvfs fs;

	if (fstatvfs(t->fd, &fs) < 0)
		return fail(t, -errno, err, err_bytes);
	if ((uint64_t)fs.f_bavail * fs.f_frsize >=
	    min_u64(COPY_SPARE_BYTES, (uint64_t)fs.f_blocks * fs.f_frsize / 4))
		return 0;
	return set_err(
		err, err_bytes, -ENOSPC,
		"%s: the VM needs the rest of the space in this file system: use another one",
		t->name);
}

/* It waits for the previous portion, and starts this one.  So little is left for the last fsync(), and
 * the kernel has no cause to slow the guest's writes down. */
int target_file_grew(struct target_file *t, uint64_t bytes, char *err, size_t err_bytes)
{
	const bool is_first = !t->has_grown;

	t->has_grown = true;
	t->unflushed += bytes;
	if (t->unflushed < FLUSH_BYTES && !is_first)
		return 0;
	t->unflushed = 0;
	if (sync_file_range(t->fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) < 0 &&
	    errno != EINVAL && errno != ESPIPE) /* of a file system without it, and of a pipe */
		return fail(t, -errno, err, err_bytes);
	return t->is_beside_vm ? check_space(t, err, err_bytes) : 0;
}

int target_file_put(struct target_file *t, uint64_t at, const uint8_t *data, size_t bytes,
		    char *err, size_t err_bytes)
{
	for (size_t from = 0, to; from < bytes; from = to) {
		int rc;

		for (to = from; to < bytes && !is_all_zero(data + to, min_u64(4096, bytes - to));)
			to = min_u64(to + 4096, bytes);
		if (to == from) {
			to += 4096;
			continue;
		}
		rc = lseek(t->fd, (off_t)(at + from), SEEK_SET) < 0 ?
			     -errno :
			     write_fully(t->fd, data + from, to - from);
		rc = rc < 0 ? fail(t, rc, err, err_bytes) :
			      target_file_grew(t, to - from, err, err_bytes);
		if (rc < 0)
			return rc;
	}
	return 0;
}

int target_file_end(struct target_file *t, uint64_t bytes, char *err, size_t err_bytes)
{
	return ftruncate(t->fd, (off_t)bytes) < 0 || fsync(t->fd) < 0 ?
		       fail(t, -errno, err, err_bytes) :
		       0;
}
