/* SPDX-License-Identifier: GPL-2.0-or-later */
/* adopt_disks.c - what a cloud image's disks need before remusd can have them. */
#include <stdlib.h>

#include "adopt.h"
#include "child_run.h"
#include "disk_image.h"
#include "virsh.h"

static const char *path_of(const struct adopt *a, const struct vm_disk *d)
{
	return vm_disk_path(d, (unsigned int)node_self(a->conf.cfg));
}

static bool has_backing_file(const struct adopt *a, const struct vm_disk *d)
{
	struct disk_image i;

	return a->domain.uuid[0] != '\0' && !d->readonly && d->format == VM_DISK_QCOW2 &&
	       disk_image_peek(path_of(a, d), &i) == 0 && i.backing_file;
}

void adopt_tell_disks(const struct adopt *a)
{
	const struct vm_config *c = a->conf.cfg;

	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		if (has_backing_file(a, d))
			adopt_say(a, "%s gets the data of its backing file, which stays as it is",
				  path_of(a, d));
}

/* It has no timeout, because a large backing file takes long.  An interrupted merge leaves the image with
 * its backing file, and the guest's data unchanged. */
static int merge(struct adopt *a, const struct vm_disk *d)
{
	const char *path = path_of(a, d);
	int rc;

	adopt_say(a, "merging the backing file of %s", path);
	if (a->way == ADOPT_COLD)
		rc = child_check((struct child_run){ .argv = ARGS("qemu-img", "rebase", "-f",
								  "qcow2", "-b", "", path),
						     .in = CHILD_NULL,
						     .out = CHILD_NULL },
				 "qemu-img rebase", ERR(a));
	else
		rc = virsh_do(ARGS("blockpull", a->domain.uuid, "--path", path, "--wait"), ERR(a));
	if (rc == 0 && has_backing_file(a, d))
		return ADOPT_FAIL(
			a, -EIO,
			"%s still has its backing file: see whether its file system is full", path);
	return rc;
}

int adopt_prepare_disks(struct adopt *a)
{
	const struct import_lines *gone = &a->running.gone_cds;
	const struct vm_config *c = a->conf.cfg;
	int rc = 0;

	for (const struct vm_disk *d = c->disk; rc == 0 && d < c->disk + c->disks; d++)
		if (has_backing_file(a, d))
			rc = merge(a, d);
	for (size_t i = 0; rc == 0 && i < gone->n; i++)
		rc = virsh_do(ARGS("change-media", a->domain.uuid, "--path", gone->line[i],
				   "--eject", "--force", "--live"),
			      ERR(a));
	return rc;
}
