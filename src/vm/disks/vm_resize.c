/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_resize.h"

#include <errno.h>
#include <inttypes.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "disk_file.h"
#include "disk_image.h"
#include "disk_job.h"
#include "env_calls.h"
#include "util.h"
#include "vm_internal.h"

#define TICK_NS (10 * NS_PER_MS)

enum step { MEASURE, ENLARGE, TELL, CHECKPOINT };

struct resize {
	struct ipc_request *req;
	int number; /* of the disk in the store; a reload may move it in the configuration */
	uint64_t bytes, before;
	bool more;
	enum step step;
	bool asked; /* its answer is awaited */
	struct loop_timer timer;
	struct disk_job *job;
	uint64_t file_bytes; /* that a qcow2 image needs; 0: not known yet */
	int file_rc;
};

void vm_resize_free(struct vm *vm)
{
	struct resize *r = vm->resize;

	if (r == NULL)
		return;
	loop_timer_cancel(&r->timer);
	disk_job_cancel(&r->job);
	disks_forget(vm->env.disks, &vm->resize);
	free(r);
	vm->resize = NULL;
}

static void fail(struct vm *vm, const char *why)
{
	const struct resize *r = vm->resize;

	if (r->step < TELL)
		ipc_reply_error(r->req, "%s", why);
	else
		ipc_reply_error(r->req,
				"the disk has grown, but the guest may not know: %s; run 'remusctl "
				"resize' again with the size %" PRIu64,
				why, r->bytes);
	vm_resize_free(vm);
}

static void succeed(struct vm *vm, const struct vm_disk *disk)
{
	const struct resize *r = vm->resize;
	const char *path = disk->path[vm->env.cfg->self];

	qb_log(LOG_NOTICE, "%s: disk %s has %" PRIu64 " bytes now", vm->env.cfg->name, path,
	       r->bytes);
	ipc_reply_ok(r->req,
		     json_pack("{s:s*, s:I, s:I, s:b}", "disk", path, "bytes", (json_int_t)r->bytes,
			       "bytes_before", (json_int_t)r->before, "notified",
			       disk->bus == VM_DISK_VIRTIO || disk->bus == VM_DISK_SCSI));
	vm_resize_free(vm);
}

/* ---- the answers ---- */

static void advance(struct vm *vm);

/* Their context is &vm->resize, which tells them from the VM's other requests.  NULL: the command
 * has been given up. */
static struct vm *awaiting(void *ctx, enum step step)
{
	struct vm *vm = (struct vm *)(void *)((char *)ctx - offsetof(struct vm, resize));

	return vm->resize != NULL && vm->resize->asked && vm->resize->step == step ? vm : NULL;
}

static void step_done(struct vm *vm, int rc, const char *why)
{
	if (vm == NULL)
		return;
	if (rc < 0) {
		fail(vm, why);
		return;
	}
	vm->resize->step++;
	vm->resize->asked = false;
}

static void on_measured(void *ctx, int rc, uint64_t bytes, const char *why)
{
	struct vm *vm = awaiting(ctx, MEASURE);
	char text[120];

	if (vm != NULL && rc == 0) {
		vm->resize->before = bytes;
		vm->resize->bytes += vm->resize->more ? bytes : 0;
		if (vm->resize->bytes < bytes) {
			rc = set_err(text, sizeof(text), -EINVAL,
				     "the disk has %" PRIu64 " bytes, and cannot shrink", bytes);
			why = text;
		}
	}
	step_done(vm, rc, why);
}

static void on_enlarged(void *ctx, int rc, uint64_t bytes, const char *why)
{
	(void)bytes;
	step_done(awaiting(ctx, ENLARGE), rc, why);
}

static void on_told(void *ctx, int rc, uint64_t bytes, const char *why)
{
	(void)bytes;
	step_done(awaiting(ctx, TELL), rc, why);
}

static void on_checkpoint(void *ctx, int rc, uint64_t epoch)
{
	(void)epoch;
	step_done(awaiting(ctx, CHECKPOINT), rc, "the backup has not acknowledged the change");
}

/* ---- the steps: 0, -EAGAIN, or -errno with a line ---- */

static int ask_driver(struct vm *vm, const struct vm_disk *disk, char *err, size_t err_bytes)
{
	bool tell = vm->resize->step == TELL;
	int rc = vm->env.dops->resize_disk(vm->env.driver, (unsigned int)(disk - vm->env.cfg->disk),
					   tell ? vm->resize->bytes : 0,
					   tell ? on_told : on_measured, &vm->resize);

	if (rc == -EMEDIUMTYPE)
		return set_err(err, err_bytes, rc,
			       "the guest may use backing or data files: boot it again first");
	return rc == 0 ? 0 : set_err(err, err_bytes, rc, "cannot ask QEMU: %s", strerror(-rc));
}

struct room {
	size_t index;
	uint64_t bytes;
};

static int find_room(const struct vm_config *c, void *data, char *err, size_t err_bytes)
{
	struct room *room = data;

	(void)err;
	(void)err_bytes;
	return disk_image_room(c->disk[room->index].path[c->self], room->bytes, &room->bytes);
}

static void on_room(void *ctx, void *data, int rc, const char *err)
{
	const struct room *room = data;
	struct resize *r = ctx;

	(void)err;
	r->file_bytes = room->bytes;
	r->file_rc = rc;
}

