/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_key.h - this node's part in `remusctl rekey`: its key_file, and KEY_FILE.other.
 *
 *	(old, -) ─offer─▶ (old, new) ─use─▶ (new, old) ─forget─▶ (new, -)
 *
 * Each step is one atomic change of the directory.  A node listens with its first key, and calls
 * with either.  So two nodes reach each other while they are at most one step apart.
 */
#ifndef REMUS_NODE_KEY_H
#define REMUS_NODE_KEY_H

#include "node_files.h"

/* The operation "key", under the lock.  The request has "step", and for offer and use a "key".
 * Each reply has "key_file", and that of the step "look" also "shared": another VM, or the
 * witnesses, may use that file.  "has_it" is about the request's key, before the step.
 * 0, or -errno with a line. */
int node_key_step(const struct node_files *f, const struct vm_config *cfg, const json_t *request,
		  json_t *reply, char *err, size_t err_bytes);

#endif
