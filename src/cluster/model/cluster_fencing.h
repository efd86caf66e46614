/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_fencing.h - how Pacemaker would fence a node, by its configuration, and whether
 * it waits for that.  Pure, but for the last function. */
#ifndef REMUS_CLUSTER_FENCING_H
#define REMUS_CLUSTER_FENCING_H

#include <stdint.h>

#include "cluster.h"

#define CIB_LEVELS CIB_CONF "/fencing-topology/fencing-level"

/* Ids, with blanks between them: of all fence devices, and of the levels that may apply. */
const char *cib_fence_devices(struct cib *c);
const char *cib_levels_of(struct cib *c, const char *node);
xmlNode *cib_level(struct cib *c, const char *id);

/* Also true if only the device's agent can tell.  False for a device that does not exist. */
bool cib_may_fence(struct cib *c, const char *device, const char *node);
/* sbd resets a node that has lost quorum, and the others wait for that in place of a device. */
bool cib_has_watchdog(struct cib *c);
/* By a watchdog, a level or a device, of whatever kind. */
bool cib_can_fence(struct cib *c, const char *node);
/* Shared disks need a fenced node to be unable to write.  NULL if fencing switches the node off.
 * Otherwise why that may be different, with the next step. */
const char *cib_fencing_objection(struct cib *c, const char *node);

/* The most by which Pacemaker delays one attempt. */
uint32_t cib_fencing_delay_ms(struct cib *c);
/* After so many failures it waits for cluster-recheck-interval. */
unsigned int cib_fencing_attempts(struct cib *c);

/* The cluster waits for a node's fencing. */
struct fencing_wait {
	const char *what, *advice; /* NULL: it does not */
	bool has_failed;	   /* the latest attempt; otherwise the first one still runs */
};

/* Runs crm_mon, with the timeout of c->query().  Of several nodes, one whose fencing has failed comes
 * first. */
struct fencing_wait cluster_fencing_wait(struct cluster *c, unsigned int timeout_s);

#endif
