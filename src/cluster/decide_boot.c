/* SPDX-License-Identifier: GPL-2.0-or-later */
/* decide_boot.c - whether a node may run the guest. */
#include "decide_boot.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "agent/text_pool.h"
#include "decide_ticket.h"

#define NO_EPOCH "no checkpoint to resume from, and "

const struct fact node_facts_table[] = {
	FACT(node_facts, vm, FACT_TEXT),
	FACT(node_facts, resource, FACT_TEXT),
	FACT(node_facts, self, FACT_WORD),
	FACT(node_facts, others, FACT_TEXT),
	FACT(node_facts, cold_boot, FACT_TEXT),
	FACT(node_facts, expected, FACT_TEXT),
	FACT(node_facts, seen, FACT_TEXT),
	FACT(node_facts, told_score, FACT_TEXT),
	FACT(node_facts, peer_probe, FACT_WORD),
	FACT(node_facts, ticket, FACT_TICKET),
	FACT(node_facts, peer, FACT_WORD),
	FACT(node_facts, witnesses, FACT_WORD),
	FACT(node_facts, unfit, FACT_TEXT),
	FACT(node_facts, disks, FACT_TEXT),
	FACT(node_facts, disks_boot, FACT_WORD),
	FACT(node_facts, disks_boot_why, FACT_TEXT),
	FACT(node_facts, link_up, FACT_BOOL),
	FACT(node_facts, wants_move, FACT_BOOL),
	FACT(node_facts, ticket_allows, FACT_WORD),
	FACT(node_facts, ticket_leads, FACT_BOOL),
	FACT(node_facts, to_be_promoted, FACT_BOOL),
	FACT(node_facts, cluster, FACT_COSTLY_TEXT),
	FACT(node_facts, tickets, FACT_COSTLY_TEXT),
	FACT(node_facts, states, FACT_COSTLY_TEXT),
	FACT(node_facts, reach, FACT_COSTLY_TEXT),
	FACT(node_facts, instances, FACT_COSTLY_TEXT),
	FACT(node_facts, gone, FACT_COSTLY_TEXT),
	FACT(node_facts, source, FACT_COSTLY_TEXT),
	{ 0 },
};

static bool yes(struct answer *a)
{
	a->code = "yes";
	return true;
}

bool decide_has_spare_nodes(const struct node_facts *f)
{
	const char *rest = f->others;
	char node[DECIDE_WORD_BYTES];
	int n = 0;

	while (decide_next_word(&rest, node))
		n++;
	return n > 1;
}

/* ---- the tickets ---- */

static bool find_newest(const struct node_facts *f, struct newest_ticket *newest, struct answer *a)
{
	struct ticket cluster;

	if (f->cluster == NULL)
		return answer_need(a, "cluster");
	if (!decide_read_ticket(f->cluster, &cluster))
		return answer_because(a, "refuse",
				      NO_EPOCH "the cluster's ticket cannot be read: see cibadmin "
					       "--query; then pcs resource cleanup %s",
				      f->resource);
	if (f->tickets == NULL)
		return answer_need(a, "tickets");
	decide_newest_ticket(f->self, &f->ticket, &cluster, f->tickets, newest);
	return true;
}

/* "the cluster knows alone(alpha) of generation 3, beta none of 2" */
static const char *compare(const struct node_facts *f, const struct newest_ticket *newest,
			   char *buf, size_t bytes)
{
	char theirs[TICKET_STR_MAX], ours[TICKET_STR_MAX];

	snprintf(buf, bytes, "%s knows %s of generation %" PRIu64 ", %s %s of %" PRIu64,
		 newest->node[0] != '\0' ? newest->node : "the cluster",
		 ticket_to_str(&newest->ticket, theirs, sizeof(theirs)), newest->ticket.generation,
		 f->self, ticket_to_str(&f->ticket, ours, sizeof(ours)), f->ticket.generation);
	return buf;
}

static bool is_of_pair(const struct node_facts *f, const char *node)
{
	return strcmp(node, f->self) == 0 || strcmp(node, f->peer) == 0;
}

/* The node that had the guest last has lost its disks, or an administrator has chosen these.
 * remusd has compared them with the peer's only, so the ticket must name no third node. */
