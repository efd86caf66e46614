/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_driver_xen_last_copy.c - S10: nothing but a permit ends a guest or a checkpoint. */
#include "driven_xen.h"

static void nothing_ends_without_its_permit(void **state)
{
	struct discard_permit wrong[] = { order(COPY_DISK), { .kind_ = COPY_GUEST } };
	struct discard_permit guest = order(COPY_GUEST), checkpoint = order(COPY_CHECKPOINT);
	struct pair p;

	(void)state;
	make_pair(&p);
	one_epoch(&p);
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
		ops->kill(p.a.d, &wrong[i]);
		ops->kill(p.b.d, &wrong[i]);
	}
	ops->kill(p.a.d, &checkpoint);
	ops->kill(p.b.d, &guest);
	one_epoch(&p);
	take_over(&p);
	assert_int_equal(p.a.gone + p.b.gone, 0);
	unmake_pair(&p);
}

static void a_guest_outlives_its_helper_in_every_state(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	kill_helper(); /* without a stream */
	track(&g);
	kill_helper(); /* in the live copy */
	epoch_again(&g);
	kill_helper(); /* between checkpoints */
	epoch_again(&g);

	here->dies_in = IN_SUSPEND; /* the guest suspends, and nobody hears of it */
	assert_int_equal(ops->suspend(g.d), 0);
	await(&g.suspended);
	assert_true(g.rc < 0);
	epoch_again(&g);

	begin_epoch(&g);
	kill_helper();
	pass(300); /* longer than a helper takes to look at its domain */
	assert_true(named(here, "vm1")->stopped);
	here->dies_in = IN_RESUME;
	end_epoch(&g);
	assert_false(named(here, "vm1")->stopped);
	epoch_again(&g);
	assert_int_equal(here->made, 1);
	unmake(&g);
}

static void a_helper_that_hangs_is_waited_for(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	track(&g);
	kill(here->helper, SIGSTOP);
	assert_int_equal(ops->suspend(g.d), 0);
	until_it_waits_for(&g, "the guest to suspend");
	kill(here->helper, SIGCONT);
	await(&g.suspended);
	await(&g.saved);
	end_epoch(&g);
	unmake(&g);
}

static void a_resume_that_fails_is_tried_again(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	track(&g);
	begin_epoch(&g);
	here->no_resume = here->no_answer = true;
	assert_int_equal(ops->resume(g.d), 0);
	until_it_waits_for(&g, "Xen to resume the domain");
	assert_int_equal(g.resumed, 0);
	here->no_resume = here->no_answer = false;
	await(&g.resumed);
	assert_int_equal(g.rc, 0);
	epoch_again(&g);
	unmake(&g);
}

static void a_guest_that_suspends_too_late_is_resumed(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	named(here, "vm1")->stopped = true;
	until(&here->resumes, 1);
	track(&g);
	epoch_again(&g);
	unmake(&g);
}

static void a_running_domain_outlives_the_helper_that_adopts_it(void **state)
{
	struct guest g;
	uint32_t domid;
	struct domain *d = new_domain(here, "vm1", &domid);

	(void)state;
	make(&g);
	here->dies_in = IN_PAUSE;
	boot(&g);
	assert_true(g.rc < 0);
	assert_true(d->there && !d->paused && !d->marked);
	here->dies_in = IN_MARK;
	boot_well(&g);
	assert_int_equal(here->made, 1);
	unmake(&g);
}

static void a_kept_guest_outlives_errors_of_xenstore(void **state)
{
	char path[PATH_MAX], err[256] = "";
	struct guest a, b;

	(void)state;
	keep_guest(&a, &b, path);
	here->no_answer = true;
	assert_int_equal(ops->activate(b.d, a.state, a.state_bytes, err, sizeof(err)), 0);
	until_it_waits_for(&b, "xenstore");
	here->no_answer = false;
	await(&b.running);
	assert_int_equal(access(path, F_OK), 0);
	assert_int_equal(ops->standby(b.d, NULL, err, sizeof(err)), 0);
	await(&b.standby);
	here->dies_in = IN_UNPAUSE;
	assert_int_equal(ops->activate(b.d, a.state, a.state_bytes, err, sizeof(err)), 0);
	await(&b.running);
	assert_int_equal(b.rc, 0);
	assert_int_equal(here->made, 1);
	ops->use(b.d, NULL);
	unmake(&a);
	unmake(&b);
}

