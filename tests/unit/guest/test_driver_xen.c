/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_driver_xen.c - the driver, its helper and what they say to each other,
 * on a Xen that is made up (fake_xen.h).
 */
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "driver_xen.h"
#include "fake_xen.h"
#include "heard_guest.h"
#include "arrival.h"
#include "util.h"
#include "xen_copy.h"
#include "xen_orphan.h"

#define WAIT_MS 120000
#define EPOCHS 12

/* ---- a driver, and what it said ---- */

#define ops (&driver_xen_ops)

static char dir[] = "/tmp/remus-test-XXXXXX";
static char run_dir[2][64]; /* of each host */
static qb_loop_t *loop;

static int on_interface(void *ctx, const struct guest_vifs *vifs, char *err,
			size_t err_bytes)
{
	struct guest *g = ctx;
	uint32_t domid;

	g->vifs++;
	assert_int_equal(sscanf(vifs->vif[0].name, "vif%u.0", &domid), 1);
	if (!here->d[domid].paused)
		g->ran_before_the_gate = true;
	return g->no_gate ? set_err(err, err_bytes, -ENODEV, "no gate") : 0;
}

static void on_runs(void *ctx, int rc, const char *why)
{
	((struct guest *)ctx)->runs = rc == 0;
	on_running(ctx, rc, why);
}

static void on_ended(void *ctx, int expected, const char *why)
{
	((struct guest *)ctx)->runs = false;
	on_gone(ctx, expected, why);
}

static void on_was_reset(void *ctx, int rc, const char *why)
{
	note(ctx, &((struct guest *)ctx)->resets, rc, why);
}

static const struct driver_events events = {
	.was_reset = on_was_reset,
	.running = on_runs, .standby = on_standby,
	.suspended = on_suspended, .device_state = on_device_state,
	.resumed = on_resumed, .interface = on_interface, .gone = on_ended,
};

static void on_late(void *data)
{
	*(bool *)data = true;
	qb_loop_stop(loop);
}

struct waiting {
	int *counter;
	qb_loop_timer_handle timer;
};

static void look(void *data)
{
	struct waiting *w = data;

	if (*w->counter > 0)
		qb_loop_stop(loop);
	else
		qb_loop_timer_add(loop, QB_LOOP_LOW, 2000000, w, look,
				  &w->timer);
}

/* Until the event has come; it is taken. */
static void await(int *counter)
{
	struct waiting w = { .counter = counter };
	qb_loop_timer_handle late;
	bool is_late = false;

	qb_loop_timer_add(loop, QB_LOOP_LOW, WAIT_MS * (uint64_t)1000000,
			  &is_late, on_late, &late);
	look(&w);
	if (*counter == 0)
		qb_loop_run(loop);
	assert_false(is_late);
	qb_loop_timer_del(loop, late);
	assert_int_equal(*counter, 1);
	*counter = 0;
}

static void pass(uint64_t ms)
{
	qb_loop_timer_handle t;
	bool done = false;

	qb_loop_timer_add(loop, QB_LOOP_LOW, ms * 1000000, &done, on_late, &t);
	qb_loop_run(loop);
	assert_true(done);
}

static void make(struct guest *g)
{
	char err[256] = "";

	memset(g, 0, sizeof(*g));
	strcpy(g->cfg.name, "vm1");
	g->cfg.memory_bytes = (uint64_t)2 << 20;
	g->cfg.run_dir = run_dir[here - hosts];
	g->cfg.ram_dir = g->cfg.state_dir = dir;
	g->cfg.xl = (char *)"/etc/xen/vm1.cfg";
	assert_int_equal(driver_xen_create_on(&g->d, fake_xen_here(), &g->cfg, loop,
					      &events, g, err, sizeof(err)),
			 0);
	assert_int_equal(page_bitmap_init(&g->dirty, ops->npages(g->d)), 0);
}

static void unmake(struct guest *g)
{
	ops->destroy(g->d);
	free(g->state);
	page_bitmap_free(&g->dirty);
}

static struct discard_permit order(enum copy_kind kind)
{
	return discard_decide(kind, &(struct copy_facts){ .ordered = kind });
}

