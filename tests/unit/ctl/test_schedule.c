/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_schedule.c - what is due, who takes it, and what stays. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "archive/schedule/schedule.h"

#define HOUR ((time_t)3600)
#define NEW_YEAR 1798758000 /* 2027-01-01 00:00 in central Europe */

static const struct archive_plan half_past_two = { .minute = 150, .keep = 2, .chain = 3 };

static void each_day_has_one_slot_also_when_the_clocks_change(void **state)
{
	struct schedule_slot before = schedule_slot_at(&half_past_two, NEW_YEAR);
	unsigned int days = 0;

	(void)state;
	assert_string_equal(before.day, "2026-12-31");
	for (time_t now = NEW_YEAR; now < NEW_YEAR + HOUR * 24 * 365; now += SCHEDULE_LOOK_S) {
		const struct schedule_slot slot = schedule_slot_at(&half_past_two, now);

		assert_in_range(now - slot.due, 0, 25 * HOUR);
		assert_true(strcmp(slot.day, before.day) >= 0);
		days += strcmp(slot.day, before.day) != 0;
		before = slot;
	}
	assert_int_equal(days, 365);
}

static void the_backup_goes_first_and_a_failure_waits_an_hour(void **state)
{
	const time_t due = NEW_YEAR + 5 * HOUR / 2;
	struct schedule_state s = { .newest = "2026-12-31" };

	(void)state;
	assert_false(schedule_is_my_turn(&half_past_two, &s, false, due - 1));
	assert_true(schedule_is_my_turn(&half_past_two, &s, false, due));
	assert_false(schedule_is_my_turn(&half_past_two, &s, true, due + 10));
	assert_true(schedule_is_my_turn(&half_past_two, &s, true, due + SCHEDULE_LOOK_S));
	assert_int_equal(schedule_health_of(&half_past_two, &s, due + 11 * HOUR), SCHEDULE_FINE);
	assert_int_equal(schedule_health_of(&half_past_two, &s, due + 12 * HOUR), SCHEDULE_OVERDUE);
	s.failed = due;
	assert_int_equal(schedule_health_of(&half_past_two, &s, due), SCHEDULE_FAILED);
	assert_false(schedule_is_my_turn(&half_past_two, &s, false, due + HOUR - 1));
	assert_true(schedule_is_my_turn(&half_past_two, &s, false, due + HOUR));
}

static void what_a_kept_or_foreign_archive_needs_stays(void **state)
{
	struct schedule_archive a[] = {
		{ .id = "by hand", .needs = "a" },
		{ .id = "a", .is_own = true },
		{ .id = "b", .needs = "a", .is_own = true },
		{ .id = "c", .is_own = true },
		{ .id = "d", .needs = "c", .is_own = true },
		{ .id = "e", .needs = "d", .is_own = true },
		{ .id = "f", .is_own = true },
	};
	char stay[8] = "";

	(void)state;
	for (unsigned int keep = 1; keep <= 2; keep++) {
		schedule_choose_kept(a, 7, keep);
		for (size_t i = 0; i < 7; i++)
			stay[i] = a[i].stays ? 'x' : '-';
		assert_string_equal(stay, keep == 1 ? "xx----x" : "xx-xxxx");
	}
}

static void each_archive_is_read_weekly_and_before_it_goes(void **)
{
	const struct archive_plan usual = ARCHIVE_PLAN_DEFAULT, brief = { .keep = 3, .chain = 1 };
	char nights[15] = "";

	for (size_t newer = 0; newer < 14; newer++)
		nights[newer] = schedule_checks_tonight(&usual, newer) ? 'x' : '-';
	assert_string_equal(nights, "------x------x");
	assert_true(schedule_checks_tonight(&brief, 2));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_day_has_one_slot_also_when_the_clocks_change),
		cmocka_unit_test(the_backup_goes_first_and_a_failure_waits_an_hour),
		cmocka_unit_test(what_a_kept_or_foreign_archive_needs_stays),
		cmocka_unit_test(each_archive_is_read_weekly_and_before_it_goes),
	};

	setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
	tzset();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
