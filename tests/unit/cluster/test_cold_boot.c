/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent's verdicts on a cold boot after a node has lost its state.  This is node A, beside B. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "phases.h"
#include "util.h"

enum { A = 1, B = 2, C = 4 };

#define ALONE(generation, node) (struct claim){ generation, TICKET_ALONE, node, 0 }
#define PAIR(generation)                           \
	(struct claim)                             \
	{                                          \
		generation, TICKET_PROTECTED, B, A \
	}
#define ENDED(generation) (struct claim){ generation, TICKET_NONE, 0, 0 }
#define CONFIG f.config[CONFIG_RUNNING]
#define OF_B f.node_ticket[1]
#define OF_C f.node_ticket[2]

static struct text_pool pool;
static struct facts f;
static struct claim cluster;
static struct step added[8];

/* B has gone on alone, and is back without a ticket. */
static void begin()
{
	static const struct node_names names = { 3, { "a", "b", "c" } };

	f = (struct facts){
		.call = { .vm = "vm", .resource = "vm", .self = A, .by_pacemaker = true },
		.names = &names,
		.pool = &pool,
		.status = { .peer = B,
			    .state = BACKUP_EMPTY,
			    .has_disks = true,
			    .ticket = PAIR(2) },
		.config[CONFIG_RUNNING].nodes = A | B,
		.nodes = { [NODES_REPORTING] = A | B,
			   [NODES_MEMBER] = A | B,
			   [NODES_JOINED] = A | B,
			   [NODES_CONFIGURED] = A | B },
		.is[CLUSTER_CIB_READ] = true,
		.cluster_ticket = &cluster
	};
	cluster = ALONE(3, B);
	pool = (struct text_pool){};
	memset(f.known, true, sizeof(f.known));
}

static struct turn *turn()
{
	static struct turn t;

	t = ra_turn(&f, &(struct record){}, &(struct memo){});
	t.added = added;
	t.room = ARRAY_LEN(added);
	return &t;
}

static void three_nodes()
{
	CONFIG.has_spare_nodes = true;
	CONFIG.nodes = f.nodes[NODES_MEMBER] = A | B | C;
}

/* A word "" expects no text. */
static bool says(const char *text, const char *word)
{
	return word[0] == '\0' ? text == nullptr : text != nullptr && strstr(text, word) != nullptr;
}

/* Each line begins anew with start(), and then makes its changes. */
#define AFTER(start, holds, ...) (start(), __VA_ARGS__, assert_true(holds))
#define DEFERS(word, ...) AFTER(begin, says(ra_why_disks_defer(turn()), word), __VA_ARGS__)

static void older_disks_wait_for_an_order_if_the_holder_was_reinstalled(void **)
{
	DEFERS("was reinstalled", f.status.disks_boot = BOOTS);
	DEFERS("was reinstalled", f.status.disks_boot = BOOTS_ONLY_HERE,
	       f.status.disks_are_new = true);
	DEFERS("", f.status.disks_boot = BOOTS_ONLY_HERE);
	DEFERS("", f.status.disks_boot = BOOTS_NOT, f.status.disks_are_new = true);
	DEFERS("", f.status.state = BACKUP_STANDBY);
	DEFERS("", f.status.link_up = true);
	DEFERS("", f.status.has_disks = false);
	DEFERS("", CONFIG.uses_witnesses = true);
	DEFERS("", f.call.parameters.cold_boot = COLD_BOOT_ALWAYS);
	DEFERS("", f.nodes[NODES_REPORTING] = A);
	DEFERS("", f.nodes[NODES_WITH_GUEST] = B);
	DEFERS("", OF_B = ALONE(3, B));
	DEFERS("", cluster = PAIR(2));
	DEFERS("", cluster = ALONE(3, A), f.status.ticket = ENDED(0));
	DEFERS("", three_nodes(), cluster = ALONE(3, C));
	DEFERS("", f.status.disks_conflict = "remusd says it");
}

