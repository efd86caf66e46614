/* SPDX-License-Identifier: GPL-2.0-or-later */
/* events.c - what reaches the cluster without waiting for a monitor; agent/hook.c runs these. */
#include <stdlib.h>

#include "agent/agent_priv.h"

/* A handover that takes longer than this is told of. */
#define MOVING_S 15
/* How long a peer that Pacemaker stops is out of reach without a failure. */
#define LEAVING_S 60
/* How long a stopped peer may take to appear in the history. */
#define PEER_STOP_S 3
/* How long it is seen to that Pacemaker knows of a guest that was taken away: at most, and once it
 * seems to know. */
#define TAKEN_S 60
#define KNOWN_S 8

/* ---- remusd has ended, or changed ---- */

int ra_on_died(struct agent *a)
{
	ra_remove(a, F_WATCHER);
	if (ra_status(a)) {
		ra_watch_remusd(a); /* somebody has started another */
		return OCF_SUCCESS;
	}
	if (ra_resume_kept(a))
		return OCF_SUCCESS;
	ra_notes_read(a);
	if (same(a->told.state, SEEN_GONE))
		return OCF_SUCCESS; /* a monitor was faster */
	ra_log(a, LOG_ERR, "remusd has exited");
	ra_publish_gone(a, true);
	return OCF_SUCCESS;
}

/* A blocked instance gets no notification, and output waits from the end of the peer's remusd until its
 * stop is recorded. */
static void await_peer_stop(struct agent *a)
{
	int64_t end = ra_now(a) + PEER_STOP_S;

	if (!same(a->seen, SEEN_WAITING) || !ra_exists(a, F_HELD))
		return;
	while (!ra_has_stopped(a, a->s.peer))
		if (!ra_wait(a, end, 100))
			return;
	ra_peer_is_gone(a);
	ra_publish(a);
}

int ra_on_changed(struct agent *a)
{
	const char *before;

	/* This runs in the unit, which may be stopping.  And during a handover each moment is one without
	 * the guest; the promotion tells everything. */
	if (ra_exists(a, F_RESTARTING) || ra_stamped_within(a, F_MOVING, MOVING_S) != NULL)
		return OCF_SUCCESS;
	ra_await_other_takeovers(a);
	if (!ra_status(a))
		return OCF_SUCCESS; /* the watcher knows why */
	ra_notes_read(a);
	before = a->told.state;
	ra_publish(a);
	ra_forgive_again(a);
	if (same(a->seen, before))
		return OCF_SUCCESS;
	await_peer_stop(a);
	if (a->s.failed)
		ra_tell_failure(a, a->self);
	else
		ra_forgive_later(a);
	return OCF_SUCCESS;
}

/* ---- a guest that was taken away ---- */

/* The score has the instance demoted; a monitor that was faster has a failure in the list, which
 * is over.  Not in the queue: the cluster may be long in coming together. */
int ra_on_taken(struct agent *a)
{
	int64_t end = ra_now(a) + TAKEN_S;

	for (int known = 0; known < KNOWN_S && ra_wait(a, end, 1000);) {
		/* It may have been promoted meanwhile, and the failure is there. */
		if (ra_status(a) && a->s.role == ROLE_IS_PRIMARY)
			break;
		known = ra_believed_promoted(a, a->self) ? 0 : known + 1;
	}
	return ra_forgive_monitors(a) ? OCF_SUCCESS : OCF_ERR_GENERIC;
}

/* ---- a backup out of reach, whose node is alive ---- */

/* Pacemaker restarts the peer's instance.  That it was stopped in between is the proof by which the output
 * may go.  What is started again holds nothing, and gets everything when the connection is back. */
int ra_on_cut(struct agent *a)
{
	const char *peer, *leaving;

	if (!ra_status(a))
		return HOOK_AGAIN_SOON;
	if (!same(ra_look(a), SEEN_WAITING))
		return HOOK_OVER;
	peer = a->s.peer;
	if (ra_exists(a, F_PEER_GONE) || !ra_is_member(a, peer) || ra_has_stopped(a, peer)) {
		ra_look_for_peer(a); /* Pacemaker has decided, or fencing does */
		return HOOK_AGAIN_SOON;
	}
	leaving = ra_stamped_within(a, F_LEAVING, LEAVING_S);
	if (leaving != NULL && decide_one_of(peer, leaving))
		return HOOK_AGAIN_SOON; /* the end of that is told */
	/* A connection that came back meanwhile, and was lost again just now.  0: not known. */
	if (a->s.output_held_ms != 0 &&
	    a->s.output_held_ms / 1000 < strtol(a->value[P_RECONNECT_WAIT], NULL, 10))
		return HOOK_AGAIN_SOON;
	ra_log(a, LOG_WARNING,
	       "%s is in the cluster, but cannot be reached for replication: restarting its instance",
	       peer);
	ra_passes(a, peer, "asyncmon", "0");
	/* That node may be dead, and corosync not know it yet.  Then crm_resource waits a minute for its
	 * answer, in which Pacemaker has much to do here. */
	a->ops->unlock(a->ctx, LOCK_QUEUE);
	ra_tell_failure(a, peer);
	return HOOK_AGAIN;
}
