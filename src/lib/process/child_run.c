/* SPDX-License-Identifier: GPL-2.0-or-later */
/* child_run.c - see child_run.h. */
#include "child_run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "signals.h"
#include "util.h"

#define STREAMS 3

/* ---- starting; stream[] holds CHILD_INHERIT, CHILD_NULL or a descriptor ---- */

static char *const *environment(const struct child_run *run)
{
	return run->env != NULL ? run->env : environ;
}

static pid_t start_by_spawn(const struct child_run *run, const int stream[STREAMS])
{
	char *const *argv = (char *const *)run->argv;
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	short flags = POSIX_SPAWN_SETSIGMASK;
	sigset_t none, all;
	pid_t pid = 0;
	int r = 0;

	sigemptyset(&none);
	sigfillset(&all);
	if (run->own_session)
		flags |= POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF;
	posix_spawnattr_init(&attr);
	posix_spawnattr_setsigmask(&attr, run->signals_blocked ? &all : &none);
	posix_spawnattr_setsigdefault(&attr, &all);
	posix_spawnattr_setflags(&attr, flags);
	posix_spawn_file_actions_init(&files);
	if (run->fd3 != 0)
		r = posix_spawn_file_actions_adddup2(&files, run->fd3, STREAMS);
	for (int i = 0; i < STREAMS && r == 0; i++) {
		if (stream[i] == CHILD_NULL)
			r = posix_spawn_file_actions_addopen(&files, i, "/dev/null", O_RDWR, 0);
		else if (stream[i] != CHILD_INHERIT)
			r = posix_spawn_file_actions_adddup2(&files, stream[i], i);
	}
	if (r == 0)
		r = posix_spawn_file_actions_addclosefrom_np(&files, STREAMS + (run->fd3 != 0));
	if (r == 0 && run->program != NULL)
		r = posix_spawn(&pid, run->program, &files, &attr, argv, environment(run));
	else if (r == 0)
		r = posix_spawnp(&pid, argv[0], &files, &attr, argv, environment(run));
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attr);
	return r == 0 ? pid : -r;
}

/* Returns the child's exit status, unless the program has replaced it. */
static int in_child(const struct child_run *run, const int stream[STREAMS])
{
	int status = run->prepare != NULL ? run->prepare(run->ctx) : 0;

	if (status != 0 || run->argv == NULL)
		return status;
	for (int i = 0; i < STREAMS; i++) {
		int fd = stream[i] == CHILD_NULL ? open("/dev/null", O_RDWR) : stream[i];

		if (stream[i] != CHILD_INHERIT && (fd < 0 || dup2(fd, i) < 0))
			return CHILD_CANNOT_RUN;
	}
	close_range(STREAMS, ~0u, 0);
	signals_unblock_all();
	execvpe(run->argv[0], (char *const *)run->argv, environment(run));
	return errno == ENOENT ? CHILD_NOT_FOUND : CHILD_CANNOT_RUN;
}

static pid_t start_by_fork(const struct child_run *run, const int stream[STREAMS])
{
	pid_t parent = getpid(), pid = signals_fork();

	if (pid == 0 && run->death_signal != 0 &&
	    (prctl(PR_SET_PDEATHSIG, run->death_signal) < 0 || getppid() != parent))
		_exit(CHILD_CANNOT_RUN);
	if (pid == 0)
		_exit(in_child(run, stream));
	return pid < 0 ? -errno : pid;
}

/* The child's pid, or -errno. */
static pid_t start(const struct child_run *run, int capture)
{
	const int stream[STREAMS] = {
		run->in,
		run->out == CHILD_CAPTURE ? capture : run->out,
		run->err == CHILD_CAPTURE ? capture : run->err,
	};

	return run->prepare != NULL || run->death_signal != 0 ? start_by_fork(run, stream) :
								start_by_spawn(run, stream);
}

pid_t child_spawn(const struct child_run *run)
{
	return start(run, CHILD_NULL);
}

/* ---- waiting ---- */

static int wait_readable(int fd, uint64_t deadline_ns)
{
	struct pollfd pfd = { .fd = fd, .events = POLLIN };

	for (uint64_t now = now_mono_ns(); now < deadline_ns; now = now_mono_ns())
		if (poll(&pfd, 1, (int)((deadline_ns - now) / 1000000) + 1) > 0)
			return 0;
	return -ETIMEDOUT;
}

/* Reads to the end of file: a writer whose pipe is closed early would seem to have failed. */
static int read_text(const struct child_run *run, int fd)
{
	uint64_t deadline_ns = now_mono_ns() + (uint64_t)run->timeout_ms * 1000000;
	size_t have = 0;

	while (run->timeout_ms == 0 || wait_readable(fd, deadline_ns) == 0) {
		char chunk[4096];
		ssize_t n = TEMP_FAILURE_RETRY(read(fd, chunk, sizeof(chunk)));
		size_t take = run->text_bytes - 1 - have;

		if (n <= 0)
			return n < 0 ? -errno : 0;
		if (take > (size_t)n)
			take = (size_t)n;
		memcpy(run->text + have, chunk, take);
		have += take;
		run->text[have] = '\0';
	}
	return -ETIMEDOUT;
}

static int reap(pid_t pid)
{
	int status;

	return TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0 ? -errno : status;
}

static int run_capturing(const struct child_run *run)
{
	int ends[2], rc, status;
	pid_t pid;

	run->text[0] = '\0';
	if (pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	pid = start(run, ends[1]);
	close(ends[1]);
	if (pid < 0) {
		close(ends[0]);
		return pid;
	}
	rc = read_text(run, ends[0]);
	if (rc < 0)
		kill(pid, SIGKILL);
	close(ends[0]);
	status = reap(pid);
	return rc < 0 ? rc : status;
}

int child_run(const struct child_run *run)
{
	pid_t pid;

	if (run->text != NULL)
		return run_capturing(run);
	pid = start(run, CHILD_NULL);
	return pid < 0 ? pid : reap(pid);
}

int child_check(struct child_run run, const char *what, char *err, size_t err_bytes)
{
	char said[400] = "";
	int status;

	run.err = CHILD_CAPTURE;
	run.text = said;
	run.text_bytes = sizeof(said);
	status = child_run(&run);
	if (status == 0 || (run.compares && status == W_EXITCODE(1, 0)))
		return status != 0;
	if (status == -ENOENT ||
	    (status > 0 && WIFEXITED(status) && WEXITSTATUS(status) == CHILD_NOT_FOUND))
		return set_err(err, err_bytes, -ENOENT, "%s cannot run: install %s", what,
			       run.argv[0]);
	said[strcspn(said, "\n")] = '\0';
	replace_unprintable(said, strlen(said));
	return set_err(err, err_bytes, status < 0 ? status : -EIO, "%s has failed: %s", what,
		       status < 0	   ? strerror(-status) :
		       said[0] != '\0'	   ? said :
		       WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) :
					     "it gives no reason");
}
