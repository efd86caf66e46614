/* SPDX-License-Identifier: GPL-2.0-or-later */
/* score.c - sets the promotion score that decide_score.c gives, and sees that the cluster keeps it. */
#include "agent/agent_priv.h"
#include "decide_score.h"

/* How often it is seen to that the cluster has not lost the score. */
#define ASSURE_EVERY_S 60

/* Not -v: of "-v -INFINITY" crm_attribute makes the node FINITY.  It has -p since Pacemaker 2.1.0. */
#define SCORE_COMMAND(a, score) \
	WORDS("crm_attribute", "-p", (score) != NULL ? ra_text(a, "--update=%s", score) : "-D")

bool ra_change_score(struct agent *a, const char *score)
{
	const char *why = a->why;
	bool done = ra_do(a, SCORE_COMMAND(a, score));

	if (!done)
		ra_log(a, LOG_WARNING, "cannot set the promotion score %s: %s",
		       score != NULL ? score : "to none", a->why);
	a->why = why;
	return done;
}

void ra_begin_score(struct agent *a, const char *score)
{
	if (a->ops->spawn(a->ctx, SCORE_COMMAND(a, score), SPAWN_BESIDE) < 0)
		ra_change_score(a, score);
}

void ra_set_score(struct agent *a, const char *score)
{
	ra_notes_read(a);
	if (same(score, a->told.score) || !ra_change_score(a, score))
		return;
	a->told.score = pool_copy(a->pool, score);
	ra_notes_write(a);
}

void ra_rate(struct agent *a)
{
	struct node_facts f = ra_node_facts(a);
	struct answer answer;

	if (same(a->seen, SEEN_STANDBY) && ra_awaits_fencing(a)) {
		ra_set_score(a, SCORE_NEVER);
		return;
	}
	if (same(a->seen, SEEN_EMPTY))
		f.others = ra_other_nodes(a);
	f.to_be_promoted = same(a->action, "notify") && decide_one_of(a->self, a->plan.promotes);
	answer = ra_decide_here(a, &question_score, &f);
	ra_set_score(a, answer.value);
}

/* ---- a score that the cluster has lost ---- */

/* Two halves of a cluster that meet again go on with the newer one of their two configurations, which
 * may be that of a node that thawed.  There ours is lost, its score too, for a second or more, and
 * nobody is promoted.  So all that was told is written anew. */
void ra_remind(struct agent *a)
{
	if (!ra_do(a, WORDS("attrd_updater", "-R")))
		ra_log(a, LOG_WARNING, "cannot refresh the node attributes: %s", a->why);
}

/* A score was told that makes this node a choice. */
static bool has_told_score(struct agent *a)
{
	ra_notes_read(a);
	return strspn(a->told.score, DIGITS) > 0;
}

/* The one that Pacemaker decides by; "": there is none; NULL: it cannot be told. */
static const char *known_score(struct agent *a)
{
	const char *score = ra_cib_texts(a,
					 "/cib/status/node_state[@uname=$node]/transient_attributes"
					 "//nvpair[@name=concat('master-', $resource)]/@value",
					 a->self, NULL);

	return ra_cib(a) != NULL ? score : NULL;
}

static bool is_score_known(struct agent *a)
{
	const char *known = has_told_score(a) ? known_score(a) : NULL;

	return known == NULL || same(known, a->told.score);
}

/* A refresh is written by this node, beside the elected writer, and can undo a change that another
 * node makes at that moment (attrd_client_refresh() in daemons/attrd, seen in 2.1.5). */
void ra_remind_if_lost(struct agent *a)
{
	if (!is_score_known(a))
		ra_remind(a);
	ra_cib_outdated(a); /* the rest of this action must not go by so early a look */
}

/* Pacemaker's attribute manager may have it still, or not. */
static void tell_score_anew(struct agent *a)
{
	ra_change_score(a, a->told.score);
	ra_remind(a);
}

/* A node that is to be demoted for want of a score tells it anew.  Pacemaker hears of it before the
 * answer to this notification, drops its transition, and thinks again. */
void ra_await_score(struct agent *a)
{
	int64_t end = ra_now(a) + HEARD_S;

	if (is_score_known(a))
		return;
	ra_log(a, LOG_WARNING,
	       "the cluster has lost the score of %s, and would demote it: setting it again",
	       a->self);
	for (tell_score_anew(a); !is_score_known(a); tell_score_anew(a))
		if (!ra_wait(a, end, POLL_MS))
			return;
	ra_sleep(a, 500);
}

/* The same the other way round, where Pacemaker waits for neither quorum nor fencing. */
void ra_reconsider_promotion(struct agent *a)
{
	int64_t end = ra_now(a) + HEARD_S;
	const char *known;

	if (!ra_judged(a) || !ra_answers(a) || !a->s.ticket_leads || a->s.role != ROLE_IS_BACKUP)
		return;
	ra_publish(a);
	if (!same(a->told.score, SCORE_NEVER))
		return;
	ra_log(a, LOG_INFO, "%s does not have the ticket, and declines its promotion", a->self);
	while ((known = known_score(a)) != NULL && !same(known, SCORE_NEVER))
		if (!ra_wait(a, end, POLL_MS))
			return;
	ra_sleep(a, 500);
}

void ra_assure_score(struct agent *a)
{
	const char *known;

	if (!has_told_score(a) || ra_now(a) - a->told.assured < ASSURE_EVERY_S)
		return;
	a->told.assured = ra_now(a);
	ra_notes_write(a);
	ra_forgive_again(a);
	known = known_score(a);
	if (known == NULL || known[0] != '\0')
		return;
	ra_log(a, LOG_WARNING, "the cluster has lost the score of %s: setting it again", a->self);
	tell_score_anew(a);
}

/* ---- nodes without an instance ---- */

/* Where nobody runs the VM, and this node knows of nobody who had it later, Pacemaker is to bring an
 * instance here, and takes one away from a node that may do nothing with it.  Of a node without an
 * instance the promotion score counts once it was probed (promotion_score_applies() in
 * lib/pacemaker/pcmk_sched_promotable.c of 2.1.5 to 3.0). */
bool ra_offer(struct agent *a)
{
	struct node_facts f = ra_node_facts(a);
	struct answer answer;

	if (!definition_has_many(a->pool, ra_definition(a)) || !ra_stored_ticket(a, &f.ticket))
		return false;
	answer = ra_decide_here(a, &question_offer, &f);
	if (!same(answer.code, "yes"))
		return false;
	/* The remusd that has just stopped knew better.  Each offer would keep the holder from its turn. */
	if (same(a->s.ticket_allows, "no") && ra_is_member(a, a->s.ticket_holder))
		return false;
	ra_log(a, LOG_INFO, "%s ran the VM last, and requests an instance", a->self);
	return ra_change_score(a, answer.value);
}

void ra_score_spare_nodes(struct agent *a, const char *option)
{
	const char *there;

	if (!ra_is_of_many(a))
		return;
	/* The peer counts even if the query has failed. */
	there = ra_text(a, "%s %s", ra_nodes_with_state(a), a->s.link_up ? a->s.peer : "");
	EACH_ITEM(node, a->pool, ra_other_nodes(a), BLANKS)
		if (!decide_one_of(node, there) &&
		    !ra_do(a, WORDS("attrd_updater", "-n", ra_text(a, "master-%s", a->resource),
				    "-N", node, option)))
			ra_log(a, LOG_DEBUG, "cannot change the score of %s: %s", node, a->why);
}
