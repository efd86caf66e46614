/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_jail.c - what a confined process is refused. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "jail.h"
#include "jail_trace.h"

#define TRY(call) (errno = 0, (call) < 0 && errno == EPERM)

/* Returns the number of the first thing that was not as it should be; 0: none. */
static int try_all(int own)
{
	char *const argv[] = { (char *)(uintptr_t)"true", NULL };
	char err[256];

	if (jail_confine(err, sizeof(err)) < 0)
		return 1;
	if (open("/etc/passwd", O_RDONLY) < 0)
		return 2;
	if (!TRY(open("/dev/null", O_RDWR)))
		return 3;
	if (socket(AF_INET, SOCK_STREAM, 0) < 0)
		return 4;
	if (!TRY(kill(getppid(), 0)))
		return 5;
	if (!TRY(execv("/bin/true", argv)))
		return 6;
	if (!TRY(unlink("/nothing")))
		return 7;
	if (!TRY(fchmod(own, 0600)))
		return 8;
	if (!TRY(unshare(CLONE_NEWUSER)))
		return 9;
	return 0;
}

static void who_is_in_jail_has_no_rights(void **state)
{
	int own = open("/dev/null", O_RDWR), status;
	pid_t pid = fork();

	(void)state;
	if (pid == 0)
		_exit(try_all(own));
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), 0);
	close(own);
}

/* Names are looked up by threads in some builds of libcurl. */
static void *nothing(void *arg)
{
	return arg;
}

static void who_connects_can_have_threads(void **state)
{
	int status;
	pid_t pid = fork();

	(void)state;
	if (pid == 0) {
		pthread_t t;
		char err[256];

		_exit(jail_confine(err, sizeof(err)) < 0 ||
		      pthread_create(&t, NULL, nothing, NULL) != 0 ||
		      pthread_join(t, NULL) != 0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
}

/* With a /run of its own.  0, 77, or the number of the step that failed. */
static int try_traced(void)
{
	char err[256], got[256] = "";
	int fd;

	if (unshare(CLONE_NEWNS) < 0 || mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) < 0 ||
	    mount("tmpfs", "/run", "tmpfs", 0, NULL) < 0)
		return 77;
	fd = open(JAIL_TRACE_PATH, O_RDONLY | O_CREAT, 0600);
	prctl(PR_SET_NAME, "inmate");
	if (fd < 0 || jail_confine(err, sizeof(err)) < 0)
		return 1;
	if (!TRY(fchmod(fd, 0600)) || !TRY(fchmod(fd, 0600)) || !TRY(open("/dev/null", O_RDWR)))
		return 2;
	if (read(fd, got, sizeof(got) - 1) < 0 ||
	    strcmp(got, "inmate: refused: fchmod\ninmate: refused: open for writing\n") != 0)
		return 3;
	return 0;
}

static void a_refused_call_is_traced_once(void **state)
{
	int status;
	pid_t pid = fork();

	(void)state;
	if (pid == 0)
		_exit(try_traced());
	assert_int_equal(waitpid(pid, &status, 0), pid);
	if (WIFEXITED(status) && WEXITSTATUS(status) == 77) {
		print_message("no mount namespace\n");
		skip();
	}
	assert_int_equal(status, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_is_in_jail_has_no_rights),
		cmocka_unit_test(who_connects_can_have_threads),
#if defined(__x86_64__) || defined(__aarch64__)
		cmocka_unit_test(a_refused_call_is_traced_once),
#endif
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
