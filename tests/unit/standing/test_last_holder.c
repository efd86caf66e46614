/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which node had a stopped guest last, as node "a" finds it out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "last_holder.h"

#define PROTECTED(g, a, b) ((struct ticket){ g, TICKET_PROTECTED, a, b, {}, false, 0 })
#define ALONE(g, a) ((struct ticket){ g, TICKET_ALONE, a, "", {}, false, 0 })
#define NONE(g, last) ((struct ticket){ g, TICKET_NONE, "", "", { last }, false, 0 })

/* All has gone dark under protected(a,b), and b has not come back. */
static struct holder_facts blackout()
{
	return (struct holder_facts){
		.node = { { .name = "a", .answers = true, .ticket = PROTECTED(2, "a", "b") },
			  { .name = "b" },
			  { .name = "c", .answers = true } },
		.nodes = 3,
		.has_cluster = true,
		.of_cluster = PROTECTED(2, "a", "b"),
	};
}

static void is(const struct holder_facts *f, const char *holder, const char *rival,
	       bool is_recorded)
{
	const struct last_holder l = last_holder_judge(f);

	assert_string_equal(l.holder, holder);
	assert_string_equal(l.rival, rival);
	assert_int_equal(l.is_recorded, is_recorded);
}

static void the_register_knows_of_a_takeover([[maybe_unused]] void **state)
{
	struct holder_facts f = blackout();

	f.uses_witnesses = f.has_register = true;
	f.of_register = ALONE(2, "b");
	is(&f, "b", "", true);
	f.of_register = NONE(2, "b");
	is(&f, "b", "", true);
	f.of_register = PROTECTED(2, "a", "b");
	is(&f, "a", "", false);
	f.has_register = false;
	is(&f, "a", "b", false);
}

static void a_node_may_be_ahead_of_the_register([[maybe_unused]] void **state)
{
	struct holder_facts f = blackout();

	f.uses_witnesses = f.has_register = true;
	f.of_register = PROTECTED(2, "a", "b");
	f.node[1] = (struct node_ticket){ .name = "b", .answers = true, .ticket = ALONE(2, "b") };
	is(&f, "b", "", false);
	f.of_register = ALONE(1, "a");
	is(&f, "b", "", false);
}

static void the_cluster_may_have_missed_a_takeover([[maybe_unused]] void **state)
{
	struct holder_facts f = blackout();

	is(&f, "a", "b", false);
	f.node[1].is_left_out = true;
	is(&f, "a", "b", false);
	f.has_met = true;
	is(&f, "a", "", false);
	f.has_met = false;
	f.node[0].ticket = ALONE(2, "a");
	is(&f, "a", "", false);
	f.of_cluster = ALONE(2, "a");
	is(&f, "a", "", true);
}

static void without_a_cluster_each_node_counts([[maybe_unused]] void **state)
{
	struct holder_facts f = blackout();

	f.has_cluster = false;
	f.node[0].ticket = NONE(2, "");
	assert_string_equal(last_holder_judge(&f).unasked, "b");
	f.node[1].is_left_out = true;
	assert_string_equal(last_holder_judge(&f).unasked, "");
	is(&f, "a", "", false);
}

static void two_holders_are_none([[maybe_unused]] void **state)
{
	struct holder_facts f = blackout();

	f.node[0].ticket = ALONE(2, "a");
	f.node[1] = (struct node_ticket){ .name = "b", .answers = true, .ticket = ALONE(2, "b") };
	is(&f, "", "", false);
	assert_true(last_holder_judge(&f).is_tied);
}

/* Both nodes answer, and the cluster. */
static struct holder_facts known(struct ticket a, struct ticket b, struct ticket cluster)
{
	return (struct holder_facts){ .node = { { .name = "a", .answers = true, .ticket = a },
						{ .name = "b", .answers = true, .ticket = b } },
				      .nodes = 2,
				      .has_cluster = true,
				      .of_cluster = cluster };
}

static bool excludes(struct holder_facts f)
{
	const struct last_holder l = last_holder_judge(&f);

	return last_holder_excludes_self(&l, &f.node[0]);
}

static struct holder_facts registered(struct ticket own, struct ticket of_register)
{
	return (struct holder_facts){ .node = { { .name = "a", .answers = true, .ticket = own } },
				      .nodes = 1,
				      .uses_witnesses = true,
				      .has_register = true,
				      .of_register = of_register };
}

static struct last_holder judged(struct holder_facts f)
{
	return last_holder_judge(&f);
}

#define NEVER NONE(0, "")
#define PAIR(g) PROTECTED(g, "b", "a")

static void a_node_has_the_newest_disks_if_it_is_named_and_knows_it(void **)
{
	assert_false(excludes(known(NEVER, NEVER, NEVER)));
	assert_false(excludes(known(PAIR(2), PAIR(2), PAIR(2))));
	assert_true(excludes(known(PAIR(2), PAIR(3), PAIR(3))));
	assert_false(excludes(registered(PAIR(2), PAIR(3))));
	assert_true(excludes(known(PAIR(2), ALONE(2, "b"), PAIR(2))));
	assert_false(excludes(known(PAIR(2), PAIR(2), ALONE(2, "a"))));
	assert_false(excludes(known(NEVER, NEVER, ALONE(1, "a"))));
	assert_true(excludes(known(NEVER, NEVER, ALONE(2, "a"))));
	assert_true(ticket_has_newest(&NEVER, &NEVER, "a"));
	assert_true(ticket_has_newest(&PAIR(3), &PAIR(2), "a"));
	assert_false(ticket_has_newest(&ALONE(2, "b"), &PAIR(2), "a"));
	assert_true(ticket_has_newest(&ALONE(2, "b"), &PAIR(3), "a"));
}

