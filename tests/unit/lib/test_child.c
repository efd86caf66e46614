/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_child.c - a child that does not exit when it is killed, and one that logs too much. */
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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

static void turn(qb_loop_t *loop)
{
	assert_int_equal(qb_loop_timer_add(loop, QB_LOOP_LOW, 1000000, loop, stop_loop, NULL), 0);
	qb_loop_run(loop);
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
	while (child_start(&c, &s, err, sizeof(err)) == -EBUSY)
		turn(s.loop);
	assert_int_equal(kill(old, 0), -1);
	assert_int_not_equal(child_pid(c), old);
	child_free(c);
	qb_loop_destroy(s.loop);
	assert_int_equal(unlink(log), 0);
}

static void a_long_log_keeps_its_first_and_last_lines(void **state)
{
	static const char *const argv[] = {
		"sh", "-c", "echo first; yes again | head -n 900000; echo last; exec sleep 600",
		NULL
	};
	static char text[CHILD_LOG_BYTES + 1];
	char log[] = "/tmp/test_child.XXXXXX", err[256];
	const struct child_start s = { .loop = qb_loop_create(),
				       .what = "sh",
				       .argv = (char *const *)argv,
				       .log = log,
				       .ended = never_ends };
	int fd = mkstemp(log);
	struct child *c;
	ssize_t n;

	(void)state;
	assert_int_equal(child_start(&c, &s, err, sizeof(err)), 0);
	do {
		turn(s.loop);
		n = pread(fd, text, CHILD_LOG_BYTES, 0);
	} while (n < 6 || memcmp(text + n - 6, "\nlast\n", 6) != 0);
	text[n] = '\0';
	assert_memory_equal(text, "first\nagain\n", 12);
	assert_non_null(strstr(text, " bytes were left out here]\n"));
	child_free(c);
	qb_loop_destroy(s.loop);
	close(fd);
	assert_int_equal(unlink(log), 0);
}

static void note_end(void *ctx, const char *why)
{
	snprintf(ctx, 256, "%s", why);
}

static void an_abort_is_reported_with_its_cause(void **state)
{
	static const char *const argv[] = { "sh", "-c", "echo x failed; kill -s ABRT $$", NULL };
	char log[] = "/tmp/test_child.XXXXXX", err[256], why[256] = "";
	const struct child_start s = { .loop = qb_loop_create(),
				       .what = "sh",
				       .argv = (char *const *)argv,
				       .log = log,
				       .ended = note_end,
				       .ctx = why };
	struct child *c;

	(void)state;
	close(mkstemp(log));
	assert_int_equal(child_start(&c, &s, err, sizeof(err)), 0);
	while (why[0] == '\0')
		turn(s.loop);
	assert_string_equal(why, "sh has aborted: x failed");
	child_free(c);
	qb_loop_destroy(s.loop);
	assert_int_equal(unlink(log), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_successor_waits_until_the_left_child_is_reaped),
		cmocka_unit_test(a_long_log_keeps_its_first_and_last_lines),
		cmocka_unit_test(an_abort_is_reported_with_its_cause),
	};

	alarm(120);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
