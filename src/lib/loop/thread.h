/* SPDX-License-Identifier: GPL-2.0-or-later */
/* thread.h - a thread beside the loop, for what may block. */
#ifndef REMUS_THREAD_H
#define REMUS_THREAD_H

#include <limits.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* The thread blocks all signals but SIGSYS and SIGSEGV: they are the loop's.  0 or -errno. */
int thread_start(pthread_t *out, void *(*run)(void *ctx), void *ctx);

/* As pthread_cond_wait(), but at most until now_mono_ns() reaches `mono_ns`; false then.  The
 * clock that `cond` was initialised with does not matter. */
bool thread_wait_until(pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t mono_ns);

/* Joins the thread if it ends within `ms`; 0 only checks.  False: it still runs. */
bool thread_join_within(pthread_t thread, unsigned int ms);

#define WORKER_FOREVER UINT_MAX

/* A thread that its owner can poll, wake and stop.  It does one job and returns, or loops over
 * worker_rest().  All zero at first; it needs no destruction, and can be started again. */
struct worker {
	pthread_mutex_t lock; /* the owner may use it for what it shares with the thread */
	pthread_cond_t wake;
	bool stop, woken, working; /* under the lock */
	void (*release)(void *ctx);
	void (*run)(void *ctx);
	void *ctx;
	pthread_t thread;
	bool started; /* and not joined yet */
};

/* For the thread: sleeps for `ms`, or until it is woken.  False: it is to return.  A wake that came
 * before the stop still gets its true. */
bool worker_rest(struct worker *w, unsigned int ms);

/* The others are for the owner, and harmless without a thread.  None is called with the lock. */
int worker_start(struct worker *w, void (*run)(void *ctx), void *ctx); /* 0 or -errno */
/* Once this is false, what the thread has written is the owner's. */
bool worker_runs(struct worker *w);
void worker_wake(struct worker *w);
/* False: it has not returned within `wait_ms`, and keeps `w` and ctx until the process exits. */
bool worker_stop(struct worker *w, unsigned int wait_ms);
/* Never waits for work.  False: it is working, and goes on. */
bool worker_stop_if_resting(struct worker *w);
/* Nor does this: release(ctx), which may free `w`, is called now, or by the thread after its
 * work.  Only for a thread that loops. */
void worker_leave(struct worker *w, void (*release)(void *ctx));

#endif
