/* SPDX-License-Identifier: GPL-2.0-or-later */
/* copy_job.c - see copy_job.h. */
#include "copy_job.h"

#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"
#include "util.h"

#define LOOK_MS 250
#define SHOW_AFTER_MS 1000

/* In memory that both processes have. */
struct report {
	_Atomic uint64_t beats;
	_Atomic enum job_wait waits_for;
	enum ctl_exit result;
	char err[2 * PATH_MAX];
};

static struct report *report; /* NULL: there is no job */

struct job {
	const struct ctl *ctl;
	unsigned int stall_s;
	const char *target;
	job_work *work;
	void *ctx;
	int pair[2];  /* the child sends a byte when it is done */
	int spool[3]; /* by standard stream; -1: the child has the real one */
};

unsigned int job_stall_s(unsigned int given)
{
	return given != 0 ? given : JOB_STALL_S_DEFAULT;
}

void job_waits_for(enum job_wait what)
{
	if (report == NULL)
		return;
	report->waits_for = what;
	report->beats++;
}

static int work_in_child(void *ctx)
{
	const struct job *j = ctx;

	(void)signal(SIGPIPE, SIG_IGN); /* it cannot fail */
	for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++)
		if (j->spool[fd] >= 0 && dup2(j->spool[fd], fd) < 0)
			return EXIT_FAILURE;
	report->result = j->work(j->ctl, j->ctx, report->err, sizeof(report->err));
	return fflush(stdout) != 0 || send(j->pair[1], "", 1, MSG_NOSIGNAL) != 1;
}

/* The child's guardians keep the socket open, so its end is asked for too.  False: it has stalled. */
static bool await_child(const struct job *j, pid_t pid, int *status)
{
	uint64_t beats = 0, still_ms = 0;
	struct pollfd p = { .fd = j->pair[0], .events = POLLIN };

	while (still_ms < (uint64_t)j->stall_s * 1000) {
		const bool is_done = poll(&p, 1, LOOK_MS) > 0;

		if (waitpid(pid, status, is_done ? 0 : WNOHANG) == pid)
			return true;
		still_ms = beats != report->beats || report->waits_for == JOB_OTHER ?
				   0 :
				   still_ms + LOOK_MS;
		beats = report->beats;
	}
	kill(pid, SIGKILL);
	return false;
}

static void relay(int spool, FILE *to)
{
	char text[4096];
	ssize_t n;

	for (off_t at = 0; spool >= 0 && (n = pread(spool, text, sizeof(text), at)) > 0; at += n)
		(void)fwrite(text, 1, (size_t)n, to); /* main() reports an error */
}

static enum ctl_exit supervise(struct job *j, char *err, size_t err_bytes)
{
	const pid_t pid = child_call(work_in_child, j, SIGKILL);
	int status = 0;
	bool ended;

	if (pid < 0)
		return set_err(err, err_bytes, CTL_REFUSED, "cannot fork: %s", strerror(-pid));
	ended = await_child(j, pid, &status);
	relay(j->spool[STDOUT_FILENO], stdout);
	(void)fflush(stdout); /* main() reports an error */
	relay(j->spool[STDERR_FILENO], stderr);
	if (!ended)
		return set_err(
			err, err_bytes, CTL_REFUSED,
			"%s has not responded for %u s, so the copy is given up: repair that, or raise "
			"--stall-timeout",
			report->waits_for == JOB_DISKS ? "the VM's storage" :
			j->target != NULL	       ? j->target :
							 "the reader of the stream",
			j->stall_s);
	if (status != 0)
		return set_err(err, err_bytes, CTL_REFUSED, "the copy was ended by %s",
			       WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) :
						     "an error of its output");
	return set_err(err, err_bytes, report->result, "%s", report->err);
}

/* A child that hangs would keep a pipe open, and with it a script that reads the output. */
static bool open_spool(struct job *j, int fd)
{
	if (isatty(fd) || (fd == STDOUT_FILENO && j->target == NULL))
		return true;
	j->spool[fd] = memfd_create("output", MFD_CLOEXEC);
	return j->spool[fd] >= 0;
}

enum ctl_exit copy_job_run(const struct ctl *ctl, unsigned int stall_s, const char *target,
			   job_work *work, void *ctx, char *err, size_t err_bytes)
{
	struct job j = { ctl, job_stall_s(stall_s), target, work, ctx, { -1, -1 }, { -1, -1, -1 } };
	enum ctl_exit x;

	if (report != NULL)
		return work(ctl, ctx, err, err_bytes);
	(void)fflush(stdout); /* main() reports an error */
	report = mmap(NULL, sizeof(*report), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
		      0);
	if (report == MAP_FAILED ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, j.pair) < 0 ||
	    !open_spool(&j, STDOUT_FILENO) || !open_spool(&j, STDERR_FILENO))
		x = set_err(err, err_bytes, CTL_REFUSED, "cannot begin: %s", strerror(errno));
	else
		x = supervise(&j, err, err_bytes);
	for (int i = 0; i < 2; i++) {
		if (j.pair[i] >= 0)
			close(j.pair[i]);
		if (j.spool[i + 1] >= 0)
			close(j.spool[i + 1]);
	}
	if (report != MAP_FAILED)
		munmap(report, sizeof(*report));
	report = NULL;
	return x;
}

/* ---- a line at a terminal ---- */

static struct {
	const char *verb, *name; /* NULL: nothing is to be shown */
	uint64_t bytes, next_ms;
} step;

void job_step(const char *verb, const char *name, uint64_t bytes)
{
	step.verb = bytes > 0 ? verb : NULL;
	step.name = name;
	step.bytes = bytes;
	if (step.next_ms == 0)
		step.next_ms = now_boot_ms() + SHOW_AFTER_MS;
}

void job_step_at(uint64_t at)
{
	if (step.verb == NULL || now_boot_ms() < step.next_ms)
		return;
	ctl_tell_copy(step.verb, step.name, min_u64(at, step.bytes), step.bytes);
	step.next_ms = now_boot_ms() + LOOK_MS;
}

void job_step_end(void)
{
	ctl_end_progress();
	step.verb = NULL;
}
