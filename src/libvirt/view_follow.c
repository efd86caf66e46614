/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_follow.h"

#include <errno.h>
#include <qb/qblog.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "signals.h"
#include "util.h"
#include "view_server.h"
#include "view_socket.h"
#include "view_virsh.h"

#define POLL_S 1
#define RETRY_MAX_S 16
#define ERR_BYTES 400

struct follower {
	const char *name;
	bool statistics;
	bool may_be_defined; /* libvirt may have a persistent copy of the domain */
};

/* As fork(), but returns -errno, and the child gets SIGTERM when its parent exits. */
static pid_t fork_dependent(void)
{
	pid_t parent = getpid(), pid = signals_fork();

	if (pid == 0 && (prctl(PR_SET_PDEATHSIG, SIGTERM) < 0 || getppid() != parent))
		_exit(1);
	return pid < 0 ? -errno : pid;
}

static pid_t start_server(const struct follower *f, const struct view_guest *g, int qemu_pidfd)
{
	int listener = view_socket_listen(f->name);
	char err[ERR_BYTES];
	pid_t pid;

	if (listener < 0)
		return listener;
	pid = fork_dependent();
	if (pid == 0) {
		if (view_server_run(g, qemu_pidfd, listener, f->statistics, err, sizeof(err)) < 0)
			qb_log(LOG_ERR, "%s: %s", f->name, err);
		_exit(0);
	}
	close(listener);
	return pid;
}

/* Without reaping it. */
static bool has_exited(pid_t child)
{
	siginfo_t info = { 0 };

	return waitid(P_PID, (id_t)child, &info, WEXITED | WNOHANG | WNOWAIT) < 0 ||
	       info.si_pid != 0;
}

/* Returns when the domain has ended. */
static int show(const struct follower *f, const struct view_guest *g, int qemu_pidfd, char *err,
		size_t err_bytes)
{
	pid_t server = start_server(f, g, qemu_pidfd);
	int rc;

	if (server < 0)
		return set_err(err, err_bytes, -EIO,
			       "cannot start its server in " VIEW_RUN_DIR ": %s",
			       strerror(-server));
	rc = view_virsh_create(g, err, err_bytes);
	view_socket_remove(f->name);
	if (rc == 0) {
		qb_log(LOG_INFO, "%s: shown in libvirt", f->name);
		while (!has_exited(server) && (rc = view_guest_runs(f->name, err, err_bytes)) > 0)
			sleep(POLL_S);
		qb_log(LOG_INFO, "%s: no longer shown in libvirt", f->name);
	}
	kill(server, SIGTERM);
	(void)waitpid(server, NULL, 0); /* it logs its own failures */
	return rc < 0 && rc != -ENOENT ? rc : 0;
}

/* 0, or -errno with a line; -ENOENT: the VM has no remusd here. */
static int step(struct follower *f, char *err, size_t err_bytes)
{
	struct view_guest g;
	int rc, pidfd;

	if (f->may_be_defined && (rc = view_virsh_undefine(f->name, err, err_bytes)) < 0)
		return rc;
	f->may_be_defined = false;
	pidfd = view_guest_find(&g, f->name, err, err_bytes);
	if (pidfd < 0)
		return pidfd == -EAGAIN ? 0 : pidfd;
	f->may_be_defined = true;
	rc = view_virsh_undefine(f->name, err, err_bytes); /* the last look may be months old */
	if (rc == 0)
		rc = show(f, &g, pidfd, err, err_bytes);
	close(pidfd);
	return rc;
}

static void follow(struct follower *f)
{
	char err[ERR_BYTES], logged[ERR_BYTES] = "";
	unsigned int pause_s = POLL_S;
	int rc;

	while ((rc = step(f, err, sizeof(err))) != -ENOENT) {
		if (rc < 0 && strcmp(err, logged) != 0)
			qb_log(LOG_WARNING, "%s: cannot show the VM in libvirt: %s", f->name, err);
		snprintf(logged, sizeof(logged), "%s", rc < 0 ? err : "");
		sleep(rc < 0 ? pause_s : POLL_S);
		pause_s = rc < 0 ? (unsigned int)min_u64(2ull * pause_s, RETRY_MAX_S) : POLL_S;
	}
}

pid_t view_follow_start(const char *name, bool statistics)
{
	struct follower f = { .name = name, .statistics = statistics, .may_be_defined = true };
	pid_t pid = fork_dependent();

	if (pid != 0)
		return pid;
	follow(&f);
	_exit(0);
}