static void kill_guest(struct guest *g)
{
	struct discard_permit permit = order(g->runs ? COPY_GUEST : COPY_CHECKPOINT);

	ops->kill(g->d, &permit);
}

static void until_it_waits_for(struct guest *g, const char *text)
{
	uint64_t end = now_mono_ns() + (uint64_t)WAIT_MS * 1000000;

	while (strstr(ops->waits_for(g->d), text) == NULL && now_mono_ns() < end)
		pass(5);
	assert_non_null(strstr(ops->waits_for(g->d), text));
}

static unsigned int domains(const struct host *h)
{
	unsigned int n = 0;

	for (int i = 0; i < DOMAINS; i++)
		n += h->d[i].there;
	return n;
}

static struct domain *named(struct host *h, const char *name)
{
	uint32_t domid;

	return fx_find(h, name, &domid) == 0 ? &h->d[domid] : NULL;
}

static void boot(struct guest *g)
{
	char err[256] = "";

	assert_int_equal(ops->boot(g->d, NULL, err, sizeof(err)), 0);
	await(&g->running);
}

static void boot_well(struct guest *g)
{
	boot(g);
	assert_int_equal(g->rc, 0);
	assert_int_equal(g->vifs, 1);
	assert_false(g->ran_before_the_gate);
	assert_false(named(here, "vm1")->paused);
	assert_true(named(here, "vm1")->marked);
}

static void settle(struct guest *g)
{
	char err[256];
	int rc;

	while ((rc = ops->settled(g->d, err, sizeof(err))) == 0)
		pass(5);
	assert_int_equal(rc, 1);
}

static void track(struct guest *g)
{
	char err[256] = "";

	assert_int_equal(ops->track_start(g->d, err, sizeof(err)), 0);
	page_bitmap_set_all(&g->dirty);
	settle(g);
}

/* It is begun, and comes to nothing, for a reason in `err`. */
static void track_in_vain(struct guest *g, char *err, size_t err_bytes)
{
	int rc;

	assert_int_equal(ops->track_start(g->d, err, err_bytes), 0);
	while ((rc = ops->settled(g->d, err, err_bytes)) == 0)
		pass(5);
	assert_true(rc < 0);
}

static void begin_epoch(struct guest *g)
{
	assert_int_equal(ops->suspend(g->d), 0);
	await(&g->suspended);
	assert_int_equal(g->rc, 0);
	await(&g->saved);
	assert_int_equal(g->rc, 0);
	assert_int_equal(ops->collect(g->d, &g->dirty), 0);
}

static void end_epoch(struct guest *g)
{
	assert_int_equal(ops->resume(g->d), 0);
	await(&g->resumed);
}

static int set_up(void **state)
{
	(void)state;
	memset(hosts, 0, 2 * sizeof(*hosts));
	here = &hosts[0];
	return 0;
}

/* ---- tests ---- */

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

/* ---- the standby domain ---- */

struct pair {
	struct guest a, b;
	struct page_bitmap changed; /* at b */
};

static void make_pair(struct pair *p)
{
	char err[256] = "";

	here = &hosts[0];
	make(&p->a);
	boot_well(&p->a);
	track(&p->a);
	here = &hosts[1];
	make(&p->b);
	assert_int_equal(ops->standby(p->b.d, NULL, err, sizeof(err)), 0);
	await(&p->b.standby);
	assert_int_equal(page_bitmap_init(&p->changed, p->a.dirty.npages), 0);
}

static void one_epoch(struct pair *p)
{
	struct page_bitmap *dirty = &p->a.dirty;

	here = &hosts[0];
	begin_epoch(&p->a);
	for (gfn_t g = page_bitmap_next(dirty, 0); g < dirty->npages;
	     g = page_bitmap_next(dirty, g + 1)) {
		ops->changes(p->b.d, g);
		memcpy(ops->ram(p->b.d) + g * 4096,
		       ops->ram(p->a.d) + g * 4096, 4096);
		page_bitmap_set(&p->changed, g);
	}
	page_bitmap_clear_all(dirty);
	end_epoch(&p->a);
	here = &hosts[1];
	ops->committed(p->b.d, &p->changed, p->a.state, p->a.state_bytes);
	assert_int_equal(page_bitmap_count(&p->changed), 0);
}

