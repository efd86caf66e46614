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
