/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "thread.h"

#include <signal.h>
#include <time.h>

#include "util.h"

int thread_start(pthread_t *out, void *(*run)(void *ctx), void *ctx)
{
	sigset_t all, before;
	int rc;

	sigfillset(&all);
	sigdelset(&all, SIGSYS);  /* jail_trace.h */
	sigdelset(&all, SIGSEGV); /* or a sanitizer could not report it */
	pthread_sigmask(SIG_SETMASK, &all, &before);
	rc = -pthread_create(out, NULL, run, ctx);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return rc;
}

bool thread_wait_until(pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t mono_ns)
{
	const uint64_t second = 1000 * NS_PER_MS;
	const struct timespec at = { (time_t)(mono_ns / second), (long)(mono_ns % second) };

	return pthread_cond_clockwait(cond, lock, CLOCK_MONOTONIC, &at) == 0;
}

/* Not pthread_clockjoin_np(), which ThreadSanitizer does not know. */
bool thread_join_within(pthread_t thread, unsigned int ms)
{
	const uint64_t second = 1000 * NS_PER_MS;
	struct timespec at;
	uint64_t ns;

	if (ms == 0)
		return pthread_tryjoin_np(thread, NULL) == 0;
	clock_gettime(CLOCK_REALTIME, &at);
	ns = (uint64_t)at.tv_nsec + ms * NS_PER_MS;
	at.tv_sec += (time_t)(ns / second);
	at.tv_nsec = (long)(ns % second);
	return pthread_timedjoin_np(thread, NULL, &at) == 0;
}

/* ---- a worker ---- */

static void *run_worker(void *data)
{
	struct worker *w = data;

	w->run(w->ctx);
	if (w->release != NULL) /* worker_rest() has taken the lock since it was set */
		w->release(w->ctx);
	return NULL;
}

bool worker_rest(struct worker *w, unsigned int ms)
{
	uint64_t until_ns = now_mono_ns() + ms * NS_PER_MS;
	bool go_on, early = ms > 0;

	pthread_mutex_lock(&w->lock);
	w->working = false;
	while (!w->stop && !w->woken && early)
		early = thread_wait_until(&w->wake, &w->lock, until_ns) || ms == WORKER_FOREVER;
	go_on = w->working = w->woken || !w->stop;
	w->woken = false;
	pthread_mutex_unlock(&w->lock);
	return go_on;
}

int worker_start(struct worker *w, void (*run)(void *ctx), void *ctx)
{
	int rc;

	w->stop = w->working = false;
	w->run = run;
	w->ctx = ctx;
	rc = thread_start(&w->thread, run_worker, w);
	w->started = rc == 0;
	return rc;
}

bool worker_runs(struct worker *w)
{
	w->started = w->started && !thread_join_within(w->thread, 0);
	return w->started;
}

static void raise_flag(struct worker *w, bool *flag)
{
	pthread_mutex_lock(&w->lock);
	*flag = true;
	pthread_cond_signal(&w->wake);
	pthread_mutex_unlock(&w->lock);
}

void worker_wake(struct worker *w)
{
	raise_flag(w, &w->woken);
}

bool worker_stop(struct worker *w, unsigned int wait_ms)
{
	raise_flag(w, &w->stop);
	if (w->started && wait_ms == WORKER_FOREVER) {
		pthread_join(w->thread, NULL);
	} else if (w->started && !thread_join_within(w->thread, wait_ms)) {
		pthread_detach(w->thread);
		return false;
	}
	w->started = false;
	return true;
}

/* With `release`, a working thread is stopped too, and `w` may be gone when this returns false. */
static bool stop_if_resting(struct worker *w, void (*release)(void *ctx))
{
	bool resting;

	pthread_mutex_lock(&w->lock);
	resting = !w->started || !(w->working || w->woken);
	w->stop = resting || release != NULL;
	if (!resting && release != NULL) {
		w->release = release;
		pthread_detach(w->thread);
	}
	pthread_mutex_unlock(&w->lock);
	return resting && worker_stop(w, WORKER_FOREVER);
}

bool worker_stop_if_resting(struct worker *w)
{
	return stop_if_resting(w, NULL);
}

void worker_leave(struct worker *w, void (*release)(void *ctx))
{
	if (stop_if_resting(w, release))
		release(w->ctx);
}
