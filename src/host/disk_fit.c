/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_fit.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "cd_image.h"
#include "config_value.h"
#include "disk_image.h"
#include "encryption.h"
#include "store_process.h"
#include "util.h"

/* Not in linux/magic.h. */
#define GFS2 0x01161970
#define GPFS 0x47504653
#define LUSTRE 0x0bd00bd0

struct fit {
	const struct vm_config *c;
	int self;
	bool runs;
	host_fit_fn *tell;
	void *ctx;
};

static void say(const struct fit *f, enum host_fit_kind kind, const struct vm_disk *d,
		const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/* "disk PATH WHAT" */
static void say(const struct fit *f, enum host_fit_kind kind, const struct vm_disk *d,
		const char *fmt, ...)
{
	char line[PATH_MAX + 512];
	int n = snprintf(line, sizeof(line), "disk %s ", d->path[f->self]);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(line + n, sizeof(line) - (size_t)n, fmt, ap);
	va_end(ap);
	f->tell(f->ctx, kind, line);
}

static const char *other_node(const struct fit *f)
{
	return f->c->node[1 - f->self].name;
}

/* ---- what is there ---- */

/* A file system that two hosts may have mounted. */
static bool on_network(const char *path)
{
	static const long types[] = {
		NFS_SUPER_MAGIC, SMB_SUPER_MAGIC, CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC,
		CEPH_SUPER_MAGIC, OCFS2_SUPER_MAGIC, GFS2, GPFS, LUSTRE,
	};
	struct statfs fs;

	if (statfs(path, &fs) < 0)
		return false;
	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		if ((unsigned int)fs.f_type == (unsigned int)types[i])
			return true;
	return false;
}

/* Does somebody write to it, or forbid others to?  QEMU and remus-store say so by locks on
 * bytes 100 and above (disk_file.h); a file system, LVM or RAID claims a device. */
static bool in_use(const char *path, bool device)
{
	struct flock l = { .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = 101,
			   .l_len = 199 };
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | (device ? O_EXCL : 0));
	bool used = fd < 0 && errno == EBUSY;

	if (fd >= 0) {
		used = fcntl(fd, F_OFD_GETLK, &l) == 0 && l.l_type != F_UNLCK;
		close(fd);
	}
	return used;
}

static void look_at_format(const struct fit *f, const struct vm_disk *d,
			   const struct disk_image *i)
{
	char why[300];

	if (disk_image_refused(d, i, why, sizeof(why)))
		say(f, HOST_FIT_NO_BOOT, d, "%s", why);
	else if (d->format == VM_DISK_QCOW2 && i->blank)
		say(f, HOST_FIT_NOTE, d, "is blank: the guest can boot here only after %s has "
		    "copied its image", other_node(f));
}

static bool is_being_attached(const struct fit *f, const struct vm_disk *d)
{
	return f->c->attaches_disk && d == f->c->disk + f->c->disks - 1;
}

static void look_at_disk(const struct fit *f, const struct vm_disk *d)
{
	const char *path = d->path[f->self];
	struct disk_image i;
	int rc = disk_image_look(path, &i);

	if (rc == 0 && f->c->libvirt_has_disks && !d->readonly)
		i.backing_file = false; /* adopt merges it */
	if (rc == -ENOENT && (f->c->creates_disks >> (d - f->c->disk) & 1) != 0)
		return;
	if (rc == -ENOENT && f->c->libvirt_has_disks && d->bus == VM_DISK_TPM)
		return; /* it is copied when the domain has stopped */
	if (rc == -ENOENT && !d->readonly && strncmp(path, "/dev/", 5) != 0 &&
	    readlink(path, (char[1]){ 0 }, 1) < 0 && /* the store creates no link's target */
	    (disk_images_are_created(f->c) ||
	     is_being_attached(f, d)))
		say(f, HOST_FIT_NOTE, d,
		    "does not exist: it will be created for the initial sync from %s",
		    other_node(f));
	else if (rc == -ENOENT && !d->readonly)
		say(f, HOST_FIT_PROBLEM, d,
		    "does not exist: is its file system mounted? If so, create one as large as the "
		    "one on %s (truncate -s BYTES, or lvcreate), or correct %s",
		    other_node(f), HOST_FIT_LINE(d->line));
	else if (rc == -ENOENT)
		say(f, HOST_FIT_PROBLEM, d,
		    "does not exist: each node needs a copy at that path; or correct %s",
		    HOST_FIT_LINE(d->line));
	else if (rc == -EINVAL)
		say(f, HOST_FIT_PROBLEM, d, "is neither a file nor a block device: correct "
		    "%s", HOST_FIT_LINE(d->line));
	else if (rc < 0)
		say(f, HOST_FIT_PROBLEM, d, "cannot be read: %s: correct %s",
		    strerror(-rc), HOST_FIT_LINE(d->line));
	else if (i.bytes == 0 || (!i.qcow2 && !d->readonly && i.bytes % 512 != 0))
		say(f, HOST_FIT_PROBLEM, d,
		    "has %" PRIu64 " bytes, which is not a valid disk size: truncate -s makes it "
		    "a multiple of 512", i.bytes);
	else
		look_at_format(f, d, &i);
	if (rc < 0 || d->readonly)
		return;
	/* A VM that has this disk already must still be able to boot. */
	if (encryption_is_bypassed(f->c, path))
		say(f,
		    f->c->libvirt_has_disks || is_being_attached(f, d) ?
			    HOST_FIT_PROBLEM :
			    HOST_FIT_NOTE,
		    d,
		    "is encrypted, and %s, which would get its writes, is not, so the VM cannot be "
		    "protected: set state_dir to an encrypted place, or unencrypted_state = allow",
		    f->c->state_dir);
	if (d->shared) /* whoever has it open may be the other node */
		return;
	if (!f->runs && in_use(path, i.device))
		say(f, HOST_FIT_TRANSIENT, d,
		    "is in use: stop the program that has it open, or unmount it");
	if (on_network(path) && strcmp(d->path[0], d->path[1]) == 0)
		say(f, HOST_FIT_NOTE, d,
		    "is on a network or cluster file system: if %s sees the same file, add the "
		    "option shared",
		    other_node(f));
}

