/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_driver_xen.c - a domain's start, its checkpoints and its end. */
#include "driven_xen.h"

static void a_guest_boots_behind_its_gate_and_ends(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	assert_int_equal(domains(here), 1);
	kill_guest(&g);
	await(&g.gone);
	assert_int_equal(g.expected, 1);
	assert_int_equal(domains(here), 0);
	assert_null(ops->ram(g.d));
	kill_guest(&g); /* there is none */
	await(&g.gone);
	unmake(&g);
}

static void epochs_are_taken_over_at_the_other_host(void **state)
{
	struct guest a, b;
	char err[256] = "";
	uint8_t fa[16], fb[16];
	uint64_t count = 0;

	(void)state;
	make(&a);
	boot_well(&a);
	track(&a);
	here = &hosts[1];
	make(&b);
	assert_int_equal(ops->standby(b.d, NULL, err, sizeof(err)), 0);
	await(&b.standby);
	assert_int_equal(b.rc, 0);
	ops->fingerprint(a.d, fa);
	ops->fingerprint(b.d, fb);
	assert_memory_equal(fa, fb, 16);
	here = &hosts[0];
	for (int e = 0; e < EPOCHS; e++) {
		begin_epoch(&a);
		for (gfn_t p = page_bitmap_next(&a.dirty, 0);
		     p < a.dirty.npages; p = page_bitmap_next(&a.dirty, p + 1))
			memcpy(ops->ram(b.d) + p * 4096,
			       ops->ram(a.d) + p * 4096, 4096);
		if (e > 0) /* 5 counts of 5 pages, and page 0, twice at most */
			assert_in_range(page_bitmap_count(&a.dirty), 1, 22);
		page_bitmap_clear_all(&a.dirty);
		count = named(here, "vm1")->count;
		end_epoch(&a);
	}
	assert_int_equal(domains(&hosts[1]), 0); /* nothing until then */
	here = &hosts[1];
	assert_int_equal(ops->activate(b.d, a.state, a.state_bytes, err,
				       sizeof(err)), 0);
	await(&b.running);
	assert_string_equal(b.why, "");
	assert_int_equal(b.vifs, 1);
	assert_false(b.ran_before_the_gate);
	assert_int_equal(here->unpaused_early, 0);
	assert_int_equal(named(here, "vm1")->count, count);
	assert_false(named(here, "vm1")->paused);
	track(&b); /* and goes on to be one that is protected */
	begin_epoch(&b);
	end_epoch(&b);
	unmake(&b);
	here = &hosts[0];
	unmake(&a);
	assert_int_equal(domains(&hosts[0]) + domains(&hosts[1]), 0);
}

static void a_kill_ends_it_in_every_state(void **state)
{
	char err[256] = "";

	(void)state;
	for (int when = 0; when < 6; when++) {
		struct guest g;

		make(&g);
		if (when == 0) {
			assert_int_equal(ops->standby(g.d, NULL, err,
						      sizeof(err)), 0);
		} else if (when == 1) {
			assert_int_equal(ops->boot(g.d, NULL, err, sizeof(err)),
					 0);
		} else {
			boot_well(&g);
			assert_int_equal(ops->track_start(g.d, err,
							  sizeof(err)), 0);
		}
		if (when >= 3)
			assert_int_equal(ops->suspend(g.d), 0);
		if (when >= 4)
			await(&g.saved);
		if (when >= 5)
			assert_int_equal(ops->resume(g.d), 0);
		kill_guest(&g);
		await(&g.gone);
		assert_int_equal(g.expected, 1);
		assert_int_equal(domains(here), 0);
		assert_int_equal(g.standby, 0);
		assert_int_equal(g.resumed, 0);
		unmake(&g);
	}
}

static void a_guest_that_powers_off_is_gone(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	assert_int_equal(ops->powerdown(g.d), 0);
	await(&g.gone);
	assert_int_equal(g.expected, 0);
	assert_string_equal(g.why, "the guest powered off");
	assert_int_equal(domains(here), 0);
	unmake(&g);
}

