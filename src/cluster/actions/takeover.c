/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * takeover.c - the guests of a fenced host resume before Pacemaker promotes them.
 *
 * Pacemaker starts a clone's new instance before it promotes the old one
 * (pcmk__promotable_restart_ordering()), runs few actions at a time on a node (throttle_get_job_limit()),
 * and begins again after every change of an attribute or of the configuration (te_update_diff()).  So the
 * first notification that reaches a backup after the fencing serves all VMs of its node:
 *
 *	notify -> proof and plan, once -> NAME.hook resume, for all VMs in parallel -> answer
 *
 * A guest resumes only on what its promotion would rest on.  The cluster has fencing and quorum, the peer
 * is offline and clean, and Pacemaker's scheduler plans to promote this node without waiting for another
 * resource.  The notification is answered afterwards, so the lost node cannot get an instance in between.
 * Whatever fails here is left to promote.
 */
#include "agent/agent_priv.h"
#include "facts/plan_graph.h"

/* One plan serves the notifications of so many seconds. */
#define PLAN_S 10
/* The DC records the fencing while it sends the notification: so often 0.1 s is waited for that. */
#define FENCED_LOOKS 5

static bool ask_plan_for(struct agent *a, const char *node, struct plan *plan)
{
	const struct agent_program scheduler = {
		.argv = WORDS("crm_simulate", "--live-check", "--run", "--output-as=xml",
			      "--save-graph", "/dev/stdout"),
		.timeout_s = PLAN_S,
	};
	const char *output;

	ra_cib_outdated(a);
	if (a->ops->run(a->ctx, &scheduler, &output) != 0)
		return false;
	*plan = plan_read(a->pool, output, node);
	return true;
}

static bool ask_plan(struct agent *a, struct plan *plan)
{
	return ask_plan_for(a, a->self, plan);
}

bool ra_peer_is_due(struct agent *a)
{
	struct plan plan;

	return (a->s.ticket_leads || ra_has_quorum(a)) && ask_plan_for(a, a->s.peer, &plan) &&
	       decide_one_of(a->resource, plan.next);
}

/* ---- all VMs of this node ---- */

static void resume(struct agent *a, const char *hook, const char *due, const char *lost,
		   enum agent_spawn how)
{
	pid_t pid = a->ops->spawn(a->ctx, WORDS("/bin/sh", hook, "resume", due, lost), how);

	if (pid < 0)
		ra_log(a, LOG_WARNING, "cannot run %s: %s", hook, strerror(-pid));
}

/* True: the peer is among the lost nodes of a new plan. */
static bool await_fenced(struct agent *a, struct plan *plan)
{
	for (int looks = 0; ask_plan(a, plan); ra_sleep(a, 100)) {
		if (decide_one_of(a->s.peer, plan->lost))
			return true;
		if (++looks > FENCED_LOOKS)
			break;
	}
	return false;
}

static void take_over_from_fenced(struct agent *a)
{
	const char *hooks;
	struct plan plan;

	if (!await_fenced(a, &plan) || !ra_has_quorum(a) || ra_can_fence(a) != MAYBE_YES)
		return;
	ra_stamp(a, F_TAKEOVERS, plan.lost);
	hooks = pool_copy(a->pool, a->ops->find(a->ctx, AGENT_STATE_DIR "/*.hook"));
	/* Each VM has its own parameters. */
	EACH_ITEM(hook, a->pool, hooks, "\n")
		resume(a, hook, plan.unhindered, plan.lost, SPAWN_BESIDE_CLEAN);
	a->ops->join(a->ctx);
	if (plan.unhindered[0] != '\0')
		a->ops->log(a->ctx, LOG_INFO,
			    ra_text(a, "%s lost: takeover ahead of promotion for %s", plan.lost,
				    plan.unhindered));
}

