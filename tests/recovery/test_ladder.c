/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_ladder.c - what is done with which fault, and the words that say what may be. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include <errno.h>

#include "ladder.h"
#include "util.h"

static const struct recover_policy all = {
	.program = "server", .per_minute = 100, .aborts = true, .asserts = true,
	.handlers = true,
};

/* The actions that are offered when none is possible. */
static void climb(enum ladder_fault fault, struct ladder_history h, const struct recover_policy *p,
		  char *out)
{
	enum ladder_action a;

	*out = '\0';
	do {
		a = ladder_next(fault, &h, p);
		out += sprintf(out, "%s", ladder_action_to_str(a));
		if (a != LADDER_LET_THROUGH)
			out += sprintf(out, ", ");
		assert_false(h.tried & 1u << a);
		h.tried |= 1u << a;
	} while (a != LADDER_LET_THROUGH);
}

static void each_fault_has_its_ladder(void **state)
{
	struct ladder_history h = { .here = 1, .minute = 1, .other_threads = true };
	char text[256];

	(void)state;
	climb(LADDER_MEMORY, h, &all, text);
	assert_string_equal(text, "page restored, pointer restored, instruction skipped, "
			    "function left, thread ended, let through");
	h.other_threads = false;
	climb(LADDER_STACK, h, &all, text);
	assert_string_equal(text, "function left, let through");
	climb(LADDER_CALL, h, &all, text);
	assert_string_equal(text, "call returned, function left, let through");
	climb(LADDER_ABORT, h, &all, text);
	assert_string_equal(text, "abort left, let through");
}

static void a_loop_is_left(void **state)
{
	struct ladder_history h = { .here = 3, .minute = 3 };

	(void)state;
	assert_int_equal(ladder_next(LADDER_MEMORY, &h, &all), LADDER_SKIP);
	h.here = 13;
	assert_int_equal(ladder_next(LADDER_MEMORY, &h, &all), LADDER_LEAVE);
	h.here = 41;
	assert_int_equal(ladder_next(LADDER_MEMORY, &h, &all), LADDER_LET_THROUGH);
	assert_int_equal(ladder_value(1), 0);
	assert_int_equal(ladder_value(6), 2);
}

static void what_is_not_allowed_is_a_crash(void **state)
{
	struct ladder_history h = { .here = 1, .minute = 1 };
	struct recover_policy p = all;

	(void)state;
	h.minute = 101;
	assert_int_equal(ladder_next(LADDER_MEMORY, &h, &p), LADDER_LET_THROUGH);
	h.minute = 1;
	p.aborts = false;
	assert_int_equal(ladder_next(LADDER_ABORT, &h, &p), LADDER_LET_THROUGH);
	assert_int_equal(ladder_next(LADDER_ASSERT, &h, &p), LADDER_LEAVE_ABORT);
	p.asserts = false;
	assert_int_equal(ladder_next(LADDER_ASSERT, &h, &p), LADDER_LET_THROUGH);
	h.own_handler = true;
	assert_int_equal(ladder_next(LADDER_MEMORY, &h, &p), LADDER_RESTORE_PAGE);
	h.runtime = true;
	assert_int_equal(ladder_next(LADDER_MEMORY, &h, &p), LADDER_LET_THROUGH);
	h.runtime = false;
	p.handlers = false;
	assert_int_equal(ladder_next(LADDER_MEMORY, &h, &p), LADDER_LET_THROUGH);
}

static void words_are_read(void **state)
{
	static const char *const wrong[] = {
		"", ":aborts", "/usr/bin/x", "sshd", "java:handlers", "x:faults=0", "x:faults=",
		"x:faults=-1", "x:faults=1e9", "x:all", "x:", "x::aborts",
	};
	struct recover_policy p;
	char err[200];

	(void)state;
	assert_int_equal(recover_policy_read(&p, "redis-server", err, sizeof(err)), 0);
	assert_string_equal(p.program, "redis-server");
	assert_int_equal(p.per_minute, RECOVER_PER_MINUTE);
	assert_false(p.aborts || p.asserts || p.handlers || p.ignored);
	assert_int_equal(recover_policy_read(&p, "sshd-session:aborts", err, sizeof(err)), 0);
	assert_true(p.ignored);
	assert_int_equal(recover_policy_read(&p, "dbus-broker", err, sizeof(err)), 0);
	assert_true(p.ignored);
	assert_int_equal(recover_policy_read(&p, "dbus-broker-launch", err, sizeof(err)), 0);
	assert_true(p.ignored);
	assert_int_equal(recover_policy_read(&p, "a-name-that-is-too-long:handlers:faults=7:aborts",
					     err, sizeof(err)), 0);
	assert_string_equal(p.program, "a-name-that-is-");
	assert_true(p.handlers && p.aborts && !p.asserts && p.per_minute == 7);
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
		err[0] = '\0';
		assert_int_equal(recover_policy_read(&p, wrong[i], err, sizeof(err)), -EINVAL);
		assert_string_not_equal(err, "");
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_fault_has_its_ladder),
		cmocka_unit_test(a_loop_is_left),
		cmocka_unit_test(what_is_not_allowed_is_a_crash),
		cmocka_unit_test(words_are_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
