/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_restore.c - the commands restore and source.
 *
 * Both work with and without a remusd.  Without its store they open one in this process, under a
 * lock that keeps remusd from starting another.  The disks are marked as torn while an image is
 * written to them, so that nothing boots from a restore that was cut short.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive.h"
#include "discard.h"
#include "disk_file.h"
#include "disk_image.h"
#include "node_remove.h"
#include "remusctl.h"
#include "remusctl_images.h"
#include "store.h"
#include "store_process.h"
#include "util.h"

#define PIECE_BYTES ((size_t)64 << 10)
#define PRESERVED_HERE "a preserved guest waits here for the next remusd: start remusd first"

/* ---- the store, in this process ---- */

static void say(const char *text)
{
	(void)text; /* what it finds changed is what this command has changed, or accepts */
}

/* The descriptor holds the lock. */
static int lock_disks(const struct vm_config *cfg, char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	int fd, rc;

	store_restore_lock_path(cfg, path);
	if (mkdir(cfg->run_dir, 0755) != 0 && errno != EEXIST)
		return set_err(err, err_bytes, -errno, "%s: %s", cfg->run_dir, strerror(errno));
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return set_err(err, err_bytes, -errno, "%s: %s", path, strerror(errno));
	/* remusd holds a shared lock for a moment; another restore is waited for. */
	rc = flock(fd, LOCK_EX) == 0 ? fd : -errno;
	if (rc < 0)
		close(fd);
	return rc < 0 ? set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc)) : fd;
}

struct own_store {
	struct store *s;
	char state[PATH_MAX];
};

static int open_store(struct own_store *o, const struct vm_config *cfg, char *err, size_t err_bytes)
{
	struct store_config c = { .state = o->state,
				  .formers = cfg->former_copies,
				  .say = say,
				  .memory_bytes = (uint64_t)STORE_MEMORY_MIB << 20,
				  .spill_bytes = (uint64_t)STORE_SPILL_MIB << 20 };
	int rc = store_make_state_dir(cfg, o->state, err, err_bytes);

	for (unsigned int i = 0; i < cfg->disks; i++)
		if (!cfg->disk[i].readonly) {
			struct store_disk *d = &c.disk[cfg->disk[i].number];

			snprintf(d->name, sizeof(d->name), "disk%d", cfg->disk[i].number);
			d->path = cfg->disk[i].path[cfg->self];
		}
	c.disks = (unsigned int)vm_config_default_number(cfg, cfg->disks);
	return rc == 0 ? store_open(&o->s, &c, err, err_bytes) : rc;
}

/* Returns `rc`, the result of what was done with the store, and explains it. */
static int close_store(struct own_store *o, int rc, char *err, size_t err_bytes)
{
	store_close(o->s);
	if (rc == -EUCLEAN)
		return set_err(err, err_bytes, rc,
			       "the disks here are inconsistent after an unfinished sync or "
			       "restore: name the other node as the source, or restore an image");
	if (rc == -ENODATA)
		return set_err(err, err_bytes, rc,
			       "a disk here is blank, and would replace the other node's data: "
			       "restore an image to it");
	if (rc == -ESTALE)
		return set_err(err, err_bytes, rc,
			       "the other disks here are not as the guest left them, and would "
			       "replace the other node's: restore it there, or restore all disks");
	return rc == 0 ? 0 : set_err(err, err_bytes, rc, "%s: %s", o->state, strerror(-rc));
}

int ctl_disks_summary(const struct vm_config *cfg, struct disk_summary *out, char *err,
		      size_t err_bytes)
{
	struct own_store o;
	int rc, lock = lock_disks(cfg, err, err_bytes);

	if (lock < 0)
		return lock;
	rc = open_store(&o, cfg, err, err_bytes);
	if (rc == 0) {
		rc = store_rest(o.s);
		if (rc == 0 && !store_summary(o.s, out))
			rc = -EINVAL;
		rc = close_store(&o, rc, err, err_bytes);
	}
	close(lock);
	return rc;
}

