/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corosync_nodes.h - the nodelist of corosync.conf(5).  Corosync need not run. */
#ifndef REMUS_COROSYNC_NODES_H
#define REMUS_COROSYNC_NODES_H

#include "vm_config.h"

#define COROSYNC_CONF "/etc/corosync/corosync.conf"
#define COROSYNC_NODES_MAX 32
#define COROSYNC_RINGS 2 /* further ones are ignored */

struct corosync_node {
	char name[VM_NAME_MAX + 1];
	char ring[COROSYNC_RINGS][200]; /* an address or a host's name; "": none */
};

struct corosync_nodes {
	unsigned int n;
	struct corosync_node node[COROSYNC_NODES_MAX];
};

/* A missing file has no nodes.  0, or -errno with a line. */
int corosync_nodes_read(struct corosync_nodes *out, const char *path, char *err, size_t err_bytes);
/* NULL: it is not listed. */
const struct corosync_node *corosync_nodes_find(const struct corosync_nodes *all, const char *name);

#endif
