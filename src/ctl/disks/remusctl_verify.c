/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_verify.c - the command verify, and verification in a status.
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
#include "remote.h"
#include "store_control.h"
#include "unix_connect.h"
#include "util.h"
#include "verify_json.h"
#include "vm_config.h"

#define ANSWER_BYTES (STORE_ANSWER_MAX + 1)
#define POLL_NS 50000000
#define BAR_CELLS 20
#define LINE_EVERY_MS 10000u /* of progress, where standard error is no terminal */

/* ---- text ---- */
static int percent(double done, double total)
{
	return total > 0 ? (int)(done * 100 / total) : 0;
}

static const char *show_time(long long at, char *buf, size_t bytes)
{
	time_t t = (time_t)at;
	struct tm tm;

	if (localtime_r(&t, &tm) == NULL || strftime(buf, bytes, "%Y-%m-%d %H:%M", &tm) == 0)
		snprintf(buf, bytes, "%lld", at);
	return buf;
}

static const char *bytes_of(const json_t *v, const char *key, char buf[32])
{
	return show_bytes((double)show_num(v, key), buf, 32);
}

static void put_result(FILE *f, const json_t *v)
{
	const char *result = show_str(v, "result");
	char n[32];

	if (strcmp(result, "differs") == 0)
		fprintf(f, "%s differ, not repaired", bytes_of(v, "unrepaired_bytes", n));
	else if (show_num(v, "differed_bytes") > 0)
		fprintf(f, "%s differed, repaired", bytes_of(v, "differed_bytes", n));
	else
		fputs(strcmp(result, "unreadable") == 0 ? "equal where readable" : "equal", f);
	if (show_num(v, "unreadable_bytes") > 0)
		fprintf(f, ", %s unreadable on the primary", bytes_of(v, "unreadable_bytes", n));
}

bool show_verified(FILE *f, const char *before, const json_t *status)
{
	const json_t *v = json_object_get(status, "verify");
	const char *state = show_str(v, "state");
	bool idle = strcmp(state, "idle") == 0;
	char when[40];

	if (*state == '\0' || strcmp(state, "none") == 0)
		return false;
	fprintf(f, "%s%s", before,
		show_num(v, "completed_at") == 0 ?
			"never" :
			show_time(show_num(v, "completed_at"), when, sizeof(when)));
	if (!idle)
		fprintf(f, "; %s at %d %%", state,
			percent((double)show_num(v, "done_bytes"),
				(double)show_num(v, "total_bytes")));
	if (show_num(v, "differed_bytes") > 0 || (idle && show_num(v, "completed_at") != 0)) {
		fputs(": ", f);
		put_result(f, v);
	}
	if (idle && show_num(v, "due_at") != 0)
		fprintf(f, "; next %s", show_time(show_num(v, "due_at"), when, sizeof(when)));
	return true;
}

