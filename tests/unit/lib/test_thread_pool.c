/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_thread_pool.c - tasks, and who runs them.
 *
 * Where a test waits for another thread it does so without end: what never comes
 * is a failure by the harness's time limit.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../no_threads.h"
#include "thread_pool.h"
#include "util.h"

#define THREADS 4

struct job {
	struct pool_task task; /* first */
	atomic_int runs;
	pthread_t thread;
	atomic_bool *gate; /* run() waits until it is open */
	atomic_bool *opens;
	atomic_bool begun;
	bool blocked;	/* every signal that can be */
};

static struct thread_pool *pool;

static void run(struct pool_task *t)
{
	struct job *j = (struct job *)t;
	sigset_t now;

	j->thread = pthread_self();
	pthread_sigmask(SIG_SETMASK, NULL, &now);
	j->blocked = sigismember(&now, SIGTERM) && sigismember(&now, SIGINT) &&
		     sigismember(&now, SIGCHLD);
	j->begun = true;
	if (j->opens != NULL)
		*j->opens = true;
	while (j->gate != NULL && !*j->gate)
		usleep(1000);
	j->runs++;
}

static void wait_begun(struct job *j)
{
	while (!j->begun)
		usleep(100);
}

static int set_up(void **state)
{
	(void)state;
	assert_int_equal(thread_pool_new(&pool, THREADS), 0);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	thread_pool_free(pool);
	thread_pool_free(NULL);
	return 0;
}

static void the_owner_runs_what_is_left_and_waits_for_the_others(void **state)
{
	atomic_bool gate = false;
	struct job j[THREADS - 1], last = { .task.run = run, .opens = &gate };

	(void)state;
	thread_pool_finish(pool); /* nothing to do */
	memset(j, 0, sizeof(j));
	for (size_t i = 0; i < ARRAY_LEN(j); i++) {
		j[i].task.run = run;
		j[i].gate = &gate;
		thread_pool_submit(pool, &j[i].task);
		wait_begun(&j[i]);
	}
	thread_pool_submit(pool, &last.task);
	thread_pool_finish(pool);
	assert_true(pthread_equal(last.thread, pthread_self()));
	for (size_t i = 0; i < ARRAY_LEN(j); i++)
		assert_int_equal(j[i].runs, 1);
}

static void each_task_is_run_once(void **state)
{
	static struct job j[50];

	(void)state;
	for (int round = 1; round <= 20; round++) {
		for (size_t i = 0; i < ARRAY_LEN(j); i++) {
			j[i].task.run = run;
			thread_pool_submit(pool, &j[i].task);
		}
		thread_pool_finish(pool);
		for (size_t i = 0; i < ARRAY_LEN(j); i++)
			assert_int_equal(j[i].runs, round);
	}
}

/* Or a handler of remusd's would run in one of them. */
static void signals_are_the_loops(void **state)
{
	struct job j = { .task.run = run };
	sigset_t now;

	(void)state;
	thread_pool_submit(pool, &j.task);
	wait_begun(&j);
	thread_pool_finish(pool);
	assert_true(j.blocked);
	pthread_sigmask(SIG_SETMASK, NULL, &now);
	assert_false(sigismember(&now, SIGTERM));
}

static void the_size_follows_the_processors_that_may_be_used(void **state)
{
	cpu_set_t all, one;

	(void)state;
	assert_int_equal(sched_getaffinity(0, sizeof(all), &all), 0);
	assert_int_equal(thread_pool_size(0),
			 min_u64(THREAD_POOL_AUTO_MAX, max_u64(1, CPU_COUNT(&all) / 2)));
	CPU_ZERO(&one);
	CPU_SET(sched_getcpu(), &one);
	assert_int_equal(sched_setaffinity(0, sizeof(one), &one), 0);
	assert_int_equal(thread_pool_size(0), 1);
	assert_int_equal(thread_pool_size(16), 16);
	assert_int_equal(sched_setaffinity(0, sizeof(all), &all), 0);
}

static void allocate(struct pool_task *t)
{
	struct job *j = (struct job *)t;

	while (!*j->gate) {
		for (int i = 0; i < 100; i++)
			free(malloc(100 + (size_t)i * 1000));
		sched_yield();
	}
}

/* The helpers of driver_xen.c run on in the child of a fork(). */
static void a_forks_child_has_all_it_needs(void **state)
{
	atomic_bool over = false;
	struct job j[THREADS - 1];

	(void)state;
	memset(j, 0, sizeof(j));
	for (size_t i = 0; i < ARRAY_LEN(j); i++) {
		j[i].task.run = allocate;
		j[i].gate = &over;
		thread_pool_submit(pool, &j[i].task);
	}
	for (int i = 0; i < 20; i++) {
		int status = -1;
		pid_t pid = fork();

		assert_true(pid >= 0);
		if (pid == 0) {
			char *s = NULL;
			int n = asprintf(&s, "%0*d", 5000, i);

			alarm(60);
			_exit(n == 5000 ? 0 : 1);
		}
		assert_int_equal(waitpid(pid, &status, 0), pid);
		assert_int_equal(status, 0);
	}
	over = true;
	thread_pool_finish(pool);
}

static void without_threads_there_is_no_pool(void **state)
{
	struct thread_pool *p = (void *)1;

	(void)state;
	no_threads = true;
	assert_int_equal(thread_pool_new(&p, 2), -EAGAIN);
	assert_null(p);
	no_threads = false;
}

#define POOL_TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		POOL_TEST(the_owner_runs_what_is_left_and_waits_for_the_others),
		POOL_TEST(each_task_is_run_once),
		POOL_TEST(the_size_follows_the_processors_that_may_be_used),
		POOL_TEST(signals_are_the_loops),
		POOL_TEST(a_forks_child_has_all_it_needs),
		POOL_TEST(without_threads_there_is_no_pool),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