static void a_guest_that_powers_off_between_checkpoints_is_gone(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	track(&g);
	begin_epoch(&g);
	end_epoch(&g);
	assert_int_equal(ops->powerdown(g.d), 0);
	await(&g.gone);
	assert_int_equal(g.expected, 0);
	assert_int_equal(domains(here), 0);
	unmake(&g);
}

static void a_domain_is_destroyed_however_many_tries_it_takes(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	here->no_destroy = 2;
	kill_guest(&g);
	await(&g.gone);
	assert_int_equal(here->no_destroy, 0);
	assert_int_equal(domains(here), 0);
	unmake(&g);
}

static void a_domain_outlives_a_crash_of_remusd(void **state)
{
	char path[PATH_MAX], err[256] = "";
	struct guest next;
	int status;
	pid_t pid;

	(void)state;
	pid = fork();
	if (pid == 0) {
		struct guest g;

		loop = qb_loop_create();
		make(&g);
		boot_well(&g);
		track(&g);
		_exit(domains(here) == 1 ? 0 : 1); /* as if killed */
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	make(&next);
	assert_int_equal(xen_orphan_pause(fake_xen_here(), &next.cfg, 0, err, sizeof(err)), 0);
	assert_true(named(here, "vm1")->paused);
	assert_int_equal(xen_kept_file(&next.cfg, -1, 4096, path), 0);
	assert_int_equal(ops->use(next.d, path), 0);
	assert_int_equal(ops->standby(next.d, NULL, err, sizeof(err)), 0);
	await(&next.standby);
	assert_int_equal(ops->activate(next.d, "", 1, err, sizeof(err)), 0);
	await(&next.running);
	assert_false(named(here, "vm1")->paused);
	assert_int_equal(here->made, 1);
	ops->use(next.d, NULL);
	unmake(&next);
	assert_int_equal(xen_orphan_pause(fake_xen_here(), &next.cfg, 0, err, sizeof(err)), -ESRCH);
}

static void what_cannot_be_protected_is_left_alone(void **state)
{
	struct guest g;
	uint32_t domid;

	(void)state;
	here->unfit = true;
	new_domain(here, "vm1", &domid);
	make(&g);
	boot(&g);
	assert_true(g.rc < 0);
	assert_string_equal(g.why, "it is unfit");
	assert_int_equal(g.vifs, 0);
	assert_non_null(named(here, "vm1")); /* not ours */
	assert_false(named(here, "vm1")->paused);
	here->d[domid].there = false;
	boot(&g);
	assert_true(g.rc < 0);
	assert_int_equal(domains(here), 0); /* ours */
	g.cfg.xl = NULL;
	boot(&g);
	assert_non_null(strstr(g.why, "no xl"));
	unmake(&g);
}

static void a_running_domain_is_attached_to(void **state)
{
	struct guest g;
	uint32_t domid;

	(void)state;
	new_domain(here, "vm1", &domid)->count = 77;
	make(&g);
	boot_well(&g);
	assert_int_equal(here->d[domid].count, 77);
	assert_true(here->d[domid].marked);
	unmake(&g);
	assert_int_equal(domains(here), 0);
}

static void without_a_gate_it_never_runs(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	g.no_gate = true;
	boot(&g);
	assert_true(g.rc < 0);
	assert_string_equal(g.why, "no gate");
	assert_int_equal(domains(here), 0);
	unmake(&g);
}

static void without_a_gate_a_running_domain_is_given_back(void **state)
{
	struct guest g;
	uint32_t domid;
	struct domain *d = new_domain(here, "vm1", &domid);

	(void)state;
	make(&g);
	g.no_gate = true;
	boot(&g);
	assert_true(g.rc < 0);
	assert_string_equal(g.why, "no gate");
	kill_guest(&g);
	await(&g.gone);
	assert_true(d->there && !d->paused && !d->marked);
	d->marked = true; /* an earlier remusd's: its backup may have taken over */
	boot(&g);
	assert_true(g.rc < 0);
	assert_int_equal(domains(here), 0);
	unmake(&g);
}

static void a_stream_that_fails_is_told_and_begun_anew(void **state)
{
	struct guest g;
	char err[256] = "";

	(void)state;
	make(&g);
	boot_well(&g);
	here->no_save = true;
	track_in_vain(&g, err, sizeof(err));
	assert_string_equal(err, "no log-dirty");
	assert_int_equal(ops->suspend(g.d), 0);
	await(&g.suspended);
	assert_true(g.rc < 0);
	here->no_save = false;
	track(&g);
	begin_epoch(&g);
	end_epoch(&g);
	here->no_suspend = true;
	assert_int_equal(ops->suspend(g.d), 0);
	await(&g.suspended);
	assert_true(g.rc < 0);
	assert_false(named(here, "vm1")->stopped);
	here->no_suspend = false;
	begin_epoch(&g); /* without another track_start() */
	end_epoch(&g);
	unmake(&g);
}

static void memory_that_has_no_place_is_told(void **state)
{
	struct guest g;
	char err[256] = "";

	(void)state;
	make(&g);
	boot_well(&g);
	here->too_big = true;
	track_in_vain(&g, err, sizeof(err));
	assert_non_null(strstr(err, "more memory than the configuration"));
	assert_false(named(here, "vm1")->stopped);
	assert_int_equal(g.gone, 0);
	unmake(&g);
}

static void a_stream_left_alone_is_begun_anew(void **state)
{
	struct guest g;
	char err[256] = "";

	(void)state;
	make(&g);
	boot_well(&g);
	track(&g);
	begin_epoch(&g);
	end_epoch(&g);
	assert_int_equal(ops->settled(g.d, err, sizeof(err)), 1);
	assert_int_equal(here->saves, 1);
	pass(3200);
	assert_int_equal(ops->settled(g.d, err, sizeof(err)), 0);
	settle(&g);
	assert_int_equal(here->saves, 2);
	begin_epoch(&g);
	end_epoch(&g);
	/* And when a suspend() comes before the new one has begun. */
	pass(3200);
	assert_int_equal(ops->settled(g.d, err, sizeof(err)), 0);
	begin_epoch(&g);
	assert_int_equal(here->saves, 3);
	end_epoch(&g);
	unmake(&g);
}

static bool may_raise_priority(void)
{
	const int usual = getpriority(PRIO_PROCESS, 0);

	return setpriority(PRIO_PROCESS, 0, PRIO_MIN) == 0 && setpriority(PRIO_PROCESS, 0, usual) == 0;
}

static void a_guest_resumes_ahead_once(void **state)
{
	struct guest g;

	(void)state;
	make(&g);
	boot_well(&g);
	track(&g);
	for (unsigned int e = 1; e <= 3; e++) {
		begin_epoch(&g);
		if (may_raise_priority())
			assert_int_equal(getpriority(PRIO_PROCESS, (id_t)here->helper), PRIO_MIN);
		assert_true(named(here, "vm1")->stopped);
		ops->resume_ahead(g.d);
		for (int ms = 0; here->resumes < e && ms < WAIT_MS; ms++)
			usleep(1000); /* without the loop: resume() follows in the same turn */
		assert_int_equal(here->resumes, e);
		end_epoch(&g);
	}
	unmake(&g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_guest_boots_behind_its_gate_and_ends),
		T(epochs_are_taken_over_at_the_other_host),
		T(a_kill_ends_it_in_every_state),
		T(a_guest_that_powers_off_is_gone),
		T(a_guest_that_powers_off_between_checkpoints_is_gone),
		T(a_domain_is_destroyed_however_many_tries_it_takes),
		T(a_domain_outlives_a_crash_of_remusd),
		T(what_cannot_be_protected_is_left_alone),
		T(a_running_domain_is_attached_to),
		T(without_a_gate_it_never_runs),
		T(without_a_gate_a_running_domain_is_given_back),
		T(a_stream_that_fails_is_told_and_begun_anew),
		T(memory_that_has_no_place_is_told),
		T(a_stream_left_alone_is_begun_anew),
		T(a_guest_resumes_ahead_once),
	};

	return run_on_two_hosts(tests, ARRAY_LEN(tests));
}
