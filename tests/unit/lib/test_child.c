/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_child.c - a killed child that does not exit keeps its successor from starting. */
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "child.h"

static void never_ends(void *ctx, const char *why)
{
	(void)ctx;
	fail_msg("%s", why);
}

static void stop_loop(void *loop)
{
	qb_loop_stop(loop);
}

/* A tracer can hold even a killed process just before its exit: BUGS in ptrace(2). */
static void a_successor_waits_until_the_left_child_is_reaped(void **state)
{
	static const char *const argv[] = { "sleep", "600", NULL };
	char log[] = "/tmp/test_child.XXXXXX", err[256];
	const struct child_start s = { .loop = qb_loop_create(),
				       .what = "sleep",
				       .argv = (char *const *)argv,
				       .log = log,
				       .ended = never_ends };
	struct child *c;
	siginfo_t info;
	pid_t old;

	(void)state;
	close(mkstemp(log));
	assert_int_equal(child_start(&c, &s, err, sizeof(err)), 0);
	old = child_pid(c);
	assert_int_equal(ptrace(PTRACE_SEIZE, old, 0L, (long)PTRACE_O_TRACEEXIT), 0);
	child_leave(c);
	if (kill(old, 0) < 0) {
		print_message("this kernel does not hold a killed process for its tracer\n");
		skip();
	}
	assert_int_equal(child_start(&c, &s, err, sizeof(err)), -EBUSY);

	assert_int_equal(waitid(P_PID, (id_t)old, &info, WSTOPPED), 0);
	assert_int_equal(ptrace(PTRACE_DETACH, old, 0L, 0L), 0);
	while (child_start(&c, &s, err, sizeof(err)) == -EBUSY) {
		assert_int_equal(qb_loop_timer_add(s.loop, QB_LOOP_LOW, 1000000, s.loop, stop_loop,
						   NULL),
				 0);
		qb_loop_run(s.loop);
	}
	assert_int_equal(kill(old, 0), -1);
	assert_int_not_equal(child_pid(c), old);
	child_free(c);
	qb_loop_destroy(s.loop);
	assert_int_equal(unlink(log), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_successor_waits_until_the_left_child_is_reaped),
	};

	alarm(120);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
