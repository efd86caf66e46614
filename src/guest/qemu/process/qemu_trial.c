/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_trial.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "qemu_load.h"
#include "qemu_nics.h"
#include "qemu_process.h"
#include "qemu_tpm.h"
#include "qmp.h"
#include "read_file.h"
#include "resting_timer.h"
#include "util.h"

#define TRIAL_MS 60000

enum trial_state { STARTING, READY, LOADING };

struct qemu_trial {
	struct qemu_trial_start s;
	enum trial_state state;
	struct qemu_process *process;
	struct qemu_tpm *tpm;
	struct qmp *qmp;
	struct qemu_load load;
	struct loop_timer deadline; /* LOADING */
};

/* While the state is loaded, later epochs go into the memory: a queue of the
 * guest's may be ahead of it, and then the device refuses its state, of which the
 * last line names the device only.  And a network that leads nowhere lacks what a
 * tap can. */
static bool tells_nothing(const char *why)
{
	return strstr(why, "VQ ") != NULL || strstr(why, "vnet_hdr") != NULL ||
	       strstr(why, "/virtio-") != NULL;
}

static void on_ended(void *ctx, const char *why)
{
	struct qemu_trial *t = ctx;
	int status = qemu_process_status(t->process);
	bool exited = WIFEXITED(status);
	bool refused = t->state == LOADING && exited && !tells_nothing(why);
	const struct vm_config *cfg = t->s.start.cfg;
	char line[400];

	if (refused && qemu_tpm_problem(t->tpm)[0] != '\0')
		why = qemu_tpm_problem(t->tpm);
	/* QEMU asserts that KVM takes the guest's MSRs (kvm_buf_set_msrs() in target/i386/kvm/kvm.c).
	 * Other signals come from outside, or from memory that has changed meanwhile. */
	if (t->state == LOADING && !exited && WTERMSIG(status) == SIGABRT) {
		snprintf(line, sizeof(line), "QEMU aborted while loading the device state: see "
			 "%.200s/%s.trial.log", cfg->run_dir, cfg->name);
		t->s.done(t->s.ctx, TRIAL_BAD, line);
		return;
	}
	if (t->state == STARTING && (exited || WTERMSIG(status) != SIGKILL))
		t->s.done(t->s.ctx, TRIAL_NO_START, why);
	else if (t->state == LOADING && exited)
		t->s.done(t->s.ctx, refused ? TRIAL_BAD : TRIAL_QUEUE_MOVED, why);
	else
		t->s.done(t->s.ctx, TRIAL_UNKNOWN, why);
}

/* QEMU has mostly just exited, and then on_ended() knows more. */
static void on_closed(void *ctx, int rc, const char *why)
{
	struct qemu_trial *t = ctx;

	(void)rc;
	(void)why;
	qmp_destroy(t->qmp);
	t->qmp = NULL;
	if (rc != -ENOTCONN && rc != -ECONNRESET)
		qemu_process_kill(t->process);
}

static void on_event(void *ctx, const char *name, const json_t *data)
{
	struct qemu_trial *t = ctx;
	const char *status = json_string_value(json_object_get(data, "status"));

	if (t->state == LOADING && strcmp(name, "MIGRATION") == 0 &&
	    status != NULL && strcmp(status, "completed") == 0)
		t->s.done(t->s.ctx, TRIAL_GOOD, "");
}

static const struct qmp_ops ops = { .event = on_event, .closed = on_closed };

static void on_ready(void *ctx, int rc, const json_t *value, const char *why)
{
	struct qemu_trial *t = ctx;

	(void)value;
	if (rc == 0)
		t->state = READY;
	else if (rc != -ENOTCONN && rc != -ECONNRESET) /* else its exit tells more */
		t->s.done(t->s.ctx, TRIAL_UNKNOWN, why);
}

static void on_loading(void *ctx, int rc, const json_t *value, const char *why)
{
	struct qemu_trial *t = ctx;

	(void)value;
	if (rc == -EREMOTEIO) /* as QEMU 11 refuses a plain file */
		t->s.done(t->s.ctx, TRIAL_BAD, why);
}

static int send_one(struct qemu_trial *t, const char *name, json_t *args,
		    qmp_answer_fn fn)
{
	struct qmp_command c = {
		.name = name, .args = args, .fn = fn, .timeout_ms = TRIAL_MS,
	};

	return qmp_send(t->qmp, &c, 1);
}

/* A NIC with offloads needs a socket, which leads nowhere. */
static int start_with_nics(struct qemu_trial *t, struct qemu_spawn *s, char *err, size_t err_bytes)
{
	const struct vm_config *cfg = t->s.start.cfg;
	struct qemu_nic_fds given = { 0 };
	int rc, fd = -1;

	for (unsigned int i = 0; i < cfg->nics; i++) {
		if (cfg->nic[i].offload && fd < 0 && (fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) < 0)
			return set_err(err, err_bytes, -errno, "socket: %s", strerror(errno));
		qemu_nic_pass(&given, &cfg->nic[i], fd, s->fd);
	}
	rc = qemu_process_start(&t->process, s, err, err_bytes);
	if (fd >= 0)
		close(fd);
	return rc;
}