static bool disks_overrule(const struct node_facts *f, const struct ticket *newest)
{
	if (strcmp(f->disks_boot, "only-here") != 0)
		return false;
	if (!decide_has_spare_nodes(f))
		return true;
	return newest->state != TICKET_NONE && is_of_pair(f, newest->holder) &&
	       (newest->state == TICKET_ALONE || is_of_pair(f, newest->backup));
}

static bool tickets_allow(const struct node_facts *f, const struct newest_ticket *newest,
			  struct answer *a)
{
	char text[sizeof(a->why)];

	/* The cluster's ticket is only a copy of the witnesses' (S12). */
	if (same(f->ticket_allows, "unknown"))
		return answer_because(
			a, "wait",
			NO_EPOCH "no majority of the witnesses responds: see remusctl status %s",
			f->vm);
	if (same(f->ticket_allows, "no") && !same(f->cold_boot, "always"))
		return answer_because(
			a, "refuse",
			NO_EPOCH
			"the witnesses know that another node had %s last: see remusctl status %s",
			f->vm, f->vm);
	if (strcmp(f->cold_boot, "always") == 0 ||
	    !decide_is_behind(f->self, &f->ticket, &newest->ticket) ||
	    disks_overrule(f, &newest->ticket))
		return true;
	return answer_because(a, "refuse",
			      NO_EPOCH
			      "another node had %s last: %s (cold_boot=always boots it here "
			      "anyway)",
			      f->vm, compare(f, newest, text, sizeof(text)));
}

/* ---- the other nodes ---- */

static bool is_nowhere_else(const struct node_facts *f, struct answer *a)
{
	const char *rest = f->states;
	struct node_line l;

	if (rest == NULL)
		return answer_need(a, "states");
	while (decide_next_line(&rest, &l)) {
		if (strcmp(l.node, f->self) == 0)
			continue;
		if (decide_begins(l.value, "primary"))
			return answer_because(a, "refuse",
					      "%s runs on %s: pcs resource move brings it here",
					      f->vm, l.node);
		if (strcmp(l.value, "backup standby") == 0)
			return answer_because(a, "refuse",
					      "%s holds a checkpoint of %s: promote it "
					      "there",
					      l.node, f->vm);
	}
	return true;
}

static bool is_only_instance(const struct node_facts *f)
{
	const char *rest = f->states;
	struct node_line l;

	while (decide_next_line(&rest, &l))
		if (strcmp(l.node, f->self) != 0)
			return false;
	for (rest = f->instances; decide_next_word(&rest, l.node);)
		if (strcmp(l.node, f->self) != 0)
			return false;
	return true;
}

/* disks_boot is empty for a VM without disks of its own, and from remusd 0.1.0. */
static bool disks_allow(const struct node_facts *f, struct answer *a)
{
	bool if_alone = strcmp(f->disks_boot, "if-alone") == 0;

	if (strcmp(f->disks_boot, "wait") == 0)
		return answer_because(a, "wait", "%s", f->disks_boot_why);
	if (if_alone && f->instances == NULL)
		return answer_need(a, "instances");
	if (strcmp(f->disks_boot, "no") == 0 || (if_alone && !is_only_instance(f)))
		return answer_because(a, "refuse", "%s", f->disks_boot_why);
	return true;
}

/* A node that reports no state may still run the guest. */
static bool silent_nodes_have_none(const struct node_facts *f, struct answer *a)
{
	char node[DECIDE_WORD_BYTES];
	const char *rest = f->others[0] != '\0' ? f->others : f->peer;

	while (decide_next_word(&rest, node)) {
		if (decide_says(f->states, node, ""))
			continue;
		/* Its state travels beside the promotion, and is late on a busy node. */
		if (f->ticket_leads && f->gone == NULL)
			return answer_need(a, "gone");
		if (decide_one_of(node, f->expected) &&
		    (!f->ticket_leads || decide_one_of(node, f->gone)))
			return answer_because(
				a, "wait",
				"%s has not said yet what it holds of %s: try again by "
				"pcs resource cleanup %s",
				node, f->vm, f->resource);
		if (f->gone == NULL)
			return answer_need(a, "gone");
		if (!decide_one_of(node, f->gone))
			return answer_because(a, "refuse",
					      "%s is unreachable, and there is no fencing or no "
					      "quorum: %s may run there; start it, or fence it",
					      node, f->vm);
	}
	return true;
}

