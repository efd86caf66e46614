/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which node had a stopped guest last, as node "a" finds it out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "last_holder.h"

#define PROTECTED(g, a, b) ((struct ticket){ g, TICKET_PROTECTED, a, b, {}, false })
#define ALONE(g, a) ((struct ticket){ g, TICKET_ALONE, a, "", {}, false })
#define NONE(g, last) ((struct ticket){ g, TICKET_NONE, "", "", { last }, false })

/* All has gone dark under protected(a,b), and b has not come back. */
static struct last_facts blackout()
{
	return (struct last_facts){
		.node = { { .name = "a", .answers = true, .ticket = PROTECTED(2, "a", "b") },
			  { .name = "b" },
			  { .name = "c", .answers = true } },
		.nodes = 3,
		.has_cluster = true,
		.of_cluster = PROTECTED(2, "a", "b"),
	};
}

static void is(const struct last_facts *f, const char *holder, const char *rival, bool is_recorded)
{
	const struct last_holder l = last_holder_judge(f);

	assert_string_equal(l.holder, holder);
	assert_string_equal(l.rival, rival);
	assert_int_equal(l.is_recorded, is_recorded);
}

static void the_register_knows_of_a_takeover([[maybe_unused]] void **state)
{
	struct last_facts f = blackout();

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
	struct last_facts f = blackout();

	f.uses_witnesses = f.has_register = true;
	f.of_register = PROTECTED(2, "a", "b");
	f.node[1] = (struct node_ticket){ .name = "b", .answers = true, .ticket = ALONE(2, "b") };
	is(&f, "b", "", false);
	f.of_register = ALONE(1, "a");
	is(&f, "b", "", false);
}

static void the_cluster_may_have_missed_a_takeover([[maybe_unused]] void **state)
{
	struct last_facts f = blackout();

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
	struct last_facts f = blackout();

	f.has_cluster = false;
	f.node[0].ticket = NONE(2, "");
	assert_string_equal(last_holder_judge(&f).unasked, "b");
	f.node[1].is_left_out = true;
	assert_string_equal(last_holder_judge(&f).unasked, "");
	is(&f, "a", "", false);
}

static void two_holders_are_none([[maybe_unused]] void **state)
{
	struct last_facts f = blackout();

	f.node[0].ticket = ALONE(2, "a");
	f.node[1] = (struct node_ticket){ .name = "b", .answers = true, .ticket = ALONE(2, "b") };
	is(&f, "", "", false);
	assert_true(last_holder_judge(&f).is_tied);
}

int main()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_register_knows_of_a_takeover),
		cmocka_unit_test(a_node_may_be_ahead_of_the_register),
		cmocka_unit_test(the_cluster_may_have_missed_a_takeover),
		cmocka_unit_test(without_a_cluster_each_node_counts),
		cmocka_unit_test(two_holders_are_none),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
