/* SPDX-License-Identifier: GPL-2.0-or-later */
/* questions.c - gathers the facts for the pure decisions (decide.h).  A fact that costs a query is
 * fetched only when the answer depends on it. */
#include <assert.h>

#include "agent/agent_priv.h"
#include "decide_score.h"
#include "decide_ticket.h"

static enum maybe known(bool fact)
{
	return fact ? MAYBE_YES : MAYBE_NO;
}

/* False: the answer is final. */
static bool needs(const struct question *q, const void *facts, struct answer *answer)
{
	*answer = (struct answer){ 0 };
	q->decide(facts, answer);
	return same(answer->code, "need");
}

/* ---- the score, a boot, an activation, an offer ---- */

/* With a monitor comes what was so when that was scheduled. */
const char *ra_told_instances(struct agent *a)
{
	struct text nodes = { .pool = a->pool };

	if (same(a->action, "monitor"))
		return "";
	EACH_ITEM(node, a->pool, ra_text(a, "%s %s", a->plan.active, a->plan.starts), BLANKS)
		if (!decide_one_of(node, a->plan.stops))
			text_add(&nodes, " ", "%s", node);
	return text_end(&nodes);
}

/* With requires=nothing Pacemaker starts and promotes while a node is unclean. */
static const char *gone_nodes(struct agent *a, const struct node_facts *f)
{
	struct text gone = { .pool = a->pool };

	EACH_ITEM(node, a->pool, f->others[0] != '\0' ? f->others : f->peer, BLANKS)
		if (ra_is_gone_for_sure(a, node) &&
		    ra_is_shown(a, "//node[@name=$node][@unclean='true']", node, NULL) != MAYBE_YES)
			text_add(&gone, " ", "%s", node);
	return text_end(&gone);
}

static void learn_of_node(struct agent *a, struct node_facts *f, const char *fact)
{
	struct ticket t;

	if (same(fact, "cluster")) {
		f->cluster = ra_cluster_ticket(a, &t) ? ra_ticket_text(a, &t) : "";
	} else if (same(fact, "tickets")) {
		f->tickets = ra_reports(a, "own-ticket");
	} else if (same(fact, "states")) {
		f->states = ra_reports(a, "state");
	} else if (same(fact, "reach")) {
		f->reach = ra_reports(a, "witnesses");
	} else if (same(fact, "instances")) {
		f->instances = ra_told_instances(a);
	} else if (same(fact, "gone")) {
		f->gone = gone_nodes(a, f);
	} else {
		assert(same(fact, "source"));
		f->source = ra_conf(a, "source");
	}
}

struct node_facts ra_node_facts(struct agent *a)
{
	return (struct node_facts){
		.vm = a->name,
		.resource = a->resource,
		.self = a->self,
		.others = "",
		.cold_boot = a->value[P_COLD_BOOT],
		.expected = ra_text(a, "%s %s", a->plan.active, a->plan.starts),
		.seen = a->seen,
		.told_score = a->told.score,
		.peer_probe = "",
		.ticket = a->s.ticket,
		.peer = a->s.peer,
		.witnesses = a->s.witnesses,
		.ticket_allows = a->s.ticket_allows,
		.ticket_leads = a->s.ticket_leads,
		.unfit = a->s.unfit,
		.disks = a->s.disks,
		.disks_boot = a->s.disks_boot,
		.disks_boot_why = a->s.disks_boot_why,
		.wants_move = a->s.wants_move,
		.link_up = a->s.link_up,
	};
}

struct answer ra_decide_here(struct agent *a, const struct question *q, struct node_facts *f)
{
	struct answer answer;

	while (needs(q, f, &answer))
		learn_of_node(a, f, answer.value);
	return answer;
}

const char *ra_score_of(struct agent *a, const char *seen, struct ticket ticket)
{
	struct node_facts f = ra_node_facts(a);
	struct answer answer;

	f.seen = seen;
	f.ticket = ticket;
	f.ticket_leads = false;
	f.told_score = f.ticket_allows = f.witnesses = f.unfit = f.disks = "";
	answer = ra_decide_here(a, &question_score, &f);
	return pool_copy(a->pool, answer.value);
}

/* ---- whether a copy may end ---- */

/* A remusd without the member demote_obstacle shows the peer's failed check only if it has none of
 * its own. */
bool ra_peer_is_unfit(struct agent *a)
{
	return (unfit_for_switchover(a->s.unfit) &&
		decide_begins(a->s.unfit, ra_text(a, "%s: ", a->s.peer))) ||
	       a->s.demote_obstacle[0] != '\0';
}

/* Without a link even a backup that cannot start the guest says "standby". */
bool ra_peer_could_resume(struct agent *a)
{
	return ra_says(a, a->s.peer, "state", SEEN_STANDBY) &&
	       (!ra_says(a, a->s.peer, "unfit", ra_text(a, "%s: ", a->s.peer)) ||
		ra_says(a, a->s.peer, "unfit", ra_text(a, "%s: " UNFIT_FOR_FAILOVER, a->s.peer)));
}

