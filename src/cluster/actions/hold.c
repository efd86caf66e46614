/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hold.c - the agent refuses a demotion or stop that would end the last copy (S10).
 *
 * No score keeps an instance on a node that is banned, drained or full.  A failure with on-fail=block
 * does: Pacemaker leaves that instance alone, promotes no other, does not let its node shut down, and
 * still places the second instance (unpack_rsc_op_failure() and process_rsc_state() in
 * lib/pengine/unpack.c of 2.1.5 to 3.0).  Other failures must be recovered as usual, so on-fail=block
 * is set for this one only.  held.c looks after the blocked instance.
 */
#include <inttypes.h>

#include "agent/agent_priv.h"
#include "decide_ticket.h"

/*
 * ---- a node with a previous replica ----
 *
 * A drain does not wait for a sync of whole disks while such a node is available, which needs only
 * what has changed (former_copies in remus.conf(5)).  Pacemaker would start an instance there in place of
 * the refused one, but a blocked instance leaves no room for that.  So a temporary constraint moves the
 * instance that is syncing.
 */

static const char *preference(struct agent *a)
{
	return ra_text(a, "%s-remus-previous", a->resource);
}

/* By the ticket that the node reported when it last had no instance. */
static bool had_replica(const char *tickets, const char *node)
{
	struct node_line line;
	struct ticket t;

	while (decide_next_line(&tickets, &line))
		if (same(line.node, node) && decide_read_ticket(line.value, &t))
			return same(t.holder, node) || same(t.backup, node);
	return false;
}

static void prefer(struct agent *a, const char *node)
{
	ra_mark(a, F_PREFERRED, ""); /* once in a drain, or two preferences could alternate */
	ra_log(a, LOG_INFO, "%s has a previous replica, and syncs in place of %s", node, a->s.peer);
	if (!ra_do(a,
		   WORDS("cibadmin", "--create", "--scope", "constraints", "--xml-text",
			 ra_text(a, "<rsc_location id='%s' rsc='%s' node='%s' score='INFINITY'/>",
				 preference(a), ra_clone_id(a), node))))
		ra_log(a, LOG_WARNING, "cannot prefer %s: %s", node, a->why);
}

static void prefer_previous_replica(struct agent *a)
{
	const char *tickets;

	/* The memory that has been sent would be sent again. */
	if (ra_exists(a, F_PREFERRED) || !a->s.syncing ||
	    a->s.disks_differ_bytes <= a->s.sync_done_pages * 4096 ||
	    same(ra_conf(a, "former_copies"), "0"))
		return;
	tickets = ra_reports(a, "own-ticket");
	if (had_replica(tickets, a->s.peer))
		return;
	EACH_ITEM(node, a->pool, a->plan.starts, BLANKS)
		if (!same(node, a->self) && had_replica(tickets, node)) {
			prefer(a, node);
			return;
		}
}

void ra_drop_preference(struct agent *a)
{
	const char *id = preference(a);

	if (ra_cib_has(a, "/cib/configuration/constraints/rsc_location[@id=$word]", NULL, id) ==
		    MAYBE_YES &&
	    !ra_do(a, WORDS("cibadmin", "--delete", "--xpath",
			    ra_text(a, "//rsc_location[@id='%s']", id))))
		ra_log(a, LOG_WARNING, "cannot remove the constraint %s: %s", id, a->why);
}

/* ---- what is waited for ---- */

static const char *sync_progress(struct agent *a)
{
	const struct remusd_status *s = &a->s;
	struct text wait = { .pool = a->pool };

	text_add(&wait, "", "for the sync to %s: memory %" PRId64 " %%", s->peer,
		 s->sync_total_pages > 0 ? 100 * s->sync_done_pages / s->sync_total_pages : 0);
	if (ra_has_disks(a))
		text_add(&wait, ", ", "%" PRId64 " MB of disks left", s->disks_differ_bytes >> 20);
	if (s->reason[0] != '\0')
		text_add(&wait, " ", "(%s)", s->reason);
	return text_end(&wait);
}

