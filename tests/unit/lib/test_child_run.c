/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_child_run.c - each case runs twice: without prepare(), and with it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"

static int (*prepare)(void *ctx);
static char text[64];

static int exit_with(void *ctx)
{
	return ctx == NULL ? 0 : *(int *)ctx;
}

static int shell(const char *script, struct child_run run)
{
	const char *const argv[] = { "sh", "-c", script, NULL };
	int rc;

	run.argv = argv;
	run.prepare = prepare;
	run.text = text;
	run.text_bytes = sizeof(text);
	rc = child_run(&run);
	assert_int_equal(waitpid(-1, NULL, WNOHANG), -1); /* no child remains */
	return rc;
}

static const struct child_run capture = { .out = CHILD_CAPTURE };

static void the_status_is_that_of_waitpid(void **state)
{
	(void)state;
	assert_int_equal(shell("exit 0", capture), 0);
	assert_int_equal(shell("exit 3", capture), W_EXITCODE(3, 0));
	assert_int_equal(shell("kill -KILL $$", capture), W_EXITCODE(0, SIGKILL));
}

static void a_missing_program_is_told_from_one_that_fails(void **state)
{
	static const char *const argv[] = { "/nonexistent/program", NULL };

	(void)state;
	assert_int_equal(child_run(&(struct child_run){ .argv = argv, .prepare = prepare }),
			 prepare == NULL ? -ENOENT : W_EXITCODE(CHILD_NOT_FOUND, 0));
}

static void each_stream_goes_where_it_is_sent(void **state)
{
	static const char both[] = "echo out; echo err >&2";
	const struct child_run together = { .out = CHILD_CAPTURE, .err = CHILD_CAPTURE };
	const struct child_run quiet = { .in = CHILD_NULL,
					 .out = CHILD_CAPTURE,
					 .err = CHILD_NULL };
	int fd = memfd_create("out", MFD_CLOEXEC);
	char file[8] = "";

	(void)state;
	assert_int_equal(shell(both, (struct child_run){ .out = fd, .err = CHILD_CAPTURE }), 0);
	assert_string_equal(text, "err\n");
	assert_int_equal(pread(fd, file, sizeof(file) - 1, 0), 4);
	assert_string_equal(file, "out\n");
	close(fd);
	assert_int_equal(shell(both, together), 0);
	assert_string_equal(text, "out\nerr\n");
	assert_int_equal(shell("readlink /proc/self/fd/0 /proc/self/fd/2", quiet), 0);
	assert_string_equal(text, "/dev/null\n/dev/null\n");
}

static void long_output_is_cut_and_the_program_succeeds(void **state)
{
	(void)state;
	assert_int_equal(shell("seq 1000000 1100000", capture), 0);
	assert_int_equal(text[sizeof(text) - 2], '7');
	assert_int_equal(text[sizeof(text) - 1], '\0');
}

static void a_program_that_hangs_is_killed(void **state)
{
	const struct child_run run = { .out = CHILD_CAPTURE, .timeout_ms = 50 };

	(void)state;
	alarm(60);
	assert_int_equal(shell("exec sleep 100", run), -ETIMEDOUT);
	assert_int_equal(shell("exec yes", run), -ETIMEDOUT);
	alarm(0);
}

static void no_other_descriptor_is_inherited(void **state)
{
	(void)state;
	assert_int_equal(dup2(STDOUT_FILENO, 99), 99);
	assert_int_equal(shell("test ! -e /proc/self/fd/99", capture), 0);
	close(99);
}

/* The option --timeout of ovs-vsctl relies on SIGALRM, which a calling thread may block. */
static void no_signal_is_blocked(void **state)
{
	static const char *const argv[] = { "grep", "-qx", "SigBlk:.0*", "/proc/self/status",
					    NULL };
	sigset_t all, before;

	(void)state;
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &before);
	assert_int_equal(child_run(&(struct child_run){ .argv = argv, .prepare = prepare }), 0);
	sigprocmask(SIG_SETMASK, &before, NULL);
}

static void an_environment_replaces_the_callers(void **state)
{
	char *const env[] = { (char *)"ONE=1", NULL };
	const struct child_run run = { .env = env, .out = CHILD_CAPTURE };

	(void)state;
	assert_int_equal(shell("echo $ONE$HOME", run), 0);
	assert_string_equal(text, "1\n");
}

static void prepare_can_end_the_child(void **state)
{
	int status = 5;

	(void)state;
	assert_int_equal(child_run(&(struct child_run){ .prepare = exit_with }), 0);
	if (prepare == NULL)
		return;
	assert_int_equal(shell("exit 0", (struct child_run){ .ctx = &status }), W_EXITCODE(5, 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_status_is_that_of_waitpid),
		cmocka_unit_test(a_missing_program_is_told_from_one_that_fails),
		cmocka_unit_test(each_stream_goes_where_it_is_sent),
		cmocka_unit_test(long_output_is_cut_and_the_program_succeeds),
		cmocka_unit_test(a_program_that_hangs_is_killed),
		cmocka_unit_test(no_other_descriptor_is_inherited),
		cmocka_unit_test(no_signal_is_blocked),
		cmocka_unit_test(an_environment_replaces_the_callers),
		cmocka_unit_test(prepare_can_end_the_child),
	};
	int failed = cmocka_run_group_tests_name("by posix_spawn", tests, NULL, NULL);

	prepare = exit_with;
	return failed + cmocka_run_group_tests_name("by fork", tests, NULL, NULL);
}
