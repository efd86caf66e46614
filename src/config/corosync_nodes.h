/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync_nodes.h - the cluster as corosync runs it, from its cmap.  src/cluster/model/cluster.h has
 * Pacemaker's part.
 *
 * Each answer is stored, and serves while corosync is down or hangs.  A call waits 4 s at most for
 * the cluster, and without limit for the file system of COROSYNC_STORED.
 */
#ifndef REMUS_COROSYNC_NODES_H
#define REMUS_COROSYNC_NODES_H

#include <limits.h>

#include "vm_config.h"

#define COROSYNC_CONF "/etc/corosync/corosync.conf"
#define COROSYNC_STORED "/var/lib/remus/corosync"
#define COROSYNC_NODES_MAX 32
#define COROSYNC_LINKS 8
#define COROSYNC_SECRET_MAX 4096

struct corosync_node {
	uint32_t id;
	char name[VM_NAME_MAX + 1];	/* Pacemaker's; "": it does not know the node yet */
	char link[COROSYNC_LINKS][200]; /* by number: an address or a host's name; "": none */
	bool is_self, is_member;
};

struct corosync_nodes {
	bool answers; /* else the members from here to `n`, and is_member, are zero */
	bool wait_for_all;
	uint32_t token_ms, consensus_ms;
	char key[COROSYNC_SECRET_MAX + 1]; /* totem.key */
	unsigned int n;
	struct corosync_node node[COROSYNC_NODES_MAX];
	char keyfile[PATH_MAX]; /* totem.keyfile */
};

/* A host that has never been in a cluster has no nodes. */
void corosync_nodes_read(struct corosync_nodes *out);
/* NULL: it is not listed. */
const struct corosync_node *corosync_nodes_find(const struct corosync_nodes *all, const char *name);
/* The node at that link and port.  0, or -ENXIO with a line. */
int corosync_node_resolve(const struct corosync_node *n, int link, int port, struct vm_node *out,
			  char *err, size_t err_bytes);

/* ---- corosync_cmap.c: without the stored answer, and with only the names that corosync has ---- */

void corosync_ask(struct corosync_nodes *out);

#endif