static const char *guest_waits(struct agent *a)
{
	const struct remusd_status *s = &a->s;

	if (same(a->seen, SEEN_PROTECTED))
		return ra_text(a, "for Pacemaker to promote %s: see pcs constraint", s->peer);
	if (same(a->seen, SEEN_OFF))
		return ra_text(a, "for protection to be switched on: remusctl protect %s --on",
			       a->name);
	if (!same(a->seen, SEEN_SENDING))
		return ra_text(
			a,
			"for a backup: allow the VM on another node, or shut it down with pcs resource "
			"disable %s",
			a->resource);
	if (ra_peer_is_unfit(a))
		return ra_text(a, "for a backup that can run it: %s",
			       s->demote_obstacle[0] != '\0' ? s->demote_obstacle : s->unfit);
	return sync_progress(a);
}

void ra_tell_wait(struct agent *a)
{
	const char *text;

	if (same(a->seen, SEEN_SILENT))
		text = ra_text(
			a,
			"remusd on %s may have the last copy, and the cluster waits for it to "
			"respond: repair what stalls it, or discard that copy with pcs resource "
			"disable %s",
			a->self, a->resource);
	else if (is_backup(a->seen))
		text = ra_text(
			a,
			"the replica on %s may be the last copy, and waits for its promotion or its "
			"primary: see remusctl status %s there",
			a->self, a->name);
	else
		text = ra_text(a, "the guest is to leave %s, and waits %s", a->self,
			       guest_waits(a));
	ra_tell(a, "waits", text, 0);
}

/* ---- the refusal ---- */

bool ra_hold(struct agent *a)
{
	if (!ra_renew_hook(a) || !ra_block_on_failure(a)) {
		ra_log(a, LOG_ERR, "cannot set on-fail=block for %s: %s", a->action, a->why);
		return false;
	}
	ra_stamp(a, F_HELD, a->action);
	ra_stamp(a, F_LINKED, "");
	ra_remove(a, F_MOVING);
	ra_watch_remusd(a);
	if (ra_answers(a)) {
		ra_publish(a);
	} else {
		a->seen = SEEN_SILENT;
		ra_publish_silent(a);
	}
	ra_tell_wait(a);
	/* A constraint for the promoted role makes Pacemaker plan to promote a node that has no instance
	 * yet, instead of the one with the replica.  A negative score does not affect placement
	 * (pcmk__add_promotion_scores() in lib/pacemaker/pcmk_sched_promotable.c of 2.1.5 to 3.0). */
	ra_score_spare_nodes(a, "--update=" SCORE_NEVER);
	prefer_previous_replica(a);
	ra_run_hook(a, WORDS("held"));
	return true;
}

int ra_refusal(struct agent *a)
{
	const char *stays;

	if (is_primary(a->seen))
		stays = ra_text(a, "the guest keeps running on %s until another node can take it",
				a->self);
	else if (same(a->seen, SEEN_SILENT))
		stays = ra_text(
			a,
			"remusd does not respond on %s, and is not killed: it may have the last "
			"copy",
			a->self);
	else
		stays = ra_text(a, "the replica stays on %s: it may be the last copy", a->self);
	return ra_fail(a, OCF_ERR_GENERIC, "%s (see remusctl list --cluster)", stays);
}

/* A later failure, such as the end of remusd, takes the refusal's place in the history.  The fail count
 * of a stop is INFINITY (update_failcount() in daemons/controld/controld_te_events.c of 2.1.5 to 3.0),
 * and would keep the VM off this node with no failure listed for it. */
static void forget_refused_stop(struct agent *a)
{
	if (ra_is_counted_unlisted(a, "stop"))
		(void)ra_cleanup(a, a->self, "stop", "0"); /* it logs a failure */
}

void ra_lift_hold(struct agent *a)
{
	forget_refused_stop(a);
	ra_unblock(a);
	ra_drop_preference(a);
	ra_untell(a, "waits");
}

bool ra_was_held(struct agent *a)
{
	return ra_exists(a, F_HELD) || ra_exists(a, F_TRIED);
}

void ra_end_hold(struct agent *a)
{
	if (!ra_was_held(a) || ra_is_withdrawing(a, a->self))
		return;
	ra_remove(a, F_HELD);
	ra_remove(a, F_TRIED);
	ra_remove(a, F_TOLD);
	ra_remove(a, F_LINKED);
	ra_remove(a, F_PREFERRED);
	ra_lift_hold(a);
}
