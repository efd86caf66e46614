/* SPDX-License-Identifier: GPL-2.0-or-later */
/* decide_action.c - see decide_action.h. */
#include "decide_action.h"

#include <inttypes.h>

#include "agent/text_pool.h"
#include "config_value.h"

bool decide_steps_down(const struct transition *plan, const char *node)
{
	return decide_one_of(node, plan->demotes) || decide_one_of(node, plan->stops);
}

enum start_verdict decide_start(const struct start_facts *f)
{
	uint64_t needed;

	/* It has its memory, and resumes in any case; the monitor reports its fencing. */
	if (f->preserved)
		return START_RUNS;
	if (f->unfenced != NULL)
		return START_UNFENCED;
	/* remusd would wait for memory here, while another node may have it: a start that fails
	 * sends the instance there. */
	if (f->spare_nodes && same(f->driver, "qemu") && parse_bytes(f->memory, &needed) >= 0 &&
	    f->free_bytes < needed)
		return START_NO_ROOM;
	return START_RUNS;
}

enum monitor_verdict decide_monitor(const struct monitor_facts *f)
{
	if (f->failed)
		return f->primary ? MONITOR_FAILED_PROMOTED : MONITOR_FAILED;
	if (!is_primary(f->seen))
		return MONITOR_UNPROMOTED;
	if (f->kept)
		return MONITOR_AWAITS_PROMOTION;
	if (same(f->seen, SEEN_PROTECTED) || same(f->seen, SEEN_OFF) || f->probe ||
	    f->unprotected_s < GRACE_S)
		return MONITOR_PROMOTED;
	return MONITOR_DEGRADED;
}

/* A switch may restart within this time, and a replacement costs a full sync. */
#define USELESS_S 25
/* A ban lasts longer while it helps: a preference may draw the instance back. */
#define BAN_S 60
#define HELPFUL_BAN_S 600

unsigned int decide_spare(const struct spare_facts *f)
{
	unsigned int steps = f->banned_s >= HELPFUL_BAN_S ? SPARE_UNBAN : 0;

	if (f->awaits_administrator)
		return steps | SPARE_FORGET;
	/* A sync that fails again and again has a link most of the time. */
	if (f->link_up && !f->peer_unfit)
		return f->alone ? steps : steps | SPARE_FORGET;
	if (f->useless_s < USELESS_S)
		return f->useless_s < 0 ? SPARE_NOTE : 0;
	steps = SPARE_RETRY;
	if (f->guest && (f->alone || f->link_up))
		steps |= SPARE_REPLACE;
	return f->banned_s < 0 || f->banned_s >= BAN_S ? steps | SPARE_UNBAN : steps;
}

enum promotion decide_promotion(const struct node_facts *f, const char *reason, struct answer *a)
{
	char ticket[TICKET_STR_MAX];

	if (is_primary(f->seen))
		return PROMOTION_DONE;
	if (same(f->seen, SEEN_STANDBY))
		return PROMOTION_RESUMES;
	if (same(f->seen, SEEN_EMPTY))
		return PROMOTION_BOOTS;
	if (same(f->seen, SEEN_STALE))
		answer_because(a, "refuse",
			       "the checkpoint here is stale: %s knows %s of generation %" PRIu64
			       "; start the node that ran the VM last",
			       f->self, ticket_to_str(&f->ticket, ticket, sizeof(ticket)),
			       f->ticket.generation);
	else if (same(f->seen, SEEN_RECEIVING))
		answer_because(a, "refuse",
			       "%s is still syncing %s: wait until crm_mon -1A shows " SEEN_STANDBY,
			       f->self, f->vm);
	else
		answer_because(a, "refuse", "%s failed here: %s; then pcs resource cleanup %s",
			       f->vm, reason, f->resource);
	return PROMOTION_REFUSED;
}

/* ---- notify ---- */

static unsigned int step_if(bool condition, enum notify_step step)
{
	return condition ? step : 0;
}

static unsigned int before(const struct notify_facts *f)
{
	const struct transition *p = &f->plan;

	if (same(f->what, "pre-demote"))
		return step_if(decide_one_of(f->self, p->demotes) &&
				       !decide_one_of(f->self, p->stops),
			       NOTIFY_AWAIT_SCORE);
	if (same(f->what, "pre-stop"))
		return NOTIFY_NOTE_STOPS;
	if (same(f->what, "pre-promote")) {
		bool unready = is_backup(f->told_state) && !same(f->told_state, SEEN_STANDBY);
		bool succeeds_nobody = decide_one_of(f->self, p->promotes) &&
				       is_blank(p->promoted) && is_blank(p->stops);

		return step_if(unready, NOTIFY_CHECK_SILENCE) | NOTIFY_MAKE_WAY |
		       step_if(succeeds_nobody, NOTIFY_AWAIT_PROBE);
	}
	if (!same(f->what, "pre-start") || !f->peer_was_stopped)
		return 0;
	if (f->peer == NULL)
		return NOTIFY_ASK_REMUSD;
	return step_if(decide_one_of(f->peer, p->starts), NOTIFY_PEER_STARTS);
}

/* The peer of this backup has the guest, or gets it. */
static bool has_found_primary(const struct notify_facts *f)
{
	return f->backup && f->spare_nodes && !decide_steps_down(&f->plan, f->peer) &&
	       (decide_one_of(f->peer, f->plan.promotes) ||
		decide_one_of(f->peer, f->plan.promoted));
}

/* A first epoch is often there within a second, and the cluster should not keep the scores of before
 * until the next monitor.  But with spare nodes the loss of a host starts syncs, and the takeovers of
 * its other guests would wait for them. */
static unsigned int after(const struct notify_facts *f)
{
	const struct transition *p = &f->plan;
	unsigned int find_peer = step_if(!has_found_primary(f), NOTIFY_FIND_PEER);
	bool promotes = !is_blank(p->promotes);

	if (same(f->what, "post-stop"))
		return step_if(decide_one_of(f->peer, p->stops), NOTIFY_PEER_STOPPED);
	if (same(f->what, "post-start")) /* a promotion would wait for the sync */
		return step_if(decide_one_of(f->peer, p->starts), NOTIFY_PEER_STARTS) | find_peer |
		       NOTIFY_PROTECT |
		       step_if(!f->spare_nodes && !promotes && !is_blank(p->promoted),
			       NOTIFY_AWAIT_SYNC);
	if (!same(f->what, "post-promote"))
		return 0;
	/* The new instance was started before, while the lost node still counted. */
	return NOTIFY_END_MOVE |
	       (f->spare_nodes ? find_peer : step_if(promotes, NOTIFY_AWAIT_SYNC));
}

unsigned int decide_notify(const struct notify_facts *f)
{
	if (!decide_begins(f->what, "post-"))
		return before(f);
	/* Nobody runs the guest, and each moment counts; more is told later. */
	if (same(f->what, "post-demote") && !is_blank(f->plan.promotes))
		return 0;
	return f->peer == NULL ? NOTIFY_ASK_REMUSD : after(f) | NOTIFY_PUBLISH;
}
