/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reload.c - parameters change while the VM runs.
 *
 * Pacemaker restarts all instances, which ends the guest, when a parameter changes that the meta-data
 * does not call reloadable.  A reload-agent that fails is recorded as a failed monitor, and restarts its
 * instance as well (pcmk__check_action_config(), pcmk__create_history_xml() of 2.1.5 to 3.0.2).  So all
 * parameters are reloadable, and reload-agent succeeds.  It applies what can change, and the rest keeps
 * its old value until the VM has stopped.
 */
#include "agent/agent_priv.h"

enum outcome {
	IN_FORCE,
	BY_NEXT_REMUSD,
	STAYS, /* with why */
};

struct change {
	const char *old[PARAMETERS];
	unsigned int waiting;
	struct text advice;
};

static enum outcome waits(struct agent *a, enum parameter p, const char *because)
{
	ra_because(
		a,
		"%s=%s waits until %s has been stopped%s: pcs resource disable %s shuts the guest "
		"down, pcs resource enable %s boots it",
		ra_parameter_name[p], a->given[p], a->name,
		because[0] != '\0' ? ra_text(a, " (%s)", because) : "", a->resource, a->resource);
	return STAYS;
}

/* The key has the parameter's name. */
static enum outcome apply_setting(struct agent *a, enum parameter p, const char *otherwise)
{
	const char *key = ra_parameter_name[p], *value = a->value[p], *line, *others;

	if (value[0] == '\0')
		value = definition_value(a->pool, ra_definition(a), key);
	if (value[0] == '\0')
		value = otherwise;
	if (ra_set(a, key, value) != REPLY_DONE)
		return STAYS;
	/* For the next remusd.  Only the parameters stand after on_change. */
	line = ra_text(a, "%s = %s", key, value);
	others = definition_without(a->pool, ra_read(a, F_EFFECTIVE), key);
	if (!ra_write(a, F_EFFECTIVE,
		      a->value[p][0] != '\0' ? ra_text(a, "%s\n%s", others, line) :
					       ra_text(a, "%s\n%s", line, others)))
		ra_log(a, LOG_WARNING, "%s", a->why);
	return IN_FORCE;
}

/* Its new value is in place. */
static enum outcome apply(struct agent *a, enum parameter p)
{
	if (!ra_may_be(a, p))
		return STAYS;
	switch (p) {
	case P_COLD_BOOT:
	case P_RECONNECT_WAIT:
		return IN_FORCE;
	case P_ALONE: /* with witnesses remusd goes on alone by itself */
		return ra_judged(a) ? BY_NEXT_REMUSD : IN_FORCE;
	case P_INTERVAL:
		return apply_setting(a, p, "25ms");
	case P_COMPRESSION:
		return apply_setting(a, p, "on");
	case P_CONFIG:
		ra_because(a, "config=%s is another VM, which needs a resource of its own",
			   a->given[p]);
		return STAYS;
	case P_PEERS:
	case P_PORT:
	case P_AUTHKEY:
		return BY_NEXT_REMUSD;
	default:
		return waits(a, p, "");
	}
}

static void stays(struct agent *a, struct change *c, enum parameter p)
{
	const char *name = ra_parameter_name[p];

	a->value[p] = c->old[p];
	c->waiting |= 1u << p;
	text_add(&c->advice, "; ", "%s; %s stays in force", a->why,
		 c->old[p][0] != '\0' ? ra_text(a, "%s=%s", name, c->old[p]) :
					ra_text(a, "the configuration's %s", name));
}

/* Both instances get the new values at the same time, and both go on from what they had. */
static void apply_anew(struct agent *a, struct change *c, unsigned int parameters)
{
	bool done = ra_renew_connection(a);
	const char *because = a->why;

	for (enum parameter p = 0; p < PARAMETERS; p++) {
		if ((parameters & 1u << p) == 0)
			continue;
		if (done) {
			ra_log(a, LOG_INFO, "in force after a restart of remusd: %s",
			       ra_parameter_name[p]);
		} else {
			waits(a, p, because);
			stays(a, c, p);
		}
	}
}

void ra_apply_changes(struct agent *a)
{
	struct change c = { .advice.pool = a->pool };
	unsigned int anew = 0;

	memcpy(c.old, a->value, sizeof(c.old));
	for (enum parameter p = 0; p < PARAMETERS; p++) {
		enum outcome outcome;

		if ((a->changed & 1u << p) == 0)
			continue;
		a->value[p] = a->given[p];
		outcome = apply(a, p);
		if (outcome == IN_FORCE)
			ra_log(a, LOG_INFO, "%s=%s is in force", ra_parameter_name[p], a->given[p]);
		else if (outcome == BY_NEXT_REMUSD)
			anew |= 1u << p;
		else
			stays(a, &c, p);
	}
	a->changed = 0;
	ra_remove(a, F_TO_RELOAD);
	if (anew != 0)
		apply_anew(a, &c, anew);
	ra_keep_in_force(a);
	if (ra_exists(a, F_HOOK) && !ra_make_hook(a))
		ra_log(a, LOG_WARNING, "%s", a->why);
	ra_tell_in_force(a, c.waiting);
	ra_advise(a, "parameters", text_end(&c.advice));
}

int ra_on_reload(struct agent *a)
{
	if (ra_status(a)) {
		ra_apply_changes(a);
		return OCF_SUCCESS;
	}
	if (ra_nothing_here(a))
		return OCF_NOT_RUNNING;
	ra_mark(a, F_TO_RELOAD, ""); /* the next monitor applies it */
	ra_log(a, LOG_WARNING, "remusd does not answer: its parameters change when it does");
	return OCF_SUCCESS;
}
