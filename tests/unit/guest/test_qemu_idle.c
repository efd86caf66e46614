/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Does a guest work?  This process stands for its emulator. */
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>
#include <cmocka.h>

#include "qemu_idle.h"
#include "util.h"

static void *halted(void *lock)
{
	pthread_mutex_lock(lock);
	pthread_mutex_unlock(lock);
	return NULL;
}

static void one_processor_that_works_is_seen_each_time(void **state)
{
	uint64_t end = now_mono_ns() + 60000 * NS_PER_MS;
	pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	struct qemu_processors all = { 0 };
	pthread_t other;

	(void)state;
	assert_false(qemu_processors_sleep(&all, getpid())); /* there is none */
	pthread_mutex_lock(&lock);
	assert_int_equal(pthread_create(&other, NULL, halted, &lock), 0);
	assert_int_equal(pthread_setname_np(other, "CPU 1/KVM"), 0);
	while (!qemu_processors_sleep(&all, getpid())) {
		assert_true(now_mono_ns() < end);
		sched_yield();
	}
	assert_int_equal(pthread_setname_np(pthread_self(), "CPU 0/KVM"), 0);
	qemu_processors_forget(&all);
	for (int i = 0; i < 100; i++)
		assert_false(qemu_processors_sleep(&all, getpid()));
	qemu_processors_forget(&all);
	pthread_mutex_unlock(&lock);
	pthread_join(other, NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_processor_that_works_is_seen_each_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