static void a_later_backup_is_tried_first(void **)
{
	DEFERS("c may have newer", three_nodes(), OF_C = PAIR(2));
	DEFERS("c may have newer", three_nodes(), f.nodes[NODES_MEMBER] = A | B);
	DEFERS("c may have newer", three_nodes(), OF_C = PAIR(2), OF_B = ALONE(3, B),
	       f.status.disks_conflict = "changed");
	DEFERS("", three_nodes(), OF_C = PAIR(2), f.status.disks_conflict = "changed",
	       f.status.peer = 0);
	DEFERS("was reinstalled", three_nodes());
	DEFERS("was reinstalled", three_nodes(), OF_C = PAIR(1));
	DEFERS("was reinstalled", CONFIG.nodes |= C, OF_C = PAIR(2));
	DEFERS("", three_nodes(), f.nodes[NODES_MEMBER] = A | B, CONFIG.uses_witnesses = true,
	       f.status.disks_conflict = "changed");
}

/* B ran the guest last, and has forgotten the pair that A still records. */
static void forgetful_holder()
{
	begin();
	f.status.ticket = PAIR(4);
	cluster = ALONE(5, B);
	OF_B = ALONE(2, B);
	f.age_s[FILE_EFFECTIVE] = UNINVITED_S;
}

#define TELLS(word, ...) \
	AFTER(forgetful_holder, says(ra_why_disks_defer(turn()), word), __VA_ARGS__)
#define PAIR_OF(generation, holder, backup)                  \
	(struct claim)                                       \
	{                                                    \
		generation, TICKET_PROTECTED, holder, backup \
	}

static void a_holder_that_was_rolled_back_is_named(void **)
{
	TELLS("'remusctl source vm' on a", f.status.disks_boot = BOOTS);
	TELLS("", f.age_s[FILE_EFFECTIVE]--);
	TELLS("", f.status.has_disks = false);
	TELLS("", f.nodes[NODES_WITH_GUEST] = B);
	TELLS("", OF_B = ALONE(5, B));
	TELLS("", cluster = PAIR(4));
	TELLS("", f.status.disks_boot = BOOTS_NOT);
	TELLS("", CONFIG.uses_witnesses = true);
	TELLS("c has newer disks", three_nodes(), OF_C = PAIR_OF(5, B, C));
	TELLS("", three_nodes(), cluster = ALONE(5, C), OF_C = ALONE(2, C),
	      f.status.ticket = PAIR_OF(4, C, A));
}

/* A may boot beside B, and C, which has no instance, was its backup. */
static void absent_partner()
{
	begin();
	three_nodes();
	cluster = f.status.ticket = OF_C = PAIR_OF(4, A, C);
	f.nodes[NODES_STOPPED] = C;
}

/* The nodes that get the score of an offer. */
static node_set invited(int told_score)
{
	struct turn *t = turn();
	node_set nodes = 0;
	void (*first)(struct turn *);

	t->r.told.score = told_score;
	ra_rate(t);
	first = added[0].phase;
	t->n_added = 0;
	if (first != ra_set_score)
		first(t);
	for (unsigned int i = 0; i < t->n_added; i++)
		if (added[i].kind == STEP_SCORE && added[i].score == SCORE_OFFER)
			nodes |= added[i].nodes;
	return nodes;
}

#define INVITES(nodes, ...) AFTER(absent_partner, invited(0) == (nodes), __VA_ARGS__)

