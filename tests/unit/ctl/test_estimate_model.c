/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_estimate_model.c - what holds for the cost model, whatever its constants are. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "inspect/doctor/estimate_model.h"

/* 800 Mbit/s of changes. */
static const struct estimate_load busy = {
	.interval_ms = 25,
	.memory_bytes = 64e9,
	.used_bytes = 50e9,
	.pages = 2500,
	.packed_bytes = 2.5e6,
};

static void an_idle_guest_still_costs_something(void **state)
{
	struct estimate_load idle = { .interval_ms = 25, .memory_bytes = 1e9 };
	struct estimate_cost c = estimate_cost(&idle, 1000);

	(void)state;
	assert_true(c.mbit > 0 && c.mbit < 20);
	assert_true(c.primary_cpus > 0 && c.backup_cpus > 0 && c.pause_us > 0);
	assert_true(c.link_share >= 1);
	assert_true(c.latency_us > 12500 + c.pause_us && c.latency_max_us > 25000 + c.pause_us);
}

static void the_bandwidth_is_the_changes_and_a_little_more(void **state)
{
	struct estimate_cost c = estimate_cost(&busy, 10000);

	(void)state;
	assert_true(c.mbit > 800 && c.mbit < 1000);
	assert_true(c.link_share >= 1);
}

static void a_narrow_link_slows_the_guest_and_the_first_copy(void **state)
{
	struct estimate_cost wide = estimate_cost(&busy, 10000), c = estimate_cost(&busy, 100);

	(void)state;
	assert_float_equal(c.link_share * c.mbit, 100, 0.01);
	assert_true(c.latency_us > wide.latency_us && c.latency_max_us < 3 * 25000);
	assert_true(c.first_copy_us >= busy.used_bytes * 8 / 100);
}

static void the_same_pages_cost_less_at_a_longer_interval(void **state)
{
	struct estimate_load slow = busy;
	struct estimate_cost a = estimate_cost(&busy, 10000), b;

	(void)state;
	slow.interval_ms *= 4;
	b = estimate_cost(&slow, 10000);
	assert_float_equal(a.mbit / b.mbit, 4, 0.01);
	assert_float_equal(a.primary_cpus / b.primary_cpus, 4, 0.01);
	assert_true(b.latency_us > a.latency_us);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_idle_guest_still_costs_something),
		cmocka_unit_test(the_bandwidth_is_the_changes_and_a_little_more),
		cmocka_unit_test(a_narrow_link_slows_the_guest_and_the_first_copy),
		cmocka_unit_test(the_same_pages_cost_less_at_a_longer_interval),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
