/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remote_provide.c - another node gets the files that a VM reads.  Nothing there is overwritten. */
#include "disk_image.h"
#include "file_sum.h"
#include "remote.h"
#include "util.h"

static int look(const struct provision *p, const char *path, bool sum, struct file_reply *r)
{
	const struct file_request q = { .path = path,
					.directory = !p->group->ctl->dry_run,
					.sum = sum };

	return node_group_call(p->group, p->to, op_file(&q, r), p->err, p->err_bytes) == CTL_DONE ?
		       0 :
		       -EIO;
}

/* The initial sync would overwrite it. */
static int check_writable(const struct provision *p, const char *path)
{
	MESSAGE_AUTO struct file_reply r = {};
	int rc = look(p, path, false, &r);

	if (r.blank == MAYBE_NO)
		rc = set_err(
			p->err, p->err_bytes, -EEXIST,
			"%s has data in %s already: remove that file; if the nodes share it, adopt a configuration with the option shared, see remus-disks(7)",
			p->to->node.name, path);
	return rc;
}

/* `theirs` has no sum if none was asked for. */
static int compare(const struct provision *p, const char *path, uint64_t bytes,
		   const struct file_reply *theirs)
{
	const char *their_sum = theirs->sum;
	char sum[FILE_SUM_BYTES] = "";
	int rc = *their_sum == '\0' ? 0 : file_sum(path, false, sum);

	if (rc < 0)
		return set_err(p->err, p->err_bytes, rc, "%s: %s", path, strerror(-rc));
	if ((uint64_t)theirs->bytes == bytes && strcmp(sum, their_sum) == 0)
		return 0;
	return set_err(p->err, p->err_bytes, -EEXIST, "%s has another %s: remove it there",
		       p->to->node.name, path);
}

/* This node's check reports a file that it lacks itself. */
static int provide(const struct provision *p, const char *path, bool by_content)
{
	struct disk_image own;
	MESSAGE_AUTO struct file_reply r = {};
	int rc = 0;

	if (path == NULL || path[0] != '/' || disk_image_peek(path, &own) < 0)
		return 0;
	if (look(p, path, by_content && !own.device, &r) < 0)
		return -EIO;
	if (r.bytes < 0) {
		p->to->lacks_files = p->group->ctl->dry_run;
		p->announce(p, path);
		if (!p->to->lacks_files &&
		    remote_copy(p->group, p->to, path, p->err, p->err_bytes) != CTL_DONE)
			rc = -EIO;
	} else {
		rc = compare(p, path, own.bytes, &r);
	}
	return rc;
}

int remote_provide_file(const struct provision *p, const char *path)
{
	return provide(p, path, false);
}

/* A guest reboots with its present host's kernel and initrd, so a new node must have the same.  The
 * firmware goes with the guest, and remusd compares the read-only disks. */
int remote_provide(const struct provision *p, const struct vm_config *c, bool is_new)
{
	const char *const files[] = { c->firmware, c->xl, c->display_password };
	unsigned int node = 0;
	int rc = 0;

	while (node + 1 < c->nodes && strcmp(c->listed[node].name, p->to->node.name) != 0)
		node++;
	for (const struct vm_disk *d = c->disk; rc == 0 && d < c->disk + c->disks; d++) {
		if (d->readonly)
			rc = remote_provide_file(p, vm_disk_path(d, node));
		else if (is_new && !d->shared &&
			 (c->source == NULL || strcmp(c->source, p->to->node.name) != 0))
			rc = check_writable(p, vm_disk_path(d, node));
	}
	if (rc == 0)
		rc = provide(p, c->kernel, is_new);
	if (rc == 0)
		rc = provide(p, c->initrd, is_new);
	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(files); i++)
		rc = remote_provide_file(p, files[i]);
	return rc;
}