static void the_last_partner_gets_the_other_instance(void **)
{
	INVITES(C, OF_B = PAIR(2));
	INVITES(C, OF_C = PAIR_OF(4, C, A), cluster = f.status.ticket = OF_C);
	INVITES(0, OF_B = PAIR_OF(4, A, B));
	INVITES(0, OF_C = PAIR_OF(3, A, C));
	INVITES(0, OF_C = ALONE(3, A));
	INVITES(0, OF_C = PAIR_OF(4, A, B));
	INVITES(0, f.nodes[NODES_WITH_SCORE] = C);
	INVITES(0, f.status.has_disks = false);
	INVITES(0, f.status.peer = 0);
	INVITES(0, f.status.state = BACKUP_STANDBY);
	INVITES(0, f.status.disks_boot = BOOTS_NOT);
	INVITES(0, f.status.ticket = ENDED(0), f.call.parameters.cold_boot = COLD_BOOT_ALWAYS);
	AFTER(absent_partner, invited(SCORE_OFFER + SCORE_BOOT_HOLDER) == 0, OF_B = PAIR(2));
}

static void better_disks()
{
	begin();
	three_nodes();
	f.status.disks_boot = BOOTS_ONLY_HERE;
}

#define BOOT(verdict, ...) \
	AFTER(better_disks, ra_could_boot(turn()).answer == VERDICT_##verdict, __VA_ARGS__)

static void disks_that_outdo_the_peers_boot_unless_a_third_node_had_part(void **)
{
	BOOT(YES, cluster = ALONE(3, B));
	BOOT(NO, f.status.disks_boot = BOOTS);
	BOOT(NO, f.status.disks_are_new = true);
	BOOT(NO, cluster = ALONE(3, C));
	BOOT(YES, cluster = ALONE(3, C), CONFIG.has_spare_nodes = false);
	BOOT(YES, cluster = OF_B = ENDED(3), OF_C = ENDED(3));
	BOOT(NO, cluster = ENDED(3), OF_B = PAIR(2));
	BOOT(NO, cluster = OF_C = ENDED(3));
	BOOT(YES, cluster = ENDED(3));
	BOOT(NO, cluster = ENDED(3), f.nodes[NODES_MEMBER] = A | B);
	BOOT(YES, cluster = ENDED(3), OF_C = PAIR(2), f.nodes[NODES_MEMBER] = A | B);
}

static void silent_peer()
{
	begin();
	cluster = ALONE(2, A);
	f.status.ticket = cluster;
	f.nodes[NODES_REPORTING] = A;
}

static int answer_in(struct transition plan)
{
	struct turn *t = turn();

	t->m.plan = plan;
	return ra_may_boot(t).answer;
}

#define IN_PLAN(verdict, stopped, ...)                                                         \
	AFTER(silent_peer, answer_in((struct transition){ __VA_ARGS__ }) == VERDICT_##verdict, \
	      f.nodes[NODES_STOPPED] = stopped)

static void a_boot_waits_for_an_instance_that_will_report(void **)
{
	IN_PLAN(YES, 0, .active = A);
	IN_PLAN(WAIT, 0, .starts = B);
	IN_PLAN(WAIT, 0, .active = B, .stops = B);
	IN_PLAN(WAIT, B, .active = B);
	IN_PLAN(YES, B, .active = B, .stops = B);
}

static void reinstalled_holder()
{
	begin();
	cluster = ALONE(3, A);
	f.status.ticket = ENDED(0);
}

#define LACKS(word, ...) \
	AFTER(reinstalled_holder, says(ra_why_lacks_state(turn()), word), __VA_ARGS__)

static void a_reinstalled_holder_says_how_to_boot(void **)
{
	LACKS("has lost its state", f.status.disks_boot = BOOTS);
	LACKS("has lost its state", f.status.disks_boot = BOOTS_ONLY_HERE,
	      f.status.disks_are_new = true);
	LACKS("", f.status.disks_boot = BOOTS_ONLY_HERE);
	LACKS("", f.status.disks_boot = BOOTS_NOT);
	LACKS("", f.status.state = BACKUP_SYNCING);
	LACKS("", f.status.ticket = PAIR(2), OF_B = ALONE(4, B));
	LACKS("", f.status.link_up = true);
	LACKS("", CONFIG.uses_witnesses = true);
	LACKS("", f.call.parameters.cold_boot = COLD_BOOT_NEVER);
	LACKS("", f.nodes[NODES_WITH_REPLICA] = B);
	LACKS("", f.cluster_ticket = nullptr);
	LACKS("", cluster = ALONE(3, B));
}

static void peer_is_away()
{
	begin();
	cluster = PAIR(2);
	f.nodes[NODES_JOINED] = f.nodes[NODES_REPORTING] = A;
}

#define AWAITS(word, ...) AFTER(peer_is_away, says(ra_why_awaits_peer(turn()), word), __VA_ARGS__)

static void only_a_peer_that_can_tell_ends_the_wait(void **)
{
	AWAITS("waits for b", OF_B = PAIR(2));
	AWAITS("waits for b", f.nodes[NODES_JOINED] |= B);
	AWAITS("", f.nodes[NODES_JOINED] |= B, f.nodes[NODES_REPORTING] |= B);
	AWAITS("", f.nodes[NODES_JOINED] |= B, OF_B = PAIR(2));
	AWAITS("", f.status.state = BACKUP_STANDBY);
	AWAITS("", f.status.has_disks = false);
	AWAITS("", CONFIG.uses_witnesses = true);
	AWAITS("waits for b", CONFIG.has_spare_nodes = true, f.is[CLUSTER_NEVER_FENCES] = true);
	AWAITS("", CONFIG.shares_disks = true);
	AWAITS("", f.call.parameters.cold_boot = COLD_BOOT_NEVER);
	AWAITS("", f.is[CLUSTER_NEVER_FENCES] = true);
	AWAITS("", f.cluster_ticket = nullptr);
}

/* Of a probe with this ticket: whether it vouches for the peer, and for this node. */
static bool vouches(struct claim own, node_set nodes)
{
	struct turn *t = turn();
	node_set found = 0;

	ra_note_meeting(t, &own);
	for (unsigned int i = 0; i < t->n_added; i++)
		found |= added[i].nodes != 0 ? added[i].nodes : A;
	return found == nodes;
}

static bool notes_link()
{
	struct turn *t = turn();

	ra_note_link(t);
	return t->n_added > 0;
}

static void a_meeting_needs_a_ticket_or_a_link(void **)
{
	AFTER(begin, vouches(ENDED(0), 0), cluster = PAIR(2));
	AFTER(begin, vouches(ENDED(0), A), cluster = OF_B = PAIR(2));
	AFTER(begin, vouches(PAIR(2), B), cluster = PAIR(2), OF_B = ALONE(2, B));
	AFTER(begin, vouches(PAIR(2), 0), f.cluster_ticket = nullptr);
	AFTER(begin, vouches(PAIR(2), 0), CONFIG.uses_witnesses = true);
	AFTER(begin, notes_link(), f.status.link_up = true);
	AFTER(begin, !notes_link(), f.status.link_up = false);
	AFTER(begin, !notes_link(), f.status.link_up = true, f.status.has_disks = false);
	AFTER(begin, !notes_link(), f.status.link_up = true, CONFIG.shares_disks = true);
}

int main()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(older_disks_wait_for_an_order_if_the_holder_was_reinstalled),
		cmocka_unit_test(a_later_backup_is_tried_first),
		cmocka_unit_test(a_holder_that_was_rolled_back_is_named),
		cmocka_unit_test(the_last_partner_gets_the_other_instance),
		cmocka_unit_test(disks_that_outdo_the_peers_boot_unless_a_third_node_had_part),
		cmocka_unit_test(a_boot_waits_for_an_instance_that_will_report),
		cmocka_unit_test(a_reinstalled_holder_says_how_to_boot),
		cmocka_unit_test(only_a_peer_that_can_tell_ends_the_wait),
		cmocka_unit_test(a_meeting_needs_a_ticket_or_a_link),
	};
	const int failed = cmocka_run_group_tests(tests, nullptr, nullptr);

	pool_free(&pool);
	return failed;
}
