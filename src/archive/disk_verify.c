/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_verify.c - the command verify, and verification in a status.
 *
 * The store is asked directly, as for a snapshot.  The pass belongs to the two stores: it keeps
 * running when this command ends.
 */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "disk_verify.h"
#include "line_buffer.h"
#include "node/remote/remote.h"
#include "store_control.h"
#include "unix_connect.h"
#include "util.h"
#include "vm_config.h"

#define ANSWER_BYTES (STORE_ANSWER_MAX + 1)
#define POLL_NS 50000000
int verify_percent(double done, double total)
{
	return total > 0 ? (int)(done * 100 / total) : 0;
}

/* ---- the store ---- */
struct asking {
	struct verify_watcher watcher;
	const struct ctl *ctl;
	char path[PATH_MAX];
	int fd; /* -1: not connected */
	char answer[ANSWER_BYTES];
};

static int read_answer(struct asking *a)
{
	uint64_t deadline_ns = now_mono_ns() + (uint64_t)a->ctl->timeout_ms * NS_PER_MS;
	char *line; /* it begins at a->answer */

	return line_buffer_await(&LINE_BUFFER_OF(a->answer), a->fd, deadline_ns, &line);
}

static int ask_remote(struct asking *a, bool begin)
{
	char why[512];
	MESSAGE_AUTO struct store_answer reply = {};
	enum ctl_exit x = remote_call(a->ctl->remote,
				      op_verify(&(struct verify_request){ .begin = begin }, &reply),
				      a->ctl->timeout_ms, why, sizeof(why));

	if (x == CTL_DONE)
		snprintf(a->answer, sizeof(a->answer), "%s", reply.answer);
	else
		snprintf(a->answer, sizeof(a->answer), "error %s", why);
	return x == CTL_DONE || begin ? 0 : -EIO;
}

/* Connects again after an error: remusd restarts a store that has ended. */
static int ask(struct asking *a, bool begin)
{
	const char *line = begin ? "verify\n" : "status\n";
	int rc;

	if (a->ctl->remote != NULL)
		return ask_remote(a, begin);

	if (a->fd < 0 && (rc = a->fd = unix_connect(a->path, SOCK_STREAM)) < 0)
		return rc;
	rc = send(a->fd, line, strlen(line), MSG_NOSIGNAL) < 0 ? -errno : read_answer(a);
	if (rc != 0) {
		close(a->fd);
		a->fd = -1;
	}
	return rc;
}

static int serve_verify(struct node_call *c, const struct verify_request *q, struct store_answer *r)
{
	struct asking a = { .ctl = &c->ctl, .fd = -1 };
	int rc;

	snprintf(a.path, sizeof(a.path), "%s/%s.store", c->conf.cfg->run_dir, c->ctl.vm);
	rc = ask(&a, q->begin);
	if (rc != 0)
		return NODE_FAIL(c, -EIO, "the disk store does not answer");
	close(a.fd);
	replace_unprintable(a.answer, strlen(a.answer));
	r->answer = message_copy_text(r, a.answer);
	return 0;
}
NODE_DEFINE(verify, "verify", nullptr, NODE_CONFIG);

static enum ctl_exit request(struct asking *a, char *err, size_t err_bytes)
{
	const char *vm = a->ctl->vm;
	int rc = ask(a, true);

	if (rc == -EACCES)
		return set_err(err, err_bytes, CTL_REFUSED, "cannot verify: run this as root");
	if (rc != 0)
		return set_err(
			err, err_bytes, CTL_NO_ANSWER,
			"cannot verify: no disk store answers "
			"on this node: run it on a node where 'remusctl status %s' shows the "
			"primary or the backup",
			vm);
	if (strncmp(a->answer, "ok", 2) == 0)
		return CTL_DONE;
	if (strncmp(a->answer, "error write seal", 16) == 0)
		return set_err(err, err_bytes, CTL_REFUSED,
			       "cannot verify: the running remusd is "
			       "older than this remusctl: restart it");
	return set_err(err, err_bytes, CTL_REFUSED, "cannot verify: %s",
		       a->answer + (strncmp(a->answer, "error ", 6) == 0 ? 6 : 0));
}

