/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A check that is overdue withholds "protected", for ages that no other test waits for. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "env.h"
#include "util.h"

static struct vm_config cfg = { .name = "vm1", .node = { { .name = "a" }, { .name = "b" } } };

static const char *unfit(const struct env *env, enum vm_role role)
{
	struct vm_status st = { .state = STATE_PROTECTED };

	fitness_view(env, role, &(struct fitness_link){ 0 }, &st);
	assert_int_equal(st.state == STATE_PROTECTED, !status_is_unfit(&st));
	return st.state == STATE_PROTECTED ? "" : st.unfit;
}

static void an_old_verdict_fails_by_name(__attribute__((unused)) void **state)
{
	static const struct {
		enum fitness_check check;
		enum vm_role role;
		uint64_t max_age_ms;
		const char *line;
	} rows[] = {
		{ FITNESS_TRIAL, ROLE_BACKUP, 180000, "a: the check 'trial' is more than 180 s" },
		{ FITNESS_AUDIT, ROLE_PRIMARY, 1800000,
		  "a: the check 'audit' is more than 1800 s" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct env env = { .cfg = &cfg };

		fitness_set_aged(&env, rows[i].check, "", rows[i].max_age_ms);
		assert_string_equal(unfit(&env, rows[i].role), "");
		fitness_set_aged(&env, rows[i].check, "", rows[i].max_age_ms + 1);
		assert_memory_equal(unfit(&env, rows[i].role), rows[i].line, strlen(rows[i].line));
		assert_string_equal(unfit(&env, !rows[i].role), "");
		fitness_set(&env, rows[i].check, "");
		assert_string_equal(unfit(&env, rows[i].role), "");
	}
}

/* The agent takes a line that begins with "disks: " for a foreign write. */
static void a_check_that_gets_no_answer_expires(__attribute__((unused)) void **state)
{
	struct env env = { .cfg = &cfg };

	fitness_set(&env, FITNESS_DISKS, "");
	fitness_expire(&env, FITNESS_DISKS);
	assert_string_equal(unfit(&env, ROLE_PRIMARY), "");
	env.fitness.checked_ms[FITNESS_DISKS] -= 121000;
	fitness_expire(&env, FITNESS_DISKS);
	assert_non_null(strstr(unfit(&env, ROLE_PRIMARY), "a: the check 'disks' is more than"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_old_verdict_fails_by_name),
		cmocka_unit_test(a_check_that_gets_no_answer_expires),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
