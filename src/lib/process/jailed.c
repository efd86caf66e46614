/* SPDX-License-Identifier: GPL-2.0-or-later */
/* jailed.c - see jailed.h: messages, the child, then its parent. */
#include "jailed.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "jail.h"
#include "signals.h"
#include "util.h"

#define MARK "--sandbox"
#define FIRST_REPORT_MS 10000
#define REAP_EVERY_MS 10 /* without a pidfd */

/* The first message each way. */
struct order {
	ptrdiff_t run;
	pid_t parent;
};

struct report {
	int rc;
	char why[JAILED_WHY_MAX];
};

union fds {
	struct cmsghdr align;
	char room[CMSG_SPACE(JAILED_FDS_MAX * sizeof(int))];
};

/* ---- messages ---- */

ptrdiff_t jailed_place_of(void (*function)(void))
{
	return (ptrdiff_t)((uintptr_t)function - (uintptr_t)jailed_place_of);
}

void (*jailed_function_at(ptrdiff_t place))(void)
{
	return (void (*)(void))((uintptr_t)jailed_place_of + (uintptr_t)place);
}

int jailed_send(int socket, const void *data, size_t bytes, const int *fd, unsigned int fds)
{
	struct iovec iov = { .iov_base = (void *)(uintptr_t)data, .iov_len = bytes };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1 };
	union fds with;

	if (fds > JAILED_FDS_MAX)
		return -EMSGSIZE;
	if (fds > 0) {
		memset(&with, 0, sizeof(with));
		m.msg_control = &with;
		m.msg_controllen = CMSG_SPACE(fds * sizeof(int));
		with.align.cmsg_level = SOL_SOCKET;
		with.align.cmsg_type = SCM_RIGHTS;
		with.align.cmsg_len = CMSG_LEN(fds * sizeof(int));
		memcpy(CMSG_DATA(&with.align), fd, fds * sizeof(int));
	}
	return sendmsg(socket, &m, MSG_NOSIGNAL | MSG_DONTWAIT) < 0 ? -errno : 0;
}

int jailed_receive(void *data, size_t bytes, int fd[JAILED_FDS_MAX])
{
	struct iovec iov = { .iov_base = data, .iov_len = bytes };
	union fds with;
	struct msghdr m = { .msg_iov = &iov,
			    .msg_iovlen = 1,
			    .msg_control = &with,
			    .msg_controllen = sizeof(with) };
	const struct cmsghdr *c;

	if (TEMP_FAILURE_RETRY(recvmsg(JAIL_FD, &m, 0)) <= 0 || (m.msg_flags & MSG_CTRUNC) != 0)
		return -1;
	c = CMSG_FIRSTHDR(&m);
	if (c == NULL || c->cmsg_type != SCM_RIGHTS)
		return 0;
	memcpy(fd, CMSG_DATA(c), c->cmsg_len - CMSG_LEN(0));
	return (int)((c->cmsg_len - CMSG_LEN(0)) / sizeof(int));
}

/* ---- the child ---- */

/* A change of user clears the parent-death signal: prctl(2). */
static void serve(const char *name, const struct order *o)
{
	struct report r = { .rc = 0 };

	(void)prctl(PR_SET_NAME, name); /* only people read it */
	signals_block_stray();
	r.rc = jail_confine(r.why, sizeof(r.why));
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != o->parent)
		_exit(1);
	if (send(JAIL_FD, &r, sizeof(r), MSG_NOSIGNAL) != sizeof(r) || r.rc < 0)
		_exit(1);
	jailed_function_at(o->run)();
	_exit(0);
}

/* glibc gives main()'s arguments to constructors (call_init() in csu/libc-start.c), and has run
 * those of the shared libraries.  The order may arrive after the start. */
__attribute__((constructor)) static void take_over(int argc, char **argv)
{
	struct order o;

	if (argc != 2 || strcmp(argv[1], MARK) != 0)
		return;
	if (TEMP_FAILURE_RETRY(recv(JAIL_FD, &o, sizeof(o), 0)) == sizeof(o))
		serve(argv[0], &o);
	else if (errno != EBADF && errno != ENOTSOCK) /* else a user has typed it */
		_exit(1);
}

/* ---- the parent ---- */

