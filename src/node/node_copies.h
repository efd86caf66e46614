/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_copies.h - does a node have a copy of the guest that a command would end? */
#ifndef REMUS_NODE_COPIES_H
#define REMUS_NODE_COPIES_H

#include <jansson.h>

#include "discard.h"

struct discard_permit decide_removal(enum copy_kind kind, const json_t *status, bool preserved);
/* Why the VM cannot be removed from a node with this status (which may be NULL); NULL: it can. */
const char *node_remove_obstacle(const json_t *status, bool preserved);

#endif
