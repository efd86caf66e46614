/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When the next checkpoint is due: the fixed interval, and what `auto` promises. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "when.h"

#define MS ((uint64_t)1000000)

static void fixed_counts_from_pause_to_pause(void **state)
{
	struct when w = { .interval_ns = 25 * MS, .began_ns = 1000 * MS, .ended_ns = 1005 * MS };

	(void)state;
	assert_int_equal(when_next(&w), 1025 * MS);
	w.waits = w.idle = true; /* which only `auto` knows */
	assert_int_equal(when_next(&w), 1025 * MS);
}

static void fixed_leaves_the_guest_two_thirds(void **state)
{
	struct when w = { .interval_ns = 25 * MS, .began_ns = 1000 * MS, .ended_ns = 1008 * MS };

	(void)state;
	assert_int_equal(when_next(&w), 1025 * MS);
	w.ended_ns = 1009 * MS;
	assert_int_equal(when_next(&w), 1027 * MS);
	w.ended_ns = 1040 * MS; /* a pause longer than the interval */
	assert_int_equal(when_next(&w), 1120 * MS);
	w.idle = true; /* left over from `auto` */
	assert_int_equal(when_next(&w), 1120 * MS);
	w.began_ns = 1120 * MS; /* and it fails */
	assert_int_equal(when_next(&w), 1145 * MS);
}

static void fixed_does_not_repay_a_single_stall(void **state)
{
	struct when w = { .interval_ns = 25 * MS, .began_ns = 1000 * MS, .ended_ns = 31000 * MS,
			  .previous_ns = 2 * MS };

	(void)state;
	assert_int_equal(when_next(&w), 32000 * MS);
	w.previous_ns = 3000 * MS;
	assert_int_equal(when_next(&w), 37000 * MS);
	w.ended_ns = 3000 * MS; /* all pauses are long */
	assert_int_equal(when_next(&w), 7000 * MS);
}

static void auto_is_soon_when_output_waits(void **state)
{
	struct when w = { .adapts = true, .interval_ns = 100 * MS, .began_ns = 1000 * MS,
			  .ended_ns = 1004 * MS };

	(void)state;
	assert_int_equal(when_next(&w), 1800 * MS);
	w.pages = WHEN_QUIET_PAGES + 1;
	assert_int_equal(when_next(&w), 1100 * MS);
	w.ended_ns = 1060 * MS;
	assert_int_equal(when_next(&w), 1180 * MS);
	w.ended_ns = 1004 * MS;
	w.waits = true;
	assert_int_equal(when_next(&w), 1025 * MS);
	w.ended_ns = 1001 * MS;
	assert_int_equal(when_next(&w), 1010 * MS);
	w.ended_ns = 1020 * MS;
	assert_int_equal(when_next(&w), 1060 * MS);
	w.idle = true;
	assert_int_equal(when_next(&w), 1020 * MS);
	w.began_ns = 1021 * MS; /* and it fails */
	assert_int_equal(when_next(&w), 1046 * MS);
}

/* A guest that always works and always answers, with pauses of any length. */
static void a_busy_guest_keeps_two_thirds_of_its_time(void **state)
{
	struct when w = { .adapts = true, .interval_ns = 100 * MS, .pages = 1000 };
	uint64_t now = MS, stopped = 0, seed = 1;

	(void)state;
	for (int i = 0; i < 1000000; i++) {
		seed = seed * 6364136223846793005u + 1442695040888963407u;
		w.waits = false;
		w.began_ns = now;
		w.ended_ns = now + seed % (20 * MS);
		stopped += w.ended_ns - w.began_ns;
		w.waits = (seed >> 40) % 4 != 0;
		now = when_next(&w);
		assert_true(now > w.ended_ns);
		assert_true(now <= w.began_ns + w.interval_ns || now <= w.ended_ns +
			    WHEN_RUN_SHARE_MIN * (w.ended_ns - w.began_ns) + WHEN_RUN_MIN_NS);
	}
	assert_true(stopped * (1 + WHEN_RUN_SHARE_MIN) <= now);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(fixed_counts_from_pause_to_pause),
		cmocka_unit_test(fixed_leaves_the_guest_two_thirds),
		cmocka_unit_test(fixed_does_not_repay_a_single_stall),
		cmocka_unit_test(auto_is_soon_when_output_waits),
		cmocka_unit_test(a_busy_guest_keeps_two_thirds_of_its_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
