/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "xen_child.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child.h"
#include "child_run.h"
#include "process_fd.h"
#include "process_state.h"
#include "signals.h"
#include "util.h"

#define LOG_BYTES_MAX (1 << 20) /* a step that is retried for weeks would fill run_dir */

enum { FD_WORDS = 3, FD_OUT, FD_IN, FD_END };

struct xen_child {
	qb_loop_t *loop;
	pid_t pid;
	int pidfd; /* its own; once reaped, that of a member of its group; -1: all are dead */
	bool reaped;
	int status;
	int words;
	bool listening; /* words are polled */
	const struct xen_child_events *events;
	void *ctx;
	uint8_t said[XEN_SAY_MAX];
};

/* ---- in the child ---- */

static void place_fds(const struct xen_child_params *p, int words, int log)
{
	const int want[FD_END] = { -1, log, log, words, p->out, p->in };

	child_place_fds(want, FD_END);
	for (int i = FD_WORDS; i < FD_END; i++)
		if (want[i] >= 0 && fcntl(i, F_SETFD, FD_CLOEXEC) < 0)
			child_fail();
}

static void run_child(const struct xen_child_params *p, int words, int log)
	__attribute__((noreturn));
static void run_child(const struct xen_child_params *p, int words, int log)
{
	setsid(); /* and so a process group, with all that it starts */
	/* libxl forks the device model, and later ends it with SIGHUP (kill_device_model() in
	 * libxl_dm.c). */
	if (pthread_atfork(NULL, NULL, signals_unblock_all) != 0)
		_exit(127);
	place_fds(p, words, log);
	_exit(p->run(p->arg, FD_WORDS, p->out < 0 ? -1 : FD_OUT,
		     p->in < 0 ? -1 : FD_IN));
}

struct launch {
	const struct xen_child_params *params;
	int words, log;
};

static int launch(void *ctx)
{
	const struct launch *l = ctx;

	run_child(l->params, l->words, l->log);
}

/* ---- in remusd ---- */

static void hear(struct xen_child *c)
{
	struct xen_say m;
	ssize_t n;

	while (c->words >= 0) {
		n = recv(c->words, c->said, sizeof(c->said), MSG_DONTWAIT);
		if (n < (ssize_t)sizeof(m))
			return;
		memcpy(&m, c->said, sizeof(m));
		m.why[sizeof(m.why) - 1] = '\0';
		c->events->said(c->ctx, &m, (char *)c->said + sizeof(m),
				(size_t)n - sizeof(m));
	}
}

static void stop_listening(struct xen_child *c)
{
	if (c->listening)
		qb_loop_poll_del(c->loop, c->words);
	c->listening = false;
}

static int on_words(int32_t fd, int32_t revents, void *data)
{
	struct xen_child *c = data;

	(void)fd;
	hear(c);
	/* Its end is the pidfd's to tell. */
	if (revents & (POLLHUP | POLLERR))
		stop_listening(c);
	return 0;
}

static void forget(struct xen_child *c)
{
	if (c->pidfd >= 0) {
		qb_loop_poll_del(c->loop, c->pidfd);
		close(c->pidfd);
	}
	c->pidfd = -1;
}

static void hang_up(struct xen_child *c)
{
	stop_listening(c);
	if (c->words >= 0)
		close(c->words);
	c->words = -1;
}

