/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "xen_needs.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "read_file.h"
#include "util.h"
#include "xen_ops.h"

int xen_needs_met(const struct xen_needs *n, uint64_t memory_bytes, const struct xen_disks *disks,
		  char *err, size_t err_bytes)
{
	if (n->memory_bytes > memory_bytes)
		return set_err(err, err_bytes, -EOPNOTSUPP,
			       "it has up to %" PRIu64
			       " MiB of memory: raise the key 'memory' to that",
			       n->memory_bytes >> 20);
	for (unsigned int i = 0; i < n->disks.n; i++)
		if (xen_disks_device(disks, n->disks.path[i]) == NULL)
			return set_err(
				err, err_bytes, -EOPNOTSUPP,
				"it can write to its disk %s, which is not replicated: name that with the key 'disk'",
				n->disks.path[i]);
	return 0;
}

bool xen_is_here(void)
{
	char text[64];

	return xen_libxl != NULL && access("/dev/xen/privcmd", W_OK) == 0 &&
	       read_file_start(text, sizeof(text), "/proc/xen/capabilities") > 0 &&
	       strstr(text, "control_d") != NULL;
}

int xen_needs_read(struct xen_needs *out, const char *xl_cfg, const char *name, char *err,
		   size_t err_bytes)
{
	void *xen;
	int rc = xen_libxl->open(&xen, err, err_bytes);

	if (rc < 0)
		return rc;
	rc = xen_libxl->inspect(xen, xl_cfg, name, out, err, err_bytes);
	xen_libxl->close(xen);
	return rc;
}

int xen_domains_read(json_t *all, char *err, size_t err_bytes)
{
	void *xen;
	int rc = xen_libxl->open(&xen, err, err_bytes);

	if (rc < 0)
		return rc;
	rc = xen_libxl->list(xen, all, err, err_bytes);
	xen_libxl->close(xen);
	return rc;
}

int xen_needs_check(const struct vm_config *c, int self, char *err, size_t err_bytes)
{
	struct xen_disks disks;
	struct xen_needs needs;
	int rc = xen_needs_read(&needs, c->xl, c->name, err, err_bytes);

	xen_disks_of(&disks, c, self);
	return rc < 0 ? rc : xen_needs_met(&needs, c->memory_bytes, &disks, err, err_bytes);
}
