/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_driver_xen_standby.c - the standby domain of a backup, and what a restart of remusd keeps. */
#include "driven_xen.h"

static void a_standby_domain_is_fed_and_taken_over(void **state)
{
	struct pair p;

	(void)state;
	make_pair(&p);
	for (unsigned int n = 1; n <= 3; n++) {
		for (int e = 0; e < 4; e++)
			one_epoch(&p);
		until(&here->checkpoints, n);
		assert_true(named(here, "vm1--standby")->paused);
		assert_null(named(here, "vm1"));
		pass(1100); /* the next one feeds again */
	}
	one_epoch(&p);
	one_epoch(&p); /* this one is not fed before it is taken over */
	take_over(&p);
	assert_true(here->checkpoints >= 4);
	assert_int_equal(here->whole, 0);
	unmake_pair(&p);
}

static void a_standby_domain_that_cannot_be_is_no_loss(void **state)
{
	struct pair p;

	(void)state;
	make_pair(&p);
	here->no_restore = 1;
	one_epoch(&p);
	one_epoch(&p);
	while (here->no_restore > 0)
		pass(5);
	take_over(&p);
	assert_int_equal(here->whole, 1);
	unmake_pair(&p);
	assert_int_equal(set_up(NULL), 0);
	/* And when it cannot be at the very end only. */
	make_pair(&p);
	one_epoch(&p);
	until(&here->checkpoints, 1);
	kill(here->helper, SIGKILL);
	take_over(&p);
	assert_int_equal(here->whole, 1);
	unmake_pair(&p);
}

static void what_xen_refuses_is_told_before_it_is_needed(void **state)
{
	struct pair p;

	(void)state;
	make_pair(&p);
	here->no_restore = 2;
	here->no_config = true;
	for (int i = 0; i < WAIT_MS / 20 && ops->unfit(p.b.d)[0] == '\0'; i++) {
		one_epoch(&p);
		pass(20);
	}
	assert_non_null(strstr(ops->unfit(p.b.d), "a takeover would fail"));
	assert_int_equal(here->no_restore, 0);
	take_over(&p); /* the epoch is there all the same */
	assert_string_equal(ops->unfit(p.b.d), "");
	unmake_pair(&p);
}

static void a_guest_outlives_its_driver(void **state)
{
	char path[PATH_MAX], err[256] = "";
	struct guest g[3];
	uint64_t count;

	(void)state;
	make(&g[0]);
	boot_well(&g[0]);
	for (int i = 0; i < 2; i++) {
		track(&g[i]);
		begin_epoch(&g[i]);
		count = named(here, "vm1")->count;
		change_drivers(&g[i], &g[i + 1], path);
		assert_true(named(here, "vm1")->stopped);
		assert_int_equal(ops->activate(g[i + 1].d, g[i].state, g[i].state_bytes, err,
					       sizeof(err)),
				 0);
		await(&g[i + 1].running);
		assert_string_equal(g[i + 1].why, "");
		assert_false(g[i + 1].ran_before_the_gate);
		assert_int_equal(named(here, "vm1")->count, count);
		assert_int_equal(domains(here), 1);
		ops->use(g[i + 1].d, NULL);
		assert_int_equal(access(path, F_OK), -1);
		unmake(&g[i]);
		assert_false(named(here, "vm1")->stopped);
	}
	unmake(&g[2]);
	assert_int_equal(domains(here), 0);
}

/* It can be tried again, unless there is none. */
static void a_kept_guest_that_cannot_go_on_stays(void **state)
{
	char path[PATH_MAX], err[256] = "";
	struct guest a, b;

	(void)state;
	keep_guest(&a, &b, path);
	for (int i = 0; i < 3; i++) {
		b.no_gate = i == 0;
		here->unfit = i == 1;
		if (i == 2)
			named(here, "vm1")->there = false;
		if (i > 0) {
			assert_int_equal(ops->standby(b.d, NULL, err, sizeof(err)), 0);
			await(&b.standby);
		}
		assert_int_equal(ops->activate(b.d, a.state, a.state_bytes, err, sizeof(err)), 0);
		await(&b.running);
		assert_true(b.rc < 0);
		assert_int_equal(domains(here), i < 2);
		assert_int_equal(access(path, F_OK), i < 2 ? 0 : -1);
	}
	unmake(&a);
	unmake(&b);
}

