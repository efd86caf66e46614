/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_geo.h - what the tickets of a geo cluster (rsc_ticket) mean for a VM's guest.  Pure.
 *
 * They have nothing to do with the VM's own ticket.  The rules are those of constraints_for_ticket() and
 * pcmk__require_promotion_tickets() in lib/pacemaker/pcmk_sched_tickets.c, 2.1.5 to 3.0.
 */
#ifndef REMUS_CLUSTER_GEO_H
#define REMUS_CLUSTER_GEO_H

#include "cluster_cib.h"

/* Of several tickets, the last of these counts. */
enum geo_ticket {
	GEO_GRANTED, /* or none is needed */
	GEO_FROZEN,  /* revoked, with loss-policy=freeze: Pacemaker leaves the guest alone */
	GEO_LOST, /* revoked or in standby; also the ticket of a resource that the VM cannot do without */
	GEO_DEADMAN, /* revoked, with loss-policy=fence */
};

enum geo_ticket cib_geo_ticket(struct cib *c, const char *resource);

#endif
