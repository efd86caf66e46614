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
#include "wire.h"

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

/* The agent of 0.3.0 takes a line that begins with "disks: " for a foreign write. */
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

static void a_peers_kind_counts_and_not_its_sentence(__attribute__((unused)) void **state)
{
	static const struct {
		struct wire_fitness sent;
		enum unfit_kind means;
	} rows[] = {
		{ { "failover: a file of this name", UNFIT_FOR_TAKEOVER }, UNFIT_FOR_TAKEOVER },
		{ { "any words", UNFIT_FOR_FAILOVER }, UNFIT_FOR_FAILOVER },
		{ { "of a later version", 200 }, UNFIT_FOR_TAKEOVER },
		{ { "any words", 0 }, UNFIT_FOR_TAKEOVER },
		{ { "", 0 }, UNFIT_NOT },
	};
	struct fitness_link link = {};
	struct env env = { .cfg = &cfg };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		uint8_t frame[WIRE_SMALL_MAX];
		size_t bytes = wire_put_fitness(frame, &rows[i].sent) - WIRE_HEADER_BYTES;
		struct vm_status st = { .state = STATE_PROTECTED };

		assert_int_equal(fitness_receive(&env, &link, frame + WIRE_HEADER_BYTES, bytes), 0);
		fitness_view(&env, ROLE_PRIMARY, &link, &st);
		assert_int_equal(st.unfit_kind, rows[i].means);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_old_verdict_fails_by_name),
		cmocka_unit_test(a_check_that_gets_no_answer_expires),
		cmocka_unit_test(a_peers_kind_counts_and_not_its_sentence),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
