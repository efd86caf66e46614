/* SPDX-License-Identifier: GPL-2.0-or-later */
/* held.c - a blocked instance (refusal.c) gets no monitors or notifications.  The hook runs this every few
 * seconds instead, and has Pacemaker decide again whenever the outcome may differ. */
#include "phases.h"

/* The first plan may be older than the refusal.  A rule may depend on the time. */
#define FIRST_RETRY_S 10
#define RETRY_S 300
#define SILENT_S 30
#define PROGRESS_EVERY_S 5
/* How long a node that shuts down waits for another node to get an instance. */
#define SUCCESSOR_S 30

/* ---- Pacemaker decides again ---- */

/* The next round finds the failure gone, or there again. */
static void expect_outcome(struct turn *t)
{
	if (t->r.hold.refusal != NO_REFUSAL && t->r.hold.refused_s == t->arg.refused_s)
		t->r.hold.refused_s = t->now_s - LISTED_S;
}

/* After a failure the next round tries again. */
static void forget_circumstances(struct turn *t)
{
	t->r.hold.circumstances = 0;
}

/* A cleanup makes Pacemaker probe the instance, and until then it takes it for stopped. */
static void retry(struct turn *t)
{
	/* A DC that has given up fencing a node would not send that probe. */
	if (ra_nodes(t, NODES_UNCLEAN) != 0) {
		forget_circumstances(t);
		return;
	}
	LOG(t, LOG_INFO, "%s on %s: Pacemaker decides again", ra_state_name[t->arg.state],
	    NAME(t, t->self));
	STEP(t, STEP_UNLOCK, .lock = LOCK_QUEUE); /* the probe needs it */
	STEP(t, STEP_CLEAN_UP, .nodes = t->self,
	     .name = t->r.hold.refusal == STOP_REFUSED ? "stop" : "demote");
	OR_ELSE(t, forget_circumstances);
	STEP(t, STEP_LOCK, .lock = LOCK_QUEUE, .timeout_s = 30);
	AND_THEN(t, expect_outcome, .refused_s = t->r.hold.refused_s);
}

/* The second case: only a check of this node's own withholds "protected". */
static bool peer_could_take_guest(struct turn *t)
{
	return t->s->state == GUEST_PROTECTED ||
	       (t->s->state == GUEST_SYNCING && t->s->unfit_kind != UNFIT_NOT &&
		!ra_peer_is_unfit(t) && ra_could_resume(t, t->peer));
}

static void retry_if_changed(struct turn *t)
{
	struct hold *hold = &t->r.hold;
	bool is_stuck = is_guest(t->arg.state) && !peer_could_take_guest(t);
	const char *copy = is_guest(t->arg.state) ? NAME(t, is_stuck ? 0 : t->peer) :
						    ra_state_name[t->arg.state];
	int64_t sum = ra_read(t, SOURCE_CIRCUMSTANCES)->circumstances ^
		      (int64_t)text_checksum(copy);

	if (!ra_is(t, CLUSTER_CIB_READ) ||
	    (hold->circumstances == sum && is_within(t, hold->refused_s, RETRY_S)) ||
	    (hold->circumstances == 0 && is_stuck && hold->refusal == DEMOTE_REFUSED &&
	     is_within(t, hold->refused_s, FIRST_RETRY_S)))
		return;
	hold->circumstances = sum;
	THEN(t, retry, .state = t->arg.state);
}

/* ---- Pacemaker shuts this node down, and runs no action on the blocked instance ---- */

static void after_end(struct turn *t)
{
	THEN(t, ra_forget_instance);
	THEN(t, retry, .state = t->arg.state);
}

static void end_instance(struct turn *t)
{
	STEP(t, STEP_END_WATCHER);
	THEN(t, ra_end_instance);
	AND_THEN(t, after_end, .state = t->arg.state);
}

