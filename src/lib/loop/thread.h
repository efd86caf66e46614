/* SPDX-License-Identifier: GPL-2.0-or-later */
/* thread.h - starting a thread beside the loop, and waiting with a deadline. */
#ifndef REMUS_THREAD_H
#define REMUS_THREAD_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* The thread has all signals blocked: they are for the loop's thread.  0 or -errno. */
int thread_start(pthread_t *out, void *(*run)(void *ctx), void *ctx);

/* As pthread_cond_wait(), but at most until now_mono_ns() reaches `mono_ns`; false then.  The
 * clock that `cond` was initialised with does not matter. */
bool thread_wait_until(pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t mono_ns);

/* Joins the thread if it ends within `ms`; 0 only checks.  False: it still runs. */
bool thread_join_within(pthread_t thread, unsigned int ms);

#endif
