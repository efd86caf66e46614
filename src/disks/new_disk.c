/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "new_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "changes.h"
#include "disk_fs.h"
#include "disk_image.h"
#include "util.h"

static const char *path_here(const struct vm_config *c)
{
	return c->new_disk.path[c->self];
}

int new_disk_check(const struct vm_config *c, char *err, size_t err_bytes)
{
	const char *path = path_here(c);
	struct disk_image i;
	char why[300];
	int rc = disk_image_look(path, &i);

	if (rc < 0)
		return set_err(err, err_bytes, rc,
			       "%s: %s: it has to be on the node that runs the guest; 'truncate -s "
			       "10G' makes a blank file",
			       path, strerror(-rc));
	if (disk_image_refused(&c->new_disk, &i, why, sizeof(why)))
		return set_err(err, err_bytes, -EMEDIUMTYPE, "%s %s", path, why);
	if (c->new_disk.format == VM_DISK_QCOW2 && !i.qcow2)
		return set_err(err, err_bytes, -ENODATA,
			       "%s is blank: make an image with 'qemu-img create -f qcow2'", path);
	return 0;
}

int new_disk_create(const struct vm_config *c, char *err, size_t err_bytes)
{
	const char *path = path_here(c);
	int rc = c->shared || strncmp(path, "/dev/", 5) == 0 ? 0 : disk_fs_create(path);

	return rc == 0 || rc == -EEXIST ?
		       0 :
		       set_err(err, err_bytes, rc, "cannot create %s: %s", path, strerror(-rc));
}

bool new_disk_is_equal(const struct vm_config *c)
{
	struct disk_file f = { .fd = open(path_here(c), O_RDONLY | O_CLOEXEC | O_NONBLOCK) };
	struct disk_identity identity;
	char path[PATH_MAX];
	bool equal = false;
	int note;

	snprintf(path, sizeof(path), "%s/%s.disks/" NEW_NOTE, c->state_dir, c->name);
	note = open(path, O_RDONLY | O_CLOEXEC);
	if (f.fd >= 0 && disk_file_measure(&f) == 0 && disk_identity_of(&f, &identity) == 0)
		equal = new_note_read(note,
				      &(struct new_subject){ f.fd, (unsigned int)c->new_disk.number,
							     identity.id }) == NEW_EQUAL;
	if (note >= 0)
		close(note);
	disk_file_close(&f);
	return equal;
}

static int open_own(int dir, const char *name, uint64_t bytes, int *fd)
{
	struct disk_file f = { .fd = -1 };
	int rc = disk_file_make(&f, dir, name, bytes);

	*fd = f.fd;
	return rc;
}

/* The store gives the dirty bitmap its size. */
static int open_state(const struct vm_config *c, struct new_disk *d, char *err, size_t err_bytes)
{
	char state[PATH_MAX], map[32];
	int dir, rc;

	snprintf(state, sizeof(state), "%s/%s.disks", c->state_dir, c->name);
	snprintf(map, sizeof(map), "disk%u.map", d->number);
	dir = open(state, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	rc = dir < 0 ? -errno : open_own(dir, NEW_NOTE, NEW_NOTE_BYTES, &d->fd[NEW_FD_NOTE]);
	if (rc == 0 && !c->shared)
		rc = open_own(dir, map, CHANGES_SECTOR, &d->fd[NEW_FD_MAP]);
	if (dir >= 0)
		close(dir);
	return rc == 0 ? 0 : set_err(err, err_bytes, rc, "%s: %s", state, strerror(-rc));
}

static int open_watchers(struct new_disk *d, char *err, size_t err_bytes)
{
	char path[40];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", d->fd[NEW_FD_DISK]);
	d->fd[NEW_FD_INOTIFY] = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	if (d->fd[NEW_FD_INOTIFY] < 0 ||
	    inotify_add_watch(d->fd[NEW_FD_INOTIFY], path, IN_CLOSE_WRITE) < 0)
		return set_err(err, err_bytes, -errno,
			       "cannot watch %s for other writers: %s: see fs.inotify in sysctl",
			       d->path, strerror(errno));
	d->fd[NEW_FD_DIRECT] = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
	return 0;
}

int new_disk_open(const struct vm_config *c, struct new_disk *out, char *err, size_t err_bytes)
{
	const char *path = path_here(c);
	struct disk_file f;
	int rc;

	*out = (struct new_disk){ .number = (unsigned int)c->new_disk.number,
				  .directory = disk_fs_directory(path) };
	memset(out->fd, -1, sizeof(out->fd));
	snprintf(out->path, sizeof(out->path), "%s", path);
	if (!c->shared && disk_fs_writers(path) == -EBUSY)
		return set_err(err, err_bytes, -EBUSY, "%s: " DISK_FS_IN_USE, path);
	rc = disk_image_make_room(&c->new_disk, path, err, err_bytes);
	if (rc == 0)
		rc = disk_fs_open(&f, path, c->shared, err, err_bytes);
	if (rc != 0)
		return rc;
	out->fd[NEW_FD_DISK] = f.fd;
	out->stable_discard = f.stable_discard;
	rc = out->directory == 0 ? -EIO : disk_identity_of(&f, &out->identity);
	if (rc != 0)
		return set_err(err, err_bytes, rc, "cannot identify %s: %s", path, strerror(-rc));
	rc = open_state(c, out, err, err_bytes);
	return rc != 0 || c->shared ? rc : open_watchers(out, err, err_bytes);
}

void new_disk_close(struct new_disk *d)
{
	for (unsigned int i = 0; i < NEW_FDS; i++)
		disk_file_replace(&d->fd[i], -1);
}
