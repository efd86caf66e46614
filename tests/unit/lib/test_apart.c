/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_apart.c - work in processes without rights. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "apart.h"
#include "../children.h"
#include "process_fd.h"
#include "process_state.h"

struct task {
	uint32_t number;
};

struct result {
	uint32_t number;
	uint8_t secret[8];
	int opened, fds;
	uid_t uid;
};

static uint8_t secret[8];
static struct apart *apart;

static void look_around(const void *data, const int *fd)
{
	const struct task *t = data;
	struct result r = { .number = t->number, .uid = getuid() };

	memcpy(r.secret, secret, sizeof(r.secret));
	r.opened = open("/dev/null", O_RDWR);
	for (int i = 0; i < 256; i++)
		r.fds += fcntl(i, F_GETFD) >= 0;
	(void)!write(fd[0], &r, sizeof(r));
}

static void each_task_has_a_process_of_its_own(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < 20; i++) {
		const struct task t = { .number = i };
		struct apart_worker *w;
		struct result r;
		int ends[2];

		assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
		assert_int_equal(apart_begin(&w, apart, look_around, &t, sizeof(t),
					     &ends[1], 1), 0);
		close(ends[1]);
		assert_int_equal(read(ends[0], &r, sizeof(r)), sizeof(r));
		assert_int_equal(r.number, i);
		for (size_t b = 0; b < sizeof(r.secret); b++)
			assert_int_equal(r.secret[b], 0);
		assert_true(r.opened < 0);
		assert_int_equal(r.fds, 5); /* /dev/null three times, its way, ours */
		if (getuid() == 0)
			assert_int_not_equal(r.uid, 0);
		/* its end */
		assert_int_equal(read(ends[0], &r, sizeof(r)), 0);
		close(ends[0]);
		apart_release(w);
	}
	assert_string_equal((const char *)secret, "secret!");
}

static void too_large_a_task_is_refused(void **state)
{
	static const uint8_t large[APART_TASK_MAX + 1];
	const int fd[APART_FDS_MAX + 1] = { 0 };
	struct apart_worker *w;

	(void)state;
	assert_true(apart_begin(&w, apart, look_around, large, sizeof(large), fd, 0) < 0);
	assert_true(apart_begin(&w, apart, look_around, large, 1, fd, APART_FDS_MAX + 1) < 0);
}

/* It ignores the end of its socket. */
static void spin(const void *data, const int *fd)
{
	pid_t pid = getpid();

	(void)data;
	(void)!write(fd[0], &pid, sizeof(pid));
	for (;;)
		(void)getppid();
}

struct spinner {
	struct apart_worker *worker;
	pid_t pid;
	int socket, pidfd;
};

static struct spinner order_spinner(void)
{
	struct spinner s = { .pidfd = -1 };
	int ends[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	assert_int_equal(apart_begin(&s.worker, apart, spin, "", 1, &ends[1], 1), 0);
	close(ends[1]);
	s.socket = ends[0];
	return s;
}

static struct spinner start_spinner(void)
{
	struct spinner s = order_spinner();

