/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which syncs come before another one, and which entries in run_dir count. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "copy_queue.h"

#define NOW 100
#define LATER 200

static void the_smallest_comes_first(void **state)
{
	static const struct copy_entry own = { COPY_WAITING, 50, LATER, "m" };
	static const struct {
		struct copy_entry other;
		unsigned int running, smaller;
	} rows[] = {
		{ { COPY_RUNNING, 99, LATER, "z" }, 1, 0 },
		{ { COPY_RUNNING, 1, NOW, "stalled" }, 0, 0 },
		{ { COPY_WAITING, 49, LATER, "z" }, 0, 1 },
		{ { COPY_WAITING, 51, LATER, "a" }, 0, 0 },
		{ { COPY_WAITING, 50, LATER, "a" }, 0, 1 },
		{ { COPY_WAITING, 50, LATER, "z" }, 0, 0 },
		{ { COPY_WAITING, 1, NOW, "hung" }, 0, 0 },
		{ { COPY_EXPECTED, 49, LATER, "z" }, 0, 1 },
		{ { COPY_EXPECTED, 50, LATER, "a" }, 0, 0 },
		{ { COPY_EXPECTED, 1, NOW, "late" }, 0, 0 },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct copy_ahead ahead = { 0 };

		copy_ahead_add(&ahead, &own, &rows[i].other, NOW);
		assert_int_equal(ahead.running, rows[i].running);
		assert_int_equal(ahead.smaller, rows[i].smaller);
		assert_string_equal(ahead.name,
				    ahead.running + ahead.smaller == 0 ? "" : rows[i].other.name);
	}
}

/* A process with an entry, which it has when this returns. */
static pid_t other_vm(const char *dir, const char *name, enum copy_state s)
{
	pid_t pid = fork();
	struct copy_queue q;
	int status;

	assert_true(pid >= 0);
	if (pid == 0) {
		copy_queue_init(&q, dir, name);
		if (copy_queue_put(&q, s, 1, LATER) == 0)
			kill(getpid(), SIGSTOP);
		_exit(1);
	}
	assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
	assert_true(WIFSTOPPED(status));
	return pid;
}

static void end_vm(pid_t pid)
{
	assert_int_equal(kill(pid, SIGKILL), 0);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
}

static void only_valid_entries_of_living_processes_count(void **state)
{
	static const char *const files[] = { "a.b.copy", "odd.copy", "fifo.copy" };
	char dir[] = "/tmp/copy_queue.XXXXXX", path[PATH_MAX];
	struct copy_ahead ahead;
	struct copy_queue q;
	pid_t running, odd;

	(void)state;
	assert_non_null(mkdtemp(dir));
	running = other_vm(dir, "a.b", COPY_RUNNING);
	odd = other_vm(dir, "odd", COPY_NONE);
	snprintf(path, sizeof(path), "%s/fifo.copy", dir);
	assert_int_equal(mkfifo(path, 0600), 0);
	copy_queue_init(&q, dir, "own");
	assert_int_equal(copy_queue_put(&q, COPY_RUNNING, 50, LATER), 0);

	assert_int_equal(copy_queue_ahead(&q, NOW, &ahead), 0);
	end_vm(running);
	end_vm(odd);
	assert_int_equal(ahead.running, 1);
	assert_int_equal(ahead.smaller, 0);
	assert_string_equal(ahead.name, "a.b");
	assert_int_equal(copy_queue_ahead(&q, NOW, &ahead), 0);
	assert_int_equal(ahead.running, 0);

	copy_queue_leave(&q);
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		snprintf(path, sizeof(path), "%s/%s", dir, files[i]);
		assert_int_equal(unlink(path), 0);
	}
	assert_int_equal(rmdir(dir), 0);
	assert_int_equal(copy_queue_put(&q, COPY_WAITING, 50, LATER), -ENOENT);
	assert_int_equal(copy_queue_ahead(&q, NOW, &ahead), -ENOENT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_smallest_comes_first),
		cmocka_unit_test(only_valid_entries_of_living_processes_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
