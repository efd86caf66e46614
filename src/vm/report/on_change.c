/* SPDX-License-Identifier: GPL-2.0-or-later */
/* on_change.c - see on_change.h. */
#include "on_change.h"

#include <errno.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "child_run.h"
#include "job.h"
#include "oom.h"
#include "resting_timer.h"
#include "util.h"

struct on_change {
	qb_loop_t *loop;
	struct job job; /* posix_spawn() waits until the program has been read */
	char **argv;
	pid_t spawned; /* or -errno */
	on_change_look look;
	void *ctx;
	char seen[ON_CHANGE_LINE_MAX];
	bool news; /* since the command was last started */
	pid_t pid; /* 0: it does not run */
	uint64_t began_ns, deferred_ns;
	struct loop_timer timer;
};

/* posix_spawn(), not fork(): the guest's memory is mapped here, and a copy of
 * the page tables would be paid for by a pause. */
static void spawn(void *ctx)
{
	struct on_change *o = ctx;
	char **argv = oom_ordinary_argv(o->argv);

	o->spawned = -ENOMEM;
	if (argv != NULL)
		o->spawned = child_spawn(&(struct child_run){
			.argv = (const char *const *)argv, .program = argv[0], .own_session = true,
			.in = CHILD_NULL, .out = CHILD_NULL, .err = CHILD_NULL });
	free(argv);
}

static void on_spawned(void *ctx)
{
	struct on_change *o = ctx;

	if (o->spawned < 0) {
		qb_log(LOG_ERR, "on_change: cannot run %s: %s", o->argv[0],
		       strerror(-o->spawned));
		return;
	}
	o->pid = o->spawned;
	o->began_ns = now_mono_ns();
	qb_log(LOG_DEBUG, "on_change: %s", o->seen);
}

static void reap(struct on_change *o)
{
	int status;
	pid_t r = waitpid(o->pid, &status, WNOHANG);

	if (r == 0) {
		if (now_mono_ns() - o->began_ns <
		    (uint64_t)ON_CHANGE_MAX_MS * 1000000u)
			return;
		qb_log(LOG_ERR, "on_change: %s timed out and was killed",
		       o->argv[0]);
		kill(-o->pid, SIGKILL);
		o->began_ns = now_mono_ns(); /* once is enough */
		return;
	}
	o->pid = 0;
	if (r > 0 && status != 0)
		qb_log(LOG_WARNING, "on_change: %s failed (%s %d)", o->argv[0],
		       WIFSIGNALED(status) ? "signal" : "exit code",
		       WIFSIGNALED(status) ? WTERMSIG(status) :
					     WEXITSTATUS(status));
}

static int arm(struct on_change *o);

static void on_timer(void *data)
{
	struct on_change *o = data;
	char line[ON_CHANGE_LINE_MAX];

	o->look(o->ctx, line, sizeof(line));
	if (strcmp(line, o->seen) != 0) {
		memcpy(o->seen, line, sizeof(line));
		o->news = true;
	}
	if (o->pid != 0)
		reap(o);
	if (o->pid == 0 && !o->job.runs && o->news && now_mono_ns() >= o->deferred_ns) {
		o->news = false;
		job_run(&o->job, spawn, on_spawned, o);
	}
	if (arm(o) < 0)
		qb_log(LOG_ERR, "on_change: cannot set a timer: changes are not reported");
}

static int arm(struct on_change *o)
{
	return loop_timer_set(&o->timer, o->loop, QB_LOOP_LOW, (uint64_t)ON_CHANGE_MS * 1000000u, o,
			      on_timer);
}

static void release(void *ctx)
{
	struct on_change *o = ctx;

	for (size_t i = 0; o->argv != NULL && o->argv[i] != NULL; i++)
		free(o->argv[i]);
	free(o->argv);
	free(o);
}

static int copy_argv(struct on_change *o, char *const *argv)
{
	size_t n = 0;

	while (argv[n] != NULL)
		n++;
	o->argv = calloc(n + 1, sizeof(*o->argv));
	if (o->argv == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		if ((o->argv[i] = strdup(argv[i])) == NULL)
			return -ENOMEM;
	return 0;
}

int on_change_new(struct on_change **out, qb_loop_t *loop, char *const *argv,
		  on_change_look look, void *ctx)
{
	struct on_change *o = calloc(1, sizeof(*o));
	int rc;

	if (o == NULL)
		return -ENOMEM;
	o->loop = loop;
	o->look = look;
	o->ctx = ctx;
	look(ctx, o->seen, sizeof(o->seen));
	rc = copy_argv(o, argv);
	if (rc == 0)
		rc = arm(o);
	if (rc < 0) {
		release(o);
		return rc;
	}
	*out = o;
	return 0;
}

void on_change_asked(struct on_change *o)
{
	char line[ON_CHANGE_LINE_MAX];

	o->look(o->ctx, line, sizeof(line));
	if (strcmp(line, o->seen) != 0)
		o->news = true;
}

void on_change_defer(struct on_change *o, uint32_t ms)
{
	if (o != NULL)
		o->deferred_ns = now_mono_ns() + ms * NS_PER_MS;
}

void on_change_free(struct on_change *o)
{
	if (o == NULL)
		return;
	loop_timer_cancel(&o->timer);
	job_leave(&o->job, JOB_EXIT_MS, release, o);
}
