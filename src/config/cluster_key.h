/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_key.h - keys from a secret that the nodes share.  None reveals the secret, or another key. */
#ifndef REMUS_CLUSTER_KEY_H
#define REMUS_CLUSTER_KEY_H

#include "vm_config.h"

#define COROSYNC_KEY "/etc/corosync/authkey"

/* Each returns 0, or -errno with a line. */

/* HMAC-SHA256 of the label, with the file's content as its key. */
int key_derive(const char *path, const char *label, uint8_t key[VM_KEY_BYTES_MAX],
	       size_t *key_bytes, char *err, size_t err_bytes);
/* The same with corosync's secret: its `keyfile`, COROSYNC_KEY, or its `key`.  -ENOENT: it has none. */
int key_derive_from_cluster(const char *label, uint8_t key[VM_KEY_BYTES_MAX], size_t *key_bytes,
			    char *err, size_t err_bytes);
/* That of a new VM; with NULL, that by which remus-node(8) knows root on a node of the cluster.  A
 * secret that others can read is refused. */
int cluster_key(const char *vm, uint8_t key[VM_KEY_BYTES_MAX], size_t *key_bytes, char *err,
		size_t err_bytes);

#endif