/* `node`: as remusd calls this one; NULL: there is none. */
static enum ctl_exit load(const struct ctl *ctl, const char *node, struct vm_config **cfg,
			  char *err, size_t err_bytes)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (vm_config_load(cfg, path, err, err_bytes) < 0 ||
	    vm_config_self(*cfg, node, err, err_bytes) < 0)
		return CTL_USAGE;
	if ((*cfg)->stored == 0) {
		set_err(err, err_bytes, -ENOENT, "%s: the VM has no writable disk", path);
		return CTL_USAGE;
	}
	if ((*cfg)->shared) {
		set_err(err, err_bytes, -EINVAL,
			"its disks are shared, so there is one copy: stop the "
			"VM on both nodes, and write to that");
		return CTL_REFUSED;
	}
	if (node == NULL && node_has_preserved(*cfg)) {
		set_err(err, err_bytes, -EBUSY, PRESERVED_HERE);
		return CTL_REFUSED;
	}
	return CTL_DONE;
}

static void print_done(const struct ctl *ctl)
{
	if (ctl->json)
		puts("{\"ok\": true}");
	else
		printf("%s: %s: done: the other nodes' disks will be overwritten by these\n",
		       ctl->vm, ctl->cmd);
}

/* ---- source ---- */

static int name_source(const struct vm_config *cfg, char *err, size_t err_bytes)
{
	struct disk_summary ours;
	struct own_store o;
	int rc = open_store(&o, cfg, err, err_bytes);

	if (rc != 0)
		return rc;
	rc = store_summary(o.s, &ours) && disks_are_blank(&ours) ? -ENODATA :
								   store_name_source(o.s, 0);
	return close_store(&o, rc == 0 ? store_rest(o.s) : rc, err, err_bytes);
}

enum ctl_exit ctl_source(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct vm_config *cfg = NULL;
	enum ctl_exit x = ctl_action(ctl, err, err_bytes);
	int lock;

	if (x != CTL_NO_ANSWER)
		return x;
	x = load(ctl, NULL, &cfg, err, err_bytes);
	lock = x == CTL_DONE ? lock_disks(cfg, err, err_bytes) : -1;
	if (x == CTL_DONE && (lock < 0 || name_source(cfg, err, err_bytes) < 0))
		x = CTL_REFUSED;
	if (lock >= 0)
		close(lock);
	vm_config_free(cfg);
	if (x == CTL_DONE)
		print_done(ctl);
	return x;
}

/* ---- restore: everything that can be refused, before anything is written ---- */

static int check_format(const struct image *i, const struct disk_image *found, char *err,
			size_t err_bytes)
{
	if (found->qcow2 != (i->disk->format == VM_DISK_QCOW2))
		return set_err(err, err_bytes, -EINVAL,
			       "%s is %s, and the disk is %s: convert it with "
			       "'qemu-img convert -O %s'",
			       i->path, found->qcow2 ? "a qcow2 image" : "not a qcow2 image",
			       found->qcow2 ? "raw" : "qcow2", found->qcow2 ? "raw" : "qcow2");
	if (found->backing_file || found->data_file)
		return set_err(err, err_bytes, -EINVAL,
			       "%s has data in another file: make one image of "
			       "both with 'qemu-img convert -O qcow2'",
			       i->path);
	if (found->bytes == 0 || (!found->qcow2 && found->bytes % DISK_SECTOR != 0))
		return set_err(err, err_bytes, -EINVAL,
			       "%s is empty, or not a multiple of %u bytes: it is compressed or "
			       "truncated, not a disk image",
			       i->path, DISK_SECTOR);
	return 0;
}

static int check_target(const struct image *i, const char *path, uint64_t bytes, char *err,
			size_t err_bytes)
{
	struct disk_image target;
	struct stat from, to;
	int rc = disk_image_look(path, &target);

	if (rc == -ENOENT && strncmp(path, "/dev/", 5) != 0)
		return 0; /* it is created */
	if (rc != 0)
		return set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc));
	if (fstat(i->fd, &from) == 0 && stat(path, &to) == 0 && from.st_dev == to.st_dev &&
	    from.st_ino == to.st_ino)
		return set_err(err, err_bytes, -EINVAL,
			       "%s is the disk itself: 'remusctl source' uses "
			       "it as it is",
			       i->path);
	if (target.device && target.bytes < bytes)
		return set_err(err, err_bytes, -ENOSPC,
			       "%s has %llu bytes, and %s only %llu: enlarge "
			       "the volume",
			       i->path, (unsigned long long)bytes, path,
			       (unsigned long long)target.bytes);
	return 0;
}

