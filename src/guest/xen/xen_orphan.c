/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "xen_orphan.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "util.h"
#include "xen_helper.h"

_Static_assert(sizeof(struct xen_note) <= NOTE_XEN_BYTES, "the note is too small");

static int pause_domain(const struct xen_ops *ops, uint32_t domid, char *err, size_t err_bytes)
{
	void *xen;
	int rc = ops->open(&xen, err, err_bytes);

	if (rc < 0)
		return rc;
	if (xen_life_is_over(ops->life(xen, domid)))
		rc = set_err(err, err_bytes, -ESRCH, "the guest has ended");
	else if (ops->pause(xen, domid) < 0 || ops->mark(xen, domid) < 0)
		rc = set_err(err, err_bytes, -EIO, "cannot pause domain %u", domid);
	ops->close(xen);
	return rc;
}

int xen_orphan_pause(const struct xen_ops *ops, const struct vm_config *c, uint32_t domid,
		     char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	int log, rc;

	snprintf(path, sizeof(path), "%s/%s.xen.log", c->run_dir, c->name);
	log = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	rc = log < 0 ? -errno : xen_helper_lock(log);
	if (rc < 0)
		set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc));
	else
		rc = pause_domain(ops, domid, err, err_bytes);
	if (log >= 0)
		close(log);
	return rc;
}

const char *xen_saved_path(const struct vm_config *c, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.xl-save", c->state_dir, c->name);
	return path;
}
