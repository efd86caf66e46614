/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_tpm.h"

#include <errno.h>
#include <limits.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "child.h"
#include "config_value.h"
#include "machine_id.h"
#include "resting_timer.h"
#include "sandbox.h"
#include "tpm_wire.h"
#include "util.h"

#define REPORTS_AT_ONCE 64
#define WATCH_MS 500

struct qemu_tpm {
	char name[VM_NAME_MAX + 1];
	qb_loop_t *loop;
	struct child *child;
	qb_loop_timer_handle watch; /* 0: none */
	bool was_stopped;
	int problem_fd;
	bool lost;
	char log[PATH_MAX];
	char problem[TPM_PROBLEM_BYTES + 32];
};

/* ---- the device ---- */

/* tpm-crb would keep commands in a RAM block of its own, which no checkpoint carries.  So does the
 * physical presence interface with a request for the next boot.  QEMU 7.2 and 10.0 can leave that
 * out, and 11.1 cannot (hw/tpm/tpm_tis_isa.c). */
enum qemu_tpm_device qemu_tpm_device(const struct vm_config *cfg, uint32_t version)
{
	if (vm_config_tpm(cfg) == NULL)
		return QEMU_TPM_NONE;
	return version < MACHINE_VERSION(11, 0, 0) ? QEMU_TPM_PLAIN : QEMU_TPM_WITH_PPI;
}

void qemu_tpm_words(struct qemu_words *w, const struct qemu_start *s)
{
	if (s->tpm == QEMU_TPM_NONE)
		return;
	qemu_option(w, "-chardev", "socket,id=remus-tpm,fd=%d", QEMU_FD_TPM);
	qemu_option(w, "-tpmdev", "emulator,id=remus-tpm,chardev=remus-tpm");
	qemu_option(w, "-device", "tpm-tis,tpmdev=remus-tpm%s",
		    s->tpm == QEMU_TPM_PLAIN ? ",ppi=off" : "");
}

/* ---- the process ---- */

static void set_problem(struct qemu_tpm *t, const char *why)
{
	if (why[0] == '\0') {
		t->problem[0] = '\0';
		qb_log(LOG_NOTICE, "%s: the TPM works again", t->name);
		return;
	}
	snprintf(t->problem, sizeof(t->problem), "the TPM does not work: %.*s", TPM_PROBLEM_BYTES,
		 why);
	qb_log(LOG_ERR, "%s: %s; see %s", t->name, t->problem, t->log);
}

const char *qemu_tpm_problem(struct qemu_tpm *t)
{
	char why[TPM_PROBLEM_BYTES];

	if (t == NULL)
		return "";
	for (int i = 0; i < REPORTS_AT_ONCE && !t->lost; i++) {
		ssize_t n = recv(t->problem_fd, why, sizeof(why), MSG_DONTWAIT);

		if (n <= 0)
			break;
		replace_unprintable(why, (size_t)n);
		why[n - 1] = '\0';
		set_problem(t, why);
	}
	return t->problem;
}

static void on_ended(void *ctx, const char *why)
{
	struct qemu_tpm *t = ctx;
	char text[TPM_PROBLEM_BYTES];

	/* With status 0 it has followed QEMU, whose end is reported. */
	if (qemu_tpm_problem(t)[0] == '\0' && strstr(why, "exited with status 0") == NULL) {
		snprintf(text, sizeof(text),
			 "%.160s; a running guest has to be shut down and started", why);
		set_problem(t, text);
	}
	t->lost = true;
}

bool qemu_tpm_lost(const struct qemu_tpm *t)
{
	return t != NULL && t->lost;
}

void qemu_tpm_inspect(const struct qemu_tpm *t)
{
	if (t == NULL)
		sandbox_forget(SANDBOX_TPM);
	else if (!t->lost)
		sandbox_inspect(SANDBOX_TPM, child_pid(t->child));
}

static void watch(struct qemu_tpm *t);

