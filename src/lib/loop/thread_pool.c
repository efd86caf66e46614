/* SPDX-License-Identifier: GPL-2.0-or-later */
/* thread_pool.c - see thread_pool.h.  One lock for all: it is taken a few times
 * for each task, and a task is some hundred microseconds. */
#include "thread_pool.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/prctl.h>

#include "util.h"

/* What zstd puts there is a few KiB. */
#define STACK_BYTES ((size_t)512 << 10)
#define SHARE_THREADS_MAX 16u

struct thread_pool {
	pthread_mutex_t lock;
	pthread_cond_t work;  /* something was queued, or stop */
	pthread_cond_t ended; /* the last task that ran */
	/* under the lock */
	struct pool_task *first, **last;
	unsigned int running;
	bool stop;

	unsigned int threads, started;
	pthread_t members[]; /* [0] stands for the owner */
};

unsigned int thread_pool_size(unsigned int asked)
{
	cpu_set_t set;

	if (asked != 0)
		return asked;
	/* sched_getaffinity(2): EINVAL where there are more than the set's 1024. */
	if (sched_getaffinity(0, sizeof(set), &set) < 0)
		return errno == EINVAL ? THREAD_POOL_AUTO_MAX : 1;
	return (unsigned int)min_u64(THREAD_POOL_AUTO_MAX,
				     max_u64(1, (uint64_t)CPU_COUNT(&set) / 2));
}

/* Under the lock: run the first of the queue, which is not empty. */
static void run_first(struct thread_pool *p)
{
	struct pool_task *t = p->first;

	p->first = t->next;
	if (p->first == NULL)
		p->last = &p->first;
	p->running++;
	pthread_mutex_unlock(&p->lock);
	t->run(t);
	pthread_mutex_lock(&p->lock);
	if (--p->running == 0)
		pthread_cond_signal(&p->ended);
}

/* ---- the threads ---- */

static void *work(void *arg)
{
	struct thread_pool *p = arg;

	/* Naming another thread opens a file for writing, which a jail refuses. */
	prctl(PR_SET_NAME, "encode");
	pthread_mutex_lock(&p->lock);
	while (!p->stop) {
		if (p->first != NULL)
			run_first(p);
		else
			pthread_cond_wait(&p->work, &p->lock);
	}
	pthread_mutex_unlock(&p->lock);
	return NULL;
}

static int start_threads(struct thread_pool *p)
{
	sigset_t all, was;
	pthread_attr_t attr;
	int r = pthread_attr_init(&attr);

	if (r != 0)
		return -r;
	pthread_attr_setstacksize(&attr, STACK_BYTES);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &was);
	for (p->started = 1; p->started < p->threads; p->started++) {
		r = pthread_create(&p->members[p->started], &attr, work, p);
		if (r != 0)
			break;
	}
	pthread_sigmask(SIG_SETMASK, &was, NULL);
	pthread_attr_destroy(&attr);
	return -r;
}

/* ---- the owner ---- */

int thread_pool_new(struct thread_pool **out, unsigned int threads)
{
	struct thread_pool *p;
	int rc;

	*out = NULL;
	p = calloc(1, sizeof(*p) + threads * sizeof(p->members[0]));
	if (p == NULL)
		return -ENOMEM;
	p->threads = threads;
	p->last = &p->first;
	pthread_mutex_init(&p->lock, NULL);
	pthread_cond_init(&p->work, NULL);
	pthread_cond_init(&p->ended, NULL);
	rc = start_threads(p);
	if (rc < 0) {
		thread_pool_free(p);
		return rc;
	}
	*out = p;
	return 0;
}

void thread_pool_free(struct thread_pool *p)
{
	if (p == NULL)
		return;
	pthread_mutex_lock(&p->lock);
	p->stop = true;
	pthread_cond_broadcast(&p->work);
	pthread_mutex_unlock(&p->lock);
	for (unsigned int i = 1; i < p->started; i++)
		pthread_join(p->members[i], NULL);
	pthread_cond_destroy(&p->ended);
	pthread_cond_destroy(&p->work);
	pthread_mutex_destroy(&p->lock);
	free(p);
}

void thread_pool_submit(struct thread_pool *p, struct pool_task *t)
{
	t->next = NULL;
	pthread_mutex_lock(&p->lock);
	*p->last = t;
	p->last = &t->next;
	pthread_mutex_unlock(&p->lock);
	pthread_cond_signal(&p->work);
}

void thread_pool_finish(struct thread_pool *p)
{
	pthread_mutex_lock(&p->lock);
	while (p->first != NULL)
		run_first(p);
	while (p->running > 0)
		pthread_cond_wait(&p->ended, &p->lock);
	pthread_mutex_unlock(&p->lock);
}

/* ---- many items of one kind ---- */

struct share {
	pool_share_fn *fn;
	void *ctx;
	size_t items, step;
	atomic_size_t next;
};

struct share_task {
	struct pool_task task; /* first */
	struct share *share;
};

static void take_items(struct pool_task *t)
{
	struct share *s = ((struct share_task *)t)->share;
	size_t first;

	while ((first = atomic_fetch_add_explicit(&s->next, s->step, memory_order_relaxed)) <
	       s->items)
		s->fn(s->ctx, first, min_u64(s->step, s->items - first));
}

void thread_pool_share(struct thread_pool *p, size_t threads, size_t items, size_t step,
		       pool_share_fn *fn, void *ctx)
{
	struct share s = { .fn = fn, .ctx = ctx, .items = items, .step = step };
	struct share_task tasks[SHARE_THREADS_MAX];

	threads = min_u64(min_u64(threads, (items + step - 1) / step),
			  min_u64(p->threads, SHARE_THREADS_MAX));
	for (size_t i = 1; i < threads; i++) {
		tasks[i] = (struct share_task){ .task.run = take_items, .share = &s };
		thread_pool_submit(p, &tasks[i].task);
	}
	tasks[0].share = &s;
	take_items(&tasks[0].task);
	if (threads > 1)
		thread_pool_finish(p);
}