static void take_over(struct pair *p)
{
	uint64_t count = 0;
	char err[256] = "";

	memcpy(&count, ops->ram(p->b.d), 8);
	assert_int_equal(ops->activate(p->b.d, p->a.state, p->a.state_bytes,
				       err, sizeof(err)), 0);
	await(&p->b.running);
	assert_string_equal(p->b.why, "");
	assert_false(p->b.ran_before_the_gate);
	assert_int_equal(here->unpaused_early, 0);
	assert_int_equal(named(here, "vm1")->count, count);
	assert_int_equal(domains(here), 1);
}

static void unmake_pair(struct pair *p)
{
	here = &hosts[1];
	unmake(&p->b);
	here = &hosts[0];
	unmake(&p->a);
	page_bitmap_free(&p->changed);
	assert_int_equal(domains(&hosts[0]) + domains(&hosts[1]), 0);
}

static void until(const unsigned int *counter, unsigned int value)
{
	uint64_t end = now_mono_ns() + (uint64_t)WAIT_MS * 1000000;

	while (*counter < value && now_mono_ns() < end)
		pass(5);
	assert_true(*counter >= value);
}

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
	set_up(NULL);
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

/* What keep() left is another driver's now; nothing of the first one is there. */
static void change_drivers(struct guest *g, struct guest *next, char path[PATH_MAX])
{
	char err[256] = "";
	int rc;

	while ((rc = ops->keep(g->d, path, err, sizeof(err))) == -EINPROGRESS)
		pass(5);
	assert_int_equal(rc, 0);
	kill_guest(g);
	await(&g->gone);
	assert_int_equal(g->expected, 1);
	make(next);
	assert_int_equal(ops->use(next->d, path), 0);
	assert_int_equal(ops->standby(next->d, NULL, err, sizeof(err)), 0);
	await(&next->standby);
	assert_int_equal(next->rc, 0);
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
		assert_int_equal(ops->activate(g[i + 1].d, g[i].state, g[i].state_bytes,
					       err, sizeof(err)), 0);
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

static void keep_guest(struct guest *g, struct guest *next, char path[PATH_MAX])
{
	make(g);
	boot_well(g);
	track(g);
	begin_epoch(g);
	change_drivers(g, next, path);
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
		assert_int_equal(ops->activate(b.d, a.state, a.state_bytes, err,
					       sizeof(err)), 0);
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
	memset(ops->ram(a.d) + 3 * 4096, 5, 4096);
	memset(ops->ram(a.d) + 300 * 4096, 6, 8192);
	jobs_begin(loop);
	change_drivers(&a, &b, path);
	jobs_end();
	assert_int_equal(domains(here), 0);
	for (uint64_t p = 0; p < ops->npages(b.d); p++)
		assert_int_equal(ops->ram(b.d)[p * 4096 + 9],
				 p == 3 ? 5 : p == 300 || p == 301 ? 6 : 0);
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
	set_up(NULL);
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
	assert_int_equal(ops->activate(b.d, a.state, a.state_bytes - 1, err,
				       sizeof(err)), -EBADMSG);
	/* The image is another epoch's: Xen would not take it. */
	assert_int_equal(ops->activate(b.d, a.state, a.state_bytes, err,
				       sizeof(err)), 0);
	until_it_waits_for(&b, "not restored");
	assert_int_equal(b.running + b.vifs, 0);
	unmake(&b);
	assert_int_equal(domains(here), 0);
	here = &hosts[0];
	unmake(&a);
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

/* ---- S10: nothing but a permit ends a guest or a checkpoint ---- */

/* The guest's next checkpoint, whenever the driver can take one. */
static void epoch_again(struct guest *g)
{
	settle(g);
	begin_epoch(g);
	end_epoch(g);
	assert_int_equal(g->gone, 0);
	assert_string_equal(ops->waits_for(g->d), "");
}

static void kill_helper(void)
{
	unsigned int opened = here->opened;

	assert_int_equal(kill(here->helper, SIGKILL), 0);
	until(&here->opened, opened + 1);
}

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
		set_up(NULL);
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

/* ---- a replaced helper is dead ---- */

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

/* ---- a reboot inside the guest ---- */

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
	assert_memory_equal(named(here, "vm1")->memory, ops->ram(p.a.d), 32 * 4096);
	unmake_pair(&p);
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
	static const enum xen_life ends[] = { XEN_LIFE_REBOOTED, XEN_LIFE_CRASHED };
	struct guest g;

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
		here->no_reboot = ends[i] == XEN_LIFE_REBOOTED;
		make(&g);
		boot_well(&g);
		named(here, "vm1")->end = ends[i];
		await(&g.gone);
		assert_int_equal(g.expected, here->no_reboot ? 0 : -1);
		assert_int_equal(domains(here), 0);
		unmake(&g);
	}
}

