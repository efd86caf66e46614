/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "loop.h"
#include "resting_timer.h"
#include "util.h"

#define HOUR_NS (3600000 * NS_PER_MS)
#define UNUSED __attribute__((unused))

struct alarm {
	struct loop_timer timer;
	uint64_t not_before_ns;
	unsigned int came;
	struct alarm *deletes;
};

static qb_loop_t *loop;
static unsigned int polls, awaited;

/* libqb calls this one. */
__attribute__((visibility("default")))
int epoll_wait(int fd, struct epoll_event *events, int n, int ms)
{
	polls++;
	return epoll_pwait(fd, events, n, ms, NULL);
}

static void on_alarm(void *data)
{
	struct alarm *a = data;

	assert_true(now_mono_ns() >= a->not_before_ns);
	assert_false(loop_timer_armed(&a->timer));
	a->came++;
	if (a->deletes != NULL)
		loop_timer_cancel(&a->deletes->timer);
	if (--awaited == 0)
		qb_loop_stop(loop);
}

static void set(struct alarm *a, uint64_t ns)
{
	*a = (struct alarm){ .not_before_ns = now_mono_ns() + ns };
	assert_int_equal(loop_timer_set(&a->timer, loop, QB_LOOP_MED, ns, a, on_alarm), 0);
	assert_true(loop_timer_armed(&a->timer));
}

static void await(unsigned int alarms)
{
	awaited = alarms;
	qb_loop_run(loop);
}

static int begin(UNUSED void **state)
{
	return loop_new(&loop);
}

static int end(UNUSED void **state)
{
	loop_free(loop);
	return 0;
}

static void waiting_is_no_polling(UNUSED void **state)
{
	struct alarm a;

	polls = 0;
	for (int i = 0; i < 20; i++) {
		set(&a, 900000);
		await(1);
	}
	assert_in_range(polls, 20, 20 * 6);
}

static void each_comes_once_unless_deleted(UNUSED void **state)
{
	struct alarm late, never, a[60];

	set(&late, HOUR_NS);
	set(&never, UINT64_MAX);
	for (uint64_t i = 0; i < 60; i++)
		set(&a[i], i * 37 % 20 * 200000);
	for (int i = 0; i < 60; i += 3)
		loop_timer_cancel(&a[i].timer);
	await(40);
	for (int i = 0; i < 60; i++)
		assert_int_equal(a[i].came, i % 3 != 0);
	assert_int_equal(late.came + never.came, 0);
}

static void one_that_is_due_can_be_deleted(UNUSED void **state)
{
	struct alarm first, second, last;

	set(&first, 20000);
	set(&second, 20000);
	set(&last, 2 * NS_PER_MS);
	first.deletes = &second;
	while (now_mono_ns() < last.not_before_ns)
		;
	await(2);
	assert_int_equal(second.came, 0);
	assert_int_equal(last.came, 1);
}

static void an_old_handle_deletes_nothing(UNUSED void **state)
{
	struct alarm old, next;

	set(&old, 20000);
	await(1);
	set(&next, 20000);
	loop_timer_cancel(&old.timer);
	await(1);
	assert_int_equal(next.came, 1);
}

static void more_than_the_pool_holds(UNUSED void **state)
{
	static struct alarm a[RESTING_TIMERS_MAX + 20];

	for (size_t i = 0; i < ARRAY_LEN(a); i++)
		set(&a[i], i % 2 * 20000);
	await(ARRAY_LEN(a));
	for (size_t i = 0; i < ARRAY_LEN(a); i++)
		assert_int_equal(a[i].came, 1);
}

static int32_t on_input(int32_t fd, UNUSED int32_t events, void *data)
{
	qb_loop_poll_del(loop, fd);
	on_alarm(data);
	return 0;
}

static void input_during_a_stall_comes_before_its_timeout(UNUSED void **state)
{
	struct alarm timeout = { .came = 0 }, input = { .deletes = &timeout };
	int fd = eventfd(1, 0);

	assert_int_equal(loop_timer_set(&timeout.timer, loop, QB_LOOP_HIGH, 1, &timeout, on_alarm), 0);
	usleep(5000); /* the stall */
	assert_int_equal(qb_loop_poll_add(loop, QB_LOOP_HIGH, fd, POLLIN, &input, on_input), 0);
	await(1);
	assert_int_equal(input.came, 1);
	assert_int_equal(timeout.came, 0);
	close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(waiting_is_no_polling, begin, end),
		cmocka_unit_test_setup_teardown(each_comes_once_unless_deleted, begin, end),
		cmocka_unit_test_setup_teardown(one_that_is_due_can_be_deleted, begin, end),
		cmocka_unit_test_setup_teardown(an_old_handle_deletes_nothing, begin, end),
		cmocka_unit_test_setup_teardown(input_during_a_stall_comes_before_its_timeout, begin, end),
		cmocka_unit_test_setup_teardown(more_than_the_pool_holds, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