/* ---- the store ---- */
struct asking {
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

/* ---- progress ---- */
struct watch {
	uint64_t began_ms, line_ms, running_ms; /* running_ms: when it was seen to run last */
	uint64_t began_bytes;
	struct progress screen;
};

static void show_progress(struct watch *w, const char *vm, const struct verify_status *s)
{
	int done = percent((double)s->done_bytes, (double)s->total_bytes);
	int columns = screen_columns(stderr);
	char line[256], bar[BAR_CELLS + 3], n[32];
	uint64_t now = now_boot_ms(), left_s;
	FILE *f;

	if (!screen_is(stderr) && now - w->line_ms < LINE_EVERY_MS)
		return;
	w->line_ms = now;
	if (w->began_ms == 0 || s->done_bytes < w->began_bytes) {
		w->began_ms = now;
		w->began_bytes = s->done_bytes;
	}
	f = fmemopen(line, sizeof(line), "w");
	if (f == NULL)
		return;
	fprintf(f, "%s: verify: %3d %% %s", vm, done,
		screen_bar(bar, sizeof(bar), done, BAR_CELLS));
	if (s->differed_bytes > 0 && s->done_bytes > 0)
		fprintf(f, "  %s differed", show_bytes((double)s->differed_bytes, n, sizeof(n)));
	if (s->phase == VERIFY_PHASE_WAITING) {
		fprintf(f, "  waiting: %s", verify_obstacle_to_text(s->obstacle));
	} else if (s->done_bytes > w->began_bytes) {
		left_s = (uint64_t)((double)(now - w->began_ms) / 1000 *
				    (double)(s->total_bytes - s->done_bytes) /
				    (double)(s->done_bytes - w->began_bytes));
		fprintf(f, "  %u:%02u:%02u left", (unsigned int)(left_s / 3600),
			(unsigned int)(left_s / 60 % 60), (unsigned int)(left_s % 60));
	}
	(void)fclose(f); /* a line that is too long is shown as far as it fits */
	w->screen.shown = screen_is(stderr);
	if (w->screen.shown)
		fprintf(stderr, "\r\033[K%.*s", columns > 1 ? columns - 1 : 79, line);
	else
		fprintf(stderr, "%s\n", line);
}

/* Without --timeout it waits as long as the pass runs, or the disks are being copied. */
static enum ctl_exit follow(struct asking *a, struct verify_status *s, char *err, size_t err_bytes)
{
	static const struct timespec pause = { .tv_nsec = POLL_NS };
	const struct ctl *ctl = a->ctl;
	struct watch w = { .line_ms = now_boot_ms(), .running_ms = now_boot_ms() };
	bool answers;

	do {
		nanosleep(&pause, NULL);
		answers = ask(a, false) == 0;
		if (answers)
			verify_status_get(a->answer, s);
		if (answers && s->phase == VERIFY_PHASE_IDLE)
			break;
		if (answers && !ctl->timeout_given &&
		    (s->phase == VERIFY_PHASE_RUNNING || s->obstacle == VERIFY_RESYNC))
			w.running_ms = now_boot_ms();
		if (!ctl->json)
			show_progress(&w, ctl->vm, s);
	} while (now_boot_ms() - w.running_ms < (uint64_t)ctl->timeout_ms);
	progress_end(&w.screen);
	if (answers && s->phase == VERIFY_PHASE_IDLE)
		return CTL_DONE;
	return set_err(err, err_bytes, CTL_OUTCOME_UNKNOWN,
		       "verification is at %d %%: %s; it "
		       "continues automatically: see 'remusctl status %s'",
		       percent((double)s->done_bytes, (double)s->total_bytes),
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

static enum ctl_exit report(const struct ctl *ctl, const struct verify_status *s, char *err,
			    size_t err_bytes)
{
	char total[32], n[32];
	json_t *j;

	if (s->unrepaired_bytes > 0 || s->unreadable_bytes > 0)
		return failure(ctl, s, err, err_bytes);
	if ((s->risks >> RISK_DAMAGE & 1) != 0)
		return set_err(err, err_bytes, CTL_REFUSED,
			       "%s; then run 'remusctl source %s' on the primary",
			       disk_risk_to_text(RISK_DAMAGE), ctl->vm);
	show_bytes((double)s->total_bytes, total, sizeof(total));
	if (ctl->json) {
		j = json_pack("{s:b, s:o}", "ok", 1, "verify", verify_to_json(s));
		ctl_print_json(j);
		json_decref(j);
	} else if (s->differed_bytes > 0) {
		printf("%s: verify: repaired: %s of %s differed; the disks are equal again\n",
		       ctl->vm, show_bytes((double)s->differed_bytes, n, sizeof(n)), total);
	} else {
		printf("%s: verify: equal: %s compared\n", ctl->vm, total);
	}
	return s->differed_bytes > 0 ? CTL_REPAIRED : CTL_DONE;
}

enum ctl_exit ctl_verify(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct asking a = { .ctl = ctl, .fd = -1 };
	struct verify_status s = { 0 };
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
		x = follow(&a, &s, err, err_bytes);
	if (a.fd >= 0)
		close(a.fd);
	return x == CTL_DONE ? report(ctl, &s, err, err_bytes) : x;
}
