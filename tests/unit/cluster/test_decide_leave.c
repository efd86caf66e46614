/* SPDX-License-Identifier: GPL-2.0-or-later */
/* May the guest, or its replica, end on node a?  Its peer is b. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "phases.h"
#include "question.h"
#include "util.h"

#define PROTECTED "guest=true,protected=true,link_up=true,active=a b,promoted=a,demotes=a,"
#define SYNCING "guest=true,alone=true,link_up=true,active=a b,promoted=a,demotes=a,"
#define CUT_OFF "guest=true,active=a b,promoted=a,demotes=a,"
#define REPLICA "replica=true,stop=true,active=a b,promoted=b,"
#define USUAL "order=,leaving=,quorum=true,"
#define DISABLED "order=stop,leaving=,quorum=true,"
#define NO_QUORUM "order=,leaving=,quorum=false,"

struct row {
	const char *title, *facts, *answer;
};

static const struct row leaves[] = {
	{ "a move", PROTECTED "promotes=b", "hand-over" },
	{ "a drain", PROTECTED "stops=a,starts=c,promotes=b", "hand-over" },
	{ "both instances move", PROTECTED "stops=a b,starts=c d", "need order" },
	{ "both instances move", PROTECTED USUAL "stops=a b,starts=c d", "refuse" },
	{ "no room anywhere", PROTECTED USUAL "stops=a b", "refuse" },
	{ "the peer may not be promoted", PROTECTED USUAL "stops=a", "refuse" },
	{ "target-role=Unpromoted", PROTECTED "order=pause,leaving=", "hand-over" },
	{ "a drain in a sync", SYNCING USUAL "stops=a", "refuse" },
	{ "a drain to an unfit replica",
	  CUT_OFF USUAL "link_up=true,unfit=true,unscored=true,stops=a,peer_replica=true",
	  "refuse" },
	{ "a shutdown beside an unfit replica",
	  CUT_OFF "order=,leaving=a,quorum=true,link_up=true,unfit=true,stops=a", "refuse" },
	{ "a drain with a failed check of this node's own",
	  CUT_OFF USUAL "link_up=true,unscored=true,stops=a,peer_replica=true", "hand-over" },
	{ "a move over a cut link", CUT_OFF USUAL "promotes=b,peer_replica=true", "end" },
	{ "a move to a restarted peer", CUT_OFF USUAL "promotes=b,peer_replica=false", "refuse" },
	{ "the peer dies in the handover", CUT_OFF USUAL "promotes=b,peer_replica=true,tried=true",
	  "refuse" },
	{ "the guest cannot pause", PROTECTED USUAL "promotes=b,tried=true", "end" },
	{ "partitions merge", SYNCING USUAL "witnesses=true,promotes=b", "stay" },
	{ "disable", PROTECTED DISABLED "stops=a b", "shut-down" },
	{ "cluster stop --all", PROTECTED "order=,leaving=a b,quorum=true,stops=a b", "shut-down" },
	{ "two of three shut down", PROTECTED "order=,leaving=a b,quorum=true,stops=a b,starts=c",
	  "refuse" },
	{ "a shutdown in a sync", SYNCING "order=,leaving=a,quorum=true,stops=a", "refuse" },
	{ "a shutdown beside a drained peer", PROTECTED "order=,leaving=a,quorum=true,stops=a b",
	  "hand-over" },
	{ "quorum is lost", PROTECTED NO_QUORUM "stops=a b", "stay" },
	{ "quorum is lost", PROTECTED NO_QUORUM "stops=a b,stop=true", "preserve" },
	{ "a shutdown without quorum", PROTECTED "order=,leaving=a,quorum=false,stops=a b",
	  "stay" },
	{ "its storage is disabled",
	  PROTECTED "order=dependency,leaving=,quorum=true,stops=a b,stop=true", "preserve" },
	{ "a drain beside a disable", SYNCING "order=dependency,leaving=,quorum=true,stops=a",
	  "refuse" },
	{ "a restart", SYNCING USUAL "stops=a,starts=a,promotes=a", "stay" },
	{ "a restart", SYNCING USUAL "stops=a,starts=a,promotes=a,stop=true", "preserve" },

	{ "a start without a promotion", SYNCING USUAL "stops=a,starts=a", "stay" },
	{ "a promotion without a start", SYNCING USUAL "promotes=a", "stay" },
	{ "its storage is disabled", PROTECTED "order=dependency,leaving=,quorum=true,stops=a b",
	  "stay" },
	{ "a move in a sync, without witnesses", SYNCING USUAL "promotes=b", "refuse" },
	{ "a costly fact", SYNCING "order=", "need leaving" },
	{ "a costly fact", SYNCING "order=,leaving=", "need quorum" },
	{ "a costly fact", CUT_OFF USUAL "promotes=b", "need peer_replica" },

	{ "a costly fact", REPLICA "stops=a b", "need order" },
	{ "a costly fact", REPLICA "stops=a b,order=", "need leaving" },
	{ "a costly fact", REPLICA "stops=a b,order=,leaving=", "need quorum" },
	{ "a costly fact", REPLICA USUAL "stops=a b", "need peer_gone" },
	{ "a costly fact", REPLICA USUAL "stops=a b,demotes=b,peer_gone=false", "need peer_guest" },
	{ "the replica's storage is disabled",
	  REPLICA "order=dependency,leaving=,quorum=true,stops=a b,peer_gone=true", "preserve" },
	{ "the replica restarts", REPLICA USUAL "stops=a b,starts=a,peer_gone=true", "preserve" },
	{ "an empty backup", "stop=true", "end" },
	{ "the backup is drained", REPLICA "link_up=true,stops=a", "end" },
	{ "the backup is out of reach", REPLICA USUAL "stops=a,starts=a,peer_guest=true", "end" },
	{ "a costly fact", REPLICA USUAL "stops=a,starts=a", "need peer_guest" },
	{ "its primary has gone meanwhile", REPLICA USUAL "stops=a,starts=a,peer_guest=false",
	  "preserve" },
	{ "the backup is out of reach of a node that shuts down",
	  REPLICA "order=,leaving=b,quorum=true,stops=a,peer_gone=false", "preserve" },
	{ "disable, the guest runs", REPLICA DISABLED "link_up=true,stops=a b", "await-peer" },
	{ "disable, the guest is off", REPLICA DISABLED "stops=a b", "end" },
	{ "the replica loses quorum", REPLICA NO_QUORUM "stops=a", "preserve" },
	{ "the primary is fenced", REPLICA USUAL "stops=a b,starts=c d,peer_gone=true",
	  "take-over" },
	{ "the primary is out of sight", REPLICA USUAL "stops=a b,peer_gone=false", "preserve" },
	{ "the same with witnesses", REPLICA USUAL "stops=a b,peer_gone=false,ticket_leads=true",
	  "refuse" },
	{ "a handover in an earlier transition",
	  REPLICA USUAL "stops=a b,handed_over=true,ticket_leads=true", "take-over" },
	{ "a shutdown during the handover",
	  REPLICA "order=,leaving=a b,quorum=true,stops=a b,handed_over=true", "take-over" },
	{ "the primary has handed over",
	  REPLICA USUAL "stops=a b,demotes=b,peer_gone=false,peer_guest=false", "take-over" },
	{ "the primary has stayed",
	  REPLICA USUAL "stops=a b,demotes=b,peer_gone=false,peer_guest=true", "preserve" },
};

#define HUNG "silent=true,active=a b,stops=a,order=,leaving=,"
#define KEPT "preserved=true,guest=true,active=b,order=,"

static const struct row discards[] = {
	{ "an empty backup", "", "yes void" },
	{ "a protected guest", PROTECTED "stops=a", "yes elsewhere" },
	{ "its backup stops too", PROTECTED USUAL "stops=a b", "no" },
	{ "its backup is unfit", CUT_OFF USUAL "unfit=true,peer_replica=true", "no" },
	{ "disable", SYNCING DISABLED "stops=a b", "yes ordered" },
	{ "cluster stop --all", SYNCING "order=,leaving=a b,quorum=true,stops=a b", "yes ordered" },
	{ "a shutdown without quorum", PROTECTED "order=,leaving=a,quorum=false,stops=a b", "no" },
	{ "a hung only guest", HUNG "guest=true,alone=true,behind=false", "no" },
	{ "a hung guest with a replica", HUNG "guest=true,peer_replica=true", "yes elsewhere" },
	{ "a hung guest whose backup has restarted",
	  HUNG "guest=true,peer_replica=false,behind=false,peer_guest=false", "no" },
	{ "a hung guest after a takeover",
	  HUNG "guest=true,peer_replica=false,behind=false,peer_guest=true", "yes void" },
	{ "a hung guest with an old ticket", HUNG "guest=true,alone=true,behind=true", "yes void" },
	{ "a hung backup", HUNG "replica=true,promoted=b,peer_guest=true", "yes elsewhere" },
	{ "a hung backup whose primary has gone meanwhile",
	  HUNG "replica=true,promoted=b,peer_guest=false,behind=false", "no" },
	{ "a backup of a node that shuts down", REPLICA "order=,leaving=b,quorum=true,stops=a",
	  "no" },
	{ "a costly fact", REPLICA "stops=a", "need leaving" },
	{ "a hung backup of a demoted guest", HUNG "replica=true,promoted=b,demotes=b,behind=false",
	  "no" },
	{ "a hung backup without a primary", HUNG "replica=true,behind=false", "no" },
	{ "a preserved guest", KEPT "peer_replica=true,behind=false,peer_guest=false", "no" },
	{ "a costly fact", CUT_OFF, "need peer_replica" },
	{ "a costly fact", SYNCING, "need order" },
	{ "a costly fact", SYNCING "order=", "need leaving" },
	{ "a costly fact", SYNCING "order=,leaving=a,stops=a b", "need quorum" },
	{ "a costly fact", HUNG "guest=true,alone=true", "need behind" },
	{ "a costly fact", KEPT "behind=false", "need peer_guest" },
	{ "a preserved guest with an old ticket", KEPT "behind=true", "yes void" },
	{ "its backup is promoted", KEPT "peer_replica=true,promotes=b", "yes elsewhere" },
};

static void check_rows(const char *q, const struct row *rows, size_t n_rows)
{
	for (size_t i = 0; i < n_rows; i++) {
		char text[512], *words[32], *rest, err[200] = "", got[512];
		struct answer a = { 0 };
		int n = 0;

		snprintf(text, sizeof(text), "self=a,peer=b,%s", rows[i].facts);
		for (char *w = strtok_r(text, ",", &rest); w != NULL;
		     w = strtok_r(NULL, ",", &rest))
			words[n++] = w;
		if (question_ask(q, words, n, &a, err, sizeof(err)) < 0)
			fail_msg("%s: %s", rows[i].title, err);
		snprintf(got, sizeof(got), "%s%s%s", a.code, *a.value != '\0' ? " " : "", a.value);
		if (strcmp(got, rows[i].answer) != 0)
			fail_msg("%s: %s, not %s", rows[i].title, got, rows[i].answer);
	}
}

static void situations_have_their_answers(void **state)
{
	(void)state;
	check_rows("leave", leaves, ARRAY_LEN(leaves));
	check_rows("discard", discards, ARRAY_LEN(discards));
}

static unsigned int draw(uint64_t *seed, unsigned int n)
{
	*seed = *seed * 6364136223846793005u + 1442695040888963407u;
	return (unsigned int)(*seed >> 33) % n;
}

enum { A = 1, B = 2 };

static struct text_pool pool;
static struct facts f;
static struct copy copy;

static struct turn any_situation(uint64_t *s)
{
	static const struct node_names names = { 3, { "a", "b", "c" } };
	struct memo m = { 0 };
	bool *flags[] = { &copy.is_guest,
			  &copy.is_protected,
			  &copy.is_alone,
			  &copy.peer_is_unfit,
			  &copy.link_up,
			  &copy.handover_failed,
			  &copy.peer_lacks_score,
			  &f.config[CONFIG_RUNNING].uses_witnesses,
			  &f.is[CLUSTER_HAS_QUORUM] };
	node_set *sets[] = { &m.plan.active,
			     &m.plan.promoted,
			     &m.plan.starts,
			     &m.plan.stops,
			     &m.plan.promotes,
			     &m.plan.demotes,
			     &f.nodes[NODES_LEAVING],
			     &f.nodes[NODES_WITH_REPLICA],
			     &f.nodes[NODES_WITH_GUEST],
			     &f.nodes[NODES_STOPPED] };

	for (size_t i = 0; i < ARRAY_LEN(flags); i++)
		*flags[i] = draw(s, 2);
	for (size_t i = 0; i < ARRAY_LEN(sets); i++)
		*sets[i] = draw(s, 8);
	copy.peer = B;
	copy.is_replica = !copy.is_guest;
	f.call.action = copy.is_replica || draw(s, 2) ? ACTION_STOP : ACTION_DEMOTE;
	f.call.by_pacemaker = true;
	f.call.self = A;
	f.order = draw(s, 4);
	f.names = &names;
	f.pool = &pool;
	return ra_turn(&f, &(struct record){ 0 }, &m);
}

static void no_plan_ends_the_last_copy(void **state)
{
	uint64_t seed = 1;
	const char *why;

	(void)state;
	for (int i = 0; i < 100000; i++) {
		struct turn t = any_situation(&seed);
		bool ordered = f.order == ORDER_STOP || (f.nodes[NODES_LEAVING] & A);
		bool peer_stops = t.m.plan.stops & B;
		enum leave leave = ra_leave(&t, copy, &why);

		if (leave == LEAVE_SHUT_DOWN)
			assert_true(ordered);
		if (leave == LEAVE_END && copy.is_guest)
			assert_true(!peer_stops &&
				    (copy.is_protected || (f.nodes[NODES_WITH_REPLICA] & B)));
		if (leave == LEAVE_END && copy.is_replica)
			assert_true(ordered || !peer_stops);
		if (leave == LEAVE_TAKE_OVER)
			assert_true(f.is[CLUSTER_HAS_QUORUM] && !copy.link_up &&
				    ((f.nodes[NODES_STOPPED] | ~f.nodes[NODES_WITH_GUEST]) & B));
	}
	pool_free(&pool);
}

/* Or the agent would refuse a stop that it has just chosen. */
static void each_chosen_end_has_a_permit(void **state)
{
	uint64_t seed = 2;
	const char *why;

	(void)state;
	for (int i = 0; i < 100000; i++) {
		struct turn t = any_situation(&seed);
		enum leave leave = ra_leave(&t, copy, &why);
		struct step step = ra_permit(&t, copy);

		if (leave == LEAVE_END || leave == LEAVE_SHUT_DOWN || leave == LEAVE_AWAIT_PEER)
			assert_true(discard_allowed(&step.permit, step.copy));
		if (copy.is_guest && (copy.is_alone || copy.peer_is_unfit))
			assert_string_not_equal(discard_reason(&step.permit), "elsewhere");
	}
	pool_free(&pool);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(situations_have_their_answers),
		cmocka_unit_test(no_plan_ends_the_last_copy),
		cmocka_unit_test(each_chosen_end_has_a_permit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
