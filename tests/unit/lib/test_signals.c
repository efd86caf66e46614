/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_signals.c - what a child of signals_fork() does with signals. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "signals.h"

static int loop_pipe[2];
static int at_birth; /* the signal that a new child gets before fork() returns; 0: none */

/* As libqb's handler. */
static void tell_loop(int sig)
{
	(void)!write(loop_pipe[1], &sig, sizeof(sig));
}

static void signal_newborn(void)
{
	if (at_birth != 0)
		kill(getpid(), at_birth);
}

static int status_of_child(int sig, void (*work)(void))
{
	int status;
	pid_t pid;

	at_birth = sig;
	pid = signals_fork();
	if (pid == 0) {
		if (work != NULL)
			work();
		_exit(0);
	}
	assert_true(pid > 0);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	return status;
}

static void an_early_signal_ends_the_child_and_not_the_parent(void **state)
{
	int sig;

	(void)state;
	assert_int_equal(pipe2(loop_pipe, O_NONBLOCK), 0);
	assert_true(signal(SIGTERM, tell_loop) != SIG_ERR);
	assert_int_equal(status_of_child(SIGTERM, NULL), W_EXITCODE(0, SIGTERM));
	assert_int_equal(read(loop_pipe[0], &sig, sizeof(sig)), -1);

	/* The parent keeps its handler and its mask. */
	assert_int_equal(raise(SIGTERM), 0);
	assert_int_equal(read(loop_pipe[0], &sig, sizeof(sig)), sizeof(sig));
	assert_true(signal(SIGTERM, SIG_DFL) != SIG_ERR);
	close(loop_pipe[0]);
	close(loop_pipe[1]);
}

static void a_stray_signal_waits_until_it_is_unblocked(void **state)
{
	(void)state;
	assert_int_equal(status_of_child(SIGHUP, NULL), 0);
	assert_int_equal(status_of_child(SIGHUP, signals_unblock_all), W_EXITCODE(0, SIGHUP));
}

static void write_to_nobody(void)
{
	int ends[2];

	if (pipe(ends) < 0 || close(ends[0]) < 0 || write(ends[1], "", 1) >= 0 || errno != EPIPE)
		_exit(1);
}

static void a_closed_pipe_is_an_error_of_write(void **state)
{
	(void)state;
	assert_int_equal(status_of_child(0, write_to_nobody), 0);
}

static void a_careless_parent_leaves_no_trace(void **state)
{
	sigset_t mask, before;

	(void)state;
	sigfillset(&mask);
	sigprocmask(SIG_SETMASK, &mask, &before);
	assert_true(signal(SIGCHLD, SIG_IGN) != SIG_ERR);
	signals_block_stray();
	sigprocmask(SIG_SETMASK, &before, &mask);
	assert_false(sigismember(&mask, SIGTERM));
	assert_int_equal(status_of_child(0, NULL), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_early_signal_ends_the_child_and_not_the_parent),
		cmocka_unit_test(a_stray_signal_waits_until_it_is_unblocked),
		cmocka_unit_test(a_closed_pipe_is_an_error_of_write),
		cmocka_unit_test(a_careless_parent_leaves_no_trace),
	};

	if (pthread_atfork(NULL, NULL, signal_newborn) != 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
