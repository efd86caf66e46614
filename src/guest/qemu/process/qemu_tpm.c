/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_tpm.h"

#include <errno.h>
#include <limits.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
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
	struct child *child; /* NULL: a successor could not be started yet */
	struct loop_timer watch;
	bool was_stopped;
	int problem_fd;
	int fd[TPM_FD_END]; /* what each remus-tpm gets; -1: none, or it is lost */
	char user[16], socket[PATH_MAX], export[16]; /* its arguments; a trial has no socket */
	bool lost;
	enum tpm_writes writes; /* as last ordered */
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

static int spawn(struct qemu_tpm *t, char *err, size_t err_bytes);

/* QEMU sees the end of its channels. */
static void close_fds(struct qemu_tpm *t)
{
	for (int i = TPM_FD_QEMU; i < TPM_FD_END; i++) {
		if (t->fd[i] >= 0)
			close(t->fd[i]);
		t->fd[i] = -1;
	}
}

static bool replace(struct qemu_tpm *t, const char *why)
{
	uint32_t rests = 0;
	char err[256];

	if (!WIFSIGNALED(child_status(t->child)) ||
	    pread(t->fd[TPM_FD_MEMORY], &rests, sizeof(rests), 0) != sizeof(rests) || rests == 0)
		return false;
	qb_log(LOG_WARNING, "%s: %s; starting another", t->name, why);
	child_free(t->child);
	t->child = NULL;
	if (spawn(t, err, sizeof(err)) < 0)
		qb_log(LOG_ERR, "%s: %s; trying again", t->name, err);
	return true;
}

static void on_ended(void *ctx, const char *why)
{
	struct qemu_tpm *t = ctx;
	char text[TPM_PROBLEM_BYTES];

	if (replace(t, why))
		return;
	/* With status 0 it has followed QEMU, whose end is reported. */
	if (qemu_tpm_problem(t)[0] == '\0' && child_status(t->child) != 0) {
		snprintf(text, sizeof(text),
			 "%.160s; a running guest has to be shut down and started", why);
		set_problem(t, text);
	}
	t->lost = true;
	close_fds(t);
}

bool qemu_tpm_lost(const struct qemu_tpm *t)
{
	return t != NULL && t->lost;
}

static bool has_word(const struct qemu_tpm *t, off_t offset, uint32_t value)
{
	uint32_t word;

	return pread(t->fd[TPM_FD_MEMORY], &word, sizeof(word), offset) == sizeof(word) &&
	       word == value;
}

static bool set_writes(struct qemu_tpm *t, uint32_t writes)
{
	if (pwrite(t->fd[TPM_FD_MEMORY], &writes, sizeof(writes), TPM_WRITES_OFFSET) !=
	    sizeof(writes))
		return false;
	t->writes = (enum tpm_writes)writes;
	return true;
}

bool qemu_tpm_withhold(struct qemu_tpm *t)
{
	return t == NULL || (has_word(t, 0, TPM_LAYOUT) && set_writes(t, TPM_WITHHOLDS));
}

bool qemu_tpm_catch_up(struct qemu_tpm *t)
{
	if (t == NULL || t->lost || t->writes == TPM_WRITES)
		return true;
	if (t->writes == TPM_WITHHOLDS && set_writes(t, TPM_CATCHES_UP))
		(void)send(t->problem_fd, "", 1,
			   MSG_DONTWAIT | MSG_NOSIGNAL); /* else it looks within a second */
	return has_word(t, TPM_WRITES_OFFSET, TPM_WRITES);
}

void qemu_tpm_inspect(const struct qemu_tpm *t)
{
	if (t == NULL)
		sandbox_forget(SANDBOX_TPM);
	else if (!t->lost && t->child != NULL)
		sandbox_inspect(SANDBOX_TPM, child_pid(t->child));
}

static void watch(struct qemu_tpm *t);

/* QEMU waits for remus-tpm in each checkpoint and in a takeover, so a stopped one is continued. */
static void on_watch(void *data)
{
	struct qemu_tpm *t = data;
	bool stopped = t->child != NULL && child_is_stopped(t->child);
	char err[256];

	if (t->child == NULL)
		(void)spawn(t, err, sizeof(err)); /* replace() has logged its failure */
	if (stopped && t->was_stopped) {
		qb_log(LOG_WARNING, "%s: remus-tpm was stopped: continuing it", t->name);
		child_signal(t->child, SIGCONT);
	}
	t->was_stopped = stopped && !t->was_stopped;
	watch(t);
}

