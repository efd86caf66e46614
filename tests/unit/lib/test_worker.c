/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <sched.h>
#include <semaphore.h>

#include "thread.h"

#define UNUSED __attribute__((unused))

static struct worker worker;
static sem_t began, may_end, released;
static unsigned int jobs;

static void job(UNUSED void *ctx)
{
	sem_post(&began);
	sem_wait(&may_end);
	jobs++;
}

static void job_when_woken(void *ctx)
{
	while (worker_rest(&worker, WORKER_FOREVER))
		job(ctx);
}

static void release(void *ctx)
{
	sem_post(ctx);
}

static int begin(UNUSED void **state)
{
	worker = (struct worker){ .started = false };
	jobs = 0;
	return sem_init(&began, 0, 0) | sem_init(&may_end, 0, 0) | sem_init(&released, 0, 0);
}

static void begin_working(void)
{
	assert_int_equal(worker_start(&worker, job_when_woken, &released), 0);
	worker_wake(&worker);
	sem_wait(&began);
}

static void one_job_after_another(UNUSED void **state)
{
	assert_false(worker_runs(&worker));
	assert_true(worker_stop(&worker, 0));
	for (unsigned int i = 1; i <= 2; i++) {
		assert_int_equal(worker_start(&worker, job, NULL), 0);
		assert_true(worker_runs(&worker));
		sem_post(&may_end);
		while (worker_runs(&worker))
			sched_yield();
		assert_int_equal(jobs, i);
	}
}

static void a_wake_before_the_stop_is_served(UNUSED void **state)
{
	begin_working();
	worker_wake(&worker);
	worker.stop = true; /* the thread waits for may_end */
	sem_post(&may_end);
	sem_post(&may_end);
	assert_true(worker_stop(&worker, WORKER_FOREVER));
	assert_int_equal(jobs, 2);
}

static void only_a_resting_one_is_stopped_at_once(UNUSED void **state)
{
	begin_working();
	assert_false(worker_stop_if_resting(&worker));
	sem_post(&may_end);
	while (!worker_stop_if_resting(&worker))
		sched_yield();
	assert_false(worker_runs(&worker));
	assert_int_equal(jobs, 1);
}

static void a_resting_one_is_released_at_once(UNUSED void **state)
{
	assert_int_equal(worker_start(&worker, job_when_woken, &released), 0);
	worker_leave(&worker, release);
	assert_int_equal(sem_trywait(&released), 0);
}

static void a_working_one_is_released_after_its_work(UNUSED void **state)
{
	begin_working();
	worker_leave(&worker, release);
	assert_int_equal(sem_trywait(&released), -1);
	sem_post(&may_end);
	sem_wait(&released);
	assert_int_equal(jobs, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(one_job_after_another, begin),
		cmocka_unit_test_setup(a_wake_before_the_stop_is_served, begin),
		cmocka_unit_test_setup(only_a_resting_one_is_stopped_at_once, begin),
		cmocka_unit_test_setup(a_working_one_is_released_after_its_work, begin),
		cmocka_unit_test_setup(a_resting_one_is_released_at_once, begin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
