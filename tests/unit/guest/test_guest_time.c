/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_guest_time.c - the age of a state, a clock's loss, and how a state tells both. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "catch_up.h"
#include "guest_time.h"
#include "qemu_stream.h"
#include "util.h"

#define MS NS_PER_MS
#define DAY_MS UINT64_C(86400000)

enum { NO_CLOCK, OURS, THEIRS, THIRD };

static void arrives(struct state_age *a, uint64_t clock, uint64_t made_ms, uint64_t now_ms)
{
	state_age_arrived(a, (struct time_stamp){ clock, made_ms * MS },
			  (struct time_stamp){ OURS, now_ms * MS });
}

static uint64_t age_ms(const struct state_age *a, uint64_t now_ms)
{
	return state_age_ns(a, now_ms * MS) / MS;
}

static void own_clock_gives_the_exact_age(void **state)
{
	struct state_age a = { 0 };

	(void)state;
	assert_int_equal(age_ms(&a, 500), 0);
	arrives(&a, OURS, 1000, DAY_MS);
	assert_int_equal(age_ms(&a, DAY_MS + 1500), DAY_MS + 500);
	arrives(&a, OURS, 2 * DAY_MS, DAY_MS); /* from the future */
	assert_int_equal(age_ms(&a, DAY_MS + 7), 7);
}

static void no_stamp_counts_from_the_arrival(void **state)
{
	struct state_age a = { 0 };

	(void)state;
	arrives(&a, NO_CLOCK, 0, 1000);
	arrives(&a, NO_CLOCK, 0, 2000);
	assert_int_equal(age_ms(&a, 2300), 300);
	state_age_at_least(&a, 5000 * MS);
	assert_int_equal(age_ms(&a, 2300), 5300);
}

static void a_slow_state_is_older_than_its_arrival(void **state)
{
	struct state_age a = { 0 };

	(void)state;
	arrives(&a, THEIRS, DAY_MS + 1000, 1400);
	arrives(&a, THEIRS, DAY_MS + 1500, 1502); /* the fastest */
	arrives(&a, THEIRS, DAY_MS + 1600, 4600);
	assert_int_equal(age_ms(&a, 5600), 4000 - 2);
	arrives(&a, THEIRS, DAY_MS + 1600, 5000); /* the same again */
	assert_int_equal(age_ms(&a, 5600), 4000 - 2);
	arrives(&a, THIRD, DAY_MS + 1700, 6000);
	assert_int_equal(age_ms(&a, 6001), 1);
}

static void drift_does_not_add_up(void **state)
{
	struct state_age a = { 0 };
	uint64_t t;

	(void)state;
	for (t = 1000; t < DAY_MS; t += 1000) { /* their clock is slow by a thousandth */
		arrives(&a, THEIRS, t - t / 1000, t);
		assert_in_range(age_ms(&a, t), 0, 20);
	}
	t += DAY_MS;
	arrives(&a, THEIRS, t - t / 1000, t);
	assert_int_equal(age_ms(&a, t), 0);
}

static void a_wild_stamp_is_no_older_than_the_windows(void **state)
{
	static const uint64_t wild[] = {
		5, UINT64_MAX, 0, 1, UINT64_MAX / 2, UINT64_MAX / 2 + 1, 2
	};
	struct state_age a = { 0 };

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(wild); i++) {
		state_age_arrived(&a, (struct time_stamp){ THEIRS, wild[i] },
				  (struct time_stamp){ OURS, i * MS });
		assert_in_range(age_ms(&a, i), 0, i);
	}
}

static void loss_follows_the_recent_pauses(void **state)
{
	struct time_loss l = { 0 };
	uint64_t host = DAY_MS * MS, guest = 0;

	(void)state;
	assert_int_equal(time_loss_ppm(&l, host), 0);
	for (int i = 0; i < 1000; i++)
		time_loss_add(&l, host += 25 * MS, guest += 20 * MS);
	assert_in_range(time_loss_ppm(&l, host), 199999, 200000);
	for (int i = 0; i < 1000; i++)
		time_loss_add(&l, host += 25 * MS, guest += 24 * MS);
	assert_in_range(time_loss_ppm(&l, host), 39999, 40000);
	assert_int_equal(time_loss_ppm(&l, host + GUEST_TIME_WINDOW_NS), 0);
	time_loss_add(&l, host += 25 * MS, guest + DAY_MS * MS);
	assert_int_equal(time_loss_ppm(&l, host), 0);
}

