/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * adopt_writers.c - no program but the domain's QEMU may write to its disks.
 *
 * The store refuses a file that is open for writing, but its test cannot tell by whom (disk_fs.h).  A QEMU
 * that has migrated its guest away reopens a file read-only only with the option auto-read-only
 * (raw_reconfigure_getfd() in block/file-posix.c).  libvirt 11 omits that for raw files, UEFI variables
 * among them.  So the writers are looked up here, one by one, and the store is told of the paused one.
 *
 * That QEMU has released its image locks, and must take them again to resume.  The store's locks prevent it.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adopt.h"
#include "disk_fs.h"
#include "read_file.h"
#include "store_process.h"

struct search {
	struct statx disk;
	const char *uuid;
	long qemu;	/* the domain's, if it is a writer; else 0 */
	char other[80]; /* another writer; "": none */
};

/* A file server that hangs must not be asked. */
static bool is_disk(const struct search *s, int dir, const char *path)
{
	struct statx st;

	return statx(dir, path, AT_STATX_DONT_SYNC, STATX_INO, &st) == 0 &&
	       st.stx_ino == s->disk.stx_ino && st.stx_dev_major == s->disk.stx_dev_major &&
	       st.stx_dev_minor == s->disk.stx_dev_minor;
}

/* The mode of a link in /proc/PID/fd is that of the descriptor (proc(5)). */
static bool has_open(const struct search *s, long pid)
{
	char path[40];
	struct dirent *e;
	struct stat link;
	bool found = false;
	DIR *d;

	snprintf(path, sizeof(path), "/proc/%ld/fd", pid);
	d = opendir(path);
	if (d == NULL) /* it has exited */
		return false;
	while (!found && (e = readdir(d)) != NULL)
		found = fstatat(dirfd(d), e->d_name, &link, AT_SYMLINK_NOFOLLOW) == 0 &&
			(link.st_mode & S_IWUSR) != 0 && is_disk(s, dirfd(d), e->d_name);
	closedir(d);
	return found;
}

/* A mapping outlives its descriptor.  On btrfs the device in maps is not that of stat(2). */
static bool has_mapped(const struct search *s, long pid)
{
	struct file_lines l = file_lines_open("/proc/%ld/maps", pid);
	char range[40], inode[24], path[100];
	struct stat link;
	bool found = false;

	while (!found && file_lines_next(&l)) {
		if (sscanf(l.line, "%39s %*s %*s %*s %23s", range, inode) != 2 ||
		    strtoull(inode, NULL, 10) != s->disk.stx_ino)
			continue;
		snprintf(path, sizeof(path), "/proc/%ld/map_files/%s", pid, range);
		found = lstat(path, &link) == 0 && (link.st_mode & S_IWUSR) != 0 &&
			is_disk(s, AT_FDCWD, path);
	}
	(void)file_lines_close(&l); /* it may have exited */
	return found;
}

static bool runs_domain(long pid, const char *uuid)
{
	struct file_lines l = file_lines_open("/proc/%ld/cmdline", pid);
	bool is_value = false, found = false;

	l.end = '\0';
	while (!found && file_lines_next(&l)) {
		found = is_value && strcmp(l.line, uuid) == 0;
		is_value = strcmp(l.line, "-uuid") == 0;
	}
	(void)file_lines_close(&l); /* it may have exited */
	return found;
}

static void search_process(struct search *s, const char *entry)
{
	const long pid = strtol(entry, NULL, 10);
	char name[32];

	if (pid <= 0 || (!has_open(s, pid) && !has_mapped(s, pid)))
		return;
	if (s->qemu == 0 && runs_domain(pid, s->uuid)) {
		s->qemu = pid;
		return;
	}
	if (read_file_start(name, sizeof(name), "/proc/%ld/comm", pid) < 0) /* it has exited */
		return;
	snprintf(s->other, sizeof(s->other), "%.*s (process %ld)", (int)strcspn(name, "\n"), name,
		 pid);
}