int main(void)
{
#define T(f) cmocka_unit_test_setup(f, set_up)
	const struct CMUnitTest tests[] = {
		T(a_guest_boots_behind_its_gate_and_ends),
		T(epochs_are_taken_over_at_the_other_host),
		T(a_standby_domain_is_fed_and_taken_over),
		T(a_standby_domain_that_cannot_be_is_no_loss),
		T(what_xen_refuses_is_told_before_it_is_needed),
		T(a_guest_outlives_its_driver),
		T(a_guest_that_does_not_suspend_runs_on),
		T(a_guest_outlives_its_device_model),
		T(another_device_model_does_not_protect),
		T(a_saved_guest_runs_on_one_side_only),
		T(a_guest_resumes_ahead_once),
		T(a_reset_outlives_the_helper),
		T(a_reset_that_xen_refuses_is_reported_and_forgotten),
		T(a_reset_is_done_when_the_next_domain_runs),
		T(a_kept_guest_that_cannot_go_on_stays),
		T(a_kept_guest_that_nobody_wants_is_ended),
		T(an_epoch_outlives_its_driver),
		T(a_direct_epoch_spoils_no_domain),
		T(a_discarded_standby_leaves_nothing),
		T(the_end_of_a_standby_domain_is_no_end),
		T(torn_state_is_not_activated),
		T(a_kill_ends_it_in_every_state),
		T(a_guest_that_powers_off_is_gone),
		T(a_guest_that_powers_off_between_checkpoints_is_gone),
		T(a_domain_is_destroyed_however_many_tries_it_takes),
		T(a_domain_outlives_a_crash_of_remusd),
		T(what_cannot_be_protected_is_left_alone),
		T(a_running_domain_is_attached_to),
		T(without_a_gate_it_never_runs),
		T(without_a_gate_a_running_domain_is_given_back),
		T(leftovers_are_ended_before_a_standby),
		T(a_stream_that_fails_is_told_and_begun_anew),
		T(memory_that_has_no_place_is_told),
		T(a_stream_left_alone_is_begun_anew),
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
		T(a_guest_that_reboots_is_taken_over_in_its_new_boot),
		T(a_reset_during_a_pause_takes_effect_after_it),
		T(a_reboot_outlives_a_checkpoint_and_errors),
		T(other_ends_are_no_reboot),
	};
	char log[160];
	int failed;

	if (mkdtemp(dir) == NULL)
		return 1;
	hosts = mmap(NULL, 2 * sizeof(*hosts), PROT_READ | PROT_WRITE,
		     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	loop = qb_loop_create();
	if (hosts == MAP_FAILED || loop == NULL)
		return 1;
	for (int i = 0; i < 2; i++) {
		snprintf(run_dir[i], sizeof(run_dir[i]), "%s/%d", dir, i);
		if (mkdir(run_dir[i], 0700) < 0)
			return 1;
	}
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	for (int i = 0; i < 2; i++) {
		snprintf(log, sizeof(log), "%s/vm1.xen.log", run_dir[i]);
		unlink(log);
		rmdir(run_dir[i]);
	}
	rmdir(dir);
	return failed;
}
