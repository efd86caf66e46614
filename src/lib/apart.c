/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "apart.h"

#include <errno.h>
#include <poll.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdalign.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "jail.h"
#include "signals.h"
#include "util.h"

#define START_MS 10000

struct apart {
	int fd;
	pid_t pid;
	bool lost;
};

struct task {
	apart_work *work; /* it was forked from here: the same address there */
	alignas(max_align_t) uint8_t bytes[APART_TASK_MAX];
};

union fds {
	struct cmsghdr align;
	char room[CMSG_SPACE(APART_FDS_MAX * sizeof(int))];
};

struct report {
	int rc;
	char why[200];
};

/* ---- the process ---- */

/* How many descriptors came; -1: there is no more work. */
static int next_task(struct task *t, int fd[APART_FDS_MAX])
{
	struct iovec iov = { .iov_base = t, .iov_len = sizeof(*t) };
	union fds with;
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1,
			    .msg_control = &with, .msg_controllen = sizeof(with) };
	const struct cmsghdr *c;
	ssize_t n;

	do {
		n = recvmsg(JAIL_FD, &m, 0);
	} while (n < 0 && errno == EINTR);
	if (n <= 0)
		return -1;
	c = CMSG_FIRSTHDR(&m);
	if (c == NULL || c->cmsg_type != SCM_RIGHTS)
		return 0;
	memcpy(fd, CMSG_DATA(c), c->cmsg_len - CMSG_LEN(0));
	return (int)((c->cmsg_len - CMSG_LEN(0)) / sizeof(int));
}

/* Each process keeps JAIL_FD: so apart_free() sees when the last one has ended. */
static void serve(void)
{
	static struct task t;
	int fd[APART_FDS_MAX], fds;

	while ((fds = next_task(&t, fd)) >= 0) {
		pid_t pid = signals_fork();

		if (pid == 0) {
			t.work(t.bytes, fd);
			return;
		}
		while (fds > 0) /* without a process: that is its end */
			close(fd[--fds]);
	}
}

static void run_process(const char *name, int fd, const void *secret, size_t bytes)
	__attribute__((noreturn));

static void run_process(const char *name, int fd, const void *secret, size_t bytes)
{
	struct report r = { .rc = 0 };

	explicit_bzero((void *)(uintptr_t)secret, bytes);
	if (jail_begin(name, fd) < 0)
		_exit(1);
	signal(SIGCHLD, SIG_IGN); /* nobody waits for them */
	r.rc = jail_confine(r.why, sizeof(r.why));
	if (send(JAIL_FD, &r, sizeof(r), MSG_NOSIGNAL) == sizeof(r) && r.rc == 0)
		serve();
	_exit(r.rc != 0);
}

/* ---- who has it ---- */

static int wait_until(int fd, short events, int ms)
{
	struct pollfd p = { .fd = fd, .events = events };
	int n;

	do {
		n = poll(&p, 1, ms);
	} while (n < 0 && errno == EINTR);
	return n;
}

static int start(struct apart *a, const char *name, const void *secret, size_t bytes,
		 char *err, size_t err_bytes)
{
	struct report r;
	int ends[2], rc;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return set_err(err, err_bytes, -errno, "%s", strerror(errno));
	a->fd = ends[0];
	a->pid = signals_fork();
	if (a->pid == 0)
		run_process(name, ends[1], secret, bytes);
	rc = a->pid < 0 ? set_err(err, err_bytes, -errno, "cannot fork: %s",
				  strerror(errno))
			: 0;
	close(ends[1]);
	if (rc < 0)
		return rc;
	if (wait_until(a->fd, POLLIN, START_MS) != 1 ||
	    recv(a->fd, &r, sizeof(r), 0) != sizeof(r))
		return set_err(err, err_bytes, -EIO, "its process does not start");
	return r.rc == 0 ? 0 : set_err(err, err_bytes, r.rc, "%s", r.why);
}

int apart_new(struct apart **out, const char *name, const void *secret,
	      size_t secret_bytes, char *err, size_t err_bytes)
{
	struct apart *a = calloc(1, sizeof(*a));
	int rc;

	*out = NULL;
	if (a == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	a->fd = -1;
	rc = start(a, name, secret, secret_bytes, err, err_bytes);
	if (rc < 0)
		apart_free(a);
	else
		*out = a;
	return rc;
}

int apart_begin(struct apart *a, apart_work *work, const void *task, size_t bytes,
		const int *fd, unsigned int fds)
{
	struct task t = { .work = work };
	struct iovec iov = { .iov_base = &t, .iov_len = offsetof(struct task, bytes) +
							bytes };
	union fds with;
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1 };
	ssize_t n;

	if (a->lost)
		return -ESHUTDOWN;
	if (bytes > APART_TASK_MAX || fds > APART_FDS_MAX)
		return -EMSGSIZE;
	memcpy(t.bytes, task, bytes);
	if (fds > 0) {
		memset(&with, 0, sizeof(with));
		m.msg_control = &with;
		m.msg_controllen = CMSG_SPACE(fds * sizeof(int));
		with.align.cmsg_level = SOL_SOCKET;
		with.align.cmsg_type = SCM_RIGHTS;
		with.align.cmsg_len = CMSG_LEN(fds * sizeof(int));
		memcpy(CMSG_DATA(&with.align), fd, fds * sizeof(int));
	}
	n = sendmsg(a->fd, &m, MSG_NOSIGNAL | MSG_DONTWAIT);
	a->lost = n < 0 && errno != EAGAIN && errno != ENOMEM && errno != ENOBUFS;
	n = n < 0 ? -errno : 0;
	explicit_bzero(&t, sizeof(t));
	if (!a->lost)
		return (int)n;
	/* Not begun anew: by now there are secrets in memory that it must not have. */
	qb_log(LOG_ERR,
	       "the sandbox process has exited: parsing network input with full privileges until "
	       "the next restart");
	return -ESHUTDOWN;
}

void apart_free(struct apart *a)
{
	if (a == NULL)
		return;
	if (a->fd >= 0) {
		shutdown(a->fd, SHUT_WR);
		wait_until(a->fd, 0, APART_LEAVE_MS);
		close(a->fd);
	}
	if (a->pid > 0) {
		kill(a->pid, SIGKILL); /* it has no work of its own */
		waitpid(a->pid, NULL, 0);
	}
	free(a);
}
