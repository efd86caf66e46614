/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_clock_jump.c - each setting of the wall clock is told, and told once.  The
 * kernel's part is played by an eventfd: nobody sets this machine's clock.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <cmocka.h>

#include "clock_jump.h"

static int clock_fd, armed, jumps;
static bool due;
static qb_loop_t *loop;

int timerfd_create(int clock, int flags)
{
	assert_int_equal(clock, CLOCK_REALTIME);
	assert_true(flags & TFD_NONBLOCK);
	clock_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	return clock_fd;
}

int timerfd_settime(int fd, int flags, const struct itimerspec *when,
		    struct itimerspec *was)
{
	assert_int_equal(fd, clock_fd);
	assert_int_equal(flags, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET);
	assert_true(when->it_value.tv_sec > UINT32_MAX);
	assert_null(was);
	armed++;
	return 0;
}

/* What the kernel says of a timer that was cancelled, or one that is due. */
ssize_t read(int fd, void *data, size_t bytes)
{
	ssize_t n = syscall(SYS_read, fd, data, bytes);

	if (fd != clock_fd || n < 0 || due)
		return n;
	errno = ECANCELED;
	return -1;
}

static void on_jump(void *ctx)
{
	assert_ptr_equal(ctx, &jumps);
	jumps++;
	qb_loop_stop(loop);
}

static void each_jump_is_told_once(void **state)
{
	const uint64_t one = 1;
	struct clock_jump *j;

	(void)state;
	loop = qb_loop_create();
	assert_int_equal(clock_jump_watch(&j, loop, on_jump, &jumps), 0);
	assert_int_equal(armed, 1);
	for (int i = 1; i <= 3; i++) {
		assert_int_equal(write(clock_fd, &one, sizeof(one)),
				 sizeof(one));
		qb_loop_run(loop);
		assert_int_equal(jumps, i);
		assert_int_equal(armed, 1 + i);
	}
	due = true;
	assert_int_equal(write(clock_fd, &one, sizeof(one)), sizeof(one));
	qb_loop_run(loop);
	assert_int_equal(jumps, 4);
	assert_int_equal(armed, 4); /* not again: it would never rest */
	clock_jump_free(j);
	clock_jump_free(NULL);
	qb_loop_destroy(loop);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_jump_is_told_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
