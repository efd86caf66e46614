/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_driver_xen_reboot.c - reboots and resets. */
#include "driven_xen.h"

static void reboot_inside(void)
{
	named(here, "vm1")->end = XEN_LIFE_REBOOTED;
}

static void until_it_has_booted_again(struct guest *g, int vifs)
{
	until((const unsigned int *)&g->vifs, (unsigned int)vifs);
	settle(g);
	assert_int_equal(g->gone + g->running, 0);
	assert_false(g->ran_before_the_gate);
	assert_int_equal(domains(here), 1);
	assert_true(named(here, "vm1")->marked);
}

static void a_guest_that_reboots_is_taken_over_in_its_new_boot(void **state)
{
	const uint8_t *ram;
	struct pair p;
	pid_t fed_by;

	(void)state;
	make_pair(&p);
	for (int e = 0; e < EPOCHS; e++)
		one_epoch(&p);
	until(&here->checkpoints, 1);
	fed_by = here->helper;
	here = &hosts[0];
	ram = ops->ram(p.a.d);
	p.a.cfg.xl = NULL; /* xl.cfg is for cold boots */
	reboot_inside();
	until_it_has_booted_again(&p.a, 2);
	assert_ptr_equal(ops->ram(p.a.d), ram);
	one_epoch(&p);
	take_over(&p);
	assert_true(here->helper != fed_by);
	assert_memory_equal(named(here, "vm1")->memory, ops->ram(p.a.d), 32 * 4096UL);
	unmake_pair(&p);
}

static void a_reset_during_a_pause_takes_effect_after_it(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	track(&g);
	begin_epoch(&g);
	assert_int_equal(ops->reset(g.d), 0);
	end_epoch(&g);
	until_it_has_booted_again(&g, 2);
	unmake(&g);
}

static void a_reset_outlives_the_helper(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	assert_int_equal(kill(here->helper, SIGSTOP), 0);
	assert_int_equal(ops->reset(g.d), 0);
	kill_helper();
	await(&g.resets);
	assert_int_equal(g.rc, 0);
	assert_int_equal(here->made, 2);
	assert_false(named(here, "vm1")->paused);
	unmake(&g);
}

static void a_reset_that_xen_refuses_is_reported_and_forgotten(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	here->no_reset = true;
	assert_int_equal(ops->reset(g.d), 0);
	await(&g.resets);
	assert_string_equal(g.why, "Xen refuses");
	here->no_reset = false;
	kill_helper();
	until(&here->opened, 2);
	track(&g);
	begin_epoch(&g);
	end_epoch(&g);
	assert_int_equal(here->made, 1);
	unmake(&g);
}

static void a_reset_is_done_when_the_next_domain_runs(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	here->no_create = true;
	assert_int_equal(ops->reset(g.d), 0);
	until_it_waits_for(&g, "no memory for it");
	assert_int_equal(g.resets, 0);
	here->no_create = false;
	await(&g.resets);
	assert_int_equal(g.rc, 0);
	unmake(&g);
}

static void a_reboot_outlives_a_checkpoint_and_errors(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	track(&g);
	reboot_inside();
	here->no_create = true;
	assert_int_equal(ops->suspend(g.d), 0);
	await(&g.suspended);
	assert_true(g.rc < 0);
	until_it_waits_for(&g, "no memory for it");
	assert_int_equal(ops->suspend(g.d), -EAGAIN);
	here->no_create = false;
	until_it_has_booted_again(&g, 2);
	epoch_again(&g);
	here->dies_in = IN_MARK;
	reboot_inside();
	until_it_has_booted_again(&g, 3);
	epoch_again(&g);
	unmake(&g);
	assert_int_equal(domains(here), 0);
}

static void other_ends_are_no_reboot(void **state)
{
	static const enum xen_life ends[] = { XEN_LIFE_REBOOTED, XEN_LIFE_CRASHED,
					      XEN_LIFE_WATCHDOG };
	struct guest g;

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
		here->no_reboot = ends[i] == XEN_LIFE_REBOOTED;
		make(&g);
		boot_well(&g);
		named(here, "vm1")->end = ends[i];
		await(&g.gone);
		assert_int_equal(g.expected, here->no_reboot ? 0 : -1);
		assert_int_equal(g.incidents[GUEST_PANICS], ends[i] == XEN_LIFE_CRASHED);
		assert_int_equal(g.incidents[GUEST_WATCHDOG_FIRES], ends[i] == XEN_LIFE_WATCHDOG);
		assert_int_equal(domains(here), 0);
		unmake(&g);
	}
}

/* remusd gives up a guest that keeps waiting for something. */
static void a_long_round_is_no_hang(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	track(&g);
	here->slow_rounds = 1;
	reboot_inside();
	until((const unsigned int *)&g.vifs, 2);
	while (ops->suspend(g.d) != 0)
		pass(5);
	for (; g.suspended == 0; pass(20))
		assert_string_equal(ops->waits_for(g.d), "");
	assert_int_equal(g.rc, 0);
	unmake(&g);
}

static void the_live_copy_goes_on_until_a_round_is_short(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	here->slow_rounds = 2;
	track(&g);
	assert_true(here->rounds > here->slow_rounds);
	unmake(&g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_guest_that_reboots_is_taken_over_in_its_new_boot),
		T(a_reset_during_a_pause_takes_effect_after_it),
		T(a_reset_outlives_the_helper),
		T(a_reset_that_xen_refuses_is_reported_and_forgotten),
		T(a_reset_is_done_when_the_next_domain_runs),
		T(a_reboot_outlives_a_checkpoint_and_errors),
		T(a_long_round_is_no_hang),
		T(the_live_copy_goes_on_until_a_round_is_short),
		T(other_ends_are_no_reboot),
	};

	return run_on_two_hosts(tests, ARRAY_LEN(tests));
}