/* A drain, or a failure of the primary's instance alone.  Its stop is the proof. */
static void take_over_from_stopped(struct agent *a)
{
	struct plan plan;

	if (is_blank(a->plan.starts) || a->s.link_up || !ra_has_stopped(a, a->s.peer) ||
	    !ra_has_quorum(a) || !ask_plan(a, &plan))
		return;
	resume(a, ra_path(a, F_HOOK), plan.unhindered, a->s.peer, SPAWN_BESIDE);
	a->ops->join(a->ctx);
}

/* Before a notification joins its VM's queue, which the takeover needs. */
void ra_take_over_first(struct agent *a)
{
	/* In a switchover each moment counts. */
	bool switchover = !is_blank(a->plan.demotes) && is_blank(a->plan.stops), member = false;
	const char *served;

	if (!decide_one_of(ra_notification(a),
			   switchover ? "post-stop pre-start" :
					"post-stop pre-start post-demote pre-promote") ||
	    !same(a->told.state, SEEN_STANDBY) || !ra_answers(a))
		return;
	/* The others wait here, and with them the starts of new instances. */
	if (!ra_lock(a, LOCK_TAKEOVERS, PLAN_S))
		return;
	served = ra_stamped_within(a, F_TAKEOVERS, PLAN_S);
	if (served == NULL || !decide_one_of(a->s.peer, served)) {
		member = ra_is_member(a, a->s.peer);
		if (!member)
			take_over_from_fenced(a);
	}
	a->ops->unlock(a->ctx, LOCK_TAKEOVERS);
	if (member)
		take_over_from_stopped(a);
}

/* ---- one VM ---- */

/* The argument has the lost nodes. */
int ra_on_resume(struct agent *a)
{
	/* With a failed check its takeover may wait for a repair, and the notification of all VMs. */
	if (!ra_status(a) || !same(ra_look(a), SEEN_STANDBY) ||
	    !decide_one_of(a->s.peer, a->call->argument) ||
	    decide_begins(a->s.unfit, ra_text(a, "%s: ", a->self)))
		return OCF_SUCCESS;
	/* First, or a monitor could report a guest that Pacemaker does not expect. */
	if (!ra_stamp(a, F_KEPT, "resumed"))
		return OCF_SUCCESS;
	ra_announce_promotion(a);
	if (!ra_activate(a) && ra_status(a) && a->s.role != ROLE_IS_PRIMARY) {
		ra_remove(a, F_KEPT);
		ra_publish(a);
	}
	return OCF_SUCCESS;
}

/* For monitor.  A promotion may wait longer than KEPT_S, for the start of the new instance or for
 * fencing that fails; and after a probe, which reports the guest, there is none. */
void ra_attend_resumed(struct agent *a)
{
	const char *rest;
	struct plan plan;
	int64_t since;

	ra_notice_resumed(a);
	if (!ra_stamp_of(a, F_KEPT, &since, &rest) || rest[0] == '\0')
		return;
	if (!a->probe && ra_now(a) - since >= KEPT_S / 2 &&
	    (!ask_plan(a, &plan) || decide_one_of(a->resource, plan.promoted) ||
	     (same(rest, "took over") && !ra_is_member(a, a->s.peer) &&
	      !ra_is_fenced(a, a->s.peer))))
		ra_stamp(a, F_KEPT, rest);
	if (!ra_is_kept(a))
		ra_remove(a, F_KEPT);
}

void ra_notice_resumed(struct agent *a)
{
	if (!same(a->s.resumed_by, "move") || a->promoting || a->probe)
		return;
	ra_notes_read(a);
	if (!is_primary(a->told.state) && a->told.state[0] != '\0')
		ra_stamp(a, F_KEPT, "resumed");
}

/* What a guest that has resumed tells the cluster takes time from those that have not yet. */
void ra_await_other_takeovers(struct agent *a)
{
	if (ra_awaits_promotion(a) && ra_lock(a, LOCK_TAKEOVERS_SHARED, PLAN_S))
		a->ops->unlock(a->ctx, LOCK_TAKEOVERS_SHARED);
}