static void a_kept_guest_that_nobody_wants_is_ended(void **state)
{
	char path[PATH_MAX];
	struct guest a, b;

	(void)state;
	keep_guest(&a, &b, path);
	ops->use(b.d, NULL);
	kill_guest(&b);
	await(&b.gone);
	assert_int_equal(domains(here), 0);
	unmake(&a);
	unmake(&b);
}

static void an_epoch_outlives_its_driver(void **state)
{
	char path[PATH_MAX], err[256] = "";
	struct guest a, b;

	(void)state;
	make(&a);
	assert_int_equal(ops->standby(a.d, NULL, err, sizeof(err)), 0);
	await(&a.standby);
	memset(ops->ram(a.d) + 3 * 4096L, 5, 4096);
	memset(ops->ram(a.d) + 300 * 4096L, 6, 8192);
	jobs_begin(loop);
	change_drivers(&a, &b, path);
	jobs_end();
	assert_int_equal(domains(here), 0);
	for (uint64_t p = 0; p < ops->npages(b.d); p++)
		assert_int_equal(ops->ram(b.d)[p * 4096 + 9], p == 3		   ? 5 :
							      p == 300 || p == 301 ? 6 :
										     0);
	ops->use(b.d, NULL);
	assert_int_equal(access(path, F_OK), -1);
	unmake(&a);
	unmake(&b);
}

static void a_discarded_standby_leaves_nothing(void **state)
{
	struct pair p;

	(void)state;
	make_pair(&p);
	p.b.cfg.ram_dir = (char *)"/proc"; /* which has no room */
	one_epoch(&p);
	until(&here->checkpoints, 1);
	assert_int_equal(domains(here), 1);
	kill_guest(&p.b);
	await(&p.b.gone);
	assert_int_equal(p.b.expected, 1);
	assert_int_equal(domains(here), 0);
	unmake_pair(&p);
	assert_int_equal(set_up(NULL), 0);
	make_pair(&p);
	one_epoch(&p);
	until(&here->checkpoints, 1);
	unmake_pair(&p); /* destroys it, too */
}

static void the_end_of_a_standby_domain_is_no_end(void **state)
{
	struct pair p;
	pid_t helper;

	(void)state;
	make_pair(&p);
	one_epoch(&p);
	until(&here->checkpoints, 1);
	helper = here->helper;
	kill(helper, SIGKILL);
	while (domains(here) > 0)
		pass(5);
	pass(1100);
	one_epoch(&p);
	until(&here->checkpoints, 2);
	assert_true(here->helper != helper);
	assert_int_equal(p.b.gone, 0);
	take_over(&p);
	assert_int_equal(here->whole, 0);
	unmake_pair(&p);
}

/* The first copy of a primary that begins anew goes straight into the image, while a
 * domain is still made of what was there. */
static void a_direct_epoch_spoils_no_domain(void **state)
{
	struct pair p;
	size_t bytes;
	uint8_t *all;

	(void)state;
	make_pair(&p);
	one_epoch(&p);
	bytes = ops->npages(p.b.d) * 4096;
	all = malloc(bytes);
	assert_non_null(all);
	memcpy(all, ops->ram(p.b.d), bytes);
	ops->changes(p.b.d, ops->npages(p.b.d));
	memset(ops->ram(p.b.d), 0x77, bytes);
	pass(50);
	memcpy(ops->ram(p.b.d), all, bytes);
	page_bitmap_set_all(&p.changed);
	free(all);
	one_epoch(&p);
	take_over(&p);
	unmake_pair(&p);
}

static void a_resync_is_not_buffered_in_dom0(void **state)
{
	struct pair p;
	pid_t fed_by;

	(void)state;
	make_pair(&p);
	one_epoch(&p);
	until(&here->checkpoints, 1);
	fed_by = here->helper;
	page_bitmap_set_all(&p.changed);
	one_epoch(&p);
	take_over(&p);
	assert_true(here->helper != fed_by);
	unmake_pair(&p);
}

