/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore_write.c - images onto this node's disks; see restore.h.
 *
 * The disks are marked as torn while an image is written to them, so that nothing boots from a restore that
 * was cut short.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/disk_traits.h"
#include "archive/own_store.h"
#include "archive/remote_disks.h"
#include "node/node_files.h"
#include "discard.h"
#include "disk_file.h"
#include "disk_image.h"
#include "node/config_doc.h"
#include "restore.h"
#include "util.h"

#define PIECE_BYTES ((size_t)64 << 10)

/* ---- everything that can be refused, before anything is written ---- */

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
	if (found->qcow2 && found->guest_bytes == 0)
		return set_err(err, err_bytes, -EINVAL,
			       "%s has a damaged qcow2 header: see 'qemu-img check'", i->path);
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

/* An image that is smaller than its disk is from before a resize, or a copy that broke off.  Only the
 * checksum of an archive tells for sure. */
static int check_whole(struct restore *r, const struct image *i, const struct disk_image *found)
{
	static uint8_t head[DISK_HEAD_BYTES];
	const char *path = i->disk->path[r->cfg->self];
	struct disk_image target;
	char has[32], needs[32];

	if (r->is_checked || found->qcow2)
		return 0;
	disk_read_head(i->path, false, NULL, head);
	show_bytes((double)found->bytes, has, sizeof(has));
	if (disk_image_peek(path, &target) == 0 && target.bytes <= found->bytes)
		return 0;
	if (disk_head_needs(head) > found->bytes)
		return set_err(
			ERR(r), -EINVAL,
			"%s has %s, but its partitions or file system take %s, so it was cut short: "
			"use another; to restore what is left, enlarge it with 'truncate -s'",
			i->path, has,
			show_bytes((double)disk_head_needs(head), needs, sizeof(needs)));
	if (disk_image_peek(path, &target) == 0 && !target.blank)
		restore_add_note(r->notes,
				 "%s: the image has only %s, so the rest of %s becomes zeroes",
				 r->ctl->vm, has, path);
	return 0;
}

static int open_image(struct restore *r, struct image *i, char *err, size_t err_bytes)
{
	struct disk_image found;
	int rc = disk_image_look(i->path, &found);

	if (rc == 0) {
		i->fd = open(i->path, O_RDONLY | O_CLOEXEC | (r->is_checked ? O_NOFOLLOW : 0));
		rc = i->fd < 0 ? -errno : 0;
	}
	if (rc != 0)
		return set_err(err, err_bytes, rc, "%s: %s", i->path,
			       rc == -EINVAL ? "neither a file nor a block device" : strerror(-rc));
	rc = check_format(i, &found, err, err_bytes);
	if (rc == 0)
		rc = check_target(i, i->disk->path[r->cfg->self], found.bytes, err, err_bytes);
	return rc == 0 ? check_whole(r, i, &found) : rc;
}

/* ---- the copy ---- */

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
		job_step_at(at);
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

static int empty_disk(const char *path, char *err, size_t err_bytes)
{
	struct disk_file f = { .fd = -1 };
	int rc = disk_file_open(&f, path);

	if (rc == 0 && !f.device)
		rc = store_file_zero(&(struct store_file){ &disk_file_ops, &f }, 0, f.bytes, false);
	disk_file_close(&f);
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "cannot empty %s: %s", path, strerror(-rc));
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
	job_step("writing", path, from.bytes);
	if (rc == 0)
		rc = copy(&from, &to, buf);
	job_step_end();
	disk_file_close(&to);
	free(buf);
	return rc == 0 ?
		       0 :
		       set_err(err, err_bytes, rc,
			       "cannot copy %s to %s: %s; nothing boots from that disk until a restore "
			       "has succeeded; the other node's is unchanged, and boots after "
			       "'remusctl source %s' there",
			       i->path, path, strerror(-rc), cfg->name);
}

/* The command is the order to overwrite the disks, but not to end a guest that needs them.  The
 * caller holds the disks' lock, and a remusd has released them. */
static struct discard_permit decide_restore(const struct vm_config *cfg)
{
	struct copy_facts facts = { .ordered = node_has_preserved(cfg) ? 0 : COPY_DISK };

	return discard_decide(COPY_DISK, &facts);
}

static int begin_restore(struct store *s, const struct images *v, uint32_t disks)
{
	int rc = store_restore_begin(s, disks);

	for (unsigned int i = 0; rc == 0 && i < v->n; i++) {
		struct disk_file image = { .fd = v->of[i].fd };

		rc = disk_file_measure(&image);
		if (rc == 0)
			rc = store_restore_make_room(s, (unsigned int)v->of[i].disk->number,
						     image.bytes);
	}
	return rc;
}

