/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * spare.c - a VM that can be protected becomes so (S13).
 *
 * To Pacemaker, a backup whose link, disk or memory fails is an instance that runs.  So the primary
 * bans that node for a while, if another one could take its place.  A node whose start has failed is
 * tried again.
 */
#include <inttypes.h>

#include "agent/agent_priv.h"
#include "decide_score.h"
#include "decide_ticket.h"

#define REFUSED_S 60 /* until a failed start is tried again */
/* A new instance has heard from its primary by then, if there is one. */
#define UNINVITED_S 20

#define LOCATION "/cib/configuration/constraints/rsc_location"
#define BANS LOCATION "[starts-with(@id, concat($resource, '-remus-avoid-'))]"

static void ban(struct agent *a, const char *node)
{
	ra_log(a, LOG_WARNING, "%s cannot be the backup (%s): another node takes its place", node,
	       ra_reason(a));
	if (!ra_stamp(a, F_AVOIDED, "") ||
	    !ra_do(a,
		   WORDS("cibadmin", "--create", "--scope", "constraints", "--xml-text",
			 ra_text(a,
				 "<rsc_location id='%s-remus-avoid-%s' rsc='%s' node='%s' score='-INFINITY'/>",
				 a->resource, node, ra_clone_id(a), node))))
		ra_log(a, LOG_WARNING, "cannot ban %s: %s", node, a->why);
	ra_remove(a, F_USELESS);
}

void ra_drop_bans(struct agent *a)
{
	bool done = ra_cib(a) != NULL;

	EACH_ITEM(id, a->pool, ra_cib_texts(a, BANS "/@id", NULL, NULL), " ")
		if (!ra_do(a, WORDS("cibadmin", "--delete", "--xpath",
				    ra_text(a, "//rsc_location[@id='%s']", id)))) {
			ra_log(a, LOG_WARNING, "cannot remove the constraint %s: %s", id, a->why);
			done = false;
		}
	if (done)
		ra_remove(a, F_AVOIDED);
}

static bool is_free(struct agent *a, const char *node)
{
	return ra_has_stopped(a, node) && ra_is_listed(a, "start", node) == MAYBE_NO &&
	       ra_cib_has(a,
			  LOCATION "[@rsc=$resource or @rsc=" CLONE
				   "/@id][@node=$node][starts-with(@score, '-')]"
				   "[not(@role='Promoted' or @role='Master')]",
			  node, NULL) == MAYBE_NO &&
	       ra_is_shown(
		       a,
		       "//node[@name=$node][@standby='true' or @maintenance='true' or @shutdown='true']",
		       node, NULL) == MAYBE_NO;
}

bool ra_has_spare(struct agent *a)
{
	EACH_ITEM(node, a->pool, ra_other_nodes(a), BLANKS)
		if (is_free(a, node))
			return !ra_is_unmanaged(a);
	return false;
}

/* The instance is stopped there, so the cleanup erases nothing of one that runs. */
static void retry_refusals(struct agent *a)
{
	const char *before = ra_text(a, "%" PRId64, a->ops->date_s(a->ctx) - REFUSED_S);

	EACH_ITEM(
		node, a->pool,
		ra_cib_texts(a,
			     "/cib/status/node_state[." HISTORY
			     "[@operation='start'][@rc-code!='0'][@last-rc-change < $word]]/@uname",
			     NULL, before),
		" ")
		if (ra_has_stopped(a, node)) {
			ra_log(a, LOG_INFO, "%s has refused an instance, and is tried again", node);
			(void)ra_cleanup(a, node, "start", "0"); /* it logs a failure */
		}
}

/* The node whose ticket keeps this instance from a boot, or "". */
static const char *newer_holder(struct agent *a)
{
	struct ticket t;

	if (ra_judged(a))
		return same(a->s.ticket_allows, "no") ? a->s.ticket_holder : "";
	if (!same(a->seen, SEEN_EMPTY) || !same(a->told.score, SCORE_NEVER) || !ra_is_of_many(a) ||
	    a->ops->age_s(a->ctx, ra_path(a, F_EFFECTIVE)) < UNINVITED_S ||
	    !ra_cluster_ticket(a, &t) || !decide_is_behind(a->self, &a->s.ticket, &t))
		return "";
	return pool_copy(a->pool, t.holder);
}

/* A node offers itself only when it is probed or stopped (ra_offer()).  A superseded primary may have
 * kept it from that, or a peer that was stopped in the same moment. */
static void invite_holder(struct agent *a)
{
	const char *holder = runs_guest(a) ? "" : newer_holder(a);

	if (holder[0] == '\0' || ra_has_primary(a) || !ra_has_stopped(a, holder) ||
	    ra_cib_has(
		    a,
		    "/cib/status/node_state[@uname=$node]//nvpair[@name=concat('master-', $resource)][@value > 0]",
		    holder, NULL) != MAYBE_NO)
		return;
	ra_log(a, LOG_INFO, "%s ran the VM last, and is to get an instance", holder);
	if (!ra_do(a, WORDS("attrd_updater", "-n", ra_text(a, "master-%s", a->resource), "-N",
			    holder, "-U", ra_text(a, "%d", SCORE_OFFER))))
		ra_log(a, LOG_WARNING, "cannot change the score of %s: %s", holder, a->why);
}

/* -1: there is no such stamp. */
static int64_t age_s(struct agent *a, enum agent_file file, const char *about)
{
	const char *rest;
	int64_t since;

	return ra_stamp_of(a, file, &since, &rest) && same(rest, about) ? ra_now(a) - since : -1;
}

void ra_attend_spares(struct agent *a)
{
	const struct spare_facts f = {
		.guest = runs_guest(a),
		.link_up = a->s.link_up,
		.alone = ra_is_alone(a),
		.peer_unfit = ra_peer_is_unfit(a),
		.awaits_administrator = a->s.protection_off || a->s.disks_conflict[0] != '\0',
		.useless_s = age_s(a, F_USELESS, a->s.peer),
		.banned_s = age_s(a, F_AVOIDED, ""),
	};
	unsigned int steps = decide_spare(&f);

	invite_holder(a);
	if (steps & SPARE_FORGET)
		ra_remove(a, F_USELESS);
	if (steps & SPARE_NOTE)
		ra_stamp(a, F_USELESS, a->s.peer);
	if (steps & SPARE_RETRY)
		retry_refusals(a);
	if ((steps & SPARE_REPLACE) && ra_says(a, a->s.peer, "state", "backup") && ra_has_spare(a))
		ban(a, a->s.peer);
	else if ((steps & SPARE_UNBAN) && (f.guest || f.banned_s >= 0 || !ra_has_primary(a)))
		ra_drop_bans(a);
}
