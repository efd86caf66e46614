/* SPDX-License-Identifier: GPL-2.0-or-later */
/* held.c - a blocked instance (hold.c) gets no monitors or notifications.  The hook runs this every few
 * seconds instead, and it has Pacemaker decide again whenever the outcome may be another. */
#include <inttypes.h>
#include <stdlib.h>

#include "agent/agent_priv.h"

/* The first plan may be older than the refusal.  A rule may depend on the time. */
#define FIRST_RETRY_S 10
#define RETRY_S 300
/* A remusd that does not answer for so long hangs. */
#define SILENT_S 30
/* Each change of an attribute makes Pacemaker begin a new transition. */
#define PROGRESS_EVERY_S 5
/* How long a node that shuts down waits for another node to get an instance. */
#define SUCCESSOR_S 30

/* ---- Pacemaker shuts this node down, and runs no action on the blocked instance ---- */

static int64_t stop_timeout_s(struct agent *a)
{
	const xmlNode *op = ra_cib_first(a, PRIMITIVE "/operations/op[@name='stop']", NULL, NULL);
	const char *timeout = xml_word(a->pool, op, "timeout");
	char *unit;
	long long number = strtoll(timeout, &unit, 10);

	if (unit == timeout || number < 0 || number > INT32_MAX)
		return 60;
	unit += strspn(unit, " ");
	if (decide_begins(unit, "ms"))
		return number / 1000;
	return number * (unit[0] == 'm' ? 60 : unit[0] == 'h' ? 3600 : 1);
}

/* The transition that Pacemaker would make if this instance were managed. */
static void imagine_plan(struct agent *a, const char *leaving)
{
	const char *successors = ra_nodes_with_state(a);

	a->timeout_s = stop_timeout_s(a);
	a->plan.stops = leaving;
	a->plan.active = successors;
	if (ra_stamped_within(a, F_LINKED, SUCCESSOR_S) != NULL)
		successors = ra_cib_texts(a, "/cib/status/node_state[@join='member']/@uname", NULL,
					  NULL);
	EACH_ITEM(node, a->pool, successors, BLANKS)
		if (!decide_one_of(node, leaving) && !same(node, a->s.peer))
			a->plan.starts = node;
}

static bool let_guest_go(struct agent *a)
{
	struct answer answer = ra_decide_leave(a, HANDOVER_NOT_TRIED);

	if (same(answer.code, "hand-over"))
		return ra_hand_over(a) == HANDOVER_DONE;
	if (!same(answer.code, "shut-down"))
		return same(answer.code, "end") && ra_kill_guest(a);
	ra_shut_down_for_good(a);
	return true;
}

/* The guest leaves before the block ends.  True: it has. */
static bool leave_node(struct agent *a, const char *leaving)
{
	imagine_plan(a, leaving);
	if (is_primary(a->seen) && !let_guest_go(a))
		return false;
	ra_end_watcher(a);
	if (ra_end_machine(a, ra_now(a)) != REPLY_DONE)
		return false;
	ra_forget_instance(a, false);
	return true;
}

/* ---- whether Pacemaker is to decide again ---- */

static bool begins_with_any(struct agent *a, const char *text, const char *beginnings)
{
	EACH_ITEM(begin, a->pool, beginnings, " ")
		if (decide_begins(text, begin))
			return true;
	return false;
}

/* FNV-1a, with the NUL. */
static uint64_t mix(uint64_t sum, const char *text)
{
	do
		sum = (sum ^ (unsigned char)*text) * UINT64_C(0x100000001b3);
	while (*text++ != '\0');
	return sum;
}

static bool affects_plan(struct agent *a, const xmlNode *e)
{
	return begins_with_any(
		       a, (const char *)e->name,
		       "rsc_ fencing-level resource_ref rule expression nvpair node_state clone "
		       "primitive") &&
	       !begins_with_any(a, xml_word(a->pool, e, "name"),
				"remus- master- fail-count- last-failure- last-lrm-refresh") &&
	       strstr(xml_word(a->pool, e, "id"), "-remus-previous") == NULL;
}

/* A checksum of what Pacemaker's plan depends on, without what the agents write.  NULL: unknown. */
static const char *circumstances(struct agent *a, const char *copy)
{
	xmlNode *root = ra_cib(a) != NULL ? xmlDocGetRootElement(a->cib) : NULL;
	uint64_t sum = mix(UINT64_C(0xcbf29ce484222325), copy);

	if (root == NULL)
		return NULL;
	for (xmlNode *e = root; (e = xml_next(e, root)) != NULL;) {
		if (!affects_plan(a, e))
			continue;
		for (const xmlAttr *at = e->properties; at != NULL; at = at->next)
			if (!same((const char *)at->name, "crm-debug-origin"))
				sum = mix(sum, xml_word(a->pool, e, (const char *)at->name));
	}
	return ra_text(a, "%" PRIu64, sum);
}

