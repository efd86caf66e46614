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

#include "node_session.h"

/* The steps offer and use need a `key`; `has_it` is about that, before the step.  `shared`: another VM, or
 * the witnesses, may use that file, so only the step look is allowed. */
MESSAGE(key_request, (WORD, step, NEEDED, "look offer use forget"), (BYTES, key, NULLABLE));
MESSAGE(key_reply, (TEXT, key_file, NEEDED), (BOOL, shared, NEEDED), (BOOL, has_it, OPTIONAL));
NODE_DECLARE(key, key_request, key_reply);

#endif