/* After a cleanup Pacemaker may promote this node before it has probed the guest's. */
static bool peer_has_let_go(const struct node_facts *f, struct answer *a)
{
	if (f->peer_probe[0] == '\0')
		return true;
	if (strcmp(f->peer_probe, "unknown") == 0)
		return answer_because(a, "wait", "the CIB cannot be read: see cibadmin --query");
	if (f->states == NULL)
		return answer_need(a, "states");
	return !decide_says(f->states, f->peer, "primary") ||
	       answer_because(a, "refuse", "%s still runs %s; pcs resource cleanup %s", f->peer,
			      f->vm, f->resource);
}

/* ---- the questions ---- */

static bool could_boot(const struct node_facts *f, struct newest_ticket *newest, struct answer *a)
{
	if (strcmp(f->cold_boot, "never") == 0)
		return answer_because(a, "refuse",
				      NO_EPOCH
				      "cold_boot=never: boot it by hand, as ocf_remus_vm(7) "
				      "says, or set cold_boot=when-no-state");
	return is_nowhere_else(f, a) && find_newest(f, newest, a) && tickets_allow(f, newest, a) &&
	       disks_allow(f, a);
}

bool decide_could_boot(const struct node_facts *f, struct answer *a)
{
	struct newest_ticket newest = { 0 };

	if (!could_boot(f, &newest, a))
		return false;
	/* Pacemaker would promote it without quorum or fencing, and the promotion fail. */
	return (!f->ticket_leads || silent_nodes_have_none(f, a) || same(a->code, "wait")) &&
	       yes(a);
}

bool decide_boot(const struct node_facts *f, struct answer *a)
{
	struct newest_ticket newest = { 0 };

	if (!could_boot(f, &newest, a) || !silent_nodes_have_none(f, a))
		return false;
	snprintf(a->value, sizeof(a->value), "%" PRIu64, newest.ticket.generation);
	return yes(a);
}

/* The nodes' own tickets do not matter here: the cluster loses a ticket only when all nodes lose
 * power, and no epoch survives that. */
bool decide_activate(const struct node_facts *f, struct answer *a)
{
	struct newest_ticket cluster = { 0 };
	char text[sizeof(a->why)];

	if (!peer_has_let_go(f, a))
		return false;
	if (f->cluster == NULL)
		return answer_need(a, "cluster");
	/* A silent cluster is no reason to discard an epoch that this node's ticket allows. */
	if (!decide_read_ticket(f->cluster, &cluster.ticket) ||
	    !decide_is_behind(f->self, &f->ticket, &cluster.ticket))
		return yes(a);
	return answer_because(a, "refuse",
			      "the checkpoint here is stale: %s; start the node that ran the VM "
			      "last",
			      compare(f, &cluster, text, sizeof(text)));
}

bool decide_offer(const struct node_facts *f, struct answer *a)
{
	struct newest_ticket newest = { 0 };

	if (!is_nowhere_else(f, a) || !find_newest(f, &newest, a))
		return false;
	if (newest.ticket.generation > 0) {
		if (f->ticket.generation > 0 &&
		    !decide_is_behind(f->self, &f->ticket, &newest.ticket))
			return yes(a);
		return answer_because(a, "refuse", "another node had %s last", f->vm);
	}
	if (f->source == NULL)
		return answer_need(a, "source");
	if (strcmp(f->source, f->self) == 0)
		return yes(a);
	return answer_because(a, "refuse", "%s has never run, and %s is not its source", f->vm,
			      f->self);
}

static void boot(const void *facts, struct answer *a)
{
	decide_boot(facts, a);
}

static void activate(const void *facts, struct answer *a)
{
	decide_activate(facts, a);
}

const struct question question_boot = { "boot", node_facts_table, sizeof(struct node_facts), boot };
const struct question question_activate = { "activate", node_facts_table, sizeof(struct node_facts),
					    activate };
