/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_follow.h"

#include <errno.h>
#include <limits.h>
#include <qb/qblog.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"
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
	bool may_be_defined;	   /* libvirt may have a persistent domain */
	struct view_guest defined; /* as the shut-off domain has it; no vCPUs: none is known */
	char marker[PATH_MAX];
};

struct server {
	const struct follower *follower;
	const struct view_guest *guest;
	int qemu_pidfd, listener;
};

static int serve(void *ctx)
{
	const struct server *s = ctx;
	char err[ERR_BYTES];

	if (view_server_run(s->guest, s->qemu_pidfd, s->listener, s->follower->statistics, err,
			    sizeof(err)) < 0)
		qb_log(LOG_ERR, "%s: %s", s->follower->name, err);
	return 0;
}

static pid_t start_server(const struct follower *f, const struct view_guest *g, int qemu_pidfd)
{
	int listener = view_socket_listen(f->name);
	pid_t pid;

	if (listener < 0)
		return listener;
	pid = child_call(serve, &(struct server){ f, g, qemu_pidfd, listener }, SIGTERM);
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
		qb_log(LOG_INFO, "%s: shown as running", f->name);
		while (!has_exited(server) && (rc = view_guest_is_current(g, err, err_bytes)) > 0)
			sleep(POLL_S);
		qb_log(LOG_INFO, "%s: no longer shown as running", f->name);
	}
	kill(server, SIGTERM);
	(void)waitpid(server, NULL, 0); /* it logs its own failures */
	return rc < 0 && rc != -ENOENT ? rc : 0;
}

static int undefine(struct follower *f, char *err, size_t err_bytes)
{
	int rc = view_virsh_undefine(f->name, err, err_bytes);

	f->defined.cpus = 0;
	f->may_be_defined = rc < 0 && rc != -EEXIST;
	if (!f->may_be_defined)
		(void)unlink(f->marker); /* there may be none */
	return rc;
}

static int define(struct follower *f, char *err, size_t err_bytes)
{
	struct view_guest g;
	int rc = undefine(f, err, err_bytes);

	if (rc < 0)
		return rc;
	if (mknod(f->marker, S_IFREG | 0600, 0) < 0)
		return set_err(err, err_bytes, -EIO, "cannot create %s: %s", f->marker,
			       strerror(errno));
	f->may_be_defined = true;
	/* `remusctl remove` deletes the configuration, and then looks for the marker. */
	if (!view_guest_configured(&g, f->name))
		return 0;
	rc = view_virsh_define(&g, err, err_bytes);
	if (rc == 0)
		f->defined = g;
	else
		(void)unlink(f->marker); /* at worst `remusctl remove` waits in vain */
	return rc;
}

static int show_shut_off(struct follower *f, char *err, size_t err_bytes)
{
	const struct view_guest *old = &f->defined;
	struct view_guest g;

	if (!view_guest_configured(&g, f->name))
		return f->may_be_defined ? undefine(f, err, err_bytes) : 0;
	if (g.cpus == old->cpus && g.memory_bytes == old->memory_bytes && g.pc == old->pc)
		return 0;
	return define(f, err, err_bytes);
}

/* 0, or -errno with a line; -ENOENT: nothing of the VM is left here. */
static int step(struct follower *f, char *err, size_t err_bytes)
{
	struct view_guest g;
	int pidfd = view_guest_find(&g, f->name, err, err_bytes), rc = 0;

	if (pidfd == -EAGAIN || pidfd == -ENOENT) {
		rc = show_shut_off(f, err, err_bytes);
		return rc == 0 && pidfd == -ENOENT && !f->may_be_defined ? -ENOENT : rc;
	}
	/* A guest that may be running is not shown as shut off. */
	if (pidfd >= 0 || f->may_be_defined)
		rc = undefine(f, err, err_bytes);
	if (pidfd < 0)
		return pidfd;
	if (rc == 0) {
		f->may_be_defined = true; /* by a client's edit */
		rc = show(f, &g, pidfd, err, err_bytes);
	}
	close(pidfd);
	return rc;
}

static int follow(void *ctx)
{
	struct follower *f = ctx;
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
	return 0;
}

pid_t view_follow_start(const char *name, bool statistics)
{
	struct follower f = { .name = name, .statistics = statistics, .may_be_defined = true };

	snprintf(f.marker, sizeof(f.marker), VIEW_MARKER, name);
	return child_call(follow, &f, SIGTERM);
}
