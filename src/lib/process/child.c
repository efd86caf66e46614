/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "child.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "loop.h"
#include "process_fd.h"
#include "resting_timer.h"
#include "signals.h"
#include "util.h"

#define FD_ASIDE (CHILD_FDS_MAX + 1) /* above every number that the child is to get */
#define LOG_HEAD_BYTES (64 << 10)
#define LOG_TAIL_BYTES 4096
#define LOG_LOOK_MS 2000
#define EXIT_CHILD 127

struct child {
	struct child *next_left;
	qb_loop_t *loop;
	const char *what;
	pid_t pid;
	int pidfd; /* -1: reaped */
	int status;
	int log;
	char *log_path;
	struct loop_timer log_timer;
	bool (*idle_words)(const char *line, bool said);
	void (*ended)(void *ctx, const char *why); /* NULL: child_leave() */
	void *ctx;
};

/* Killed, and not yet reaped: child_leave(). */
static struct child *left;

static bool is_kept(const struct child_start *s)
{
	return s->kept_as != 0 && keeper_note(NOTE_REMUSD) != NULL;
}

/* ---- in the child, until exec ---- */

void child_fail(void)
{
	_exit(EXIT_CHILD);
}

/* Two passes, since a descriptor's number here may be another's there. */
void child_place_fds(const int *want, int n)
{
	int aside[CHILD_FDS_MAX + 1];

	for (int i = 0; i < n; i++) {
		int fd = i == STDIN_FILENO ? open("/dev/null", O_RDONLY | O_CLOEXEC) : want[i];

		aside[i] = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, FD_ASIDE);
		if (aside[i] < 0 && (fd >= 0 || i == STDIN_FILENO))
			child_fail();
	}
	for (int i = 0; i < n; i++) {
		if (aside[i] < 0)
			close(i);
		else if (dup2(aside[i], i) < 0)
			child_fail();
	}
	if (close_range((unsigned int)n, ~0u, 0) < 0) {
		dprintf(STDERR_FILENO, "cannot close inherited descriptors: %s\n",
			strerror(errno));
		child_fail();
	}
}

static void place_fds(const struct child_start *s, int log, int lifeline)
{
	int want[CHILD_FDS_MAX + 1] = { -1, log, log };
	int n = s->fds < 3 ? 3 : s->fds;

	for (int i = 3; i < n; i++)
		want[i] = s->fd[i];
	want[n++] = lifeline;
	child_place_fds(want, n);
}

static void run_child(const struct child_start *s, char *const *envp, int log,
		      pid_t parent) __attribute__((noreturn));

static void run_child(const struct child_start *s, char *const *envp, int log,
		      pid_t parent)
{
	int lifeline = is_kept(s) ? keeper_open_lifeline() : -1;

	if ((is_kept(s) ? lifeline : prctl(PR_SET_PDEATHSIG, SIGKILL)) < 0 || getppid() != parent)
		child_fail(); /* the parent died before the prctl() */
	setsid();
	place_fds(s, log, lifeline);
	if (s->prepare != NULL)
		s->prepare(s->ctx);
	execvpe(s->argv[0], s->argv, envp);
	dprintf(STDERR_FILENO, "cannot run %s: %s\n", s->argv[0],
		strerror(errno));
	child_fail();
}

/* ---- the parent ---- */

/* Last line of the log that says something, in buf; "" when there is none. */
static void last_words(const struct child *c, char *buf, size_t buf_bytes)
{
	char tail[LOG_TAIL_BYTES + 1], *line, *end;
	off_t size = lseek(c->log, 0, SEEK_END);
	off_t from = size > LOG_TAIL_BYTES ? size - LOG_TAIL_BYTES : 0;
	ssize_t n = pread(c->log, tail, LOG_TAIL_BYTES, from);

	buf[0] = '\0';
	if (n <= 0)
		return;
	for (ssize_t i = 0; i < n; i++)
		if ((tail[i] >= 0 && tail[i] < ' ' && tail[i] != '\n') ||
		    tail[i] == 127)
			tail[i] = ' ';
	tail[n] = '\0';
	for (line = tail; line != NULL; line = end) {
		end = strchr(line, '\n');
		if (end != NULL)
			*end++ = '\0';
		if (line[0] == '\0' || (c->idle_words != NULL &&
					c->idle_words(line, buf[0] != '\0')))
			continue;
		snprintf(buf, buf_bytes, "%.*s", (int)buf_bytes - 1, line);
	}
}