static int spawn(struct qemu_trial *t, int qmp_fd, char *err, size_t err_bytes)
{
	const struct vm_config *cfg = t->s.start.cfg;
	char **argv = qemu_cmdline_build(&t->s.start), log[512], blocks[256];
	struct qemu_spawn s = {
		.loop = t->s.loop,
		.argv = argv,
		.ram_bytes = t->s.files->ram_bytes,
		.ram_dir = cfg->ram_dir,
		.preload = t->s.preload,
		.blocks = blocks,
		.log_path = log,
		.ended = on_ended,
		.ctx = t,
	};
	int rc;

	qemu_blocks_env(t->s.blocks, QEMU_FD_RAM, BLOCKS_TRIAL, blocks, sizeof(blocks));
	memset(s.fd, -1, sizeof(s.fd));
	s.fd[QEMU_FD_QMP] = qmp_fd;
	s.fd[QEMU_FD_RAM] = t->s.files->ram_fd;
	s.fd[QEMU_FD_LOAD] = t->load.qemu_end;
	snprintf(log, sizeof(log), "%s/%s.trial.log", cfg->run_dir, cfg->name);
	rc = argv == NULL ? set_err(err, err_bytes, -ENOMEM, "out of memory") :
			    qemu_tpm_start(&t->tpm, t->s.loop, &t->s.start, &s.fd[QEMU_FD_TPM], err,
					   err_bytes);
	if (rc == 0)
		rc = start_with_nics(t, &s, err, err_bytes);
	if (s.fd[QEMU_FD_TPM] >= 0)
		close(s.fd[QEMU_FD_TPM]);
	free(argv);
	return rc;
}

static int connect_to(struct qemu_trial *t, int fd)
{
	int rc = qmp_create(&t->qmp, t->s.loop, fd, &ops, t);

	if (rc == 0)
		rc = send_one(t, "qmp_capabilities", NULL, NULL);
	if (rc == 0)
		rc = send_one(t, "migrate-set-capabilities",
			      json_pack("{s:[{s:s, s:b}]}", "capabilities",
					"capability", "events", "state", 1),
			      on_ready);
	return rc;
}

/* A trial writes few pages, but Linux would reserve its whole private mapping: on hugetlbfs, the
 * guest's huge pages once more.  Under strict accounting QEMU refuses to do without
 * (map_noreserve_effective() in util/mmap-alloc.c of 7.2, 10.0 and 11.1). */
static bool may_skip_reservation(void)
{
	char mode[4];

	return read_file_start(mode, sizeof(mode), "/proc/sys/vm/overcommit_memory") > 0 &&
	       mode[0] != '2';
}

int qemu_trial_start(struct qemu_trial **out, const struct qemu_trial_start *s,
		     char *err, size_t err_bytes)
{
	struct qemu_trial *t = calloc(1, sizeof(*t));
	int pair[2], rc;

	if (t == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	t->s = *s;
	t->s.start.incoming = t->s.start.trial = true;
	t->s.start.populate = false;
	t->s.start.unreserved = may_skip_reservation();
	qemu_load_init(&t->load, s->loop);
	rc = qemu_load_open(&t->load);
	if (rc == 0 && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0,
				  pair) < 0)
		rc = -errno;
	if (rc < 0) {
		qemu_trial_free(t);
		return set_err(err, err_bytes, rc, "%s", strerror(-rc));
	}
	rc = spawn(t, pair[1], err, err_bytes);
	close(pair[1]);
	qemu_load_given(&t->load);
	if (rc < 0) {
		close(pair[0]);
	} else {
		rc = connect_to(t, pair[0]);
		set_err(err, err_bytes, rc, "cannot talk to QEMU");
	}
	if (rc < 0)
		qemu_trial_free(t);
	else
		*out = t;
	return rc;
}

bool qemu_trial_ready(const struct qemu_trial *t)
{
	return t->state == READY;
}

/* No command is under way while QEMU loads, so QMP's time-outs would not notice a hang. */
static void on_late(void *data)
{
	struct qemu_trial *t = data;

	qemu_process_kill(t->process);
}

void qemu_trial_load(struct qemu_trial *t, uint8_t *data, size_t bytes)
{
	char uri[32];

	t->state = LOADING;
	snprintf(uri, sizeof(uri), "fd:%d", QEMU_FD_LOAD);
	if (qemu_load_write(&t->load, data, bytes) < 0 || t->qmp == NULL ||
	    send_one(t, "migrate-incoming", json_pack("{s:s}", "uri", uri), on_loading) < 0 ||
	    loop_timer_set(&t->deadline, t->s.loop, QB_LOOP_LOW, TRIAL_MS * NS_PER_MS, t, on_late) <
		    0)
		qemu_process_kill(t->process);
}

void qemu_trial_free(struct qemu_trial *t)
{
	if (t == NULL)
		return;
	loop_timer_cancel(&t->deadline);
	qmp_destroy(t->qmp);
	qemu_process_leave(t->process);
	qemu_tpm_free(t->tpm);
	qemu_load_close(&t->load);
	free(t);
}
