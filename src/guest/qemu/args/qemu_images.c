/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_images.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cd_image.h"
#include "disk_image.h"
#include "qemu_disks.h"
#include "util.h"

/* A backup's file is enlarged to the primary's size when they pair. */
static void plan_raw(const struct vm_disk *d, const char *path, struct qemu_image *out)
{
	struct stat st;

	if (!d->readonly && stat(path, &st) == 0 && S_ISREG(st.st_mode))
		out->bytes = (uint64_t)st.st_size;
}

static void plan_cd(const char *path, struct qemu_image *out)
{
	out->cd_rc = cd_probe(path);
	if (out->cd_rc < 0)
		out->use = QEMU_IMAGE_NO_CD;
}

static void plan_qcow2(const struct vm_disk *d, const char *path, enum qemu_images_stage stage,
		       bool self_contained, struct qemu_image *out, char *refusal,
		       size_t refusal_bytes)
{
	struct disk_image i;
	char why[300];

	if (disk_image_peek(path, &i) < 0)
		return;
	*out = (struct qemu_image){ QEMU_IMAGE_ALONE, i.device, 0, i.bytes, i.guest_bytes };
	if (!disk_image_linked(&i, why, sizeof(why)))
		return;
	if (!self_contained) {
		out->use = stage == QEMU_IMAGES_RUN ? QEMU_IMAGE_LINKED : QEMU_IMAGE_STAND_IN;
	} else if (i.data_file || d->readonly) {
		/* A read-only image is not replicated: this is not the one that the guest had. */
		out->use = QEMU_IMAGE_STAND_IN;
		snprintf(refusal, refusal_bytes, "disk %.200s %s", path, why);
	}
}

void qemu_images_plan(const struct vm_config *c, enum qemu_images_stage stage, bool self_contained,
		      struct qemu_images *out)
{
	memset(out, 0, sizeof(*out));
	for (unsigned int n = 0; n < c->disks; n++) {
		const struct vm_disk *d = &c->disk[n];

		if (cd_is_optional(c, d))
			plan_cd(d->path[c->self], &out->disk[n]);
		else if (d->format == VM_DISK_RAW)
			plan_raw(d, d->path[c->self], &out->disk[n]);
		else if (stage == QEMU_IMAGES_NO_EPOCH)
			out->disk[n].use = QEMU_IMAGE_STAND_IN;
		else
			plan_qcow2(d, d->path[c->self], stage, self_contained, &out->disk[n],
				   out->refusal, sizeof(out->refusal));
	}
}

bool qemu_images_any(const struct qemu_images *i, enum qemu_image_use use)
{
	for (size_t n = 0; n < ARRAY_LEN(i->disk); n++)
		if (i->disk[n].use == use)
			return true;
	return false;
}

static bool differ(uint64_t had, uint64_t now)
{
	return now != 0 && had != now;
}

bool qemu_images_outdated(const struct qemu_images *has, const struct qemu_images *plan)
{
	/* The next QEMU could not run the guest, and this one perhaps can. */
	if (qemu_images_any(plan, QEMU_IMAGE_STAND_IN))
		return false;
	for (size_t n = 0; n < ARRAY_LEN(has->disk); n++) {
		const struct qemu_image *a = &has->disk[n], *b = &plan->disk[n];

		if (b->cd_rc == -ENOENT)
			continue;
		if (a->use != b->use || differ(a->bytes, b->bytes) ||
		    differ(a->guest_bytes, b->guest_bytes))
			return true;
	}
	return has->resizes != plan->resizes;
}

bool qemu_images_qcow2(const struct vm_config *c)
{
	for (unsigned int n = 0; n < c->disks; n++)
		if (c->disk[n].format == VM_DISK_QCOW2)
			return true;
	return false;
}

/* ImageInfoSpecificQCow2 in QEMU's qapi/block-core.json, since 4.0.  A node that is not listed
 * is not believed. */
static bool is_alone(const json_t *nodes, unsigned int disk)
{
	char name[16];
	json_t *node;
	size_t i;

	snprintf(name, sizeof(name), "drive%u", disk);
	json_array_foreach(nodes, i, node) {
		const char *is = json_string_value(json_object_get(node, "node-name"));
		const json_t *of =
			json_object_get(json_object_get(node, "image"), "format-specific");

		if (is != NULL && strcmp(is, name) == 0)
			return json_object_get(json_object_get(of, "data"), "data-file") == NULL;
	}
	return false;
}

int qemu_images_verify(const struct vm_config *c, const struct qemu_images *has,
		       const json_t *nodes, char *err, size_t err_bytes)
{
	for (unsigned int n = 0; n < c->disks; n++)
		if (c->disk[n].format == VM_DISK_QCOW2 && has->disk[n].use == QEMU_IMAGE_ALONE &&
		    !is_alone(nodes, qemu_disk_id(c, n)))
			return set_err(err, err_bytes, -EPERM,
				       "disk %s got an external data file "
				       "while QEMU started: see 'qemu-img info', and find out who "
				       "wrote its header",
				       c->disk[n].path[c->self]);
	return 0;
}
