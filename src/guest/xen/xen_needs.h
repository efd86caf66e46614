/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xen_needs.h - what a domain needs of its remus.conf and of each host. */
#ifndef REMUS_XEN_NEEDS_H
#define REMUS_XEN_NEEDS_H

#include <jansson.h>

#include "xen_disks.h"

#define XEN_UUID_BYTES 37
#define XEN_MAC_BYTES 18

struct xen_paths {
	unsigned int n;
	char path[VM_DISKS_MAX][PATH_MAX];
};

struct xen_needs {
	uint64_t memory_bytes;
	char uuid[XEN_UUID_BYTES];
	char mac[VM_NICS_MAX][XEN_MAC_BYTES]; /* "" where xl would choose one */
	struct xen_paths disks;		      /* the writable ones */
	struct xen_paths files; /* its kernel, ramdisk and read-only disks, as many as fit */
};

/* 0, or -EOPNOTSUPP with a line.  Pure. */
int xen_needs_met(const struct xen_needs *n, uint64_t memory_bytes, const struct xen_disks *disks,
		  char *err, size_t err_bytes);

/* This build has the driver, and this process may call Xen in a dom0. */
bool xen_is_here(void);
/* Then: xen_ops.inspect(), which blocks. */
int xen_needs_read(struct xen_needs *out, const char *xl_cfg, const char *name, char *err,
		   size_t err_bytes);
/* The same for xen_ops.list(). */
int xen_domains_read(json_t *all, char *err, size_t err_bytes);
/* xen_needs_read() and xen_needs_met(), for c->xl on c->node[self]. */
int xen_needs_check(const struct vm_config *c, int self, char *err, size_t err_bytes);

#endif