static void a_restore_is_tried_until_the_guest_runs(void **state)
{
	static const enum step steps[] = { IN_MARK, IN_RENAME, IN_UNPAUSE, NOWHERE };
	struct pair p;

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
		assert_int_equal(set_up(NULL), 0);
		make_pair(&p);
		one_epoch(&p);
		until(&here->checkpoints, 1);
		here->dies_in = steps[i];
		here->lost_unrun = steps[i] == NOWHERE;
		here->no_restore = 2;
		take_over(&p);
		assert_int_equal(here->dies_in, NOWHERE);
		assert_false(here->lost_unrun);
		/* A guest that may have run is never restored again. */
		assert_int_equal(here->whole, steps[i] != IN_UNPAUSE);
		unmake_pair(&p);
	}
}

static void a_takeover_that_waits_can_be_cancelled(void **state)
{
	char err[256] = "";
	struct pair p;

	(void)state;
	make_pair(&p);
	one_epoch(&p);
	p.b.no_gate = true;
	assert_int_equal(ops->activate(p.b.d, p.a.state, p.a.state_bytes, err, sizeof(err)), 0);
	until_it_waits_for(&p.b, "no gate");
	assert_true(ops->cancel_activate(p.b.d));
	p.b.no_gate = false;
	one_epoch(&p);
	take_over(&p);
	assert_false(ops->cancel_activate(p.b.d));
	unmake_pair(&p);
}

static void an_older_checkpoint_is_never_resumed(void **state)
{
	struct pair p;

	(void)state;
	make_pair(&p);
	one_epoch(&p);
	until(&here->checkpoints, 1);
	here->stops_reading = true;
	one_epoch(&p);
	take_over(&p);
	assert_int_equal(here->whole, 1);
	unmake_pair(&p);
}

static bool next_child_fails;

/* A dying process closes its descriptors before its parent hears of its end. */
static void fail_slowly(void)
{
	if (!next_child_fails)
		return;
	close_range(3, ~0u, 0);
	usleep(500000);
	_exit(1);
}

static void on_forked(void)
{
	next_child_fails = false;
}

static void no_domain_runs_before_its_writer_has_ended(void **state)
{
	struct pair p;

	(void)state;
	assert_int_equal(pthread_atfork(NULL, on_forked, fail_slowly), 0);
	make_pair(&p);
	one_epoch(&p);
	until(&here->checkpoints, 1);
	here = &hosts[0];
	begin_epoch(&p.a); /* and the driver does not hear of it, so it starts no writer */
	end_epoch(&p.a);
	here = &hosts[1];
	for (gfn_t g = 0; g < ops->npages(p.b.d); g++)
		ops->changes(p.b.d, g);
	memcpy(ops->ram(p.b.d), ops->ram(p.a.d), ops->npages(p.a.d) * 4096);
	next_child_fails = true;
	take_over(&p);
	assert_int_equal(here->whole, 1);
	unmake_pair(&p);
}

static void what_a_helper_started_is_dead_before_its_successor(void **state)
{
	struct guest g;

	(void)state;
	here->forks = true;
	make(&g);
	boot_well(&g);
	assert_true(lives(here->grandchild));
	here->forks = false;
	kill_helper();
	assert_int_equal(here->overlaps, 0);
	unmake(&g);
}

static void the_helper_of_a_former_remusd_is_waited_for(void **state)
{
	char err[256] = "";
	struct guest g;
	pid_t pid, helper;

	(void)state;
	pid = fork();
	if (pid == 0) {
		loop = qb_loop_create();
		make(&g);
		boot_well(&g);
		_exit(kill(here->helper, SIGSTOP));
	}
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	helper = here->helper;
	make(&g);
	assert_int_equal(ops->standby(g.d, NULL, err, sizeof(err)), 0);
	until_it_waits_for(&g, "Xen's helper");
	assert_int_equal(here->helper, helper);
	kill(helper, SIGCONT);
	await(&g.standby);
	assert_int_equal(domains(here), 0);
	unmake(&g);
}

