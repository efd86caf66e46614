/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_session.h - what a node does for one command that concerns one VM.  remus-node(8) runs this
 * for other nodes, and remusctl for its own.
 *
 * A request is {"op": ..., ...}.  Its reply is {"ok": true, ...}, or {"ok": false, "error": LINE,
 * "exit": enum ctl_exit}.  Unknown members are ignored.
 */
#ifndef REMUS_NODE_SESSION_H
#define REMUS_NODE_SESSION_H

#include "node_files.h"

struct node_session {
	struct node_files files;
	bool owner; /* the caller is this node's administrator, and not another node */
};

/* For any request.  A new reference; NULL: out of memory. */
json_t *node_session_do(struct node_session *s, const json_t *request);

#endif
