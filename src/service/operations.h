/* SPDX-License-Identifier: GPL-2.0-or-later */
/* operations.h - all that remus-node(8) does for another node. */
#ifndef REMUS_OPERATIONS_H
#define REMUS_OPERATIONS_H

#include "node/node_session.h"

/* It ends with nullptr. */
extern const struct node_operation *const node_operations[];

#endif