/* Without --timeout it waits as long as the pass runs, or the disks are being copied. */
static enum ctl_exit follow(struct asking *a, struct verify_status *s, char *err, size_t err_bytes)
{
	const struct ctl *ctl = a->ctl;
	uint64_t running_ms = now_boot_ms(); /* when it was seen to run last */
	bool answers;

	do {
		usleep(POLL_NS / 1000);
		answers = ask(a, false) == 0;
		if (answers)
			verify_status_get(a->answer, s);
		if (answers && s->phase == VERIFY_PHASE_IDLE)
			break;
		if (answers && !ctl->timeout_given &&
		    (s->phase == VERIFY_PHASE_RUNNING || s->obstacle == VERIFY_RESYNC))
			running_ms = now_boot_ms();
		a->watcher.sees(a->watcher.ctx, s);
	} while (now_boot_ms() - running_ms < (uint64_t)ctl->timeout_ms);
	ctl_end_progress();
	if (answers && s->phase == VERIFY_PHASE_IDLE)
		return CTL_DONE;
	return set_err(err, err_bytes, CTL_OUTCOME_UNKNOWN,
		       "verification is at %d %%: %s; it "
		       "continues automatically: see 'remusctl status %s'",
		       verify_percent((double)s->done_bytes, (double)s->total_bytes),
		       !answers				? "the disk store does not answer" :
		       s->phase == VERIFY_PHASE_RUNNING ? "the timeout has expired" :
							  verify_obstacle_to_text(s->obstacle),
		       ctl->vm);
}

/* ---- the result ---- */
static enum ctl_exit failure(const struct ctl *ctl, const struct verify_status *s, char *err,
			     size_t err_bytes)
{
	char n[32];

	if (verify_awaits_order(s))
		return set_err(
			err, err_bytes, CTL_REFUSED,
			"the disks differ in %s, and the VM is not protected; nothing was "
			"overwritten, for either node's may be the wrong ones: 'remusctl status "
			"%s' shows the places and the next step",
			show_bytes((double)s->unrepaired_bytes, n, sizeof(n)), ctl->vm);
	if (s->unrepaired_bytes > 0)
		return set_err(err, err_bytes, CTL_REFUSED,
			       "the disks differ in %s, which could "
			       "not be repaired, and the VM is not protected: see 'remusctl status "
			       "%s' on the primary",
			       show_bytes((double)s->unrepaired_bytes, n, sizeof(n)), ctl->vm);
	return set_err(err, err_bytes, CTL_REFUSED,
		       "%s of the primary's disks could not be read: "
		       "move the VM with 'remusctl move %s', and replace that drive",
		       show_bytes((double)s->unreadable_bytes, n, sizeof(n)), ctl->vm);
}

static enum ctl_exit judge(const struct ctl *ctl, const struct verify_status *s, char *err,
			   size_t err_bytes)
{
	if (s->unrepaired_bytes > 0 || s->unreadable_bytes > 0)
		return failure(ctl, s, err, err_bytes);
	if ((s->risks >> RISK_DAMAGE & 1) != 0)
		return set_err(err, err_bytes, CTL_REFUSED,
			       "%s; then run 'remusctl source %s' on the primary",
			       disk_risk_to_text(RISK_DAMAGE), ctl->vm);
	return s->differed_bytes > 0 ? CTL_REPAIRED : CTL_DONE;
}

enum ctl_exit disk_verify(const struct ctl *ctl, struct verify_watcher watcher,
			  struct verify_status *s, char *err, size_t err_bytes)
{
	struct asking a = { .watcher = watcher, .ctl = ctl, .fd = -1 };
	struct vm_config *cfg;
	enum ctl_exit x;

	snprintf(a.path, sizeof(a.path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (vm_config_load(&cfg, a.path, err, err_bytes) < 0)
		return CTL_USAGE;
	snprintf(a.path, sizeof(a.path), "%s/%s.store", cfg->run_dir, cfg->name);
	if (cfg->stored == 0)
		x = set_err(err, err_bytes, CTL_REFUSED, "cannot verify: it has no writable disk");
	else
		x = request(&a, err, err_bytes);
	vm_config_free(cfg);
	if (x == CTL_DONE)
		x = follow(&a, s, err, err_bytes);
	if (a.fd >= 0)
		close(a.fd);
	return x == CTL_DONE ? judge(ctl, s, err, err_bytes) : x;
}
