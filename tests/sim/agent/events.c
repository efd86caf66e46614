/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * events.c - what remusd's real code needs of its host: timers, clocks, chance, a log, and the
 * ticket's file.  The linker puts these in the place of the library's.  A remusd's qb_loop_t is its
 * struct instance, and its state_dir is its node's name.
 */
#include <qb/qblog.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "clock_jump.h"
#include "cluster_world.h"
#include "durable_file.h"
#include "job.h"
#include "resting_timer.h"
#include "ticket_json.h"

#define EVENTS_MAX 4096
#define UPTIME_MS 1000000

/* The next one is the last. */
static struct event {
	uint64_t at_ms;
	struct instance *instance;
	void (*run)(void *data);
	void *data;
} queue[EVENTS_MAX];
static size_t queued;
static struct instance *running;

void event_in(uint64_t ms, struct instance *i, void (*run)(void *data), void *data)
{
	size_t at = queued++;

	if (at == EVENTS_MAX)
		die("too many events");
	for (; at > 0 && queue[at - 1].at_ms <= world.now_ms + ms; at--)
		queue[at] = queue[at - 1];
	queue[at] = (struct event){ world.now_ms + ms, i, run, data };
}

bool events_run(uint64_t until_ms)
{
	world.stirred = false;
	while (queued > 0 && queue[queued - 1].at_ms <= until_ms && !world.stirred) {
		struct event e = queue[--queued];

		world.now_ms = e.at_ms;
		running = e.instance;
		if (e.instance != NULL && is_hung(e.instance))
			event_in(TICK_MS, e.instance, e.run, e.data);
		else
			e.run(e.data);
	}
	running = NULL;
	return world.stirred;
}

/* Only messages are left, which free themselves. */
void events_end(void)
{
	while (events_run(FOREVER))
		continue;
}

/* ---- timers ---- */

static void expire(void *timer)
{
	struct loop_timer *t = timer;
	qb_loop_timer_dispatch_fn fn = t->fn;

	t->fn = NULL;
	fn(t->data);
}

WRAP(void, loop_timer_cancel, struct loop_timer *t)
{
	for (size_t k = 0; t->fn != NULL && k < queued; k++)
		if (queue[k].data == t) {
			memmove(queue + k, queue + k + 1, (--queued - k) * sizeof(*queue));
			t->fn = NULL;
		}
}

WRAP(int, loop_timer_set, struct loop_timer *t, qb_loop_t *loop, enum qb_loop_priority priority,
     uint64_t ns, void *data, qb_loop_timer_dispatch_fn fn)
{
	(void)priority;
	loop_timer_cancel(t);
	*t = (struct loop_timer){ .fn = fn, .data = data };
	event_in(ns / NS_PER_MS, (struct instance *)loop, expire, t);
	return 0;
}

/* ---- clocks and chance ---- */

WRAP(uint64_t, now_boot_ns, void)
{
	return (UPTIME_MS + world.now_ms) * NS_PER_MS;
}

WRAP(int, clock_gettime, clockid_t clock, struct timespec *now)
{
	(void)clock;
	*now = (struct timespec){ DATE_S + (time_t)(world.now_ms / SECOND),
				  (long)(world.now_ms % SECOND * NS_PER_MS) };
	return 0;
}

WRAP(int, clock_jump_watch, struct clock_jump **out, qb_loop_t *loop, void (*jumped)(void *ctx),
     void *ctx)
{
	(void)loop;
	(void)jumped;
	(void)ctx;
	*out = NULL;
	return 0;
}

WRAP(ssize_t, getrandom, void *to, size_t bytes, unsigned int flags)
{
	(void)flags;
	for (size_t k = 0; k < bytes; k++)
		((uint8_t *)to)[k] = (uint8_t)draw(0, UINT8_MAX);
	return (ssize_t)bytes;
}

/* ---- the log ---- */

WRAP(void, qb_log_real_, struct qb_log_callsite *site, ...)
{
	int (*format)(char *, size_t, const char *, va_list) = vsnprintf;
	char line[512];
	va_list ap;

	if (!verbose || running == NULL || site == NULL)
		return;
	va_start(ap, site);
	format(line, sizeof(line), site->format, ap);
	va_end(ap);
	tell("%s: remusd of %s", running->node->name, line);
}

/* ---- the file NODE/VM.ticket ---- */

static struct ticket *ticket_at(const char *path)
{
	return &instance_of(path + 2, &world.node[path[0] - 'a'])->ticket;
}

WRAP(int, ticket_load, struct ticket *t, const char *path, char *err, size_t err_bytes)
{
	*t = *ticket_at(path);
	return set_err(err, err_bytes, 0, "%s", "");
}

WRAP(int, ticket_store, const struct ticket *t, const char *path, char *err, size_t err_bytes)
{
	if (!state_dir_works(&world.node[path[0] - 'a']))
		return set_err(err, err_bytes, -EIO, "the ticket cannot be stored");
	*ticket_at(path) = *t;
	return set_err(err, err_bytes, 0, "%s", "");
}

WRAP(int, durable_file_keep_room, const char *path)
{
	(void)path;
	return 0;
}

struct slow_job {
	struct instance *instance;
	pid_t remusd;
	job_fn *work, *done;
	void *ctx;
};

static void finish_job(void *data)
{
	struct slow_job *j = data;

	if (j->instance->d.pid == j->remusd && !world.over) {
		if (!state_dir_responds(j->instance->node)) {
			event_in(TICK_MS, j->instance, finish_job, j);
			return;
		}
		j->work(j->ctx);
		j->done(j->ctx);
	}
	free(j);
}

/* remusd goes on while its thread stores the ticket.  On a healthy drive that takes time only with
 * REMUS_SIM_SLOW_TICKETS. */
WRAP(void, job_run, struct job *job, job_fn *work, job_fn *done, void *ctx)
{
	struct slow_job *j;

	if (running == NULL || (drive_of(running->node, STATE_DIR) == DRIVE_WELL &&
				getenv("REMUS_SIM_SLOW_TICKETS") == NULL)) {
		__real_job_run(job, work, done, ctx);
		return;
	}
	j = must(malloc(sizeof(*j)));
	*j = (struct slow_job){ running, running->d.pid, work, done, ctx };
	if (drive_of(running->node, STATE_DIR) == DRIVE_SLOW)
		event_in(running->node->slow_ms, running, finish_job, j);
	else
		event_in(draw(1, pick(4) == 0 ? 400 : 10), running, finish_job, j);
}
