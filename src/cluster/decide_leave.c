/* SPDX-License-Identifier: GPL-2.0-or-later */
/* decide_leave.c - may the guest, or its replica, end on this node? */
#include "decide_leave.h"

#include <string.h>

#define NO_QUORUM "the node has no quorum"
#define DEPENDENCY "a resource that is ordered before it is disabled"

/* The steps below return false once they have answered, as answer_need() does. */
static bool answer(struct answer *a, const char *code)
{
	a->code = code;
	return false;
}

static bool is_ordered(const struct leave_facts *f, const char *order)
{
	return strcmp(f->order, order) == 0;
}

bool leave_remains(const struct leave_facts *f, const char *node)
{
	return (decide_one_of(node, f->active) || decide_one_of(node, f->promotes)) &&
	       !decide_one_of(node, f->stops) && !decide_one_of(node, f->starts);
}

static bool leaves_no_instance(const struct leave_facts *f)
{
	return !leave_remains(f, f->peer) && f->starts[strspn(f->starts, " ")] == '\0';
}

enum maybe leave_peer_keeps_guest(const struct leave_facts *f, struct answer *a)
{
	if (!decide_one_of(f->peer, f->promoted) || decide_one_of(f->peer, f->demotes))
		return MAYBE_NO;
	if (f->leaving == NULL) {
		answer_need(a, "leaving");
		return MAYBE_UNKNOWN;
	}
	if (decide_one_of(f->peer, f->leaving))
		return MAYBE_NO;
	if (f->peer_guest == MAYBE_UNKNOWN)
		answer_need(a, "peer_guest");
	return f->peer_guest;
}

bool leave_is_last(const struct leave_facts *f)
{
	return decide_one_of(f->self, f->leaving) && leaves_no_instance(f);
}

/* A refusal would keep the disabled resource from stopping. */
static bool makes_way(const struct leave_facts *f)
{
	return is_ordered(f, "dependency") && leaves_no_instance(f);
}

static bool suspend(const struct leave_facts *f, struct answer *a, const char *why)
{
	return answer_because(a, f->stop ? "preserve" : "stay", "%s", why);
}

/* The peer is to have the guest, if it can.  Without a promotion nobody would run it, except
 * that a replica without a score gets one once the guest has left. */
static bool try_peer(const struct leave_facts *f, struct answer *a)
{
	if (!leave_remains(f, f->peer) || f->alone || f->unfit)
		return true;
	if (!decide_one_of(f->peer, f->promotes) && !is_ordered(f, "stop") &&
	    !is_ordered(f, "pause") && !f->unscored && !decide_one_of(f->self, f->leaving))
		return true;
	if (!f->protected && f->peer_replica == MAYBE_UNKNOWN)
		return answer_need(a, "peer_replica");
	if (!f->protected && f->peer_replica == MAYBE_NO)
		return true;
	/* The peer may have died since it answered this transition's notification. */
	if (f->tried && !f->link_up)
		return true;
	/* Output is committed, so the peer's last checkpoint has all that clients have seen. */
	return answer(a, f->stop || f->tried || !f->link_up ? "end" : "hand-over");
}

static bool try_shut_down(const struct leave_facts *f, struct answer *a)
{
	if (is_ordered(f, "stop"))
		return answer(a, "shut-down");
	if (f->quorum == MAYBE_UNKNOWN)
		return answer_need(a, "quorum");
	if (!leave_is_last(f))
		return true;
	/* The peer is drained but stays on.  It refuses its own stop once it has the guest. */
	if (f->protected && !f->stop && !f->tried && f->quorum == MAYBE_YES &&
	    !decide_one_of(f->peer, f->leaving))
		return answer(a, "hand-over");
	/* Without quorum the peer may take over, with the button's press in its replica. */
	return f->quorum == MAYBE_YES || f->alone ? answer(a, "shut-down") : true;
}

static bool guest_leaves(const struct leave_facts *f, struct answer *a)
{
	bool to_peer = decide_one_of(f->peer, f->promotes),
	     stops = decide_one_of(f->self, f->stops);

	/* A planned switchover costs no query. */
	if (!f->stop && !f->tried && f->protected && to_peer && leave_remains(f, f->peer))
		return answer(a, "hand-over");
	if (f->order == NULL)
		return answer_need(a, "order");
	if (f->leaving == NULL)
		return answer_need(a, "leaving");
	if (!try_peer(f, a))
		return false;
	/* When two partitions merge, this node's score may be missing for a moment. */
	if (!f->stop && f->witnesses && f->alone && to_peer && !stops)
		return answer_because(a, "stay", "%s has no complete replica", f->peer);
	if (!try_shut_down(f, a))
		return false;
	if (decide_one_of(f->self, f->starts) || decide_one_of(f->self, f->promotes))
		return suspend(f, a, "Pacemaker restarts its instance");
	if (f->quorum == MAYBE_NO && (stops || f->stop))
		return suspend(f, a, NO_QUORUM);
	if (makes_way(f) && (stops || f->stop))
		return suspend(f, a, DEPENDENCY);
	return answer(a, "refuse");
}

