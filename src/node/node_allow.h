/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_allow.h - what another node may put into a VM's configuration here.  The rules are in
 * remus-node(8), WHAT ANOTHER NODE MAY CHANGE.
 */
#ifndef REMUS_NODE_ALLOW_H
#define REMUS_NODE_ALLOW_H

#include "node_files.h"

/* NAME.conf, NAME.conf.next, and the file that this node's administrator is applying. */
#define NODE_TRUSTED 3

/* Gets a line for each refusal, which says how to allow it. */
typedef void node_refusal_fn(void *ctx, const char *line);

/* Judges `wanted` by what this node has already; each of `trusted` may be NULL.  The CDs of
 * `first`, the configuration that this command has found, may come back; it may be NULL too.  Returns the
 * number of refusals.  A failure is one of them. */
unsigned int node_allow(const struct node_files *f,
			const struct vm_config *const trusted[NODE_TRUSTED],
			const struct vm_config *first, const struct vm_config *wanted,
			node_refusal_fn *refuse, void *ctx);

#endif
