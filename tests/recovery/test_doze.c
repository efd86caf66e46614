/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_doze.c - breakpoints give way to watchpoints, and no checkpoint runs a guest past one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "debug_regs.h"
#include "doze.h"
#include "flat_kernel.h"
#include "probe.h"
#include "turn.h"

static void both_are_set_while_a_thread_is_under_way(void **state)
{
	(void)state;
	assert_int_equal(doze_next(DOZE_AWAKE, DOZE_AWAKE_NS - 1, false), DOZE_AWAKE);
	assert_int_equal(doze_next(DOZE_AWAKE, UINT64_MAX, false), DOZE_DROWSY);
	assert_true(doze_breaks(DOZE_DROWSY) && doze_watches(DOZE_DROWSY));
	assert_int_equal(doze_next(DOZE_DROWSY, UINT64_MAX, true), DOZE_DROWSY);
	assert_int_equal(doze_next(DOZE_DROWSY, 0, false), DOZE_ASLEEP);
	assert_true(!doze_breaks(DOZE_ASLEEP) && doze_watches(DOZE_ASLEEP));
	assert_int_equal(doze_next(DOZE_ASLEEP, UINT64_MAX, false), DOZE_ASLEEP);
}

static void a_hit_brings_the_breakpoints_back(void **state)
{
	(void)state;
	for (enum doze d = DOZE_AWAKE; d <= DOZE_ASLEEP; d++) {
		assert_int_equal(doze_woken(d, true), DOZE_AWAKE);
		assert_true(doze_breaks(doze_woken(d, false)));
		assert_int_equal(doze_watches(doze_woken(d, false)), doze_watches(d));
	}
	assert_int_equal(doze_woken(DOZE_UNARMED, true), DOZE_UNARMED);
}

static void only_a_clock_that_advances_fails_the_probe(void **state)
{
	struct probe p = { .state = PROBE_SET };

	(void)state;
	for (uint64_t jiffies = 0; jiffies < 1000 * PROBE_CHANGES; jiffies++)
		assert_false(probe_misses(&p, jiffies / 1000 * 1000));
	assert_true(probe_misses(&p, 1));
	assert_false(probe_misses(&p, 2));
	assert_true(probe_has_breakpoint(&p));
}

static void time_arms_nothing(void **state)
{
	(void)state;
	assert_int_equal(doze_next(DOZE_UNARMED, UINT64_MAX, false), DOZE_UNARMED);
	assert_false(doze_breaks(DOZE_UNARMED) || doze_watches(DOZE_UNARMED));
}

static void aborts_keep_the_breakpoints(void **state)
{
	struct recover_policy p[2] = { { .handlers = true } };

	(void)state;
	assert_true(doze_suits(p, 2));
	p[1] = (struct recover_policy){ .aborts = true };
	assert_false(doze_suits(p, 2));
	p[1] = (struct recover_policy){ .asserts = true };
	assert_false(doze_suits(p, 2));
}

static void a_checkpoint_waits_for_a_sleeper(void **state)
{
	struct turn t = { .asleep = 1 };

	(void)state;
	/* remusd has asked while recovery was falling asleep, and must not keep it out now */
	assert_true(turn_take(&t, TURN_RECOVERY));
	assert_false(turn_take_unless_woken(&t, false));
	turn_give(&t, TURN_RECOVERY);
	assert_false(turn_take_unless_woken(&t, true));
	assert_true(turn_take(&t, TURN_RECOVERY));
	atomic_store(&t.asleep, 0);
	turn_give(&t, TURN_RECOVERY);
	assert_true(turn_take_unless_woken(&t, true));
}

static void recovery_waits_until_a_standby_runs(void **state)
{
	struct turn t = { 0 }, busy = { .of = TURN_RECOVERY };

	(void)state;
	turn_take_to_run(&t);
	assert_int_equal(t.runs, 1);
	assert_false(turn_take(&t, TURN_RECOVERY));
	turn_give(&t, TURN_CHECKPOINT);
	assert_true(turn_take(&t, TURN_RECOVERY));

	/* A takeover does not wait for a turn that recovery has, but recovery gets no new one. */
	turn_take_to_run(&busy);
	assert_int_equal(busy.runs, 1);
	turn_give(&busy, TURN_RECOVERY);
	assert_false(turn_take(&busy, TURN_RECOVERY));
	turn_give(&busy, TURN_CHECKPOINT);
	assert_true(turn_take(&busy, TURN_RECOVERY));
}

static void the_page_is_laid_out_as_ever(void **state)
{
	(void)state;
	assert_int_equal(offsetof(struct turn, runs), 8);
	assert_int_equal(offsetof(struct turn, beat), 16);
	assert_int_equal(TURN_BYTES_MIN, 24);
}

static void a_repeated_stop_keeps_its_turn(void **state)
{
	struct turn t = { 0 };

	(void)state;
	assert_true(turn_take_unless_woken(&t, false));
	assert_true(turn_take_unless_woken(&t, false));
	assert_false(turn_take(&t, TURN_RECOVERY));
	turn_give(&t, TURN_CHECKPOINT);
	assert_true(turn_take(&t, TURN_RECOVERY));
}

static void any_breakpoint_of_the_guest_needs_the_debug_registers(void **state)
{
	const uint64_t cpus = 0x10000, tasks = 0x11000, install = 0x12000;

	(void)state;
	flat_kernel();
	ram[0] = 1; /* a kernel without the symbols is not read at 0 */
	assert_false(debug_regs_are_needed(&k, 0));
	k.symbol[SYM_CPU_SLOTS] = cpus;
	k.debugged_tasks = tasks;
	k.on_install = install;
	assert_false(debug_regs_are_needed(&k, install + 1));
	assert_true(debug_regs_are_needed(&k, install));
	for (unsigned int slot = 0; slot <= DEBUG_REGS; slot++) {
		ram[cpus / 8 + slot / 2] = UINT64_C(1) << (slot % 2 * 32);
		assert_int_equal(debug_regs_are_needed(&k, 0), slot < DEBUG_REGS);
		ram[cpus / 8 + slot / 2] = 0;
	}
	ram[tasks / 8] = 1;
	assert_true(debug_regs_are_needed(&k, 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_are_set_while_a_thread_is_under_way),
		cmocka_unit_test(a_hit_brings_the_breakpoints_back),
		cmocka_unit_test(only_a_clock_that_advances_fails_the_probe),
		cmocka_unit_test(time_arms_nothing),
		cmocka_unit_test(aborts_keep_the_breakpoints),
		cmocka_unit_test(a_checkpoint_waits_for_a_sleeper),
		cmocka_unit_test(recovery_waits_until_a_standby_runs),
		cmocka_unit_test(the_page_is_laid_out_as_ever),
		cmocka_unit_test(a_repeated_stop_keeps_its_turn),
		cmocka_unit_test(any_breakpoint_of_the_guest_needs_the_debug_registers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
