/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_link.h - a connection to remus-node(8), and the service's end of it.  It blocks.
 *
 *	greeting, in plain ─▶ TLS with the VM's key ─▶ (request ─▶ reply)...
 *
 * The greeting has a fixed size, and only selects the key.  An unprivileged process does TLS
 * (tls_apart.h).  A message is a JSON object after its length: four bytes, the highest first.
 */
#ifndef REMUS_NODE_LINK_H
#define REMUS_NODE_LINK_H

#include <jansson.h>

#include "apart.h"
#include "vm_config.h"

#define NODE_PORT 7069
#define NODE_MESSAGE_MAX ((size_t)4 << 20)

struct node_key {
	uint8_t data[VM_KEY_BYTES_MAX];
	size_t bytes; /* 0: none */
};

/* The VM's are those of node_files_key(). */
enum node_key_kind { NODE_KEY_FIRST, NODE_KEY_SECOND, NODE_KEY_CLUSTER };

struct node_greeting {
	char vm[VM_NAME_MAX + 1];
	enum node_key_kind key; /* that the service is to use */
};

struct node_link;

/* All of these: 0, or -errno with a line.  -EACCES: the keys differ. */

/* To NODE_PORT at the address of `node`.  -EBUSY: the service has closed the connection at once, as it
 * does when it has too many. */
int node_link_connect(struct node_link **out, struct apart *apart, const struct vm_node *node,
		      const struct node_greeting *g, const struct node_key *key, int timeout_ms,
		      char *err, size_t err_bytes);

/* The service's two steps, on an accepted socket that does not block and stays the caller's. */
int node_link_greeting(int fd, struct node_greeting *g, int timeout_ms, char *err,
		       size_t err_bytes);
int node_link_accept(struct node_link **out, struct apart *apart, int fd, const char *vm,
		     const struct node_key *key, int timeout_ms, char *err, size_t err_bytes);

/* After a failure only node_link_close() is allowed.  A timeout of -1 lasts as long as the other
 * host answers TCP's keepalives. */
int node_link_send(struct node_link *l, const json_t *message, int timeout_ms, char *err,
		   size_t err_bytes);
int node_link_receive(struct node_link *l, json_t **message, int timeout_ms, char *err,
		      size_t err_bytes);

void node_link_close(struct node_link *l); /* NULL is allowed */

#endif