static void the_tail_carries_the_stamp(void **state)
{
	struct qemu_tail t = { .self_contained = true, .stamp = { UINT64_MAX, 1 } }, got;
	uint8_t buf[QEMU_TAIL_MAX], *dot;
	size_t n;

	(void)state;
	memset(t.machine, 'm', sizeof(t.machine) - 1);
	memset(t.emulator, 'e', sizeof(t.emulator) - 1);
	n = qemu_tail_put(buf, &t);
	assert_true(qemu_tail_get(buf, n, &got) && got.self_contained);
	assert_memory_equal(&got.stamp, &t.stamp, sizeof(t.stamp));
	dot = memchr(buf, '.', n);
	assert_non_null(dot);
	dot[1] = 'x';
	assert_true(qemu_tail_get(buf, n, &got));
	assert_int_equal(got.stamp.clock, 0);
	t.stamp.clock = 0;
	assert_true(qemu_tail_put(buf, &t) < n);
}

static void the_virtual_clock_is_found_or_not(void **state)
{
	static const char s[] = "QEVM\0\0\0\3"
				"\4\0\0\0\0"
				"\5timer"
				"\0\0\0\0"
				"\0\0\0\2"
				"tickstck"
				"unused.."
				"\0\0\0\1\0\0\0\2";
	uint64_t ns = 0;

	(void)state;
	assert_true(qemu_stream_clock(s, sizeof(s) - 1, &ns));
	assert_int_equal(ns, UINT64_C(0x100000002));
	for (size_t n = 0; n < sizeof(s) - 1; n++)
		assert_false(qemu_stream_clock(s, n, &ns));
	assert_false(qemu_stream_clock(s + 9, sizeof(s) - 10, &ns));
}

static void a_watchdog_is_found_if_it_may_run(void **state)
{
	static const char esb[] = "\x19"
				  "0000:00:05.0/i6300esb_wdt";
	char tco[] = "\5\x0b"
		     "ich9_pm/tco\0\0\0\1"
		     "eighteen registers"
		     "\0";
	const size_t n = sizeof(tco) - 1;

	(void)state;
	assert_true(qemu_stream_watchdog(esb, sizeof(esb) - 1));
	assert_true(qemu_stream_watchdog(tco, n));
	for (size_t less = 0; less < n; less++)
		assert_false(qemu_stream_watchdog(tco, less));
	tco[n - 1] = '\xff';
	assert_false(qemu_stream_watchdog(tco, n));
}

/* Milliseconds that a guest runs, in turns of `turn_ms`, until its clock has made up for a stand. */
static int64_t catch_up_ms(int64_t stand_ms, int64_t turn_ms, bool watchdog, int64_t longest_ms)
{
	const int64_t ms = (int64_t)MS;
	int64_t spent = 0, behind = stand_ms * ms, turns = 0;

	for (;; turns++) {
		int64_t step =
			catch_up_step(&spent, turns > 0 ? turn_ms * ms : 0, behind, watchdog);

		assert_in_range(step, 1, longest_ms * ms);
		behind -= step;
		if (behind == 0)
			return turns * turn_ms;
	}
}

static void a_stand_is_made_up_in_steps_that_the_guest_earns(void **state)
{
	(void)state;
	assert_int_equal(catch_up_ms(1000, 50, false, 1000), 0);
	assert_int_equal(catch_up_ms(11000, 50, false, 1000), 1000);
	assert_int_equal(catch_up_ms(11000, 1, false, 1000), 1000);
	assert_int_equal(catch_up_ms(3000, 60000, false, 1000), 120000);
	assert_int_equal(catch_up_ms(250, 50, true, 250), 0);
	assert_int_equal(catch_up_ms(10250, 50, true, 250), 10000);
}

static void a_watchdog_that_appears_ends_the_hurry(void **state)
{
	int64_t spent = 0;

	(void)state;
	assert_int_equal(catch_up_step(&spent, 0, CATCH_UP_MAX_NS, false), CATCH_UP_STEP_NS);
	assert_int_equal(catch_up_step(&spent, 50 * MS, CATCH_UP_MAX_NS, true), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(own_clock_gives_the_exact_age),
		cmocka_unit_test(no_stamp_counts_from_the_arrival),
		cmocka_unit_test(a_slow_state_is_older_than_its_arrival),
		cmocka_unit_test(drift_does_not_add_up),
		cmocka_unit_test(a_wild_stamp_is_no_older_than_the_windows),
		cmocka_unit_test(loss_follows_the_recent_pauses),
		cmocka_unit_test(the_tail_carries_the_stamp),
		cmocka_unit_test(the_virtual_clock_is_found_or_not),
		cmocka_unit_test(a_watchdog_is_found_if_it_may_run),
		cmocka_unit_test(a_stand_is_made_up_in_steps_that_the_guest_earns),
		cmocka_unit_test(a_watchdog_that_appears_ends_the_hurry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
