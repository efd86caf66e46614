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
#define GUARD_ATTRIBUTE "remus-guard-spared"
#define GUARD_TIMEOUT_S 220 /* Pacemaker's, for an attempt that has to outlast a whole veto */

/* By its name too: a level may still list a guard that was deleted. */
bool guard_is(struct cib *c, const char *device);
bool guard_is_configured(struct cib *c);
bool guard_is_in_levels(struct cib *c);
/* Pacemaker cannot run it, and so completes none of its levels. */
bool guard_blocks_fencing(struct cib *c);
/* Why this cluster cannot have it; NULL: it can. */
const char *guard_obstacle(struct cib *c);
/* Is the guard in the node's levels, and a real device in each?  Otherwise the guard's success alone
 * might count as the node's fencing. */
bool guard_may_succeed(struct cib *c, const char *node);
/* "INDEX:DEVICES ...", to compare before and after an edit. */
const char *guard_levels_text(struct cib *c, const char *node);

/* These edit the copy, and return a line for each change; "": none. */
const char *guard_add(struct cib *c); /* removes it if there is an obstacle */
const char *guard_remove(struct cib *c);
/* As guard_add(), for the guard itself: it is safe beside a request to fence, and an obstacle leaves the
 * first guard without levels.  `is_fencing`: a request may be pending.  A second call may add more. */
const char *guard_follow(struct cib *c, bool is_fencing);

#endif
