/* SPDX-License-Identifier: GPL-2.0-or-later */
/* driven_xen.h - Xen's driver and its helper on two hosts of fake_xen.h, for test_driver_xen*.c. */
#ifndef REMUS_TESTS_DRIVEN_XEN_H
#define REMUS_TESTS_DRIVEN_XEN_H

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

#define ops (&driver_xen_ops)

static char dir[] = "/tmp/remus-test-XXXXXX";
static char run_dir[2][64]; /* of each host */
static qb_loop_t *loop;

static inline int on_interface(void *ctx, const struct guest_vifs *vifs, char *err,
			       size_t err_bytes)
{
	struct guest *g = ctx;
	char *end;
	unsigned long domid = strtoul(vifs->vif[0].name + strlen("vif"), &end, 10);

	g->vifs++;
	assert_memory_equal(vifs->vif[0].name, "vif", strlen("vif"));
	assert_string_equal(end, ".0");
	if (!here->d[domid].paused)
		g->ran_before_the_gate = true;
	return g->no_gate ? set_err(err, err_bytes, -ENODEV, "no gate") : 0;
}

static inline void on_runs(void *ctx, int rc, const char *why)
{
	((struct guest *)ctx)->runs = rc == 0;
	on_running(ctx, rc, why);
}

static inline void on_ended(void *ctx, int expected, const char *why)
{
	((struct guest *)ctx)->runs = false;
	on_gone(ctx, expected, why);
}

static inline void on_was_reset(void *ctx, int rc, const char *why)
{
	note(ctx, &((struct guest *)ctx)->resets, rc, why);
}

static inline void on_incident(void *ctx, enum guest_incident what)
{
	((struct guest *)ctx)->incidents[what]++;
}

static const struct driver_events events = {
	.incident = on_incident,
	.was_reset = on_was_reset,
	.running = on_runs,
	.standby = on_standby,
	.suspended = on_suspended,
	.device_state = on_device_state,
	.resumed = on_resumed,
	.interface = on_interface,
	.gone = on_ended,
};

static inline void on_late(void *data)
{
	*(bool *)data = true;
	qb_loop_stop(loop);
}

struct waiting {
	int *counter;
	qb_loop_timer_handle timer;
};

static inline void look(void *data)
{
	struct waiting *w = data;

	if (*w->counter > 0)
		qb_loop_stop(loop);
	else
		qb_loop_timer_add(loop, QB_LOOP_LOW, 2000000, w, look, &w->timer);
}

/* Until the event has come; it is taken. */
static inline void await(int *counter)
{
	struct waiting w = { .counter = counter };
	qb_loop_timer_handle late;
	bool is_late = false;

	qb_loop_timer_add(loop, QB_LOOP_LOW, WAIT_MS * (uint64_t)1000000, &is_late, on_late, &late);
	look(&w);
	if (*counter == 0)
		qb_loop_run(loop);
	assert_false(is_late);
	qb_loop_timer_del(loop, late);
	assert_int_equal(*counter, 1);
	*counter = 0;
}

static inline void pass(uint64_t ms)
{
	qb_loop_timer_handle t;
	bool done = false;

	qb_loop_timer_add(loop, QB_LOOP_LOW, ms * 1000000, &done, on_late, &t);
	qb_loop_run(loop);
	assert_true(done);
}

static inline void make(struct guest *g)
{
	char err[256] = "";

	memset(g, 0, sizeof(*g));
	strcpy(g->cfg.name, "vm1");
	g->cfg.memory_bytes = (uint64_t)2 << 20;
	g->cfg.run_dir = run_dir[here - hosts];
	g->cfg.ram_dir = g->cfg.state_dir = dir;
	g->cfg.xl = (char *)"/etc/xen/vm1.cfg";
	assert_int_equal(driver_xen_create_on(&g->d, fake_xen_here(), &g->cfg, loop, &events, g,
					      err, sizeof(err)),
			 0);
	assert_int_equal(page_bitmap_init(&g->dirty, ops->npages(g->d)), 0);
}

static inline void unmake(struct guest *g)
{
	ops->destroy(g->d);
	free(g->state);
	page_bitmap_free(&g->dirty);
}

static inline struct discard_permit order(enum copy_kind kind)
{
	return discard_decide(kind, &(struct copy_facts){ .ordered = kind });
}

static inline void kill_guest(struct guest *g)
{
	struct discard_permit permit = order(g->runs ? COPY_GUEST : COPY_CHECKPOINT);

	ops->kill(g->d, &permit);
}

static inline void until_it_waits_for(struct guest *g, const char *text)
{
	uint64_t end = now_mono_ns() + (uint64_t)WAIT_MS * 1000000;

	while (strstr(ops->waits_for(g->d), text) == NULL && now_mono_ns() < end)
		pass(5);
	assert_non_null(strstr(ops->waits_for(g->d), text));
}

static inline unsigned int domains(const struct host *h)
{
	unsigned int n = 0;

	for (int i = 0; i < DOMAINS; i++)
		n += h->d[i].there;
	return n;
}

static inline struct domain *named(struct host *h, const char *name)
{
	uint32_t domid;

	return fx_find(h, name, &domid) == 0 ? &h->d[domid] : NULL;
}

static inline void boot(struct guest *g)
{
	char err[256] = "";

	assert_int_equal(ops->boot(g->d, NULL, err, sizeof(err)), 0);
	await(&g->running);
}

static inline void boot_well(struct guest *g)
{
	boot(g);
	assert_int_equal(g->rc, 0);
	assert_int_equal(g->vifs, 1);
	assert_false(g->ran_before_the_gate);
	assert_false(named(here, "vm1")->paused);
	assert_true(named(here, "vm1")->marked);
}