static void watch(struct qemu_tpm *t)
{
	if (loop_timer_set(&t->watch, t->loop, QB_LOOP_LOW, WATCH_MS * NS_PER_MS, t, on_watch) < 0)
		qb_log(LOG_ERR, "%s: cannot set a timer: a stopped remus-tpm needs kill -CONT",
		       t->name);
}

static int spawn(struct qemu_tpm *t, char *err, size_t err_bytes)
{
	const char *program = getenv("REMUS_TPM_PROGRAM");
	const char *argv[] = { program != NULL ? program : REMUS_PKGLIBDIR "/remus-tpm", t->user,
			       t->socket[0] == '\0' ? NULL : t->socket, t->export, NULL };
	const struct child_start start = {
		.loop = t->loop,
		.what = "remus-tpm",
		.argv = (char *const *)argv,
		.fd = t->fd,
		.fds = TPM_FD_END,
		.log = t->log,
		.kept_as = t->socket[0] != '\0' ? KEEPER_TPM : 0,
		.ended = on_ended,
		.ctx = t,
	};

	return child_start(&t->child, &start, err, err_bytes);
}

/* It runs as the same user as QEMU, to whom the store's socket belongs. */
static void set_arguments(struct qemu_tpm *t, const struct qemu_start *s)
{
	const struct vm_config *c = s->cfg;

	snprintf(t->name, sizeof(t->name), "%s", c->name);
	snprintf(t->user, sizeof(t->user), "%u",
		 s->leave == QEMU_STAYS_ROOT ? 0 : user_from_name(c->name));
	if (!s->trial)
		snprintf(t->socket, sizeof(t->socket), "%s/%s.nbd", c->run_dir, c->name);
	snprintf(t->export, sizeof(t->export), "disk%d", vm_config_tpm(c)->number);
	snprintf(t->log, sizeof(t->log), "%s/%s.%s.log", c->run_dir, c->name,
		 s->trial ? "trial-tpm" : "tpm");
}

static bool make_pair(int type, int *one, int *other)
{
	int ends[2];

	if (socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends) < 0)
		return false;
	*one = ends[0];
	*other = ends[1];
	return true;
}

static int open_fds(struct qemu_tpm *t, int *qemu_fd, char *err, size_t err_bytes)
{
	memset(t->fd, -1, sizeof(t->fd));
	t->problem_fd = -1;
	t->fd[TPM_FD_MEMORY] = memfd_create("remus-tpm", MFD_CLOEXEC);
	if (t->fd[TPM_FD_MEMORY] >= 0 && make_pair(SOCK_STREAM, qemu_fd, &t->fd[TPM_FD_QEMU]) &&
	    make_pair(SOCK_SEQPACKET, &t->problem_fd, &t->fd[TPM_FD_PROBLEM]) &&
	    make_pair(SOCK_SEQPACKET, &t->fd[TPM_FD_LOCKER_IN], &t->fd[TPM_FD_LOCKER_OUT]))
		return 0;
	return set_err(err, err_bytes, -errno, "cannot connect the TPM: %s", strerror(errno));
}

int qemu_tpm_start(struct qemu_tpm **out, qb_loop_t *loop, const struct qemu_start *s, int *qemu_fd,
		   char *err, size_t err_bytes)
{
	struct qemu_tpm *t;
	int fd = -1, rc;

	*out = NULL;
	*qemu_fd = -1;
	if (s->tpm == QEMU_TPM_NONE)
		return 0;
	t = calloc(1, sizeof(*t));
	if (t == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	t->loop = loop;
	set_arguments(t, s);
	rc = open_fds(t, &fd, err, err_bytes);
	if (rc == 0)
		rc = spawn(t, err, err_bytes);
	if (rc < 0) {
		if (fd >= 0)
			close(fd);
		qemu_tpm_free(t);
		return rc;
	}
	watch(t);
	*qemu_fd = fd;
	*out = t;
	return 0;
}

void qemu_tpm_free(struct qemu_tpm *t)
{
	if (t == NULL)
		return;
	loop_timer_cancel(&t->watch);
	child_leave(t->child);
	close_fds(t);
	if (t->problem_fd >= 0)
		close(t->problem_fd);
	free(t);
}
