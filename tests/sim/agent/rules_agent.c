/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rules_agent.c - the seams of rules.c in the resource agent. */
#include "agent_priv.h"
#include "basics.h"
#include "cluster_geo.h"
#include "phases.h"
#include "rules.h"

static bool is_left_out(const struct step *s)
{
	if (s->kind == STEP_BLOCK)
		return broken == NO_BLOCK;
	if (s->kind == STEP_CONSTRAIN)
		return broken == NEVER_MAKES_WAY;
	if (s->kind == STEP_CLEAN_UP)
		return broken == NO_HANDOVER && is(s->name, "demote");
	return broken == NEEDS_QUORUM && s->kind == STEP_SET_OPTION && is(s->name, "requires");
}

WRAP(struct outcome, agent_pacemaker_step, struct agent *a, const struct step *s,
     agent_effect *effect, const char *purpose)
{
	return is_left_out(s) ? DONE : __real_agent_pacemaker_step(a, s, effect, purpose);
}

WRAP(enum leave, ra_leave, struct turn *t, struct copy c, const char **why_it_stays)
{
	enum leave how = __real_ra_leave(t, c, why_it_stays);

	return broken == ENDS_LONE_GUEST && c.is_guest && c.is_alone && how == LEAVE_REFUSE ?
		       LEAVE_END :
		       how;
}

/* Otherwise the permit of destroy.c would save the guest. */
WRAP(struct discard_permit, discard_decide, enum copy_kind kind, const struct copy_facts *known)
{
	struct copy_facts assumed = *known;

	if (broken == ENDS_LONE_GUEST && kind == COPY_GUEST)
		assumed.other_as_new = assumed.other_may_run = true;
	return __real_discard_decide(kind, &assumed);
}

WRAP(node_set, ra_rivals, struct turn *t)
{
	return broken == IGNORES_RIVAL ? 0 : __real_ra_rivals(t);
}

WRAP(const char *, ra_why_awaits_peer, struct turn *t)
{
	return broken == BOOTS_UNMET ? NULL : __real_ra_why_awaits_peer(t);
}

WRAP(bool, ra_is_left_alone, struct turn *t)
{
	return broken != AWAITS_PACEMAKER && __real_ra_is_left_alone(t);
}

WRAP(enum geo_ticket, cib_geo_ticket, struct cib *c, const char *resource)
{
	return broken == IGNORES_GEO_TICKET ? GEO_GRANTED : __real_cib_geo_ticket(c, resource);
}

WRAP(void, agent_read, struct agent *a, enum source source, int64_t timeout_s)
{
	__real_agent_read(a, source, timeout_s);
	if (broken == TRUSTS_ANY_SPARE)
		a->facts.nodes[NODES_PASSED_CHECK] = ~(node_set)0;
}

WRAP(struct outcome, agent_write, struct agent *a, enum agent_file file, const char *text)
{
	return broken == HIDES_OBSTACLE && file == FILE_OBSTACLE ?
		       DONE :
		       __real_agent_write(a, file, text);
}