static int open_image(const struct vm_config *cfg, struct image *i, char *err, size_t err_bytes)
{
	struct disk_image found;
	int rc = disk_image_look(i->path, &found);

	if (rc == 0) {
		i->fd = open(i->path, O_RDONLY | O_CLOEXEC);
		rc = i->fd < 0 ? -errno : 0;
	}
	if (rc != 0)
		return set_err(err, err_bytes, rc, "%s: %s", i->path,
			       rc == -EINVAL ? "neither a file nor a block device" : strerror(-rc));
	rc = check_format(i, &found, err, err_bytes);
	return rc == 0 ? check_target(i, i->disk->path[cfg->self], found.bytes, err, err_bytes) :
			 rc;
}

/* ---- restore: the copy ---- */

/* The store opens no file that is missing or empty. */
static int create_missing(const char *path, char *err, size_t err_bytes)
{
	struct stat st;
	int fd, rc;

	if (stat(path, &st) == 0 && (!S_ISREG(st.st_mode) || st.st_size > 0))
		return 0;
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	rc = fd >= 0 && ftruncate(fd, PIECE_BYTES) == 0 ? 0 : -errno;
	if (fd >= 0)
		close(fd);
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "cannot create %s: %s", path, strerror(-rc));
}

/* Zeroes take no room, on a thin volume either. */
static int copy(struct disk_file *from, struct disk_file *to, uint8_t *buf)
{
	const struct store_file in = { &disk_file_ops, from }, out = { &disk_file_ops, to };
	uint64_t zeroes = 0; /* from here on, up to `at` */
	int rc = 0;

	for (uint64_t at = 0, n; rc == 0 && at < from->bytes; at += n) {
		n = disk_file_hole(from, at, from->bytes - at) / PIECE_BYTES * PIECE_BYTES;
		if (n > 0)
			continue;
		n = min_u64(PIECE_BYTES, from->bytes - at);
		rc = store_file_read(&in, at, buf, n);
		if (rc != 0 || is_all_zero(buf, n))
			continue;
		if (zeroes < at)
			rc = store_file_zero(&out, zeroes, at - zeroes, false);
		if (rc == 0)
			rc = store_file_write(&out, at, buf, n);
		zeroes = at + n;
	}
	if (rc == 0 && zeroes < to->bytes)
		rc = store_file_zero(&out, zeroes, to->bytes - zeroes, false);
	return rc == 0 ? store_file_sync(&out) : rc;
}

/* A file is never made smaller: the guest's disk keeps the size that the other nodes' have. */
static int write_image(const struct vm_config *cfg, const struct image *i, char *err,
		       size_t err_bytes)
{
	const char *path = i->disk->path[cfg->self];
	struct disk_file from = { .fd = i->fd }, to = { .fd = -1 };
	uint8_t *buf = malloc(PIECE_BYTES);
	int rc = buf == NULL ? -ENOMEM : disk_file_measure(&from);

	if (rc == 0)
		rc = disk_file_open(&to, path);
	if (rc == 0 && to.bytes < from.bytes) {
		to.bytes = (from.bytes + DISK_SECTOR - 1) / DISK_SECTOR * DISK_SECTOR;
		rc = ftruncate(to.fd, (off_t)to.bytes) == 0 ? 0 : -errno;
	}
	if (rc == 0)
		rc = copy(&from, &to, buf);
	disk_file_close(&to);
	free(buf);
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc,
				 "cannot copy %s to %s: %s; nothing boots from "
				 "that disk until a restore has succeeded, and the other node's is "
				 "unchanged",
				 i->path, path, strerror(-rc));
}