static int add_fds(posix_spawn_file_actions_t *files, int fd)
{
	int r = posix_spawn_file_actions_adddup2(files, fd, JAIL_FD);

	for (int i = 0; i < JAIL_FD && r == 0; i++)
		r = posix_spawn_file_actions_addopen(files, i, "/dev/null", O_RDWR, 0);
	return r != 0 ? r : posix_spawn_file_actions_addclosefrom_np(files, JAIL_FD + 1);
}

/* Not fork(), which would copy the page tables of a large remusd. */
static int spawn(pid_t *pid, const char *name, int fd)
{
	const char *const argv[] = { name, MARK, NULL };
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	sigset_t all;
	int r;

	sigfillset(&all);
	posix_spawnattr_init(&attr);
	posix_spawnattr_setsigmask(&attr, &all);
	posix_spawnattr_setsigdefault(&attr, &all);
	posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK |
						POSIX_SPAWN_SETSIGDEF);
	posix_spawn_file_actions_init(&files);
	r = add_fds(&files, fd);
	if (r == 0)
		r = posix_spawn(pid, "/proc/self/exe", &files, &attr, (char *const *)argv, environ);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attr);
	return -r;
}

int jailed_start(struct jailed *j, const char *name, jailed_main *run)
{
	struct order o;
	int ends[2], rc;
	pid_t pid = 0;

	if (j->pid != 0)
		return -EBUSY;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	memset(&o, 0, sizeof(o));
	o.run = jailed_place_of(run);
	o.parent = getpid();
	rc = jailed_send(ends[0], &o, sizeof(o), NULL, 0);
	if (rc == 0)
		rc = spawn(&pid, name, ends[1]);
	close(ends[1]);
	if (rc < 0) {
		close(ends[0]);
		return rc;
	}
	*j = (struct jailed){ .pid = pid, .pidfd = pidfd_open(pid, 0), .fd = ends[0] };
	return 0;
}

int jailed_hear_report(struct jailed *j, char why[JAILED_WHY_MAX])
{
	struct report r;
	ssize_t n;

	if (j->confined)
		return 0;
	n = recv(j->fd, &r, sizeof(r), MSG_DONTWAIT);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return -EAGAIN;
	if (n != sizeof(r))
		return set_err(why, JAILED_WHY_MAX, -ECHILD, "it has exited");
	if (r.rc < 0)
		return set_err(why, JAILED_WHY_MAX, jail_is_impossible(r.rc) ? -ENOSYS : -ECHILD,
			       "%.*s", JAILED_WHY_MAX - 1, r.why);
	j->confined = true;
	return 0;
}

int jailed_start_first(struct jailed *j, const char *name, jailed_main *run,
		       char why[JAILED_WHY_MAX])
{
	int rc = jailed_start(j, name, run);
	struct pollfd p = { .fd = j->fd, .events = POLLIN };

	if (rc < 0) /* /proc is not mounted, or a policy forbids it */
		return set_err(why, JAILED_WHY_MAX,
			       rc == -ENOENT || rc == -EACCES || rc == -ENOEXEC ? -ENOSYS : rc,
			       "cannot execute /proc/self/exe: %s", strerror(-rc));
	(void)TEMP_FAILURE_RETRY(poll(&p, 1, FIRST_REPORT_MS));
	rc = jailed_hear_report(j, why);
	if (rc == 0 || rc == -EAGAIN)
		return 0;
	(void)jailed_kill(j, JAILED_DEATH_MS);
	return rc;
}

bool jailed_kill(struct jailed *j, int wait_ms)
{
	uint64_t end_ns = now_mono_ns() + (uint64_t)wait_ms * NS_PER_MS;
	struct pollfd p = { .fd = j->pidfd, .events = POLLIN };
	pid_t r;

	if (j->pid == 0)
		return true;
	kill(-j->pid, SIGKILL); /* the number is ours until the process is reaped */
	if (j->fd >= 0)
		close(j->fd);
	j->fd = -1;
	while ((r = waitpid(j->pid, NULL, WNOHANG)) == 0 || (r < 0 && errno != ECHILD)) {
		if (now_mono_ns() >= end_ns)
			return false;
		(void)poll(&p, 1, REAP_EVERY_MS);
	}
	if (j->pidfd >= 0)
		close(j->pidfd);
	j->pid = 0;
	return true;
}