bool ra_is_behind_cluster(struct agent *a)
{
	struct ticket cluster, own;

	return ra_cluster_ticket(a, &cluster) && ra_stored_ticket(a, &own) && own.generation > 0 &&
	       decide_is_behind(a->self, &own, &cluster);
}

bool ra_still_leads(struct agent *a)
{
	struct ticket cluster;

	if (a->s.ticket.state != TICKET_PROTECTED || ra_judged(a))
		return true;
	if (ra_cib(a) == NULL)
		return ra_because(a, "the CIB cannot be read");
	/* A value that is no ticket was not written by the peer. */
	if (ra_cluster_ticket(a, &cluster) && cluster.state == TICKET_ALONE &&
	    decide_is_behind(a->self, &a->s.ticket, &cluster))
		return ra_because(a, "%s has taken over", cluster.holder);
	return true;
}

/* Witnesses take its place.  Nor does a lone guest need it once all others have left in good order. */
static bool does_without_quorum(struct agent *a, const struct leave_facts *f)
{
	return a->s.ticket_leads ||
	       (f->guest && f->alone &&
		ra_is_shown(a, "//nodes[node/@online='false'][not(node/@unclean='true')]", NULL,
			    NULL) == MAYBE_YES);
}

static void learn_of_copy(struct agent *a, struct leave_facts *f, const char *fact)
{
	if (same(fact, "order")) {
		f->order = ra_order(a);
	} else if (same(fact, "leaving")) {
		f->leaving = ra_leaving(a);
	} else if (same(fact, "quorum")) {
		f->quorum = known(ra_has_quorum(a) || does_without_quorum(a, f));
	} else if (same(fact, "peer_replica")) {
		f->peer_replica = known(ra_peer_could_resume(a));
	} else if (same(fact, "peer_guest")) {
		f->peer_guest = known(ra_says(a, f->peer, "state", "primary"));
	} else if (same(fact, "peer_gone")) {
		f->peer_gone =
			known(ra_is_fenced(a, f->peer) ||
			      (ra_has_stopped(a, f->peer) && !ra_says(a, f->peer, "state", "")));
	} else {
		assert(same(fact, "behind"));
		f->behind = known(ra_is_behind_cluster(a));
	}
}

struct leave_facts ra_no_copy(struct agent *a)
{
	return (struct leave_facts){
		.self = a->self,
		.peer = a->s.peer,
		.stop = same(a->action, "stop"),
		.link_up = a->s.link_up,
		.active = a->plan.active,
		.promoted = a->plan.promoted,
		.starts = a->plan.starts,
		.stops = a->plan.stops,
		.promotes = a->plan.promotes,
		.demotes = a->plan.demotes,
	};
}

struct leave_facts ra_copy_by_status(struct agent *a)
{
	struct leave_facts f = ra_no_copy(a);
	const char *seen = ra_look(a);

	f.guest = is_primary(seen);
	f.replica = same(seen, SEEN_STANDBY);
	f.protected = same(seen, SEEN_PROTECTED);
	f.alone = ra_is_alone(a);
	f.unscored = unfit_for_switchover(a->s.unfit);
	f.unfit = ra_peer_is_unfit(a);
	return f;
}

/* remusd stores a ticket before it acts on it, so the file tells the most that this node can hold.
 * The agent's notes may be older. */
struct leave_facts ra_copy_by_ticket(struct agent *a)
{
	bool readable = ra_stored_ticket(a, &a->s.ticket);
	const struct ticket *t = &a->s.ticket;
	bool holds = t->state == TICKET_PROTECTED && same(t->holder, a->self);
	bool backs = t->state == TICKET_PROTECTED && same(t->backup, a->self);
	struct leave_facts f;

	a->s.link_up = false;
	if (readable && (holds || backs))
		a->s.peer = pool_copy(a->pool, holds ? t->backup : t->holder);
	f = ra_no_copy(a);
	f.alone = !readable || ra_is_alone(a);
	f.guest = f.alone || holds;
	f.replica = !f.guest && backs;
	return f;
}

struct answer ra_decide_copy(struct agent *a, const struct question *q, struct leave_facts *f)
{
	struct answer answer;

	while (needs(q, f, &answer))
		learn_of_copy(a, f, answer.value);
	return answer;
}

struct answer ra_decide_leave(struct agent *a, enum handover tried)
{
	struct leave_facts f = ra_copy_by_status(a);

	f.ticket_leads = a->s.ticket_leads;
	f.handed_over = a->s.handed_over;
	f.tried = tried != HANDOVER_NOT_TRIED;
	f.unfit |= tried == HANDOVER_UNFIT;
	f.witnesses = f.guest && !f.protected && ra_judged(a);
	return ra_decide_copy(a, &question_leave, &f);
}
