/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_disk_check.c - which disks a witness calls bad, and for how long. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../../../fence/witness/disk_check.h"

static struct disk_check c;
static uint64_t now_ms = 1;
static unsigned int alarms;

static void tick(void)
{
	now_ms += 100;
	alarms += disk_check_tick(&c, now_ms) == DISK_TOO_SLOW;
}

static enum disk_verdict check(bool stored, uint64_t took_ms)
{
	while (!disk_check_begin(&c, 450, now_ms))
		tick();
	for (uint64_t ms = 0; ms < took_ms; ms += 100) {
		tick();
		assert_false(disk_check_begin(&c, 450, now_ms));
	}
	return disk_check_ended(&c, stored, took_ms, now_ms);
}

static void an_error_counts_until_two_passes_in_a_row(void **state)
{
	(void)state;
	assert_int_equal(check(false, 0), DISK_FAILS);
	assert_int_equal(check(true, 0), DISK_NO_NEWS);
	assert_int_equal(check(false, 0), DISK_NO_NEWS);
	assert_int_equal(check(true, 0), DISK_NO_NEWS);
	assert_int_equal(check(true, 0), DISK_RECOVERED);
}

static void single_stalls_do_not_count(void **state)
{
	(void)state;
	for (int i = 0; i < 3; i++) {
		assert_int_equal(check(true, 3000), DISK_NO_NEWS);
		assert_int_equal(check(true, 300), DISK_PASSES);
	}
	check(true, 600);
	for (int i = 0; i < 100; i++) {
		assert_false(disk_check_begin(&c, 0, now_ms));
		tick();
	}
	assert_int_equal(alarms, 0);
}

static void a_slow_disk_counts(void **state)
{
	(void)state;
	for (int i = 0; i < 6; i++)
		check(true, 500);
	assert_int_equal(alarms, 1);
}

static void a_hanging_disk_counts_before_it_returns(void **state)
{
	(void)state;
	check(true, 60000);
	assert_int_equal(alarms, 1);
}

static int setup(void **state)
{
	(void)state;
	c = (struct disk_check){ 0 };
	alarms = 0;
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(an_error_counts_until_two_passes_in_a_row, setup),
		cmocka_unit_test_setup(single_stalls_do_not_count, setup),
		cmocka_unit_test_setup(a_slow_disk_counts, setup),
		cmocka_unit_test_setup(a_hanging_disk_counts_before_it_returns, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
