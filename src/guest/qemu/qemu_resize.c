/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_resize.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "driver_qemu_priv.h"
#include "qemu_disks.h"

/* These commands wait for the guest's writes, and a reply that is late ends the guest. */
#define PATIENT_MS 3600000u

enum step {
	LOOK,
	ADD_SPARE,
	USE_SPARE,
	DELETE_OWN,
	ADD_OWN,
	USE_OWN,
	DELETE_SPARE,
	RESIZE,
	MEASURE
};

/* One for each disk: an attempt that failed may have left it, even in use. */
#define SPARE_NODE "resizing%u"
#define DEVICE "/machine/peripheral/disk%u"

static json_t *node_name(const struct qemu_resize *r, bool top)
{
	return json_sprintf("%s%u", r->qcow2 && !top ? "image" : "drive", r->id);
}

/* All options of qemu_disks.c again: one that is left out would get its default. */
static json_t *reopen(const struct driver *d, json_t *file)
{
	json_t *o = json_pack("{s:s, s:o, s:o, s:s}", "driver", "qcow2", "node-name",
			      node_name(&d->qemu.resize, true), "file", file, "discard", "unmap");

	json_object_set_new(o, "backing", json_null());
	return json_pack("{s:[o]}", "options", o);
}

/* The command of this step, and its arguments. */
static const char *command(const struct driver *d, json_t **args)
{
	const struct qemu_resize *r = &d->qemu.resize;
	bool spare = r->step == ADD_SPARE || r->step == USE_SPARE || r->step == DELETE_SPARE;
	json_t *node = spare ? json_sprintf(SPARE_NODE, r->id) : node_name(r, r->step == RESIZE);

	switch ((enum step)r->step) {
	case LOOK:
		json_decref(node);
		*args = json_pack("{s:o, s:s}", "path", json_sprintf(DEVICE, r->id), "property",
				  "drive");
		return "qom-get";
	case ADD_SPARE:
	case ADD_OWN:
		*args = qemu_disk_export(d->cfg, r->number, node);
		return "blockdev-add";
	case USE_SPARE:
	case USE_OWN:
		*args = r->qcow2 ? reopen(d, node) :
				   json_pack("{s:o, s:s, s:o}", "path", json_sprintf(DEVICE, r->id),
					     "property", "drive", "value", node);
		return r->qcow2 ? "blockdev-reopen" : "qom-set";
	case DELETE_OWN:
	case DELETE_SPARE:
		*args = json_pack("{s:o}", "node-name", node);
		return "blockdev-del";
	case RESIZE:
		*args = json_pack("{s:o, s:I}", "node-name", node, "size", (json_int_t)r->bytes);
		return "block_resize";
	case MEASURE:
		break;
	}
	json_decref(node);
	*args = NULL;
	return "query-block";
}

/* In the reply to query-block; 0: the guest has no such disk. */
static uint64_t measured(const struct qemu_resize *r, const json_t *blocks)
{
	const char *qdev;
	char virtio[64], other[16];
	json_int_t bytes;
	json_t *block;
	size_t i;

	snprintf(virtio, sizeof(virtio), DEVICE "/virtio-backend", r->id);
	snprintf(other, sizeof(other), "disk%u", r->id);
	json_array_foreach(blocks, i, block)
		if (json_unpack(block, "{s:s, s:{s:{s:I}}}", "qdev", &qdev, "inserted", "image",
				"virtual-size", &bytes) == 0 &&
		    (strcmp(qdev, virtio) == 0 || strcmp(qdev, other) == 0) && bytes > 0)
			return (uint64_t)bytes;
	return 0;
}

static void finish(struct driver *d, int rc, uint64_t bytes, const char *why)
{
	const struct qemu_resize r = d->qemu.resize;

	d->qemu.resize = (struct qemu_resize){ 0 };
	if (r.pause_waits && !d->qemu.dying)
		qemu_pause_again(d);
	r.done(r.ctx, rc, bytes, why);
}

static void on_answer(void *ctx, int rc, const json_t *value, const char *why);

static int take_step(struct driver *d)
{
	json_t *args;
	const char *name = command(d, &args);

	return qemu_command(d, name, args, on_answer, PATIENT_MS);
}

/* QEMU aborts if a device is given the node that it has (bdrv_replace_child_noperm() in block.c
 * of 7.2).  blockdev-reopen, for qcow2, takes that as no change. */
static bool is_spare(const struct qemu_resize *r, const json_t *node)
{
	char name[32];

	snprintf(name, sizeof(name), SPARE_NODE, r->id);
	return json_is_string(node) && strcmp(json_string_value(node), name) == 0;
}

/* An attempt that failed may have left the spare node, or deleted the disk's own.  Where such an
 * error has another cause, the next step fails too. */
static void on_answer(void *ctx, int rc, const json_t *value, const char *why)
{
	struct driver *d = ctx;
	struct qemu_resize *r = &d->qemu.resize;
	uint64_t bytes;

	if (rc < 0 && r->step != ADD_SPARE && r->step != DELETE_OWN) {
		finish(d, rc, 0, why);
	} else if (r->step == MEASURE) {
		bytes = measured(r, value);
		finish(d, bytes == 0 ? -ENOENT : 0, bytes,
		       bytes == 0 ? "the guest does not have this disk" : "");
	} else {
		r->step = r->step == LOOK && is_spare(r, value) ? DELETE_OWN : r->step + 1;
		rc = take_step(d);
		if (rc < 0)
			finish(d, rc, 0, "cannot send QEMU a command");
	}
}

int qemu_resize_disk(struct driver *d, unsigned int disk, uint64_t bytes, driver_resized done,
		     void *ctx)
{
	const struct vm_disk *of = &d->cfg->disk[disk];
	int rc;

	if (d->state != QEMU_RUNNING || d->qemu.dying || d->qemu.resize.done != NULL ||
	    d->qemu.hotplug.done != NULL)
		return -EAGAIN;
	if (of->format == VM_DISK_QCOW2 && !d->guest.self_contained)
		return -EMEDIUMTYPE;
	d->qemu.resize = (struct qemu_resize){ .done = done,
					       .ctx = ctx,
					       .id = qemu_disk_id(d->cfg, disk),
					       .number = of->number,
					       .qcow2 = of->format == VM_DISK_QCOW2,
					       .bytes = bytes,
					       .step = bytes == 0 ? MEASURE : LOOK };
	rc = take_step(d);
	if (rc < 0)
		d->qemu.resize.done = NULL;
	else if (bytes != 0)
		d->guest.tail.resizes++;
	return rc;
}

bool qemu_resize_defers_pause(struct driver *d)
{
	if (d->qemu.resize.done == NULL)
		return false;
	d->qemu.resize.pause_waits = true;
	return true;
}