static bool try_take_over(const struct leave_facts *f, struct answer *a)
{
	if (f->link_up || is_ordered(f, "pause") || decide_one_of(f->self, f->starts))
		return true;
	if (f->handed_over && f->ticket_leads) /* in an earlier transition, perhaps */
		return answer(a, "take-over");
	if (f->peer_gone == MAYBE_UNKNOWN)
		return answer_need(a, "peer_gone");
	if (f->peer_gone == MAYBE_YES)
		return answer(a, "take-over");
	/* A stop follows all demotions, but a demotion may have left the guest running. */
	if (!decide_one_of(f->peer, f->demotes))
		return true;
	if (f->peer_guest == MAYBE_UNKNOWN)
		return answer_need(a, "peer_guest");
	return f->peer_guest == MAYBE_NO ? answer(a, "take-over") : true;
}

static bool replica_leaves(const struct leave_facts *f, struct answer *a)
{
	bool peer_stops = decide_one_of(f->peer, f->stops);
	enum maybe keeps;

	if (f->link_up && leave_remains(f, f->peer))
		return answer(a, "end");
	if (f->order == NULL)
		return answer_need(a, "order");
	if (f->leaving == NULL)
		return answer_need(a, "leaving");
	if (f->quorum == MAYBE_UNKNOWN)
		return answer_need(a, "quorum");
	/* This node has begun to shut down during the handover.  The guest is owed its own shutdown. */
	if (f->handed_over && is_ordered(f, "") && f->quorum == MAYBE_YES && leave_is_last(f))
		return answer(a, "take-over");
	if (is_ordered(f, "stop") || (f->quorum == MAYBE_YES && leave_is_last(f)))
		return answer(a, f->link_up && peer_stops ? "await-peer" : "end");
	if (f->quorum == MAYBE_NO)
		return suspend(f, a, NO_QUORUM);
	if (makes_way(f))
		return suspend(f, a, DEPENDENCY);
	/* This stop is the proof by which a guest runs without a backup that it cannot reach. */
	keeps = leave_remains(f, f->peer) ? leave_peer_keeps_guest(f, a) : MAYBE_NO;
	if (keeps != MAYBE_NO)
		return keeps == MAYBE_YES && answer(a, "end");
	if (!try_take_over(f, a))
		return false;
	/* Only a remusd that runs can take over, or keep the guest protected. */
	if (f->ticket_leads && !is_ordered(f, "pause") && !decide_one_of(f->self, f->starts))
		return answer(a, "refuse");
	return suspend(f, a, "it may be the last copy");
}

void decide_leave(const struct leave_facts *f, struct answer *a)
{
	if (f->guest)
		guest_leaves(f, a);
	else if (f->replica && f->stop)
		replica_leaves(f, a);
	else
		answer(a, "end");
}

static void leave(const void *facts, struct answer *a)
{
	decide_leave(facts, a);
}

const struct fact leave_table[] = {
	FACT(leave_facts, self, FACT_WORD),	      FACT(leave_facts, peer, FACT_WORD),
	FACT(leave_facts, stop, FACT_BOOL),	      FACT(leave_facts, guest, FACT_BOOL),
	FACT(leave_facts, replica, FACT_BOOL),	      FACT(leave_facts, protected, FACT_BOOL),
	FACT(leave_facts, alone, FACT_BOOL),	      FACT(leave_facts, unfit, FACT_BOOL),
	FACT(leave_facts, link_up, FACT_BOOL),	      FACT(leave_facts, witnesses, FACT_BOOL),
	FACT(leave_facts, tried, FACT_BOOL),	      FACT(leave_facts, active, FACT_TEXT),
	FACT(leave_facts, promoted, FACT_TEXT),	      FACT(leave_facts, starts, FACT_TEXT),
	FACT(leave_facts, stops, FACT_TEXT),	      FACT(leave_facts, promotes, FACT_TEXT),
	FACT(leave_facts, demotes, FACT_TEXT),	      FACT(leave_facts, order, FACT_COSTLY_TEXT),
	FACT(leave_facts, leaving, FACT_COSTLY_TEXT), FACT(leave_facts, quorum, FACT_COSTLY),
	FACT(leave_facts, peer_replica, FACT_COSTLY), FACT(leave_facts, peer_guest, FACT_COSTLY),
	FACT(leave_facts, peer_gone, FACT_COSTLY),    FACT(leave_facts, unscored, FACT_BOOL),
	FACT(leave_facts, silent, FACT_BOOL),	      FACT(leave_facts, preserved, FACT_BOOL),
	FACT(leave_facts, behind, FACT_COSTLY),	      FACT(leave_facts, ticket_leads, FACT_BOOL),
	FACT(leave_facts, handed_over, FACT_BOOL),    { 0 },
};

const struct question question_leave = { "leave", leave_table, sizeof(struct leave_facts), leave };
