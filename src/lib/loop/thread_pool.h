/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * thread_pool.h - a few threads that help one thread, the pool's owner.
 *
 * A task is a short piece of work on memory that nobody else touches until it
 * is done.  Tasks are begun in the order in which they were submitted, by
 * whichever thread is free.  The owner is one of the threads: it runs what no
 * other has begun, so that it waits only for tasks that are under way.
 *
 * Threads hold no lock but the pool's own and malloc()'s (which glibc makes good
 * in the child of a fork()), open no descriptor and block every signal: the owner
 * may fork, and handles signals, as if they were not there.  The child of a
 * fork() must not call anything here.
 *
 * All calls come from the owner.  No allocation but in _new().
 */
#ifndef REMUS_THREAD_POOL_H
#define REMUS_THREAD_POOL_H

#include <stddef.h>

#define THREAD_POOL_AUTO_MAX 8

struct thread_pool;

struct pool_task {
	void (*run)(struct pool_task *t); /* in any thread */
	struct pool_task *next;		  /* private */
};

/* `asked`; for 0, half of the processors that this process may use, from 1 to
 * THREAD_POOL_AUTO_MAX.  The others are left to the guest and to encryption. */
unsigned int thread_pool_size(unsigned int asked);

/* The owner and `threads` - 1 others, at least one.  0 or -errno. */
int thread_pool_new(struct thread_pool **out, unsigned int threads);
/* No task may be under way.  Waits for the threads to end. */
void thread_pool_free(struct thread_pool *p); /* NULL is allowed */

/* Wakes a thread for t, which must not be under way. */
void thread_pool_submit(struct thread_pool *p, struct pool_task *t);
/* When this returns every task has ended, and what it wrote may be read. */
void thread_pool_finish(struct thread_pool *p);

/* Calls fn() for the items 0 to `items` - 1, at most `step` at a time, and returns when all are
 * done.  Up to `threads` threads take part; for fewer than 2 none is woken.  No task may be under
 * way. */
typedef void pool_share_fn(void *ctx, size_t first, size_t n);
void thread_pool_share(struct thread_pool *p, size_t threads, size_t items, size_t step,
		       pool_share_fn *fn, void *ctx);

#endif