/* The command is the order to overwrite the disks, but not to end a guest that needs them.  The
 * caller holds the disks' lock, and a remusd has released them. */
static struct discard_permit decide_restore(const struct vm_config *cfg)
{
	struct copy_facts facts = { .ordered = node_has_preserved(cfg) ? 0 : COPY_DISK };

	return discard_decide(COPY_DISK, &facts);
}

static int restore(const struct vm_config *cfg, const struct images *v,
		   const struct discard_permit *permit, char *err, size_t err_bytes)
{
	struct own_store o;
	uint32_t disks = 0;
	int rc = 0;

	if (!discard_allowed(permit, COPY_DISK))
		return set_err(err, err_bytes, -EBUSY, PRESERVED_HERE);
	for (unsigned int i = 0; rc == 0 && i < v->n; i++) {
		disks |= UINT32_C(1) << v->of[i].disk->number;
		rc = create_missing(v->of[i].disk->path[cfg->self], err, err_bytes);
	}
	if (rc == 0)
		rc = open_store(&o, cfg, err, err_bytes);
	if (rc == 0)
		rc = close_store(&o, store_restore_begin(o.s, disks), err, err_bytes);
	for (unsigned int i = 0; rc == 0 && i < v->n; i++)
		rc = write_image(cfg, &v->of[i], err, err_bytes);
	if (rc == 0)
		rc = open_store(&o, cfg, err, err_bytes);
	return rc == 0 ? close_store(&o, store_restore_end(o.s), err, err_bytes) : rc;
}

static enum ctl_exit take_and_restore(const struct ctl *ctl, const struct vm_config *cfg,
				      bool has_remusd, struct images *v, char *err,
				      size_t err_bytes)
{
	enum ctl_exit x = images_choose(ctl, cfg, v, err, err_bytes);
	struct discard_permit permit;
	json_t *reply = NULL;
	int lock;

	for (unsigned int i = 0; x == CTL_DONE && i < v->n; i++)
		if (open_image(cfg, &v->of[i], err, err_bytes) < 0)
			x = CTL_REFUSED;
	if (x != CTL_DONE)
		return x;
	lock = lock_disks(cfg, err, err_bytes);
	if (lock < 0)
		return CTL_REFUSED;
	if (has_remusd)
		x = ctl_request(ctl,
				json_pack("{s:s, s:b}", "cmd", "release", "partial",
					  v->n < cfg->stored),
				&reply, err, err_bytes);
	json_decref(reply);
	permit = decide_restore(cfg);
	if (x == CTL_DONE && restore(cfg, v, &permit, err, err_bytes) < 0)
		x = CTL_REFUSED;
	close(lock);
	return x;
}

enum ctl_exit restore_images(const struct ctl *ctl, char *err, size_t err_bytes)
{
	static struct images v;
	struct vm_config *cfg = NULL;
	json_t *status = NULL;
	enum ctl_exit x;
	bool has_remusd;

	x = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &status, err, err_bytes);
	has_remusd = x == CTL_DONE;
	if (has_remusd || x == CTL_NO_ANSWER)
		x = load(ctl, has_remusd ? show_str(status, "node") : NULL, &cfg, err, err_bytes);
	if (x == CTL_DONE)
		x = take_and_restore(ctl, cfg, has_remusd, &v, err, err_bytes);
	for (unsigned int i = 0; i < v.n; i++)
		if (v.of[i].fd >= 0)
			close(v.of[i].fd);
	vm_config_free(cfg);
	json_decref(status);
	if (x == CTL_DONE)
		print_done(ctl);
	return x;
}

enum ctl_exit ctl_restore(const struct ctl *ctl, char *err, size_t err_bytes)
{
	if (ctl->n_more != 1) {
		set_err(err, err_bytes, -EINVAL,
			"restore takes the name of one image, or of a "
			"snapshot's directory (remusctl help)");
		return CTL_USAGE;
	}
	return strcmp(ctl->more[0], "-") == 0 || archive_is(ctl->more[0]) ?
		       archive_restore(ctl, err, err_bytes) :
		       restore_images(ctl, err, err_bytes);
}