static void describe_end(const struct child *c, int known, int status,
			 char *why, size_t why_bytes)
{
	char line[300];

	last_words(c, line, sizeof(line));
	/* assert() and QEMU's error_abort print their cause first, and the next start empties the log. */
	if (known && WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT && line[0] != '\0')
		snprintf(why, why_bytes, "%s has aborted: %s", c->what, line);
	else if (known && WIFSIGNALED(status))
		snprintf(why, why_bytes, "%s was killed by signal %d (%s)",
			 c->what, WTERMSIG(status), strsignal(WTERMSIG(status)));
	else if (known && WEXITSTATUS(status) == EXIT_CHILD && line[0] != '\0')
		snprintf(why, why_bytes, "%s", line);
	else if (known && WEXITSTATUS(status) == EXIT_CHILD)
		snprintf(why, why_bytes, "%s could not be started", c->what);
	else
		snprintf(why, why_bytes, "%s exited with status %d%s%s", c->what,
			 known ? WEXITSTATUS(status) : -1,
			 line[0] != '\0' ? ": " : "", line);
}

/* The beginning has the first error, and the end has the last words.  The log is opened for appending, so
 * the child goes on at the new end. */
static int shorten_log(const struct child *c, off_t bytes)
{
	char tail[LOG_TAIL_BYTES];
	ssize_t n = pread(c->log, tail, sizeof(tail), bytes - LOG_TAIL_BYTES);

	if (n < 0 || ftruncate(c->log, LOG_HEAD_BYTES) < 0 ||
	    dprintf(c->log, "\n[%jd bytes were left out here]\n%.*s",
		    (intmax_t)(bytes - LOG_HEAD_BYTES - n), (int)n, tail) < 0)
		return -errno;
	return 0;
}

/* A failing disk, or the guest, can make a child log without end, and the host needs its /run. */
static void look_at_log(void *data)
{
	struct child *c = data;
	struct stat st;
	int rc = fstat(c->log, &st) < 0 ? -errno : 0;

	if (rc == 0 && st.st_size > CHILD_LOG_BYTES)
		rc = shorten_log(c, st.st_size);
	if (rc < 0)
		qb_log(LOG_WARNING, "cannot shorten %s: %s", c->log_path, strerror(-rc));
	(void)loop_timer_set(&c->log_timer, c->loop, QB_LOOP_LOW, LOG_LOOK_MS * NS_PER_MS, c,
			     look_at_log); /* it logs its failure */
}

static void forget_pidfd(struct child *c)
{
	loop_timer_cancel(&c->log_timer);
	loop_close(c->loop, &c->pidfd);
}

static int on_pidfd(int32_t fd, int32_t revents, void *data)
{
	struct child *c = data;
	char why[512];
	int status = 0;
	pid_t r = waitpid(c->pid, &status, WNOHANG);

	(void)fd;
	(void)revents;
	if (r == 0)
		return 0;
	forget_pidfd(c);
	if (c->ended == NULL) {
		child_free(c);
		return 0;
	}
	c->status = r == c->pid ? status : W_EXITCODE(EXIT_CHILD, 0);
	describe_end(c, r == c->pid, status, why, sizeof(why));
	c->ended(c->ctx, why);
	return 0;
}

static int open_log(const char *path, char *err, size_t err_bytes)
{
	int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC |
		      O_NOFOLLOW, 0600);

	if (fd < 0)
		return set_err(err, err_bytes, -errno, "cannot write %s: %s",
			       path, strerror(errno));
	return fd;
}

/* From here on the child's end is noticed. */
static int watch(struct child *c)
{
	int rc;

	c->pidfd = pidfd_open(c->pid, 0);
	if (c->pidfd < 0) {
		rc = -errno;
	} else {
		fcntl(c->pidfd, F_SETFD, FD_CLOEXEC);
		rc = qb_loop_poll_add(c->loop, QB_LOOP_HIGH, c->pidfd, POLLIN,
				      c, on_pidfd);
	}
	if (rc < 0) {
		kill(c->pid, SIGKILL);
		waitpid(c->pid, NULL, 0);
		if (c->pidfd >= 0)
			close(c->pidfd);
		c->pidfd = -1;
	}
	return rc;
}

