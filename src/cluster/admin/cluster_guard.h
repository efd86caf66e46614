/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_guard.h - the guard of fence_clientprobe(8) in a copy of the CIB.  Pure.
 *
 * The guard stands first in each fencing level.  A node without levels gets one for each device
 * that may fence it, since any one of those was enough.  The fencer runs a device only once for a
 * request (find_peer_device(), 2.1.5 and 3.0), so a node's second level has remus-guard-2, and so on.
 */
#ifndef REMUS_CLUSTER_GUARD_H
#define REMUS_CLUSTER_GUARD_H

#include "cluster_fencing.h"
#include "cluster_tool.h"

#define GUARD_ID "remus-guard"
#define GUARD_TIMEOUT_S 220 /* Pacemaker's, for an attempt that has to outlast a whole veto */

bool guard_is_configured(struct cib *c);
/* Pacemaker cannot run it, and so completes none of its levels. */
bool guard_blocks_fencing(struct cib *c);
/* Why this cluster cannot have it; NULL: it can. */
const char *guard_obstacle(struct cib *c);
/* Has the node levels, each with a real device?  Otherwise the guard's success alone would count as
 * the node's fencing. */
bool guard_may_succeed(struct cib *c, const char *node);

/* These edit the copy, and return a line for each change; "": none. */
const char *guard_add(struct cib *c); /* removes it if there is an obstacle */
const char *guard_remove(struct cib *c);
/* Deletes those of the node's levels that exist only for the guard's sake, and cannot fence. */
const char *guard_drop_dead_levels(struct cib *c, const char *node);

#endif