static void torn_state_is_not_activated(void **state)
{
	struct guest a, b;
	char err[256] = "";

	(void)state;
	make(&a);
	boot_well(&a);
	track(&a);
	begin_epoch(&a);
	here = &hosts[1];
	make(&b);
	assert_int_equal(ops->standby(b.d, NULL, err, sizeof(err)), 0);
	await(&b.standby);
	assert_int_equal(ops->activate(b.d, a.state, a.state_bytes - 1, err, sizeof(err)),
			 -EBADMSG);
	/* The image is another epoch's: Xen would not take it. */
	assert_int_equal(ops->activate(b.d, a.state, a.state_bytes, err, sizeof(err)), 0);
	until_it_waits_for(&b, "not restored");
	assert_int_equal(b.running + b.vifs, 0);
	unmake(&b);
	assert_int_equal(domains(here), 0);
	here = &hosts[0];
	unmake(&a);
}

static void leftovers_are_ended_before_a_standby(void **state)
{
	struct guest g;
	uint32_t domid;
	char err[256] = "";

	(void)state;
	new_domain(here, "vm1", &domid)->marked = true;
	new_domain(here, "vm1--standby", &domid);
	new_domain(here, "vm2", &domid)->marked = true;
	make(&g);
	assert_int_equal(ops->standby(g.d, NULL, err, sizeof(err)), 0);
	await(&g.standby);
	assert_int_equal(domains(here), 1);
	assert_non_null(named(here, "vm2"));
	kill_guest(&g);
	await(&g.gone);
	/* One that somebody else began is not a leftover. */
	new_domain(here, "vm1", &domid);
	assert_int_equal(ops->standby(g.d, NULL, err, sizeof(err)), 0);
	await(&g.standby);
	assert_non_null(named(here, "vm1"));
	assert_non_null(ops->ram(g.d));
	unmake(&g);
	assert_non_null(named(here, "vm1"));
}

/* The backup's is upgraded while it protects. */
static void another_device_model_does_not_protect(void **state)
{
	struct pair p;

	(void)state;
	hosts[0].emulator = hosts[1].emulator = (struct xen_emulator_id){ 7, 2, "" };
	snprintf(hosts[1].emulator.path, sizeof(hosts[1].emulator.path), "%s/qemu", dir);
	assert_int_equal(mknod(hosts[1].emulator.path, S_IFREG, 0), 0);
	make_pair(&p);
	assert_false(ops->is_tried(p.b.d, NULL, 0));
	one_epoch(&p);
	for (int i = 0; i < WAIT_MS / 5 && !ops->is_tried(p.b.d, NULL, 0); i++)
		pass(5);
	assert_true(ops->is_tried(p.b.d, NULL, 0));
	assert_int_equal(domains(here), 1);
	here->emulator.major = 10;
	assert_int_equal(unlink(here->emulator.path), 0);
	for (int i = 0; i < WAIT_MS / 20 && ops->unfit(p.b.d)[0] == '\0'; i++) {
		one_epoch(&p);
		pass(20);
	}
	assert_non_null(strstr(ops->unfit(p.b.d), "QEMU 10.2 here, and the guest's is 7.2"));
	take_over(&p); /* the last copy is tried all the same */
	unmake_pair(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_standby_domain_is_fed_and_taken_over),
		T(a_standby_domain_that_cannot_be_is_no_loss),
		T(what_xen_refuses_is_told_before_it_is_needed),
		T(a_guest_outlives_its_driver),
		T(a_kept_guest_that_cannot_go_on_stays),
		T(a_kept_guest_that_nobody_wants_is_ended),
		T(an_epoch_outlives_its_driver),
		T(a_discarded_standby_leaves_nothing),
		T(the_end_of_a_standby_domain_is_no_end),
		T(a_direct_epoch_spoils_no_domain),
		T(a_resync_is_not_buffered_in_dom0),
		T(torn_state_is_not_activated),
		T(leftovers_are_ended_before_a_standby),
		T(another_device_model_does_not_protect),
	};

	return run_on_two_hosts(tests, ARRAY_LEN(tests));
}