static int fork_child(struct child *c, const struct child_start *s)
{
	char *path = getenv("PATH"), *envp[CHILD_ENV_MAX + 4];
	size_t n = 0;
	pid_t self = getpid();

	if (asprintf(&envp[n++], "PATH=%s", path != NULL ? path :
		     "/usr/sbin:/usr/bin:/sbin:/bin") < 0)
		return -ENOMEM;
	envp[n++] = (char *)"LC_ALL=C";
	for (char *const *e = s->env; e != NULL && *e != NULL; e++) {
		assert(n < CHILD_ENV_MAX + 2);
		envp[n++] = *e;
	}
	if (is_kept(s))
		envp[n++] = (char *)LIFELINE_ENV "=1";
	envp[n] = NULL;
	c->pid = signals_fork();
	if (c->pid == 0)
		run_child(s, envp, c->log, self);
	free(envp[0]);
	return c->pid < 0 ? -errno : 0;
}

static const struct child *predecessor(const struct child_start *s)
{
	const struct child *c = left;

	while (c != NULL && strcmp(c->log_path, s->log) != 0)
		c = c->next_left;
	return c;
}

int child_start(struct child **out, const struct child_start *s, char *err,
		size_t err_bytes)
{
	const struct child *old = predecessor(s);
	struct child *c;
	int rc;

	if (old != NULL)
		return set_err(err, err_bytes, -EBUSY,
			       "cannot start %s yet: its killed predecessor (pid %d) hangs in the "
			       "kernel; check the storage", s->what, (int)old->pid);
	c = calloc(1, sizeof(*c));
	if (c == NULL || (c->log_path = strdup(s->log)) == NULL) {
		free(c);
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	}
	c->loop = s->loop;
	c->what = s->what;
	c->idle_words = s->idle_words;
	c->ended = s->ended;
	c->ctx = s->ctx;
	c->pidfd = -1;
	c->log = open_log(s->log, err, err_bytes);
	if (c->log < 0) {
		rc = c->log;
		free(c->log_path);
		free(c);
		return rc;
	}
	rc = fork_child(c, s);
	if (rc == 0)
		rc = watch(c);
	if (rc < 0) {
		child_free(c);
		return set_err(err, err_bytes, rc, "cannot start %s: %s",
			       s->what, strerror(-rc));
	}
	if (is_kept(s))
		keeper_share(s->kept_as, c->pidfd);
	look_at_log(c);
	*out = c;
	return 0;
}

int child_status(const struct child *c)
{
	return c->status;
}

pid_t child_pid(const struct child *c)
{
	return c->pid;
}

void child_signal(struct child *c, int sig)
{
	if (c->pidfd >= 0)
		pidfd_send_signal(c->pidfd, sig, NULL, 0);
}

/* waitid() leaves the report in place, and has none once the child runs again. */
bool child_is_stopped(const struct child *c)
{
	siginfo_t info = { .si_signo = 0 };

	return c->pidfd >= 0 &&
	       waitid(P_PID, (id_t)c->pid, &info, WSTOPPED | WNOHANG | WNOWAIT) == 0 &&
	       info.si_signo == SIGCHLD;
}

void child_free(struct child *c)
{
	if (c == NULL)
		return;
	if (c->pidfd >= 0) {
		child_signal(c, SIGKILL);
		(void)TEMP_FAILURE_RETRY(waitpid(c->pid, NULL, 0));
		forget_pidfd(c);
	}
	for (struct child **at = &left; *at != NULL; at = &(*at)->next_left)
		if (*at == c) {
			*at = c->next_left;
			break;
		}
	close(c->log);
	free(c->log_path);
	free(c);
}

void child_leave(struct child *c)
{
	struct pollfd end = { .events = POLLIN };

	if (c == NULL)
		return;
	if (c->pidfd >= 0) {
		child_signal(c, SIGKILL);
		end.fd = c->pidfd;
		if (TEMP_FAILURE_RETRY(poll(&end, 1, CHILD_LEAVE_MS)) != 1) {
			c->ended = NULL;
			c->next_left = left;
			left = c;
			return;
		}
	}
	child_free(c);
}
