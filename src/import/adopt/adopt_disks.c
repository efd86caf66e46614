/* SPDX-License-Identifier: GPL-2.0-or-later */
/* adopt_disks.c - what a cloud image's disks need before remusd can have them. */
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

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

/* The bytes that the image will take with the data of its backing files, or -errno. */
static long long merged_bytes(struct adopt *a, const char *path)
{
	char text[512] = "";
	json_t *j;
	long long rc = child_run(&(struct child_run){
		.argv = ARGS("qemu-img", "measure", "--force-share", "--output=json", "-f", "qcow2",
			     "-O", "qcow2", path),
		.in = CHILD_NULL,
		.out = CHILD_CAPTURE,
		.err = CHILD_CAPTURE,
		.text = text,
		.text_bytes = sizeof(text) });

	j = rc == 0 ? json_loads(text, 0, NULL) : NULL;
	if (json_is_integer(json_object_get(j, "required")))
		rc = show_num(j, "required");
	else
		rc = ADOPT_FAIL(a, -EIO, "qemu-img cannot measure %s with its backing file: %.*s",
				path, (int)strcspn(text, "\n"), text);
	json_decref(j);
	return rc;
}

/* A full file system would pause the guest. */
int adopt_check_merges(struct adopt *a)
{
	const struct vm_config *c = a->conf.cfg;
	long long growth[VM_DISKS_MAX] = { 0 };
	struct stat st[VM_DISKS_MAX];

	for (unsigned int i = 0; i < c->disks; i++) {
		const char *path = path_of(a, &c->disk[i]);
		long long bytes, needs = 0;
		struct statvfs fs;

		if (!has_backing_file(a, &c->disk[i]) || stat(path, &st[i]) < 0 ||
		    !S_ISREG(st[i].st_mode) || statvfs(path, &fs) < 0 || fs.f_blocks == 0)
			continue;
		bytes = merged_bytes(a, path);
		if (bytes < 0)
			return (int)bytes;
		growth[i] = bytes - (long long)st[i].st_blocks * 512;
		for (unsigned int k = 0; k <= i; k++)
			if (growth[k] > 0 && st[k].st_dev == st[i].st_dev)
				needs += growth[k];
		if ((uint64_t)needs > (uint64_t)fs.f_bfree * fs.f_frsize)
			return ADOPT_FAIL(
				a, -ENOSPC,
				"%s needs %lld MiB more for the data of its backing file: free that much in its file system",
				path, (needs >> 20) + 1);
	}
	return 0;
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