/* The node that could take the guest, or "". */
static const char *other_copy(struct agent *a)
{
	/* Only a check of this node's own withholds "protected". */
	bool is_whole = same(a->seen, SEEN_PROTECTED) ||
			(same(a->seen, SEEN_SENDING) && a->s.unfit[0] != '\0' &&
			 !ra_peer_is_unfit(a) && ra_peer_could_resume(a));

	return is_whole ? a->s.peer : "";
}

static bool is_worth_a_retry(struct agent *a, const char *action, int64_t waited)
{
	const char *copy = is_primary(a->seen) ? other_copy(a) : ra_text(a, "(%s)", a->seen);
	const char *now = circumstances(a, copy);

	if (now == NULL)
		return false;
	if (ra_exists(a, F_TRIED) ?
		    same(now, ra_read(a, F_TRIED)) && waited < RETRY_S :
		    copy[0] == '\0' && !same(action, "stop") && waited < FIRST_RETRY_S)
		return false;
	return ra_mark(a, F_TRIED, now);
}

static void withdraw(struct agent *a, const char *action)
{
	bool promoted = same(a->seen, SEEN_SILENT) ? same(action, "demote") : is_primary(a->seen);

	if (!ra_withdraw_refusal(a, action, promoted))
		ra_remove(a, F_TRIED);
	else if (promoted)
		ra_remove(a, F_KEPT);
}

/* A cleanup makes Pacemaker probe the instance, for which it needs the queue. */
static void retry(struct agent *a, const char *action, int64_t since)
{
	bool has_ended = ra_nothing_here(a);

	ra_log(a, LOG_INFO, "%s on %s: Pacemaker decides again", a->seen, a->self);
	if (!has_ended)
		withdraw(a, action);
	a->ops->unlock(a->ctx, LOCK_QUEUE);
	if (has_ended)
		ra_cleanup(a, a->self, action, "0");
	/* The next round finds the failure gone, or there again. */
	if (ra_lock(a, LOCK_QUEUE, 30) &&
	    same(ra_read(a, F_HELD), ra_text(a, "%" PRId64 " %s", since, action)))
		ra_mark(a, F_HELD, ra_text(a, "%" PRId64 " %s", ra_now(a) - LISTED_S, action));
}

/* ---- one round ---- */

/* What monitors and notifications would do. */
static void attend(struct agent *a)
{
	if (runs_guest(a)) {
		if (ra_replace_peer(a))
			ra_status(a);
		ra_attend_primary(a);
	}
	ra_attend_fencing(a);
	ra_publish(a);
	ra_attend_spares(a);
	if (a->s.link_up)
		ra_stamp(a, F_LINKED, "");
	if (ra_stamped_within(a, F_TOLD, PROGRESS_EVERY_S) == NULL) {
		ra_stamp(a, F_TOLD, "");
		ra_tell_wait(a);
	}
}

/* Sets a->seen.  False: there is nothing to go by in this round. */
static bool look_after(struct agent *a)
{
	if (ra_status(a) || ra_until_answers(a, SILENT_S)) {
		if (!ra_await_restored(a))
			return false;
		attend(a);
		return true;
	}
	if (ra_cannot_ask(a))
		return false;
	a->seen = ra_nothing_here(a) ? SEEN_GONE : SEEN_SILENT;
	return !ra_resume_kept(a);
}

int ra_on_held(struct agent *a)
{
	const char *action, *leaving;
	int64_t since, waited;
	enum maybe listed;

	/* The hook has inherited the transition of the refusal. */
	a->plan = (struct transition){ "", "", "", "", "", "" };
	if (ra_exists(a, F_PRESERVED))
		return ra_attend_preserved(a) ? HOOK_AGAIN : HOOK_OVER;
	if (!ra_stamp_of(a, F_HELD, &since, &action))
		return HOOK_OVER;
	waited = ra_now(a) - since;
	listed = ra_is_listed(a, action, a->self);
	if (listed == MAYBE_UNKNOWN)
		return ra_nothing_here(a) ? HOOK_OVER : HOOK_AGAIN;
	/* Not yet, or an administrator has cleaned it up. */
	if (listed == MAYBE_NO) {
		if (waited < LISTED_S || ra_is_withdrawing(a, a->self))
			return HOOK_AGAIN;
		ra_lift_hold(a);
		ra_remove(a, F_HELD);
		return HOOK_OVER;
	}
	if (!look_after(a))
		return HOOK_AGAIN;
	leaving = ra_leaving(a);
	if (decide_one_of(a->self, leaving) && !ra_is_unmanaged(a) ?
		    leave_node(a, leaving) :
		    is_worth_a_retry(a, action, waited))
		retry(a, action, since);
	return HOOK_AGAIN;
}