/* QEMU waits for remus-tpm in each checkpoint and in a takeover.  The process has the only copy of
 * the TPM's state, so it is continued rather than replaced. */
static void on_watch(void *data)
{
	struct qemu_tpm *t = data;
	bool stopped = child_is_stopped(t->child);

	if (stopped && t->was_stopped) {
		qb_log(LOG_WARNING, "%s: remus-tpm was stopped: continuing it", t->name);
		child_signal(t->child, SIGCONT);
	}
	t->was_stopped = stopped && !t->was_stopped;
	watch(t);
}

static void watch(struct qemu_tpm *t)
{
	if (resting_timer_add(t->loop, QB_LOOP_LOW, WATCH_MS * NS_PER_MS, t, on_watch,
			      &t->watch) == 0)
		return;
	t->watch = 0;
	qb_log(LOG_ERR, "%s: cannot set a timer: a stopped remus-tpm needs kill -CONT", t->name);
}

/* It runs as the same user as QEMU, to whom the store's socket belongs. */
static int spawn(struct qemu_tpm *t, qb_loop_t *loop, const struct qemu_start *s, const int *fd,
		 char *err, size_t err_bytes)
{
	const struct vm_config *c = s->cfg;
	const char *program = getenv("REMUS_TPM_PROGRAM");
	char user[16], socket[PATH_MAX], export[16];
	const char *argv[] = { program != NULL ? program : REMUS_PKGLIBDIR "/remus-tpm", user,
			       s->trial ? NULL : socket, export, NULL };
	const struct child_start start = {
		.loop = loop,
		.what = "remus-tpm",
		.argv = (char *const *)argv,
		.fd = fd,
		.fds = TPM_FD_END,
		.log = t->log,
		.ended = on_ended,
		.ctx = t,
	};

	snprintf(user, sizeof(user), "%u",
		 s->leave == QEMU_STAYS_ROOT ? 0 : user_from_name(c->name));
	snprintf(socket, sizeof(socket), "%s/%s.nbd", c->run_dir, c->name);
	snprintf(export, sizeof(export), "disk%d", vm_config_tpm(c)->number);
	snprintf(t->log, sizeof(t->log), "%s/%s.%s.log", c->run_dir, c->name,
		 s->trial ? "trial-tpm" : "tpm");
	return child_start(&t->child, &start, err, err_bytes);
}

int qemu_tpm_start(struct qemu_tpm **out, qb_loop_t *loop, const struct qemu_start *s, int *qemu_fd,
		   char *err, size_t err_bytes)
{
	int qemu[2] = { -1, -1 }, problem[2] = { -1, -1 }, rc;
	struct qemu_tpm *t;

	*out = NULL;
	*qemu_fd = -1;
	if (s->tpm == QEMU_TPM_NONE)
		return 0;
	t = calloc(1, sizeof(*t));
	if (t == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	snprintf(t->name, sizeof(t->name), "%s", s->cfg->name);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, qemu) < 0 ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, problem) < 0) {
		rc = set_err(err, err_bytes, -errno, "cannot connect the TPM: %s", strerror(errno));
	} else {
		const int fd[TPM_FD_END] = {
			[TPM_FD_QEMU] = qemu[1], [TPM_FD_PROBLEM] = problem[1]
		};

		rc = spawn(t, loop, s, fd, err, err_bytes);
		close(problem[1]);
	}
	t->problem_fd = problem[0];
	if (qemu[1] >= 0)
		close(qemu[1]);
	if (rc < 0) {
		if (qemu[0] >= 0)
			close(qemu[0]);
		qemu_tpm_free(t);
		return rc;
	}
	t->loop = loop;
	watch(t);
	*qemu_fd = qemu[0];
	*out = t;
	return 0;
}

void qemu_tpm_free(struct qemu_tpm *t)
{
	if (t == NULL)
		return;
	if (t->watch != 0)
		resting_timer_del(t->loop, t->watch);
	child_leave(t->child);
	if (t->problem_fd >= 0)
		close(t->problem_fd);
	free(t);
}