static void search_loop_device(struct search *s, const char *entry)
{
	char file[PATH_MAX + 1], read_only[4];
	ssize_t n = read_file_start(file, sizeof(file), "/sys/block/%s/loop/backing_file", entry);

	if (n <= 0)
		return;
	file[n - 1] = '\0';
	/* If that cannot be read, it counts as writable. */
	(void)read_file_start(read_only, sizeof(read_only), "/sys/block/%s/ro", entry);
	if (read_only[0] != '1' && is_disk(s, AT_FDCWD, file))
		snprintf(s->other, sizeof(s->other), "/dev/%.60s", entry);
}

static int search_in(struct search *s, const char *dir,
		     void (*search)(struct search *s, const char *entry))
{
	DIR_AUTO DIR *d = opendir(dir);
	struct dirent *e;

	if (d == NULL)
		return -errno;
	while (s->other[0] == '\0' && (e = readdir(d)) != NULL)
		search(s, e->d_name);
	return 0;
}

/* Sets *qemu if the domain's QEMU is the one writer. */
static int check_file(struct adopt *a, const char *path, long *qemu)
{
	struct search s = { .uuid = a->domain.uuid };
	int rc;

	if (disk_fs_writers(path) != -EBUSY)
		return 0;
	rc = statx(AT_FDCWD, path, 0, STATX_INO, &s.disk) < 0 ? -errno : 0;
	if (rc == 0)
		rc = search_in(&s, "/sys/block", search_loop_device);
	if (rc == 0)
		rc = search_in(&s, "/proc", search_process);
	if (rc < 0)
		return ADOPT_FAIL(a, rc, "cannot tell who writes to %s: %s", path, strerror(-rc));
	if (s.other[0] != '\0')
		return ADOPT_FAIL(a, -EBUSY, "%s has %s open for writing: end that first", s.other,
				  path);
	if (s.qemu == 0)
		return ADOPT_FAIL(a, -EBUSY, "%s: " DISK_FS_IN_USE, path);
	*qemu = s.qemu;
	return 0;
}

/* QEMU does not claim a device as the store does. */
static int check_device(struct adopt *a, const char *path)
{
	int fd = open(path, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);

	if (fd >= 0)
		close(fd);
	else if (errno == EBUSY)
		return ADOPT_FAIL(
			a, -EBUSY,
			"%s or a partition of it is mounted, or part of a volume group or an array: release it on this host (see lsblk)",
			path);
	return 0;
}

/* Without a QEMU, the store's own way to open it can be tried.  The checks of the nodes judge its size. */
static int try_locks(struct adopt *a, const char *path)
{
	struct disk_file f = { .fd = -1 };
	int rc = disk_fs_open(&f, path, false, ERR(a));

	disk_file_close(&f);
	return rc == -EINVAL ? 0 : rc;
}

static int check_disk(struct adopt *a, const struct vm_disk *d, long *qemu)
{
	const char *path = vm_disk_path(d, (unsigned int)node_self(a->conf.cfg));
	struct stat st;
	int rc;

	if (stat(path, &st) < 0) /* the checks of the nodes report it */
		return 0;
	rc = S_ISBLK(st.st_mode) ? check_device(a, path) : check_file(a, path, qemu);
	return rc == 0 && a->way == ADOPT_COLD ? try_locks(a, path) : rc;
}

static bool is_guarded(const struct vm_disk *d)
{
	return !d->readonly && !d->shared && !vm_disk_empty(d);
}

void adopt_check_writers(struct adopt *a)
{
	const struct vm_config *c = a->conf.cfg;
	long qemu = 0;

	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		if (is_guarded(d))
			(void)adopt_note_obstacle(a, check_disk(a, d, &qemu));
}

int adopt_note_paused_writer(struct adopt *a)
{
	const struct vm_config *c = a->conf.cfg;
	long qemu = 0;
	int rc = 0;

	for (const struct vm_disk *d = c->disk; rc == 0 && d < c->disk + c->disks; d++)
		if (is_guarded(d))
			rc = check_disk(a, d, &qemu);
	if (rc < 0 || qemu == 0)
		return rc;
	rc = store_set_paused_writer(c, (pid_t)qemu);
	return rc < 0 ? ADOPT_FAIL(a, rc, "%s: %s", c->run_dir, strerror(-rc)) : 0;
}
