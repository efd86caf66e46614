/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * survival.h - who runs a guest, and whether it would survive the loss of that host.  Pure.
 *
 * Only a remusd's own word counts, never Pacemaker's attribute, which outlasts its node.
 */
#ifndef REMUS_SURVIVAL_H
#define REMUS_SURVIVAL_H

#include "status_view.h"

/* Two nodes report the role for a moment after a takeover.  `than` may be of no status. */
[[nodiscard]] bool survival_is_later_primary(const struct status_view *v,
					     const struct status_view *than);

enum protection {
	PROTECTION_NONE,
	PROTECTION_DOUBTED, /* unknown */
	PROTECTION_HOLDS,
};

/* Either is nullptr if that node was not heard. */
[[nodiscard]] enum protection survival_protection(const struct status_view *primary,
						  const struct status_view *backup);

struct failover_facts {
	struct status_view node; /* either one of a protected VM */
	bool witnesses_start_it;
	bool cluster_is_silent, has_resource, is_unmanaged, cluster_has_obstacle;
	bool fencing_needs_power; /* of either node itself, as with a BMC */
};

enum failover {
	FAILOVER_BY_WITNESSES,
	FAILOVER_BY_CLUSTER,
	FAILOVER_UNKNOWN, /* it needs Pacemaker, which is silent */
	FAILOVER_LACKS_WITNESSES,
	FAILOVER_LACKS_RESOURCE,
	FAILOVER_IS_UNMANAGED,
	FAILOVER_IS_OBSTRUCTED,
	FAILOVER_NEEDS_POWER, /* it follows a crash, but not a pulled cord */
};

[[nodiscard]] enum failover survival_failover(const struct failover_facts *f);

#endif
