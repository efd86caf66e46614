/* SPDX-License-Identifier: GPL-2.0-or-later */
/* monitor.c - the action monitor, and the probe.  A monitor that finds nothing new runs no program. */
#include "phases.h"

/* ---- remusd does not answer ---- */

static void report_as_before(struct turn *t)
{
	EXIT(t, is_guest(t->r.told.state) && !ra_has_resumed_early(t) ? OCF_RUNNING_PROMOTED :
									OCF_SUCCESS);
}

static void probe_empty_node(struct turn *t)
{
	const struct config_facts *c = ra_config(t, CONFIG_FILE);

	/* By this code Pacemaker knows, without a failure in its list, not to try a start. */
	if (!ra_exists(t, FILE_CONFIG) || (!(c->nodes & t->self) && !c->may_name_more_nodes)) {
		EXIT(t, OCF_ERR_INSTALLED);
	}
	THEN(t, ra_limit_instances);
	THEN(t, ra_end_evictions);
	if (ra_read(t, SOURCE_STORED_TICKET)->stored_ticket != NULL)
		ra_tell_own_ticket(t, t->facts->stored_ticket);
	THEN(t, ra_tell_preserved);
	OR_ELSE(t, ra_offer);
	/* The score counts only after this probe, and after a cleanup it is no change. */
	AND_THEN(t, ra_request_transition);
	THEN(t, ra_check_start_if_asked);
}

static void monitor_silent(struct turn *t)
{
	if (ra_cannot_ask(
		    t)) { /* Pacemaker would restart a backup that is well, and lose its replica */
		LOG(t, LOG_WARNING,
		    "remusd runs, but cannot be queried: this node lacks memory, shared memory (df /dev/shm) or file descriptors");
		THEN(t, report_as_before);
		return;
	}
	THEN(t, ra_report_silence);
	if (t->call->is_probe) {
		t->r.told = (struct told){ 0 };
		THEN(t, probe_empty_node);
	} else {
		THEN(t, ra_resume_kept);
		EITHER(t, report_as_before, ra_publish_end);
	}
	EXIT(t, OCF_NOT_RUNNING);
}

static void await_late_answer(struct turn *t)
{
	if (!ra_cannot_ask(t) &&
	    (t->call->is_probe || ra_may_be_last_copy(t) || ra_exists(t, FILE_AGAIN)))
		THEN(t, ra_await_answer, .timeout_s = t->m.timeout_s / 2);
}

/* ---- it answers ---- */

/* A full /run may not have stored when the protection was lost.  The cleanup of this result would restart
 * what depends on the guest.  As a monitor's first result it would leave that monitor pending in the
 * history, and `crm_resource --wait` would never return (seen with 3.0). */
static bool is_degraded(struct turn *t)
{
	return t->s->state != GUEST_PROTECTED && t->s->state != GUEST_PROTECTION_OFF &&
	       !t->call->is_probe && t->r.told.unprotected_s != 0 &&
	       !is_within(t, t->r.told.unprotected_s, GRACE_S) && !ra_is(t, VM_HAS_DEPENDENTS) &&
	       !(ra_nodes(t, NODES_MONITOR_PENDING) & t->self);
}

static void report(struct turn *t)
{
	if (t->s->state == INSTANCE_FAILED) {
		FAIL(t, t->s->is_primary ? OCF_FAILED_PROMOTED : OCF_ERR_GENERIC, "%s failed: %s",
		     t->call->vm, ra_reason(t));
	} else if (t->s->is_primary && ra_awaits_promotion(t)) {
		EXIT(t, OCF_SUCCESS);
	} else if (t->s->is_primary && is_degraded(t)) {
		t->r.passing |= t->self; /* Pacemaker lists this result until a cleanup */
		t->r.passing_ms = t->call->interval_ms;
		FAIL(t, OCF_DEGRADED_PROMOTED, "not protected: %s (see remusctl status %s)",
		     ra_reason(t), t->call->vm);
	} else {
		THEN(t, ra_begin_cleanup);
		EXIT(t, t->s->is_primary ? OCF_RUNNING_PROMOTED : OCF_SUCCESS);
	}
}

static void attend_peer(struct turn *t)
{
	if (ra_has_resumed_early(t))
		return;
	THEN(t, ra_replace_peer);
	OR_ELSE(t, ra_follow_node_lines);
	AND_STEP(t, STEP_RETURN,
		 .code = is_guest(t->s->state) ? OCF_RUNNING_PROMOTED : OCF_SUCCESS);
	if (is_guest(t->s->state))
		THEN(t, ra_attend_guest);
}

static void attend_cluster(struct turn *t)
{
	if (is_guest(t->s->state) && ra_has_refused(t)) /* the guest stays after all */
		THEN(t, ra_score_spare_nodes, .score = SCORE_NONE);
	THEN(t, ra_end_refusal);
	THEN(t, ra_check_score);
	THEN(t, ra_publish);
	THEN(t, ra_judge_failover_if_due);
	THEN(t, ra_attend_options);
	THEN(t, ra_attend_spares);
}

static void monitor_answering(struct turn *t)
{
	if (ra_is_between_daemons(t)) {
		EXIT(t, OCF_RUNNING_PROMOTED);
	}
	if (t->call->is_probe) {
		ra_forget_told(t);
		ra_tell_own_ticket(t, &t->s->ticket);
	}
	STEP(t, STEP_WATCH);
	if (!ra_exists(t, FILE_PARAMETERS))
		STEP(t, STEP_STORE_PARAMETERS); /* an older agent has started the instance */
	else if (t->call->parameters.pending != 0 && t->r.notes.reload_waits)
		THEN(t, ra_apply_parameters);
	THEN(t, ra_attend_promotion);
	THEN(t, ra_attend_fencing);
	THEN(t, attend_peer);
	THEN(t, t->call->is_probe ? ra_publish : attend_cluster);
	THEN(t, report);
}

void ra_monitor(struct turn *t)
{
	/* Pacemaker takes VM:0 and VM:1 for new resources, and forgets them once the option is set back.
	 * An instance that ran under such a name would be ended as one too many. */
	if (t->call->is_probe && t->call->is_unique) {
		ra_correct_option(t, OPTION_UNIQUE);
		AND_STEP(t, STEP_RETURN, .code = OCF_NOT_RUNNING);
	}
	if (t->call->is_probe) { /* it comes on every node, also after a reboot */
		STEP(t, STEP_START_WITNESS, .complaint = "cannot start this node's witness");
		STEP(t, STEP_START_NODE_SERVICE, .complaint = "cannot start remus-node");
	}
	THEN(t, ra_ask);
	OR_ELSE(t, ra_finish_restart);
	OR_ELSE(t, await_late_answer);
	EITHER(t, monitor_answering, monitor_silent);
}