static void the_clusters_end_comes_after_each_holder(void **)
{
	assert_false(excludes(known(ALONE(2, "a"), NONE(2, ""), NONE(2, ""))));
	assert_false(excludes(known(NONE(2, ""), ALONE(2, "b"), NONE(2, ""))));
	assert_true(excludes(known(ALONE(2, "b"), NEVER, NONE(2, ""))));
	assert_true(excludes(known(PAIR(2), NEVER, NONE(2, ""))));
	assert_false(last_holder_is_news(&ALONE(2, "a"), &NONE(2, "")));
	assert_false(last_holder_is_news(&PAIR(2), &PAIR(2)));
	assert_true(last_holder_is_news(&ALONE(2, "a"), &PAIR(2)));
}

static void the_verdict_tells_its_source(void **)
{
	assert_string_equal(judged(known(PAIR(3), PAIR(3), PAIR(2))).known_by, "a");
	assert_string_equal(judged(known(PAIR(2), PAIR(3), PAIR(2))).known_by, "b");
	assert_string_equal(judged(known(NONE(2, ""), NEVER, NONE(2, ""))).known_by, "");
	assert_string_equal(judged(known(ALONE(2, "a"), ALONE(2, "b"), ALONE(2, "a"))).holder, "a");
	assert_int_equal(judged(registered(PAIR(2), PAIR(3))).ticket.generation, 3);
}

static void a_removed_vm_counts_for_nothing(void **)
{
	constexpr uint64_t BEGIN = GENERATIONS_PER_VM;
	const struct ticket unborn = { .vm_id = 1 }, old = ALONE(7, "b");

	assert_int_equal(judged(known(unborn, old, NEVER)).generation, 0);
	assert_int_equal(judged(known(NEVER, old, NONE(BEGIN, ""))).generation, 0);
	assert_int_equal(judged(known(unborn, NEVER, old)).generation, 0);
	assert_int_equal(judged(registered(unborn, old)).generation, 0);
	assert_false(excludes(known(NEVER, old, ALONE(BEGIN + 1, "a"))));
	assert_true(excludes(known(ALONE(7, "a"), unborn, NEVER)));
	assert_true(excludes(registered(ALONE(7, "a"), PAIR(BEGIN + 2))));
	assert_true(judged(known(old, NEVER, NONE(BEGIN, ""))).self_is_leftover);
	assert_false(judged(known(NEVER, old, NONE(BEGIN, ""))).self_is_leftover);
}

static void a_backup_shows_that_its_primary_was_rolled_back(void **)
{
	struct holder_facts f = known(PAIR(4), NONE(2, ""), NEVER);

	assert_string_equal(judged(f).outdoes_holder, "a");
	assert_string_equal(judged(known(PAIR(4), PAIR(4), NEVER)).outdoes_holder, "");
	assert_string_equal(judged(known(ALONE(4, "b"), PAIR(2), NEVER)).outdoes_holder, "");
	assert_string_equal(judged(known(PAIR(4), NONE(2, ""), ALONE(5, "a"))).outdoes_holder, "");
	assert_string_equal(
		judged(known(PROTECTED(4, "c", "a"), PAIR(2), ALONE(5, "b"))).outdoes_holder, "");
	assert_string_equal(
		judged(known(PAIR(4), NEVER, ALONE(GENERATIONS_PER_VM + 1, "b"))).outdoes_holder,
		"");
	f.node[1].answers = false;
	assert_string_equal(judged(f).outdoes_holder, "");
}

static void the_order_of_the_nodes_does_not_matter(void **)
{
	assert_string_equal(judged(known(ALONE(3, "a"), ALONE(2, "b"), NEVER)).holder, "a");
	assert_string_equal(judged(known(PROTECTED(2, "b", ""), PAIR(2), NEVER)).backup, "a");
}

static const char *unasked_beside(struct ticket cluster)
{
	struct holder_facts f = known(NEVER, NEVER, cluster);

	f.node[1].answers = false;
	return judged(f).unasked[0] != '\0' ? "b" : "";
}

static void a_silent_node_matters_if_the_cluster_names_nobody(void **)
{
	const struct last_holder named = judged(known(NEVER, NEVER, ALONE(2, "b")));

	assert_string_equal(unasked_beside(NONE(2, "")), "b");
	assert_string_equal(unasked_beside(ALONE(2, "a")), "");
	assert_string_equal(unasked_beside(NEVER), "");
	assert_true(last_holder_includes(&named, "b"));
	assert_false(last_holder_includes(&named, "a"));
}

int main()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_register_knows_of_a_takeover),
		cmocka_unit_test(a_node_may_be_ahead_of_the_register),
		cmocka_unit_test(the_cluster_may_have_missed_a_takeover),
		cmocka_unit_test(without_a_cluster_each_node_counts),
		cmocka_unit_test(two_holders_are_none),
		cmocka_unit_test(a_node_has_the_newest_disks_if_it_is_named_and_knows_it),
		cmocka_unit_test(the_clusters_end_comes_after_each_holder),
		cmocka_unit_test(the_verdict_tells_its_source),
		cmocka_unit_test(a_removed_vm_counts_for_nothing),
		cmocka_unit_test(a_backup_shows_that_its_primary_was_rolled_back),
		cmocka_unit_test(the_order_of_the_nodes_does_not_matter),
		cmocka_unit_test(a_silent_node_matters_if_the_cluster_names_nobody),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
