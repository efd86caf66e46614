/* SPDX-License-Identifier: GPL-2.0-or-later */
/* jailed.c - see jailed.h: messages, the child, then its parent. */
#include "jailed.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"
#include "jail.h"
#include "process_fd.h"
#include "signals.h"
#include "unix_connect.h"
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
	ssize_t n = fds > JAILED_FDS_MAX ? -EMSGSIZE :
					   unix_send(socket, data, bytes, MSG_DONTWAIT, fd, fds);

	return n < 0 ? (int)n : 0;
}

int jailed_receive(void *data, size_t bytes, int fd[JAILED_FDS_MAX])
{
	unsigned int fds = 0;
	bool lost;

	if (unix_receive(JAIL_FD, data, bytes, 0, fd, JAILED_FDS_MAX, &lost) <= 0 || lost)
		return -1;
	while (fds < JAILED_FDS_MAX && fd[fds] >= 0)
		fds++;
	return (int)fds;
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
	ssize_t got;

	if (argc != 2 || strcmp(argv[1], MARK) != 0)
		return;
	got = TEMP_FAILURE_RETRY(recv(JAIL_FD, &o, sizeof(o), 0));
	if (got == sizeof(o))
		serve(argv[0], &o);
	else if (got >= 0 || (errno != EBADF && errno != ENOTSOCK)) /* else a user has typed it */
		_exit(1);
}

/* ---- the parent ---- */

/* Not fork(), which would copy the page tables of a large remusd. */
static pid_t spawn(const char *name, int fd)
{
	const char *const argv[] = { name, MARK, NULL };

	return child_spawn(&(struct child_run){ .argv = argv,
						.program = "/proc/self/exe",
						.in = CHILD_NULL,
						.out = CHILD_NULL,
						.err = CHILD_NULL,
						.fd3 = fd,
						.own_session = true,
						.signals_blocked = true });
}

int jailed_start(struct jailed *j, const char *name, jailed_main *run)
{
	struct order o;
	int ends[2], rc;
	pid_t pid;

	if (j->pid != 0)
		return -EBUSY;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	memset(&o, 0, sizeof(o));
	o.run = jailed_place_of(run);
	o.parent = getpid();
	rc = jailed_send(ends[0], &o, sizeof(o), NULL, 0);
	pid = rc < 0 ? rc : spawn(name, ends[1]);
	close(ends[1]);
	if (pid < 0) {
		close(ends[0]);
		return pid;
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