static int restore(const struct vm_config *cfg, const struct images *v, bool is_tight,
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
		rc = own_store_open(&o, cfg, err, err_bytes);
	if (rc == 0)
		rc = own_store_close(&o, begin_restore(o.s, v, disks), err, err_bytes);
	for (unsigned int i = 0; rc == 0 && is_tight && i < v->n; i++)
		rc = empty_disk(v->of[i].disk->path[cfg->self], err, err_bytes);
	for (unsigned int i = 0; rc == 0 && i < v->n; i++)
		rc = write_image(cfg, &v->of[i], err, err_bytes);
	if (rc == 0)
		rc = own_store_open(&o, cfg, err, err_bytes);
	return rc == 0 ? own_store_close(&o, store_restore_end(o.s), err, err_bytes) : rc;
}

/* A change that waits for the next boot may take a restored disk away. */
static int check_next_boot(struct restore *r, const struct images *v)
{
	char path[PATH_MAX], ignored[8]; /* a boot leaves an invalid file aside too */
	struct config_doc next = { 0 };
	char *text = NULL;
	int rc = 0;

	snprintf(path, sizeof(path), "%s.next", r->cfg->path);
	if (config_doc_read(&text, path, ignored, sizeof(ignored)) == 0)
		(void)config_doc_set(&next, r->ctl->vm, path, text, ignored, sizeof(ignored));
	for (unsigned int i = 0; next.cfg != NULL && rc == 0 && i < v->n; i++)
		if (restore_disk_at(next.cfg, v->of[i].disk->path[r->cfg->self]) == NULL)
			rc = set_err(
				ERR(r), -ESTALE,
				"the next boot uses %s, which lacks the disk %s: stop remusd on "
				"all nodes, and run 'remusctl apply %s' first",
				path, v->of[i].disk->path[r->cfg->self], r->ctl->vm);
	config_doc_free(&next);
	return rc;
}

void restore_tell_plan(enum news kind, const struct restore *r)
{
	const json_t *line;
	size_t i;

	json_array_foreach(r->plan, i, line) {
		const char *from = restore_line_of(line).from, *to = restore_line_of(line).to;

		if (from[0] == '\0')
			ctl_tell(kind, "%s: restore: %s stays as it is", r->ctl->vm, to);
		else if (to[0] == '\0')
			ctl_tell(kind, "%s: restore: %s is left out", r->ctl->vm, from);
		else
			ctl_tell(kind, "%s: restore: %s goes onto %s", r->ctl->vm, from, to);
	}
}

static enum ctl_exit take_and_restore(struct restore *r, const struct images *v, bool is_tight)
{
	enum ctl_exit x = CTL_DONE;
	struct discard_permit permit;
	json_t *reply = NULL;
	int lock = own_store_lock(r->cfg, ERR(r));

	if (lock < 0)
		return CTL_REFUSED;
	if (r->has_remusd)
		x = ctl_request(r->ctl,
				json_pack("{s:s, s:b}", "cmd", "release", "partial",
					  v->n < r->cfg->stored),
				&reply, ERR(r));
	json_decref(reply);
	if (x == CTL_DONE && !r->for_node)
		restore_tell_plan(NEWS_ASIDE, r);
	permit = decide_restore(r->cfg);
	if (x == CTL_DONE && restore(r->cfg, v, is_tight, &permit, ERR(r)) < 0)
		x = CTL_REFUSED;
	if (x == CTL_DONE && order_record(r) < 0)
		x = CTL_OUTCOME_UNKNOWN;
	close(lock);
	return x;
}

enum ctl_exit restore_images(struct restore *r, struct images *v)
{
	enum ctl_exit x = check_next_boot(r, v) < 0 ? CTL_REFUSED : CTL_DONE;
	bool is_tight = false;

	for (unsigned int i = 0; x == CTL_DONE && i < v->n; i++)
		if (open_image(r, &v->of[i], ERR(r)) < 0)
			x = CTL_REFUSED;
	if (x == CTL_DONE && restore_check_space(r, v, &is_tight) < 0)
		x = CTL_REFUSED;
	if (x == CTL_DONE && !r->ctl->dry_run)
		x = take_and_restore(r, v, is_tight);
	for (unsigned int i = 0; i < v->n; i++)
		if (v->of[i].fd >= 0)
			close(v->of[i].fd);
	return x;
}