static int enlarge(struct vm *vm, const struct vm_disk *disk, char *err, size_t err_bytes)
{
	static const struct disk_job_kind kind = { find_room, on_room, NULL, sizeof(struct room) };
	const struct vm_config *c = vm->env.cfg;
	struct resize *r = vm->resize;
	uint64_t bytes = disk->format == VM_DISK_QCOW2 ? r->file_bytes : r->bytes;
	char line[32];

	if (r->file_rc < 0)
		return set_err(err, err_bytes, -EIO, "cannot enlarge %s: %s", disk->path[c->self],
			       strerror(-r->file_rc));
	if (bytes == 0 && r->job == NULL)
		disk_job_run(&r->job, &kind, c,
			     &(struct room){ (size_t)(disk - c->disk), r->bytes }, r);
	if (bytes == 0)
		return -EAGAIN;
	snprintf(line, sizeof(line), "resize %d", disk->number);
	disks_change(vm->env.disks, line, bytes, on_enlarged, &vm->resize);
	return 0;
}

static int check_backup(const struct vm *vm, char *err, size_t err_bytes)
{
	if (!primary_wants_alone(vm->primary))
		return 0;
	return set_err(
		err, err_bytes, -ENOTCONN,
		"the backup %s is not connected, and could take over without the change: see "
		"'remusctl status %s'",
		env_peer(&vm->env)->name, vm->env.cfg->name);
}

/* Without a backup that could take over, there is nothing to wait for. */
static int checkpoint(struct vm *vm)
{
	int rc = disks_hold(vm->env.disks) ?
			 primary_checkpoint(vm->primary, on_checkpoint, &vm->resize) :
			 -EAGAIN;

	if (rc == -EAGAIN && (!disks_hold(vm->env.disks) || primary_is_free(vm->primary)))
		vm->resize->step++;
	return rc == 0 ? 0 : -EAGAIN;
}

static void on_tick(void *ctx)
{
	advance(ctx);
}

static void advance(struct vm *vm)
{
	struct resize *r = vm->resize;
	const struct vm_disk *disk = vm_config_stored(vm->env.cfg, r->number);
	char err[PATH_MAX + 100];
	int rc = 0;

	if (!vm_is_primary(vm) || disk == NULL || !disks_ready(vm->env.disks)) {
		fail(vm, "the guest, or its disk, has left this node");
		return;
	}
	if (r->step > CHECKPOINT) {
		succeed(vm, disk);
		return;
	}
	if (!r->asked && (rc = check_backup(vm, err, sizeof(err))) == 0) {
		rc = r->step == ENLARGE	   ? enlarge(vm, disk, err, sizeof(err)) :
		     r->step == CHECKPOINT ? checkpoint(vm) :
					     ask_driver(vm, disk, err, sizeof(err));
		r->asked = rc == 0;
	}
	if (rc < 0 && rc != -EAGAIN)
		fail(vm, err);
	else if (loop_timer_set(&r->timer, vm->env.loop, QB_LOOP_MED, TICK_NS, vm, on_tick) < 0)
		fail(vm, "out of memory");
}

/* ---- the command ---- */

static bool is_at(const struct vm_config *c, const struct vm_disk *d, const char *path)
{
	for (unsigned int i = 0; i < c->nodes; i++)
		if (d->path_on[i] != NULL && strcmp(d->path_on[i], path) == 0)
			return true;
	return false;
}

/* The one that is meant, of those that the guest writes to as a drive. */
static const struct vm_disk *find_disk(const struct vm_config *c, const char *path,
				       struct ipc_request *req)
{
	const struct vm_disk *found = NULL;

	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++) {
		if (d->readonly || !vm_bus_is_drive(d->bus) || (path != NULL && !is_at(c, d, path)))
			continue;
		if (found != NULL) {
			ipc_reply_error(req,
					"the VM has several disks: name one, as with --disk %s",
					found->path[c->self]);
			return NULL;
		}
		found = d;
	}
	if (found == NULL)
		ipc_reply_error(req, "the guest writes to no disk%s%s", path != NULL ? " " : "",
				path != NULL ? path : "");
	return found;
}

void vm_resize(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	const struct vm_config *c = vm->env.cfg;
	json_int_t bytes = json_integer_value(json_object_get(args, "bytes"));
	const struct vm_disk *disk =
		find_disk(c, json_string_value(json_object_get(args, "disk")), req);

	if (disk == NULL)
		return;
	if (bytes <= 0 || bytes > INT64_MAX / 2 || bytes % DISK_SECTOR != 0)
		ipc_reply_error(req, "a disk's size must be a multiple of %u bytes, such as 20G",
				DISK_SECTOR);
	else if (!vm->env.dops->resizes)
		ipc_reply_error(req, "driver %s cannot resize a disk: see remus-disks(7)",
				c->driver);
	else if (!vm_is_primary(vm))
		ipc_reply_error(req,
				"the guest does not run on this node: if it runs on %s, resize "
				"it there",
				env_peer(&vm->env)->name);
	else if (vm->resize != NULL || vm_is_busy(vm))
		ipc_reply_error(req, VM_BUSY);
	else if ((vm->resize = calloc(1, sizeof(*vm->resize))) == NULL)
		ipc_reply_error(req, "out of memory");
	else {
		*vm->resize =
			(struct resize){ .req = req,
					 .number = disk->number,
					 .bytes = (uint64_t)bytes,
					 .more = json_is_true(json_object_get(args, "more")) };
		advance(vm);
	}
}
