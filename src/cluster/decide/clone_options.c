/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clone_options.c - a VM has one guest and one backup, and some options of a clone assume otherwise.
 *
 * The agent adds what is missing and harmless, and reports a wrong choice with its reason.  It refuses
 * nothing, so the VM runs.  Pacemaker passes few of the options to an agent, and a recurring monitor
 * keeps those with which it was scheduled, so they come from the CIB.
 */
#include "phases.h"

#define OPTIONS_EVERY_S 60
#define LEFTOVERS_EVERY_S 600

static const struct {
	const char *value, *reason; /* of a correction */
	const char *objection;	    /* follows "NAME=VALUE" */
} rules[CLONE_OPTIONS] = {
	[OPTION_CLONE_MAX] = { "2", "a VM has one primary and one backup",
			       ": a VM has one backup, and further instances would stay empty: set it to 2" },
	[OPTION_NODE_MAX] = { .objection = ": a node has only one instance of a VM: remove it" },
	[OPTION_PROMOTED_MAX] = { "1", ONE_COPY, NULL },
	[OPTION_MASTER_MAX] = { "1", ONE_COPY, NULL },
	[OPTION_NOTIFY] = { "true",
			    "notifications tell the agent that the peer was stopped or fenced",
			    NULL },
	[OPTION_INTERLEAVE] = { "true",
				"without it, Pacemaker restarts the guest when a clone that is ordered before it starts on the other node",
				" restarts the guest when a clone that is ordered before it starts on the other node: set it to true" },
	[OPTION_UNIQUE] = { "false", "the guest and its backup are one VM, not two services",
			    " treats the guest and its backup as two services: set it to false" },
	[OPTION_PROMOTABLE] = { "true", "the guest runs on the promoted node", NULL },
	[OPTION_MIGRATE] = { .objection = ": a VM moves by promotion: remove it" },
	[OPTION_REQUIRES] = { .objection =
				      " lets the backup take over before the other node is fenced: remove it" },
	[OPTION_THRESHOLD] = { .objection =
				       ": after that many failures a node gets no backup until pcs resource cleanup: set failure-timeout too" },
};

static const struct option_value *options(struct turn *t)
{
	return ra_read(t, SOURCE_OPTIONS)->option;
}

/* text: "NAME=VALUE"; name: the clone. */
static void after_correction(struct turn *t)
{
	const char *reason = rules[t->arg.option].reason;

	if (is_done(t))
		LOG(t, LOG_WARNING, "the clone %s gets %s: %s", t->arg.name, t->arg.text, reason);
	else
		ra_add_advice(t, TEXT(t, "%s is needed: %s (pcs resource meta %s %s)", t->arg.text,
				      reason, t->arg.name, t->arg.text));
}

/* Succeeds. */
void ra_correct_option(struct turn *t, enum clone_option option)
{
	const char *name = options(t)[option].name;

	STEP(t, STEP_SET_OPTION, .name = name, .text = rules[option].value);
	THEN(t, after_correction, .option = option, .name = t->facts->clone,
	     .text = TEXT(t, "%s=%s", name, rules[option].value));
}

/* Also of other VMs: Pacemaker may call no agent of a VM that its order keeps from running. */
void ra_correct_interleaving(struct turn *t)
{
	if (ra_is(t, CLUSTER_MISORDERS_VMS))
		STEP(t, STEP_UNINTERLEAVE);
	else
		DECLINE(t, "no order is in the way");
}

static void interleave_unless_ordered(struct turn *t)
{
	bool was_changed = ra_is(t, VM_WAS_UNINTERLEAVED);

	if (ra_is(t, VM_AWAITS_PARTIAL_CLONE) ||
	    (!was_changed && options(t)[OPTION_INTERLEAVE].text != NULL))
		return;
	ra_correct_option(t, OPTION_INTERLEAVE);
	if (was_changed)
		AND_STEP(t, STEP_SET_OPTION, .name = UNINTERLEAVED_OPTION);
}

static bool is_harmless(struct turn *t, enum clone_option option)
{
	return (option == OPTION_CLONE_MAX && !ra_has_spare_nodes(t)) ||
	       (option == OPTION_INTERLEAVE &&
		(ra_is(t, VM_AWAITS_PARTIAL_CLONE) || ra_is(t, VM_WAS_UNINTERLEAVED))) ||
	       (option == OPTION_REQUIRES && ra_is(t, VM_FOLLOWS_TICKET)) ||
	       (option == OPTION_THRESHOLD && options(t)[OPTION_FAILURE_TIMEOUT].text != NULL);
}

bool ra_one_failure_excludes(struct turn *t)
{
	return options(t)[OPTION_THRESHOLD].number == 1 && !is_harmless(t, OPTION_THRESHOLD);
}

static void tell_objections(struct turn *t)
{
	ra_advise(t, TOPIC_OPTIONS, t->m.advice);
}

