/* SPDX-License-Identifier: GPL-2.0-or-later */
/* shared_disks.c - watches over the fencing that shared disks need (facts/fencing_verdict.h).  remusd
 * reads F_UNFENCED, and withholds "protected" (src/vm/report/vm_fitness.c). */
#include "agent/agent_priv.h"
#include "facts/fencing_verdict.h"

static const char unreadable[] =
	"the cluster's fencing cannot be read: see whether cibadmin --query works";

const char *ra_fencing_objection(struct agent *a)
{
	const char *nodes = definition_nodes(a->pool, ra_read(a, F_EFFECTIVE), "");
	enum maybe enabled = ra_can_fence(a);

	if (enabled == MAYBE_NO)
		return "fencing is off: set stonith-enabled";
	if (enabled == MAYBE_UNKNOWN || nodes[0] == '\0')
		return unreadable;
	return fencing_objection(a->pool, ra_cib(a), nodes);
}

static bool runs_with_shared_disks(struct agent *a)
{
	return definition_shares_disks(a->pool, ra_read(a, F_EFFECTIVE));
}

/* Only fencing says that the peer has stopped writing.  On a member, this agent has proven it. */
static bool is_peer_unfenced(struct agent *a)
{
	return !a->s.handed_over && !ra_is_member(a, a->s.peer);
}

static void note_objection(struct agent *a, const char *why)
{
	if (same(why, ra_read(a, F_UNFENCED)))
		return;
	ra_log(a, LOG_WARNING, "its disks are shared, and %s", why);
	if (!ra_write(a, F_UNFENCED, why))
		ra_log(a, LOG_WARNING, "%s", a->why);
}

/* A cluster that cannot be queried changes nothing.  A repair does not cut off a peer that was lost
 * before it, so the file stays until that peer is back or the guest runs here. */
void ra_attend_fencing(struct agent *a)
{
	const char *why;

	if (!runs_with_shared_disks(a))
		return;
	why = ra_fencing_objection(a);
	if (why != NULL && why != unreadable)
		note_objection(a, why);
	if (why == NULL && ra_exists(a, F_UNFENCED) &&
	    (a->s.role == ROLE_IS_PRIMARY || !is_peer_unfenced(a)))
		ra_remove(a, F_UNFENCED);
}

/* For the score: Pacemaker is not to try a promotion that would be refused. */
bool ra_awaits_fencing(struct agent *a)
{
	return runs_with_shared_disks(a) && ra_exists(a, F_UNFENCED) && is_peer_unfenced(a);
}

const char *ra_may_be_unfenced(struct agent *a)
{
	const char *why;

	if (!runs_with_shared_disks(a) || !is_peer_unfenced(a))
		return NULL;
	why = ra_fencing_objection(a);
	if (why != NULL && why != unreadable)
		note_objection(a, why);
	else if (ra_exists(a, F_UNFENCED))
		why = ra_read(a, F_UNFENCED);
	else
		return NULL;
	return ra_text(
		a,
		"%s may still write to the shared disks, because its fencing did not suffice "
		"(%s): see SHARED DISKS in ocf_remus_vm(7)",
		a->s.peer, why);
}
