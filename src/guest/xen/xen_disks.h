/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xen_disks.h - the disks of a domain that are in the store, and what xl.cfg says of them. */
#ifndef REMUS_XEN_DISKS_H
#define REMUS_XEN_DISKS_H

#include <limits.h>
#include <stddef.h>

#include "vm_config.h"

struct xen_disk {
	const char *path; /* as in xl.cfg */
	char device[PATH_MAX]; /* where the store's is: disk_devices.h */
};

struct xen_disks {
	struct xen_disk disk[VM_DISKS_MAX];
	unsigned int n;
};

void xen_disks_of(struct xen_disks *d, const struct vm_config *cfg, int self);
/* NULL: that path is not replicated. */
const char *xen_disks_device(const struct xen_disks *d, const char *path);

/* A disk of xl.cfg, as xl-disk-configuration(5) has them, with the store's device in the
 * place of its target.  Which one it is; -ENOENT: none of these, `out` is `spec`;
 * -errno with a line: it cannot be in the store. */
int xen_disks_put(const struct xen_disks *d, const char *spec, char *out, size_t out_bytes,
		  char *err, size_t err_bytes);
/* A disk of xl.cfg that is not the store's.  QEMU opens it as root, and libxl cannot tell it that
 * there is no backing file.  0, or -errno with a line: it has, or may have, such a file. */
int xen_disks_check(const char *spec, char *err, size_t err_bytes);
/* Is this the store's? */
int xen_disks_find(const struct xen_disks *d, const char *device); /* or -ENOENT */

#endif
