/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * follow.c - where witnesses decide the failover, Pacemaker follows their ticket (S12).
 *
 * With requires=nothing, Pacemaker neither stops an instance for lack of quorum, nor waits for fencing
 * before a start or a promotion (lib/pacemaker/pcmk_sched_fencing.c of 2.1.5 to 3.0).  A promotion
 * then proves nothing, which an agent of version 0.3.0 does not know.  So each instance says that it
 * follows, and the primary sets the option while its backup does.  A second option marks it as ours.
 */
#include "agent/agent_priv.h"

#define MARK "remus-follows-ticket"
#define OPTION CLONE "/meta_attributes/nvpair[@name=$word]"
#define LOST "/cib/status/node_state[@expected='member'][@crmd='offline' or @crmd='0']"
/* Partitions that merge may go on with an older configuration. */
#define CHECK_EVERY_S 60

bool ra_has_set_requires(struct agent *a)
{
	return ra_cib_has(a, OPTION, NULL, MARK) == MAYBE_YES;
}

/* NULL deletes it. */
static bool set_option(struct agent *a, const char *name, const char *value)
{
	if (ra_do(a, WORDS("crm_resource", "--resource", ra_clone_id(a), "--force", "--meta",
			   value != NULL ? "--set-parameter" : "--delete-parameter", name,
			   value != NULL ? "--parameter-value" : NULL, value)))
		return true;
	ra_log(a, LOG_WARNING, "cannot change the clone's option %s: %s", name, a->why);
	return false;
}

/* A value of the administrator's stays. */
static bool begin_following(struct agent *a)
{
	enum maybe is_set = ra_cib_has(a, CLONE "//nvpair[@name='requires']", NULL, NULL);

	if (is_set != MAYBE_NO)
		return is_set == MAYBE_YES;
	ra_log(a, LOG_INFO, "the clone gets requires=nothing: witnesses decide the failover");
	return set_option(a, MARK, "true") && set_option(a, "requires", "nothing");
}

bool ra_end_following(struct agent *a)
{
	if (!ra_has_set_requires(a))
		return ra_cib(a) != NULL;
	ra_log(a, LOG_WARNING, "the clone loses requires=nothing: the VM needs quorum and fencing");
	return set_option(a, "requires", NULL) && set_option(a, MARK, NULL);
}

/* False: it is to be tried again. */
static bool agree_with_backup(struct agent *a)
{
	if (ra_says(a, a->s.peer, "follows", "true"))
		return begin_following(a);
	if (ra_says(a, a->s.peer, "state", SEEN_STANDBY) && same(a->action, "monitor"))
		(void)ra_end_following(a); /* it logs a failure */
	return false;
}

/* Even so, the notification of a lost instance's stop waits for its fencing, and each start and
 * promotion for that (pe__order_notifs_after_fencing()).  The ticket has ended that instance's part, so
 * its entry goes.  A node that returns brings its own history along. */
static void write_off_lost_nodes(struct agent *a)
{
	EACH_ITEM(node, a->pool, ra_cib_texts(a, LOST "[." HISTORY "]/@uname", NULL, NULL), " ") {
		const char *entry =
			ra_text(a, LOST "[@uname='%s']//lrm_resource[@id='%s']", node, a->resource);

		if (!ra_has_set_requires(a) || ra_is_member(a, node) || !ra_has_quorum(a))
			continue;
		ra_log(a, LOG_INFO,
		       "%s has no part in the ticket: the VM does not wait for its fencing", node);
		if (!ra_do(a, WORDS("cibadmin", "--delete", "--xpath", entry)))
			ra_log(a, LOG_WARNING, "cannot remove the instance on %s: %s", node,
			       a->why);
	}
}

/* After stonith-max-attempts, a failed fencing ends the transition, and only a change begins another
 * (abort_for_stonith_failure() in daemons/controld/controld_fencing.c of 2.1.5 to 3.0). */
static void outlast_fencing(struct agent *a)
{
	/* The peer has rejoined during the last attempt, and is not even probed. */
	if (ra_cib_has(a, "/cib/status/node_state[@uname=$node][@join='member'][not(." HISTORY ")]",
		       a->s.peer, NULL) == MAYBE_YES ||
	    (ra_cib_has(a, LOST, NULL, NULL) == MAYBE_YES && ra_has_quorum(a) &&
	     (ra_is_kept(a) || (!a->s.link_up && !ra_is_member(a, a->s.peer) && ra_has_spare(a)))))
		ra_request_transition(a);
}

/* The guest has been handed over by a node that takes its witness with it, or that Pacemaker does not
 * see.  The promotion could come too late. */
static void resume_orphan(struct agent *a)
{
	if ((ra_is_member(a, a->s.peer) && !decide_one_of(a->s.peer, ra_leaving(a))) ||
	    ra_order(a)[0] != '\0')
		return;
	if (ra_request_within(a, DO_ACTIVATE, STATUS_S) != REPLY_DONE)
		ra_log(a, LOG_WARNING, "cannot resume the guest of %s: %s", a->s.peer, a->why);
}

/* As far as this node's fencing guard knows (fence/agent/guard_run.c). */
static bool is_being_switched_off(struct agent *a, const char *node)
{
	int64_t age_s = a->ops->age_s(a->ctx, ra_text(a, AGENT_STATE_DIR "/%s.passed", node));

	return age_s >= 0 && age_s < POWER_DEVICE_S;
}

void ra_follow_ticket(struct agent *a)
{
	const char *backup = runs_guest(a) && a->s.link_up && !ra_is_alone(a) ? a->s.peer : "";
	const char *checked = ra_stamped_within(a, F_FOLLOWS, CHECK_EVERY_S);

	if (!a->s.ticket_leads) {
		if (ra_exists(a, F_FOLLOWS) && ra_end_following(a)) {
			ra_tell_privately(a, "follows", NULL);
			ra_remove(a, F_FOLLOWS);
		}
		return;
	}
	if (checked == NULL || a->probe) {
		ra_tell_privately(a, "follows", "true");
		ra_stamp(a, F_FOLLOWS, checked = "");
	}
	if (backup[0] != '\0' && !same(backup, checked) && agree_with_backup(a))
		ra_stamp(a, F_FOLLOWS, backup);
	if (runs_guest(a) && ra_is_alone(a) && !a->s.link_up)
		write_off_lost_nodes(a);
	if (runs_guest(a) && same(a->action, "monitor") && (!a->s.link_up || ra_is_kept(a)))
		outlast_fencing(a);
	if (a->s.handed_over && same(a->seen, SEEN_STANDBY))
		resume_orphan(a);
	/* Pacemaker cannot move the guest to a node that it does not see. */
	if (a->s.wants_move && !ra_is_member(a, a->s.peer) &&
	    !is_being_switched_off(a, a->s.peer) &&
	    ra_request_within(a, DO_MOVE, STATUS_S) != REPLY_DONE)
		ra_log(a, LOG_WARNING, "cannot hand the guest over to %s: %s", a->s.peer, a->why);
}
