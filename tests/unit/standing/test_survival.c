/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who runs a guest, and whether it would survive. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "survival.h"

#define VIEW(...) (&(struct status_view){ __VA_ARGS__ })
#define PRIMARY(g) VIEW(.role = SEEN_PRIMARY, .generation = (g))
#define STANDBY(...) VIEW(.state = SEEN_STANDBY, __VA_ARGS__)
#define FAILOVER(...) survival_failover(&(struct failover_facts){ __VA_ARGS__ })

static void the_primary_of_the_later_generation_runs_it(void **)
{
	assert_true(survival_is_later_primary(PRIMARY(0), VIEW()));
	assert_true(survival_is_later_primary(PRIMARY(3), PRIMARY(2)));
	assert_false(survival_is_later_primary(PRIMARY(2), PRIMARY(2)));
	assert_false(survival_is_later_primary(VIEW(.role = SEEN_BACKUP, .generation = 3), VIEW()));
}

static void a_backup_that_is_heard_must_agree(void **)
{
	const struct status_view *primary = VIEW(.is_protected = true);

	assert_int_equal(survival_protection(primary, nullptr), PROTECTION_HOLDS);
	assert_int_equal(survival_protection(primary, STANDBY(.link_up = true)), PROTECTION_HOLDS);
	assert_int_equal(survival_protection(primary, STANDBY()), PROTECTION_DOUBTED);
	assert_int_equal(survival_protection(primary, VIEW(.link_up = true)), PROTECTION_DOUBTED);
	assert_int_equal(survival_protection(primary, STANDBY(.link_up = true, .unfit = true)),
			 PROTECTION_DOUBTED);
	assert_int_equal(survival_protection(VIEW(), STANDBY(.link_up = true)), PROTECTION_NONE);
}

static void a_connected_backup_speaks_for_an_unheard_primary(void **)
{
	assert_int_equal(survival_protection(nullptr, STANDBY(.link_up = true)), PROTECTION_HOLDS);
	assert_int_equal(survival_protection(nullptr, STANDBY(.link_up = true, .untried = true)),
			 PROTECTION_NONE);
	assert_int_equal(survival_protection(nullptr, STANDBY()), PROTECTION_DOUBTED);
	assert_int_equal(survival_protection(nullptr, nullptr), PROTECTION_DOUBTED);
}

static void somebody_has_to_start_the_failover(void **)
{
	assert_int_equal(FAILOVER(.node.witnesses = SEEN_REACHED, .witnesses_start_it = true),
			 FAILOVER_BY_WITNESSES);
	assert_int_equal(FAILOVER(.node.witnesses = SEEN_LOST, .witnesses_start_it = true,
				  .has_resource = true),
			 FAILOVER_LACKS_WITNESSES);
	assert_int_equal(FAILOVER(.node.witnesses = SEEN_REACHED), FAILOVER_LACKS_RESOURCE);
	assert_int_equal(FAILOVER(.cluster_is_silent = true), FAILOVER_UNKNOWN);
	assert_int_equal(FAILOVER(.has_resource = true), FAILOVER_BY_CLUSTER);
	assert_int_equal(FAILOVER(.has_resource = true, .is_unmanaged = true),
			 FAILOVER_IS_UNMANAGED);
	assert_int_equal(FAILOVER(.has_resource = true, .cluster_has_obstacle = true),
			 FAILOVER_IS_OBSTRUCTED);
	assert_int_equal(FAILOVER(.has_resource = true, .fencing_needs_power = true),
			 FAILOVER_NEEDS_POWER);
}

int main()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_primary_of_the_later_generation_runs_it),
		cmocka_unit_test(a_backup_that_is_heard_must_agree),
		cmocka_unit_test(a_connected_backup_speaks_for_an_unheard_primary),
		cmocka_unit_test(somebody_has_to_start_the_failover),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
