/* SPDX-License-Identifier: GPL-2.0-or-later */
/* start.c - the actions start and validate-all. */
#include "phases.h"

/* How long a start waits for remusd to compare the nodes' disks. */
#define COMPARE_S 8

#define REFUSE(t, code, why) FAIL(t, code, "%s%s", why, (t)->call->cleanup_advice)

/* REPLY_CANNOT_ASK: a file cannot be written. */
static void refuse_node(struct turn *t)
{
	REFUSE(t, t->last.reply == REPLY_CANNOT_ASK ? OCF_ERR_GENERIC : OCF_ERR_INSTALLED,
	       t->last.why);
}

static void check_node(struct turn *t)
{
	if (ra_config(t, CONFIG_FILE)->nodes & t->self)
		STEP(t, STEP_CHECK_HOST);
	else
		DECLINE(t,
			TEXT(t,
			     "%s is not one of the nodes of %s: its node lines need the names that crm_node -l shows",
			     NAME(t, t->self), t->call->vm));
}

void ra_check_start(struct turn *t)
{
	STEP(t, STEP_CHECK_INSTALLATION);
	AND_STEP(t, STEP_WRITE_CONFIG, .nodes = ra_wanted_peer(t, CONFIG_FILE));
	AND_THEN(t, check_node);
}

/* A start never reports OCF_ERR_CONFIGURED, for which Pacemaker would end the guest on the peer. */
void ra_validate(struct turn *t)
{
	const char *error = t->call->parameters.any_error;

	if (error != NULL && t->call->action == ACTION_START) {
		FAIL(t, OCF_ERR_INSTALLED, "%s; then pcs resource cleanup %s", error,
		     t->call->resource);
	} else if (error != NULL) {
		FAIL(t, OCF_ERR_CONFIGURED, "%s", error);
	} else {
		THEN(t, ra_check_start);
		OR_ELSE(t, refuse_node);
	}
}

/* A preserved copy resumes in any case; the monitor reports its fencing. */
static void check_fencing(struct turn *t)
{
	const struct config_facts *c = ra_config(t, CONFIG_FILE);

	if (ra_exists(t, FILE_KEPT))
		return;
	if (c->shares_disks && ra_read(t, SOURCE_FENCING)->fencing_objection != NULL)
		REFUSE(t, OCF_ERR_INSTALLED,
		       TEXT(t, "its disks are shared, and %s", t->facts->fencing_objection));
	else if (c->shares_disks && !ra_is(t, CLUSTER_FENCES))
		REFUSE(t, OCF_ERR_INSTALLED,
		       "its disks are shared, and the cluster's fencing cannot be read: see whether cibadmin --query works");
	else
		ra_set_promotion(t, AS_BELIEVED);
}

static void await_promotion(struct turn *t)
{
	ra_set_promotion(t, NOT_DEMOTED);
}

static void after_launch(struct turn *t)
{
	if (!is_done(t))
		EXIT(t, OCF_ERR_GENERIC);
	STEP(t, STEP_STORE_PARAMETERS);
	if (t->call->parameters.pending != 0)
		STEP(t, STEP_TELL_PARAMETERS, .parameters = t->call->parameters.pending);
	THEN(t, ra_await_restored);
	if (t->r.promotion != AS_BELIEVED) { /* the stop has preserved a guest */
		THEN(t, ra_await_role, .as_primary = true, .timeout_s = 10);
		AND_THEN(t, await_promotion);
	}
}

static void launch(struct turn *t)
{
	t->r.notes.peer_is_gone = false;
	t->r.notes.handover_s = 0;
	STEP(t, STEP_REMOVE, .file = FILE_CUT);
	STEP(t, STEP_REMOVE, .file = FILE_FORMER);
	STEP(t, STEP_WRITE_HOOK, .complaint = "only monitors will report changes");
	THEN(t, ra_limit_instances);
	STEP(t, STEP_START_WITNESS, .complaint = "cannot start this node's witness");
	THEN(t, ra_start_remusd);
	THEN(t, after_launch);
	THEN(t, ra_end_claim);
}

static void start_anew(struct turn *t)
{
	THEN(t, ra_report_silence);
	THEN(t, ra_judge_preserved);
	THEN(t, ra_validate);
	THEN(t, check_fencing);
	THEN(t, ra_correct_interleaving);
	THEN(t, ra_claim_room);
	THEN(t, launch);
}

/* The guest boots where its data is.  After this wait both nodes know that, before Pacemaker promotes. */
static void await_comparison(struct turn *t)
{
	if (ra_still_answers(t) && t->s->disks_boot == BOOTS_LATER &&
	    (t->arg.round > 0 || ra_nodes(t, NODES_WITH_GUEST) == 0))
		ra_wait(t, COMPARE_S, POLL_MS / 2);
}

static void join_cluster(struct turn *t)
{
	if (!ra_exists(t, FILE_HOOK))
		STEP(t, STEP_WRITE_HOOK, .complaint = "only monitors will report changes");
	STEP(t, STEP_WATCH);
	/* Pacemaker 3.0 begins no monitor before the holder is fenced. */
	if (t->s->ticket_holder != t->peer && ra_is_holder_cut_off(t)) {
		THEN(t, ra_replace_peer);
		AND_THEN(t, ra_ask);
	}
	THEN(t, await_comparison);
	THEN(t, ra_forget_preserved);
	THEN(t, ra_publish_anew);
}

void ra_start(struct turn *t)
{
	THEN(t, ra_ask);
	OR_ELSE(t, ra_await_answer, .timeout_s = t->m.timeout_s / 2);
	EITHER(t, t->call->parameters.pending != 0 ? ra_apply_parameters : NULL, start_anew);
	THEN(t, join_cluster);
}