static void suspend_in_vain(struct guest *g)
{
	here->hesitates = true;
	assert_int_equal(ops->suspend(g->d), 0);
	await(&g->suspended);
	assert_int_equal(g->rc, -ETIME);
	assert_string_equal(ops->waits_for(g->d), "");
}

static void a_guest_that_does_not_suspend_runs_on(void **state)
{
	char err[256];
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	track(&g);
	suspend_in_vain(&g);
	suspend_in_vain(&g);
	assert_int_equal(ops->settled(g.d, err, sizeof(err)), 0);
	here->hesitates = false;
	until(&here->resumes, 1);
	epoch_again(&g);
	suspend_in_vain(&g);
	assert_int_equal(ops->reset(g.d), 0);
	until(&here->made, 2);
	unmake(&g);
}

static void a_booting_guest_is_not_asked_to_suspend(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	here->awaits_drivers = true;
	boot_well(&g);
	track(&g);
	assert_int_equal(ops->suspend(g.d), 0);
	await(&g.suspended);
	assert_int_equal(g.rc, -ETIME);
	assert_false(named(here, "vm1")->stopped);
	here->awaits_drivers = false;
	until(&here->resumes, 1);
	epoch_again(&g);
	unmake(&g);
}

static void a_guest_outlives_its_device_model(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	track(&g);
	here->hesitates = here->emulator_hangs = true;
	assert_int_equal(ops->suspend(g.d), 0);
	until_it_waits_for(&g, "the guest to suspend");
	here->emulator_died = true;
	await(&g.suspended);
	assert_int_equal(g.rc, -ENODEV); /* with -ETIME it would leave its backup */
	until_it_waits_for(&g, "device model, which has died");
	assert_int_equal(ops->suspend(g.d), -ENODEV);
	assert_false(named(here, "vm1")->stopped);
	assert_int_equal(ops->reset(g.d), 0);
	await(&g.resets);
	assert_int_equal(here->made, 2);
	assert_int_equal(g.gone, 0);
	unmake(&g);
}

static void a_saved_guest_runs_on_one_side_only(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	assert_int_equal(arrival_offer(&g.cfg, STDERR_FILENO, "", 0), 0);
	assert_int_equal(arrival_claim(&g.cfg, ARRIVAL_SOURCE), 0);
	boot(&g);
	assert_string_equal(g.why, "the guest stays with xl");
	assert_int_equal(domains(here), 0);
	assert_int_equal(arrival_end(&g.cfg), 0);

	assert_int_equal(arrival_offer(&g.cfg, STDERR_FILENO, "", 0), 0);
	g.vifs = 0;
	boot_well(&g);
	assert_int_equal(named(here, "vm1")->count, SAVED_COUNT);
	assert_int_equal(arrival_claim(&g.cfg, ARRIVAL_SOURCE), -EEXIST);
	assert_int_equal(arrival_end(&g.cfg), 0);
	unmake(&g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(nothing_ends_without_its_permit),
		T(a_guest_outlives_its_helper_in_every_state),
		T(a_helper_that_hangs_is_waited_for),
		T(a_resume_that_fails_is_tried_again),
		T(a_guest_that_suspends_too_late_is_resumed),
		T(a_running_domain_outlives_the_helper_that_adopts_it),
		T(a_kept_guest_outlives_errors_of_xenstore),
		T(a_restore_is_tried_until_the_guest_runs),
		T(a_takeover_that_waits_can_be_cancelled),
		T(an_older_checkpoint_is_never_resumed),
		T(no_domain_runs_before_its_writer_has_ended),
		T(what_a_helper_started_is_dead_before_its_successor),
		T(the_helper_of_a_former_remusd_is_waited_for),
		T(a_guest_that_does_not_suspend_runs_on),
		T(a_booting_guest_is_not_asked_to_suspend),
		T(a_guest_outlives_its_device_model),
		T(a_saved_guest_runs_on_one_side_only),
	};

	return run_on_two_hosts(tests, ARRAY_LEN(tests));
}
