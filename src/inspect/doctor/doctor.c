/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * doctor.c - the command doctor: is this host fit?
 *
 * A sick host has things that block for ever: a dead NFS server, a hung QEMU or cluster.  This
 * process therefore touches none of them.  The parts run in parallel in children, and send their
 * findings through pipes; a part that has not finished at the deadline is a finding itself.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"
#include "command/command.h"
#include "doctor_gather.h"
#include "util.h"

static void check_cluster(const struct doctor *d)
{
	doctor_check_cluster(d);
	doctor_check_placement(d);
}

static const struct part {
	const char *topic;
	void (*check)(const struct doctor *d);
} parts[] = {
	{ "host", doctor_check_host },	{ "vm", doctor_check_vms },
	{ "peer", doctor_check_peers }, { "alerts", doctor_check_alerts },
	{ "cluster", check_cluster },
};

struct message {
	enum { MESSAGE_FINDING, MESSAGE_STEP, MESSAGE_END } kind;
	struct doctor_finding f;
};

_Static_assert(sizeof(struct message) <= PIPE_BUF, "a message is written and read at once");

struct worker {
	pid_t pid; /* -errno: it could not be started */
	int fd;
};

struct report {
	doctor_found_fn *found;
	void *ctx;
	bool incomplete;
};

/* ---- in a child ---- */

/* A lost message must not look like a finished part. */
static void send_message(const struct doctor *d, const struct message *m)
{
	if (write_fully(d->fd, m, sizeof(*m)) < 0)
		_exit(1);
}

void doctor_report(const struct doctor *d, struct doctor_finding f)
{
	send_message(d, &(struct message){ MESSAGE_FINDING, f });
}

void doctor_step(const struct doctor *d, const char *what)
{
	send_message(d, &(struct message){ MESSAGE_STEP,
					   doctor_finding(DOCTOR_OK, "", "", "%s", what) });
}

struct task {
	const struct part *part;
	struct doctor doctor;
};

/* It gives up the standard streams: a stuck child would keep a caller's pipe open. */
static int work(void *ctx)
{
	const struct task *t = ctx;
	int null = open("/dev/null", O_RDWR);

	setpgid(0, 0);
	for (int i = 0; i <= STDERR_FILENO; i++)
		if (null < 0 || dup2(null, i) < 0)
			return 1;
	t->part->check(&t->doctor);
	send_message(&t->doctor, &(struct message){ .kind = MESSAGE_END });
	return 0;
}

/* ---- the children ---- */

static struct worker start(const struct part *part, const char *config_dir)
{
	int ends[2];
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return (struct worker){ -errno, -1 };
	pid = child_call(work, &(struct task){ part, { config_dir, geteuid() == 0, ends[1] } },
			 SIGKILL);
	if (pid < 0)
		close(ends[0]);
	else
		setpgid(pid, pid); /* the child may not have run yet */
	close(ends[1]);
	return (struct worker){ pid, pid < 0 ? -1 : ends[0] };
}

/* 0, -ETIMEDOUT or -EPIPE.  Messages that are waiting are read after the deadline too. */
static int receive(int fd, uint64_t deadline_ns, struct message *m)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };
	uint64_t now;

	do {
		now = min_u64(now_mono_ns(), deadline_ns);
		if (poll(&p, 1, (int)((deadline_ns - now + NS_PER_MS - 1) / NS_PER_MS)) > 0)
			return read(fd, m, sizeof(*m)) == (ssize_t)sizeof(*m) ? 0 : -EPIPE;
	} while (now < deadline_ns);
	return -ETIMEDOUT;
}

static void collect(struct report *r, const struct part *part, const struct worker *w,
		    uint64_t deadline_ns)
{
	struct doctor_finding step = { .text = "the start" };
	struct message m;
	int rc = w->pid < 0 ? w->pid : 0;

	while (rc == 0 && (rc = receive(w->fd, deadline_ns, &m)) == 0 && m.kind != MESSAGE_END) {
		if (m.kind == MESSAGE_STEP)
			step = m.f;
		else
			r->found(r->ctx, m.f);
	}
	if (rc == 0)
		return;
	r->incomplete = true;
	if (rc == -ETIMEDOUT)
		r->found(r->ctx,
			 doctor_finding(DOCTOR_UNKNOWN, part->topic,
					"find out why it hangs, or raise --timeout",
					"timed out at %s; later checks were skipped", step.text));
	else
		r->found(r->ctx,
			 doctor_finding(DOCTOR_UNKNOWN, part->topic,
					"check free memory and the limits on processes and files",
					"%s at %s; later checks were skipped",
					rc == -EPIPE ? "the check died" : strerror(-rc),
					step.text));
}

/* With the programs that it has started.  No waiting: it may be stuck in the kernel. */
static void stop(const struct worker *w)
{
	if (w->pid < 0)
		return;
	kill(-w->pid, SIGKILL);
	waitpid(w->pid, NULL, WNOHANG);
	close(w->fd);
}

bool doctor_run(const struct ctl *ctl, doctor_found_fn *found, void *ctx)
{
	uint64_t deadline_ns = now_mono_ns() + (uint64_t)ctl->timeout_ms * NS_PER_MS;
	struct worker workers[ARRAY_LEN(parts)];
	struct report r = { .found = found, .ctx = ctx };

	/* If it is ignored, a child's pid can be reused before stop(). */
	(void)signal(SIGCHLD, SIG_DFL);
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		workers[i] = start(&parts[i], ctl->config_dir);
	for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
		collect(&r, &parts[i], &workers[i], deadline_ns);
		stop(&workers[i]);
	}
	return !r.incomplete;
}
