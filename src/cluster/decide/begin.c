/* SPDX-License-Identifier: GPL-2.0-or-later */
/* begin.c - what comes before each action. */
#include "phases.h"

/* An action then goes on without the lock, which must not keep a VM from being stopped. */
#define QUEUE_S 2

/* Pacemaker passes a new value with every action, also one that must wait until the VM has stopped.  An
 * instance that starts meanwhile has to fit the one that runs. */
static void choose_parameters(struct turn *t)
{
	unsigned int pending = t->call->parameters.pending;

	if (pending != 0) {
		if (!ra_is_absent(t) || ra_exists(t, FILE_KEPT))
			return;
		STEP(t, STEP_USE_GIVEN, .parameters = pending);
		STEP(t, STEP_REMOVE, .file = FILE_PARAMETERS);
	}
	if (t->call->action == ACTION_START)
		STEP(t, STEP_FOLLOW_PARAMETERS);
}

/* OCF_ERR_CONFIGURED would make Pacemaker stop a guest that runs well on the other node. */
static void check_name(struct turn *t)
{
	const char *error = t->call->parameters.config_error;

	if (error != NULL)
		FAIL(t, t->call->action == ACTION_NOTIFY ? OCF_SUCCESS : OCF_ERR_INSTALLED, "%s",
		     error);
}

void ra_begin(struct turn *t)
{
	enum { CHECKS_NAME = 1, QUEUES = 2, AWAITS_RESTART = 4, USUAL = 7 };
	static const struct {
		phase *phase;
		unsigned int first;
	} actions[] = {
		[ACTION_START] = { ra_start, QUEUES | AWAITS_RESTART },
		[ACTION_STOP] = { ra_stop, USUAL },
		[ACTION_PROMOTE] = { ra_promote, QUEUES | AWAITS_RESTART },
		[ACTION_DEMOTE] = { ra_demote, USUAL },
		[ACTION_MONITOR] = { ra_monitor, USUAL },
		[ACTION_NOTIFY] = { ra_notify, USUAL },
		[ACTION_RELOAD] = { ra_reload, QUEUES | AWAITS_RESTART },
		[ACTION_VALIDATE] = { ra_validate, 0 },
		[ACTION_DIED] = { ra_died, AWAITS_RESTART },
		[ACTION_CUT] = { ra_cut, AWAITS_RESTART },
		[ACTION_HELD] = { ra_held, AWAITS_RESTART },
		[ACTION_CHANGED] = { ra_changed, 0 },
		[ACTION_TAKEN] = { ra_taken, 0 },
		[ACTION_RESUME] = { ra_resume, 0 },
		[ACTION_LOOK] = { ra_look, 0 },
		[ACTION_FORGIVE] = { ra_clean_up_failures, 0 },
	};
	enum action action = t->call->action;

	t->m = (struct memo){ .plan = t->call->plan, .timeout_s = t->call->timeout_s };
	THEN(t, choose_parameters);
	if (actions[action].first & CHECKS_NAME)
		THEN(t, check_name);
	if (action == ACTION_NOTIFY)
		THEN(t, ra_take_over_first);
	if (actions[action].first & QUEUES)
		STEP(t, STEP_LOCK, .lock = LOCK_QUEUE, .timeout_s = QUEUE_S);
	if (actions[action].first & AWAITS_RESTART)
		THEN(t, ra_finish_restart);
	THEN(t, actions[action].phase);
	EXIT(t, action != ACTION_NONE ? OCF_SUCCESS : OCF_ERR_UNIMPLEMENTED);
}