static void check_options(struct turn *t)
{
	const struct option_value *o = options(t);
	enum clone_option limit = o[OPTION_PROMOTED_MAX].text != NULL ? OPTION_PROMOTED_MAX :
									OPTION_MASTER_MAX;

	if (!ra_is(t, VM_HAS_CLONE_OPTIONS))
		return;
	if (o[OPTION_CLONE_MAX].text == NULL && ra_has_spare_nodes(t))
		ra_correct_option(t, OPTION_CLONE_MAX);
	if (o[OPTION_NOTIFY].text == NULL || o[OPTION_NOTIFY].differs)
		ra_correct_option(t, OPTION_NOTIFY);
	interleave_unless_ordered(t);
	if (o[limit].differs)
		ra_correct_option(t, limit);
	t->m.advice = o[OPTION_CLONE_MAX].number == 1 ?
			      "clone-max=1 leaves no instance for the backup: set it to 2" :
			      NULL;
	for (enum clone_option i = 0; i < CLONE_OPTIONS; i++)
		if (o[i].differs && rules[i].objection != NULL && !is_harmless(t, i))
			ra_add_advice(t,
				      TEXT(t, "%s=%s%s", o[i].name, o[i].text, rules[i].objection));
	if (ra_read(t, SOURCE_CONSTRAINTS)->constraint_objections != NULL)
		ra_add_advice(t, t->facts->constraint_objections);
	THEN(t, tell_objections);
}

/* What a node that has died, or a VM that has lost its witnesses, has left behind. */
static void remove_leftovers(struct turn *t)
{
	t->r.told.leftovers_checked_s = t->now_s;
	if (!t->s->ticket_leads)
		THEN(t, ra_end_following);
	THEN(t, ra_unblock);
	THEN(t, ra_drop_preference);
	THEN(t, ra_drop_listings);
	if (t->r.banned_s == 0)
		THEN(t, ra_drop_bans);
}

/* The next primary tells it anew. */
static void withdraw_advice(struct turn *t)
{
	const char *told = t->r.told.text[TOPIC_OPTIONS];

	t->r.told.options_checked_s = 0;
	if (told != NULL && told[0] != '\0')
		ra_advise(t, TOPIC_OPTIONS, NULL);
}

void ra_attend_options(struct turn *t)
{
	if (!t->s->is_primary) {
		withdraw_advice(t);
		return;
	}
	if (is_within(t, t->r.told.options_checked_s, OPTIONS_EVERY_S))
		return;
	t->r.told.options_checked_s = t->now_s;
	if (!is_within(t, t->r.told.leftovers_checked_s, LEFTOVERS_EVERY_S))
		THEN(t, remove_leftovers);
	THEN(t, ra_correct_interleaving);
	THEN(t, check_options);
}

/* Of surplus instances Pacemaker stops any, also the one that has the disks.  So the probe sets the
 * limit, before the first start.  The first boot needs notifications, by which the two find each other. */
void ra_limit_instances(struct turn *t)
{
	if (t->call->has_two_instances || !ra_config(t, CONFIG_FILE)->has_spare_nodes ||
	    !ra_is(t, VM_HAS_CLONE_OPTIONS) || options(t)[OPTION_CLONE_MAX].text != NULL)
		return;
	if (options(t)[OPTION_NOTIFY].text == NULL)
		ra_correct_option(t, OPTION_NOTIFY);
	ra_correct_option(t, OPTION_CLONE_MAX);
}

static void make_promotable(struct turn *t)
{
	if (options(t)[OPTION_PROMOTABLE].text == NULL || options(t)[OPTION_PROMOTABLE].differs)
		ra_correct_option(t, OPTION_PROMOTABLE);
}

/*
 * With globally-unique=true, with promotable=false, or without the clone, Pacemaker ends the VM that
 * runs as a resource that was removed (create_fake_resource() and process_rsc_state() in
 * lib/pengine/unpack.c of 2.1.5 to 3.0).  This sets the option back, unless another node has.  It
 * succeeds, with the cause, if this demotion or stop comes of such a change.
 */
void ra_undo_retyping(struct turn *t)
{
	const char *cause = "the clone's options changed its resource type",
		   *resource = t->call->resource;

	if (!t->call->by_pacemaker || t->call->is_promotable || !ra_is(t, VM_IS_CONFIGURED) ||
	    options(t)[OPTION_TARGET_ROLE].differs) {
		DECLINE(t, "the action is meant");
		return;
	}
	SUCCEED(t);
	if (!ra_is(t, VM_IS_CLONED)) {
		cause = TEXT(t, "%s is not a clone: pcs resource promotable %s makes it one",
			     resource, resource);
	} else if (!ra_is(t, VM_IS_OLD_MASTER)) {
		if (options(t)[OPTION_UNIQUE].differs)
			ra_correct_option(t, OPTION_UNIQUE);
		AND_THEN(t, make_promotable);
	}
	AND_STEP(t, STEP_RESULT, .reply = REPLY_DONE, .text = cause);
}
