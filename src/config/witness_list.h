/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_list.h - a VM's witnesses, with `witness = nodes` spelt out, and their key. */
#ifndef REMUS_WITNESS_LIST_H
#define REMUS_WITNESS_LIST_H

#include "corosync_nodes.h"
#include "vm_config.h"

#define WITNESS_PORT_DEFAULT 7071
#define NODE_WITNESS_PORT 7067
#define NODE_WITNESS_DIR "/var/lib/remus/node-witness"
#define NODE_WITNESS_LEASE_MAX_MS 5000
#define WITNESS_KEY_FILE REMUS_CONFDIR "/witness.key"

struct witness_list {
	unsigned int n;
	struct witness_address witness[WITNESSES_MAX];
};

/* Pure.  The named witnesses, then the VM's nodes, then the cluster's other nodes, as far as there
 * is room.  A cluster that has none of the VM's nodes is ignored.  `self` may be NULL. */
void witness_list_make(struct witness_list *out, const struct vm_config *cfg,
		       const struct corosync_nodes *cluster, const char *self);
/* The same with this host's cluster. */
void witness_list_read(struct witness_list *out, const struct vm_config *cfg, const char *self);
/* The index, or -1. */
int witness_list_find(const struct witness_list *l, const char *name);
/* By name and URL. */
bool witness_list_has(const struct witness_list *l, const struct witness_address *w);
bool witness_list_has_all(const struct witness_list *l, const struct witness_list *part);
/* Of NAME, NAME=HOST, NAME=HOST:PORT or NAME=URL.  One of the same name gets the new address.  0, or -EINVAL
 * with a line. */
int witness_list_add(struct witness_list *l, const char *word, char *err, size_t err_bytes);

/* As key_file_read().  Without `path` it reads WITNESS_KEY_FILE; if that is missing, the key is
 * derived from a secret that the nodes share, which cannot be computed from it. */
int witness_key_read(const char *path, uint8_t key[VM_KEY_BYTES_MAX], size_t *key_bytes, char *err,
		     size_t err_bytes);

#endif
