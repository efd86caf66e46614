/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whose disks the register names, and which witnesses its holder does without. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "last_holder.h"
#include "ticket_register.h"
#include "witness_message.h"

enum { OWN = 1, BACKUP = 2, THIRD = 4, FOURTH = 8 };

static const struct ticket pair = {
	.generation = 4, .state = TICKET_PROTECTED, .holder = "a", .backup = "b"
};
static const struct ticket alone = { .generation = 4, .state = TICKET_ALONE, .holder = "a" };

/* As a witness stores and sends it. */
static struct ticket after(enum ticket_purpose purpose, struct ticket t)
{
	const struct ticket_message m = { .purpose = purpose, .from = "a", .target = "a" };
	struct ticket next;
	json_t *j;

	assert_int_equal(ticket_change(&t, &m, "", 0, &next, NULL, 0), 0);
	j = json_pack("{s:o}", "value", ticket_to_json(&next));
	assert_int_equal(member_ticket(j, "value", &t, NULL, 0), 0);
	json_decref(j);
	assert_int_equal(t.state, TICKET_NONE);
	return t;
}

static void neither_fencing_nor_an_end_makes_disks_older(void **state)
{
	const struct ticket lone[] = { alone, after(TICKET_FOR_FENCE, alone),
				       after(TICKET_FOR_END, after(TICKET_FOR_END, alone)) };
	const struct ticket both = after(TICKET_FOR_FENCE, pair);

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		assert_true(ticket_has_newest(&lone[i], &pair, "a"));
		assert_false(ticket_has_newest(&lone[i], &pair, "b"));
		assert_string_equal(ticket_last_holder(&lone[i]), "a");
	}
	assert_true(ticket_has_newest(&both, &pair, "b"));
	assert_false(ticket_has_newest(&both, &pair, "c"));
}

static void a_register_that_does_not_tell_goes_by_the_own_ticket(void **state)
{
	struct ticket none = { .generation = 4 };

	(void)state;
	assert_true(ticket_has_newest(&none, &alone, "a"));
	assert_false(ticket_has_newest(&none, &alone, "b"));
	none.generation = 5;
	assert_false(ticket_has_newest(&none, &alone, "a"));
	none.generation = 0;
	assert_true(ticket_has_newest(&none, &alone, "a"));
	assert_false(ticket_has_newest(&none, &alone, "b"));
}

static void the_holder_does_without_those_that_are_gone(void **state)
{
	struct attendance a = { .all = OWN | BACKUP | THIRD | FOURTH,
				.own = OWN,
				.backup = BACKUP,
				.is_protected = true };

	(void)state;
	assert_int_equal(roster_dispensable(&a), 0);
	a.silent = THIRD;
	assert_int_equal(roster_dispensable(&a), THIRD);
	a.all &= ~FOURTH;
	assert_int_equal(roster_dispensable(&a), 0); /* the backup still reaches it */
	a.is_protected = false;
	assert_int_equal(roster_dispensable(&a), BACKUP | THIRD);
	a.two_nodes = true;
	assert_int_equal(roster_dispensable(&a), THIRD);
	a.leaving = BACKUP;
	assert_int_equal(roster_dispensable(&a), BACKUP | THIRD);
	a.leaving = OWN;
	assert_int_equal(roster_dispensable(&a), OWN | THIRD);
	a.own = 0;
	assert_int_equal(roster_dispensable(&a), 0);
}

static void a_holder_without_a_seat_does_so_too_down_to_three(void **state)
{
	struct attendance a = { .all = OWN | BACKUP | THIRD | FOURTH, .leaving = FOURTH };

	(void)state;
	assert_int_equal(roster_dispensable(&a), 0);
	a.on_nodes = true;
	assert_int_equal(roster_dispensable(&a), FOURTH);
	a.leaving |= THIRD;
	assert_int_equal(roster_dispensable(&a), 0);
}

static void a_half_is_one_of_both_rosters_of_a_change(void **state)
{
	const struct voters v = {
		3, { { "a", 10, true, false }, { "b", 11, true, false }, { "c", 12, true, false } }
	};
	struct roster r = { 0 };

	(void)state;
	assert_false(roster_half(&r, &v, OWN));
	roster_found(&r, &v, voters_all(&v));
	assert_true(roster_begin_change(&r, &v, OWN | BACKUP, THIRD));
	assert_false(roster_half(&r, &v, BACKUP));
	roster_end_change(&r);
	assert_true(roster_half(&r, &v, BACKUP));
	assert_false(roster_half(&r, &v, THIRD));
	assert_true(roster_begin_change(&r, &v, voters_all(&v), 0));
	assert_false(roster_half(&r, &v, BACKUP));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(neither_fencing_nor_an_end_makes_disks_older),
		cmocka_unit_test(a_register_that_does_not_tell_goes_by_the_own_ticket),
		cmocka_unit_test(the_holder_does_without_those_that_are_gone),
		cmocka_unit_test(a_holder_without_a_seat_does_so_too_down_to_three),
		cmocka_unit_test(a_half_is_one_of_both_rosters_of_a_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