static int exit_code(int status)
{
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* A zombie does nothing any more, and is init's to reap. */
static bool lives_in(pid_t group, pid_t pid)
{
	struct process_stat st;

	return process_stat(pid, 0, &st) == 0 && st.group == group && st.state != 'Z';
}

/* A pidfd of a process of the group that is not dead yet; -ESRCH: there is none; or -errno. */
static int open_survivor(pid_t group)
{
	int fd = -ESRCH;
	pid_t pid;
	DIR *proc;

	if (kill(-group, 0) < 0 && errno == ESRCH)
		return -ESRCH;
	proc = opendir("/proc");
	if (proc == NULL)
		return -errno;
	while (fd == -ESRCH && (pid = process_next(proc)) != 0) {
		if (!lives_in(group, pid))
			continue;
		fd = pidfd_open(pid, 0);
		fd = fd < 0 ? -errno : fd;
	}
	closedir(proc);
	return fd;
}

/* What it started (xl, libxl-save-helper, hotplug scripts) would go on working on a domain.  The
 * group is killed before the leader is reaped, while its id cannot be another's. */
static void reap(struct xen_child *c)
{
	if (c->reaped)
		return;
	kill(-c->pid, SIGKILL);
	while (waitpid(c->pid, &c->status, 0) < 0 && errno == EINTR)
		;
	c->reaped = true;
}

static int on_pidfd(int32_t fd, int32_t revents, void *data)
{
	struct xen_child *c = data;
	int survivor;

	(void)fd;
	(void)revents;
	reap(c);
	survivor = open_survivor(c->pid);
	if (survivor >= 0 &&
	    qb_loop_poll_add(c->loop, QB_LOOP_HIGH, survivor, POLLIN, c, on_pidfd) == 0) {
		forget(c);
		c->pidfd = survivor;
	} else if (survivor >= 0) {
		close(survivor);
	}
	if (survivor != -ESRCH)
		return 0; /* after an error the old pidfd brings us back */
	forget(c);
	hear(c);
	hang_up(c);
	c->events->ended(c->ctx, exit_code(c->status));
	return 0;
}

static int watch(struct xen_child *c)
{
	int rc;

	c->pidfd = pidfd_open(c->pid, 0);
	if (c->pidfd < 0)
		return -errno;
	fcntl(c->pidfd, F_SETFD, FD_CLOEXEC);
	rc = qb_loop_poll_add(c->loop, QB_LOOP_HIGH, c->words, POLLIN, c,
			      on_words);
	c->listening = rc == 0;
	if (rc == 0)
		rc = qb_loop_poll_add(c->loop, QB_LOOP_HIGH, c->pidfd, POLLIN,
				      c, on_pidfd);
	return rc;
}

static int start(struct xen_child *c, const struct xen_child_params *p)
{
	int pair[2], rc, bytes = 2 * (int)XEN_SAY_MAX;
	int log = open(p->log, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC |
		       O_NOFOLLOW, 0600);

	if (log < 0)
		return -errno;
	if (lseek(log, 0, SEEK_END) > LOG_BYTES_MAX && ftruncate(log, 0) < 0)
		dprintf(log, "cannot empty this log: %s\n", strerror(errno));
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0) {
		rc = -errno;
		close(log);
		return rc;
	}
	setsockopt(pair[1], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));
	c->words = pair[0];
	c->pid = child_call(launch, &(struct launch){ p, pair[1], log }, 0);
	rc = c->pid < 0 ? c->pid : watch(c);
	close(pair[1]);
	close(log);
	return rc;
}

int xen_child_start(struct xen_child **out, const struct xen_child_params *p,
		    char *err, size_t err_bytes)
{
	struct xen_child *c = calloc(1, sizeof(*c));
	int rc;

	if (c == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	c->loop = p->loop;
	c->events = p->events;
	c->ctx = p->ctx;
	c->pidfd = c->words = c->status = -1;
	rc = start(c, p);
	if (rc < 0) {
		if (c->pid > 0 && c->pidfd < 0) {
			kill(-c->pid, SIGKILL);
			kill(c->pid, SIGKILL); /* it may have no group yet */
			waitpid(c->pid, NULL, 0);
		}
		xen_child_free(c);
		return set_err(err, err_bytes, rc, "cannot start the helper "
			       "(its log is %s): %s", p->log, strerror(-rc));
	}
	*out = c;
	return 0;
}

int xen_child_say(struct xen_child *c, const struct xen_say *m)
{
	if (c == NULL || c->words < 0 ||
	    send(c->words, m, sizeof(*m), MSG_NOSIGNAL | MSG_DONTWAIT) < 0)
		return -ENOTCONN;
	return 0;
}

/* Its process group is its own once it has run; before that it is alone. */
void xen_child_kill(struct xen_child *c)
{
	if (c == NULL || c->pidfd < 0 || c->reaped)
		return;
	kill(-c->pid, SIGKILL);
	pidfd_send_signal(c->pidfd, SIGKILL, NULL, 0);
}

int xen_child_wait(struct xen_child *c)
{
	struct pollfd p = { .fd = c->pidfd, .events = POLLIN };

	if (c->pidfd < 0)
		return -1;
	while (poll(&p, 1, -1) < 0 && errno == EINTR)
		;
	reap(c);
	while ((p.fd = open_survivor(c->pid)) >= 0) {
		poll(&p, 1, -1);
		close(p.fd);
	}
	forget(c);
	return exit_code(c->status);
}

void xen_child_free(struct xen_child *c)
{
	if (c == NULL)
		return;
	if (c->pidfd >= 0) {
		xen_child_kill(c);
		xen_child_wait(c);
	}
	hang_up(c);
	free(c);
}