void disk_tell_sizes(const struct vm_config *c, int self, host_fit_fn *tell, void *ctx)
{
	const struct fit f = { .c = c, .self = self, .tell = tell, .ctx = ctx };
	struct disk_image i;

	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++) {
		if (d->readonly || d->shared || disk_image_look(d->path[self], &i) < 0)
			continue;
		say(&f, HOST_FIT_NOTE, d,
		    "has %" PRIu64 " bytes; its replica on %s needs the same size, which this "
		    "check does not compare",
		    d->format == VM_DISK_QCOW2 && !i.device ? max_u64(i.room, i.bytes) : i.bytes,
		    other_node(&f));
	}
}

/* Only the store compares the disks, so this goes by their beginning. */
void disk_tell_unknown(const struct vm_config *c, int self, host_fit_fn *tell, void *ctx)
{
	const struct fit f = { .c = c, .self = self, .tell = tell, .ctx = ctx };
	char record[PATH_MAX];
	struct disk_image i;

	snprintf(record, sizeof(record), "%s/%s.disks/guard", c->state_dir, c->name);
	if (c->source == nullptr || strcmp(c->source, c->node[self].name) == 0 ||
	    access(record, F_OK) == 0 || errno != ENOENT)
		return;
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++) {
		if (d->readonly || d->shared || disk_image_peek(d->path[self], &i) < 0 || i.blank)
			continue;
		say(&f, HOST_FIT_NOTE, d,
		    "has content that is not known to be this VM's: unless it is an empty image or "
		    "equals the one on %s, it is not overwritten, and the guest runs unprotected; "
		    "correct %s, or discard the content with 'remusctl source %s' where the guest runs",
		    c->source, HOST_FIT_LINE(d->line), c->name);
	}
}

/* ---- what the store takes ---- */

static void look_at_room(const struct fit *f)
{
	const struct vm_config *c = f->c;
	char line[PATH_MAX + 512], journal[PATH_MAX], want[24];
	struct statvfs fs;

	snprintf(journal, sizeof(journal), "%s/%s.disks/journal", c->state_dir, c->name);
	if (access(journal, F_OK) == 0 || statvfs(c->state_dir, &fs) < 0 ||
	    (uint64_t)fs.f_bavail * fs.f_frsize >= STORE_ROOM_BYTES)
		return;
	snprintf(line, sizeof(line),
		 "%s has %" PRIu64 " MiB free, and the disk journal needs %s: free some space, "
		 "or set state_dir", c->state_dir,
		 (uint64_t)fs.f_bavail * fs.f_frsize >> 20,
		 size_str(STORE_ROOM_BYTES, want));
	f->tell(f->ctx, HOST_FIT_PROBLEM, line);
}

static bool lacks_cd(const struct fit *f, const struct vm_disk *d)
{
	const int rc = cd_is_optional(f->c, d) ? cd_probe(d->path[f->self]) : 0;

	if (rc == -ENOENT)
		say(f, HOST_FIT_CLASH, d,
		    "does not exist: each node needs a copy at that path; or correct %s, or run "
		    "'remusctl eject %s'", HOST_FIT_LINE(d->line), f->c->name);
	else if (rc < 0)
		say(f, HOST_FIT_CLASH, d,
		    "cannot be read: %s: repair its file system, or run 'remusctl eject %s'",
		    strerror(-rc), f->c->name);
	return rc < 0;
}

void disk_fit(const struct vm_config *c, int self, bool runs, host_fit_fn *tell,
	      void *ctx)
{
	const struct fit f = { c, self, runs, tell, ctx };
	char err[512];

	for (unsigned int i = 0; i < c->disks; i++)
		if (!vm_disk_empty(&c->disk[i]) && !lacks_cd(&f, &c->disk[i]))
			look_at_disk(&f, &c->disk[i]);
	if (c->stored == 0)
		return;
	if (store_process_look(err, sizeof(err)) < 0)
		tell(ctx, HOST_FIT_PROBLEM, err);
	if (!c->shared)
		look_at_room(&f);
}
