/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "survival.h"

bool survival_is_later_primary(const struct status_view *v, const struct status_view *than)
{
	return v->role == SEEN_PRIMARY &&
	       (than->role != SEEN_PRIMARY || v->generation > than->generation);
}

static bool has_replica(const struct status_view *backup)
{
	return backup->state == SEEN_STANDBY && backup->link_up && !backup->unfit;
}

enum protection survival_protection(const struct status_view *primary,
				    const struct status_view *backup)
{
	if (primary == nullptr && backup != nullptr && has_replica(backup))
		return backup->untried ? PROTECTION_NONE : PROTECTION_HOLDS;
	if (primary == nullptr)
		return PROTECTION_DOUBTED;
	if (!primary->is_protected)
		return PROTECTION_NONE;
	/* The reports are of different moments, and the worse one may be the newer. */
	return backup == nullptr || has_replica(backup) ? PROTECTION_HOLDS : PROTECTION_DOUBTED;
}

enum failover survival_failover(const struct failover_facts *f)
{
	if (f->witnesses_start_it && f->node.witnesses == SEEN_REACHED)
		return FAILOVER_BY_WITNESSES;
	if (f->node.witnesses == SEEN_LOST)
		return FAILOVER_LACKS_WITNESSES;
	if (f->cluster_is_silent)
		return FAILOVER_UNKNOWN;
	if (!f->has_resource)
		return FAILOVER_LACKS_RESOURCE;
	if (f->is_unmanaged)
		return FAILOVER_IS_UNMANAGED;
	if (f->cluster_has_obstacle)
		return FAILOVER_IS_OBSTRUCTED;
	return f->fencing_needs_power ? FAILOVER_NEEDS_POWER : FAILOVER_BY_CLUSTER;
}