/* By the transition that Pacemaker would make if this instance were managed. */
static void leave_node(struct turn *t)
{
	bool is_patient = is_within(t, t->r.hold.linked_s, SUCCESSOR_S);
	enum leave leave;
	const char *why;

	t->m.plan.stops = ra_nodes(t, NODES_LEAVING);
	t->m.plan.active = ra_nodes(t, NODES_REPORTING);
	t->m.plan.starts = ra_nodes(t, is_patient ? NODES_JOINED : NODES_REPORTING) &
			   ~(t->m.plan.stops | t->peer);
	if (!is_guest(t->arg.state)) {
		/* A guest that is blocked too waits for a successor, which needs this instance's place. */
		if (t->m.plan.starts != 0)
			t->m.plan.stops &= ~(t->peer & ra_nodes(t, NODES_WITH_GUEST) &
					     (ra_nodes(t, NODES_STOP_FAILED) |
					      ra_nodes(t, NODES_DEMOTE_FAILED)));
		THEN(t, end_instance, .state = t->arg.state);
		return;
	}
	leave = ra_leave(t, ra_copy_by_status(t), &why);
	if (leave == LEAVE_SHUT_DOWN) {
		THEN(t, ra_shut_down_for_good);
		THEN(t, end_instance, .state = t->arg.state);
	} else if (leave == LEAVE_HAND_OVER || leave == LEAVE_END) {
		THEN(t, leave == LEAVE_END ? ra_kill : ra_hand_over);
		AND_THEN(t, end_instance, .state = t->arg.state);
	}
}

/* Otherwise the next round decides. */
static void leave_if_unchanged(struct turn *t)
{
	if (ra_answers(t, STATUS_S) && t->s->state == t->arg.state)
		THEN(t, leave_node, .state = t->arg.state);
}

static void prepare_to_leave(struct turn *t)
{
	bool answers = is_guest(t->arg.state) || is_backup(t->arg.state);

	t->m.timeout_s = ra_read(t, SOURCE_CIRCUMSTANCES)->stop_timeout_s;
	if (answers)
		THEN(t, ra_await_late_fencing);
	THEN(t, answers ? leave_if_unchanged : leave_node, .state = t->arg.state);
}

/* ---- one round ---- */

static void go_on(struct turn *t)
{
	bool leaves = (ra_nodes(t, NODES_LEAVING) & t->self) && !ra_is(t, VM_IS_UNMANAGED);

	if (t->r.hold.refusal != NO_REFUSAL)
		THEN(t, leaves ? prepare_to_leave : retry_if_changed, .state = t->arg.state);
}

static void tell_progress(struct turn *t)
{
	if (t->s->link_up)
		t->r.hold.linked_s = t->now_s;
	if (!is_within(t, t->r.hold.progress_told_s, PROGRESS_EVERY_S)) {
		t->r.hold.progress_told_s = t->now_s;
		ra_tell_wait(t, t->s->state);
	}
	THEN(t, go_on, .state = t->s->state);
}

/* What monitors and notifications would do. */
static void attend(struct turn *t)
{
	if (is_guest(t->s->state)) {
		THEN(t, ra_replace_peer);
		AND_THEN(t, ra_ask);
		THEN(t, ra_attend_guest);
	}
	THEN(t, ra_attend_fencing);
	THEN(t, ra_publish);
	THEN(t, ra_attend_spares);
	THEN(t, tell_progress);
}

static void attend_by_answer(struct turn *t)
{
	if (is_done(t)) {
		THEN(t, ra_await_restored);
		AND_THEN(t, attend);
	} else if (!ra_cannot_ask(t)) {
		THEN(t, ra_resume_kept);
		OR_ELSE(t, go_on, .state = ra_is_absent(t) ? INSTANCE_GONE : INSTANCE_SILENT);
	}
}

void ra_held(struct turn *t)
{
	struct hold *hold = &t->r.hold;

	if (t->r.preserved != NOT_PRESERVED) {
		THEN(t, ra_attend_preserved);
	} else if (hold->refusal == NO_REFUSAL && t->r.lacks_room_s != 0) {
		THEN(t, ra_await_room);
	} else if (hold->refusal == NO_REFUSAL) {
		EXIT_HOOK(t, HOOK_OVER);
	} else if (!ra_is(t, CLUSTER_CIB_READ)) {
		EXIT_HOOK(t, ra_is_absent(t) ? HOOK_OVER : HOOK_AGAIN);
	} else if (ra_nodes(t, hold->refusal == STOP_REFUSED ? NODES_STOP_FAILED :
							       NODES_DEMOTE_FAILED) &
		   t->self) {
		THEN(t, ra_list_refusing_node);
		THEN(t, ra_ask);
		OR_ELSE(t, ra_await_answer, .timeout_s = SILENT_S);
		THEN(t, attend_by_answer);
	} else if (!is_within(t, hold->refused_s, LISTED_S)) {
		hold->refusal = NO_REFUSAL; /* it was cleaned up */
		THEN(t, ra_lift_refusal);
		EXIT_HOOK(t, HOOK_OVER);
	}
}