	assert_int_equal(read(s.socket, &s.pid, sizeof(s.pid)), sizeof(s.pid));
	close(s.socket);
	s.pidfd = pidfd_open(s.pid, 0);
	assert_true(s.pidfd >= 0);
	return s;
}

static void assert_dead(const struct spinner *s, int wait_ms)
{
	assert_int_equal(poll(&(struct pollfd){ .fd = s->pidfd, .events = POLLIN }, 1, wait_ms), 1);
	close(s->pidfd);
}

static void kill_spinner(const struct spinner *s)
{
	apart_kill(s->worker);
	assert_dead(s, -1);
}

static void freeze(pid_t pid)
{
	assert_int_equal(kill(pid, SIGSTOP), 0);
	while (process_state(pid, NULL) != PROCESS_STOPPED)
		usleep(1000);
}

static void a_killed_worker_is_dead_before_its_successor(void **state)
{
	struct spinner old = start_spinner(), next;

	(void)state;
	for (int i = 0; i < 20; i++, old = next) {
		freeze(old.pid);
		apart_kill(old.worker);
		next = order_spinner();
		assert_dead(&old, 0);
		assert_int_equal(read(next.socket, &next.pid, sizeof(pid_t)), sizeof(pid_t));
		close(next.socket);
		next.pidfd = pidfd_open(next.pid, 0);
	}
	kill_spinner(&old);
}

static void a_stopped_worker_is_not_left_to_finish(void **state)
{
	struct spinner s = start_spinner();

	(void)state;
	freeze(s.pid);
	apart_release(s.worker);
	assert_dead(&s, -1);
}

static unsigned int patience(struct apart_worker *w)
{
	struct apart_wait wait = { 0 };
	unsigned int ms = APART_LOOK_MS;

	while (apart_may_answer(w, &wait))
		ms += APART_LOOK_MS;
	return ms;
}

static void a_busy_worker_is_waited_for_and_a_stopped_one_is_not(void **state)
{
	struct spinner s = start_spinner();

	(void)state;
	assert_int_equal(patience(s.worker), APART_BUSY_MS);
	freeze(s.pid);
	assert_in_range(patience(s.worker), 2000, 3000);
	kill_spinner(&s);
}

static void a_worker_that_runs_between_its_stops_is_only_slow(void **state)
{
	struct spinner s = start_spinner();
	struct apart_wait wait = { 0 };

	(void)state;
	for (int i = 0; i < 40; i++) {
		freeze(s.pid);
		assert_true(apart_may_answer(s.worker, &wait));
		assert_int_equal(kill(s.pid, SIGCONT), 0);
	}
	kill_spinner(&s);
}

static void assert_replaced(pid_t nursery)
{
	struct spinner s = start_spinner();

	assert_int_equal(kill(nursery, 0), -1); /* no zombie either */
	assert_int_equal(parent_of(parent_of(s.pid)), getpid());
	kill_spinner(&s);
}

static void workers_die_with_a_nursery_that_is_then_replaced(void **state)
{
	struct spinner s = start_spinner();
	pid_t nursery = child_of(getpid());
	siginfo_t info;

	(void)state;
	freeze(s.pid);
	assert_int_equal(kill(nursery, SIGKILL), 0);
	assert_dead(&s, -1);
	assert_int_equal(waitid(P_PID, (id_t)nursery, &info, WEXITED | WNOWAIT), 0);
	apart_release(s.worker);
	assert_replaced(nursery);
}

static void a_stopped_nursery_is_replaced(void **state)
{
	pid_t nursery = child_of(getpid());
	struct spinner s;

	(void)state;
	freeze(nursery);
	s = order_spinner();
	assert_int_equal(patience(s.worker), 2000);
	apart_kill(s.worker);
	assert_int_equal(read(s.socket, &s.pid, sizeof(s.pid)), 0);
	close(s.socket);
	assert_replaced(nursery);
}

static int begin(void **state)
{
	char err[256] = "";

	(void)state;
	memcpy(secret, "secret!", sizeof(secret));
	if (apart_new(&apart, "test-apart", err, sizeof(err)) == 0)
		return 0;
	fprintf(stderr, "%s\n", err);
	return -1;
}

static int end(void **state)
{
	(void)state;
	apart_free(apart);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_task_has_a_process_of_its_own),
		cmocka_unit_test(too_large_a_task_is_refused),
		cmocka_unit_test(a_killed_worker_is_dead_before_its_successor),
		cmocka_unit_test(a_stopped_worker_is_not_left_to_finish),
		cmocka_unit_test(a_busy_worker_is_waited_for_and_a_stopped_one_is_not),
		cmocka_unit_test(a_worker_that_runs_between_its_stops_is_only_slow),
		cmocka_unit_test(workers_die_with_a_nursery_that_is_then_replaced),
		cmocka_unit_test(a_stopped_nursery_is_replaced),
	};

	alarm(300);
	return cmocka_run_group_tests(tests, begin, end);
}