static inline void settle(struct guest *g)
{
	char err[256];
	int rc;

	while ((rc = ops->settled(g->d, err, sizeof(err))) == 0)
		pass(5);
	assert_int_equal(rc, 1);
}

static inline void track(struct guest *g)
{
	char err[256] = "";

	assert_int_equal(ops->track_start(g->d, err, sizeof(err)), 0);
	page_bitmap_set_all(&g->dirty);
	settle(g);
}

/* It is begun, and comes to nothing, for a reason in `err`. */
static inline void track_in_vain(struct guest *g, char *err, size_t err_bytes)
{
	int rc;

	assert_int_equal(ops->track_start(g->d, err, err_bytes), 0);
	while ((rc = ops->settled(g->d, err, err_bytes)) == 0)
		pass(5);
	assert_true(rc < 0);
}

static inline void begin_epoch(struct guest *g)
{
	assert_int_equal(ops->suspend(g->d), 0);
	await(&g->suspended);
	assert_int_equal(g->rc, 0);
	await(&g->saved);
	assert_int_equal(g->rc, 0);
	assert_int_equal(ops->collect(g->d, &g->dirty), 0);
}

static inline void end_epoch(struct guest *g)
{
	assert_int_equal(ops->resume(g->d), 0);
	await(&g->resumed);
}

static inline int set_up(void **state)
{
	(void)state;
	memset(hosts, 0, 2 * sizeof(*hosts));
	here = &hosts[0];
	return 0;
}

struct pair {
	struct guest a, b;
	struct page_bitmap changed; /* at b */
};

static inline void make_pair(struct pair *p)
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

static inline void one_epoch(struct pair *p)
{
	struct page_bitmap *dirty = &p->a.dirty;

	here = &hosts[0];
	begin_epoch(&p->a);
	for (gfn_t g = page_bitmap_next(dirty, 0); g < dirty->npages;
	     g = page_bitmap_next(dirty, g + 1)) {
		ops->changes(p->b.d, g);
		memcpy(ops->ram(p->b.d) + g * 4096, ops->ram(p->a.d) + g * 4096, 4096);
		page_bitmap_set(&p->changed, g);
	}
	page_bitmap_clear_all(dirty);
	end_epoch(&p->a);
	here = &hosts[1];
	ops->committed(p->b.d, &p->changed, p->a.state, p->a.state_bytes);
	assert_int_equal(page_bitmap_count(&p->changed), 0);
}

static inline void take_over(struct pair *p)
{
	uint64_t count = 0;
	char err[256] = "";

	memcpy(&count, ops->ram(p->b.d), 8);
	assert_int_equal(ops->activate(p->b.d, p->a.state, p->a.state_bytes, err, sizeof(err)), 0);
	await(&p->b.running);
	assert_string_equal(p->b.why, "");
	assert_false(p->b.ran_before_the_gate);
	assert_int_equal(here->unpaused_early, 0);
	assert_int_equal(named(here, "vm1")->count, count);
	assert_int_equal(domains(here), 1);
}

static inline void unmake_pair(struct pair *p)
{
	here = &hosts[1];
	unmake(&p->b);
	here = &hosts[0];
	unmake(&p->a);
	page_bitmap_free(&p->changed);
	assert_int_equal(domains(&hosts[0]) + domains(&hosts[1]), 0);
}

static inline void until(const unsigned int *counter, unsigned int value)
{
	uint64_t end = now_mono_ns() + (uint64_t)WAIT_MS * 1000000;

	while (*counter < value && now_mono_ns() < end)
		pass(5);
	assert_true(*counter >= value);
}

/* What keep() left is another driver's now; nothing of the first one is there. */
static inline void change_drivers(struct guest *g, struct guest *next, char path[PATH_MAX])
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

static inline void keep_guest(struct guest *g, struct guest *next, char path[PATH_MAX])
{
	make(g);
	boot_well(g);
	track(g);
	begin_epoch(g);
	change_drivers(g, next, path);
}

/* The guest's next checkpoint, whenever the driver can take one. */
static inline void epoch_again(struct guest *g)
{
	settle(g);
	begin_epoch(g);
	end_epoch(g);
	assert_int_equal(g->gone, 0);
	assert_string_equal(ops->waits_for(g->d), "");
}

static inline void kill_helper(void)
{
	unsigned int opened = here->opened;

	assert_int_equal(kill(here->helper, SIGKILL), 0);
	until(&here->opened, opened + 1);
}

#define T(f) cmocka_unit_test_setup(f, set_up)

static inline int run_on_two_hosts(const struct CMUnitTest *tests, size_t count)
{
	char log[160];
	int failed;

	if (mkdtemp(dir) == NULL)
		return 1;
	hosts = mmap(NULL, 2 * sizeof(*hosts), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
		     -1, 0);
	loop = qb_loop_create();
	if (hosts == MAP_FAILED || loop == NULL)
		return 1;
	for (int i = 0; i < 2; i++) {
		snprintf(run_dir[i], sizeof(run_dir[i]), "%s/%d", dir, i);
		if (mkdir(run_dir[i], 0700) < 0)
			return 1;
	}
	failed = _cmocka_run_group_tests("driver_xen", tests, count, NULL, NULL);
	for (int i = 0; i < 2; i++) {
		snprintf(log, sizeof(log), "%s/vm1.xen.log", run_dir[i]);
		unlink(log);
		rmdir(run_dir[i]);
	}
	rmdir(dir);
	return failed;
}

#endif
