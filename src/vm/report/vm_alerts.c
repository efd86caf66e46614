/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_alerts.c - see vm_alerts.h. */
#include "vm_alerts.h"

#include <fcntl.h>
#include <libgen.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "alert_queue.h"
#include "alert_send.h"
#include "child_run.h"
#include "job.h"
#include "recipients.h"
#include "util.h"
#include "vm_internal.h"
#include "vm_reload.h"

#define START_MS 10000

struct vm_alerts {
	struct vm *vm;
	struct alert_state state;
	json_t *waiting; /* messages that the job has yet to get */

	struct job job; /* the rest is its own while it runs */
	json_t *batch;
	bool told_lost;
	char name[VM_NAME_MAX + 1], config_dir[PATH_MAX], run_dir[PATH_MAX];
	char marker[PATH_MAX]; /* it exists while a loss has been told, and its end has not */
	char remusctl[PATH_MAX + 16];
	char err[PATH_MAX + 512];
};

/* ---- the job ---- */

#define FAIL(a, ...) (void)set_err((a)->err, sizeof((a)->err), 0, __VA_ARGS__)

static void start_sender(struct vm_alerts *a, const char *queue)
{
	const struct child_run run = { .argv = ARGS(a->remusctl, "--config-dir", a->config_dir,
						    "alert", "send", queue),
				       .in = CHILD_NULL,
				       .out = CHILD_NULL,
				       .timeout_ms = START_MS };

	(void)child_check(run, a->remusctl, a->err, sizeof(a->err)); /* a->err is the result */
}

/* Also what an earlier remusd has left. */
static void queue_for(struct vm_alerts *a, const char *to)
{
	char queue[PATH_MAX];
	size_t i = 0;
	int rc;

	do {
		rc = alert_queue_add(a->run_dir, a->name, to, json_array_get(a->batch, i), queue);
		if (rc < 0)
			FAIL(a, "%s: %s", queue, strerror(-rc));
	} while (++i < json_array_size(a->batch));
	if (rc != 0)
		start_sender(a, queue);
}

static void store_marker(struct vm_alerts *a)
{
	int fd = -1;

	if (a->told_lost == (access(a->marker, F_OK) == 0))
		return;
	if (a->told_lost ? (fd = open(a->marker, O_WRONLY | O_CREAT | O_CLOEXEC, 0600)) < 0 :
			   unlink(a->marker) < 0)
		FAIL(a, "%s: %s; the next remusd may repeat or omit a message", a->marker,
		     strerror(errno));
	if (fd >= 0)
		close(fd);
}

static void work(void *ctx)
{
	struct vm_alerts *a = ctx;
	struct recipients r;

	a->err[0] = '\0';
	if (recipients_read(&r, a->config_dir, a->err, sizeof(a->err)) == -ENOENT)
		a->err[0] = '\0';
	for (unsigned int i = 0; i < r.n; i++)
		queue_for(a, r.to[i]);
	if (r.n > 0 || !a->told_lost)
		store_marker(a);
}

/* ---- the loop ---- */

static void run(struct vm_alerts *a);

static void on_done(void *ctx)
{
	struct vm_alerts *a = ctx;

	if (a->err[0] != '\0')
		qb_log(LOG_ERR, "%s: alerts: %s", a->name, a->err);
	json_array_clear(a->batch);
	if (json_array_size(a->waiting) > 0)
		run(a);
}

static void run(struct vm_alerts *a)
{
	json_t *empty = a->batch;

	if (a->job.runs)
		return;
	a->batch = a->waiting;
	a->waiting = empty;
	a->told_lost = a->state.told_lost;
	job_run(&a->job, work, on_done, a);
}

static void word(const struct vm_alerts *a, enum alert what, const char *why, char *text,
		 size_t bytes)
{
	const char *self = env_self(&a->vm->env)->name, *peer = env_peer(&a->vm->env)->name;
	const bool is_primary = vm_is_primary(a->vm);
	size_t n;

#define SAY(...) snprintf(text, bytes, __VA_ARGS__)
	switch (what) {
	case ALERT_FAILOVER:
		SAY("%s has failed over from %s to %s", a->name, peer, self);
		break;
	case ALERT_LOST:
		SAY("%s runs on %s without protection", a->name, self);
		break;
	case ALERT_REGAINED:
		SAY("%s runs on %s and is protected again", a->name, is_primary ? self : peer);
		break;
	case ALERT_SILENT:
		SAY("%s may be down: its backup %s hears nothing of %s, and has not taken over",
		    a->name, self, peer);
		break;
	case ALERT_CONTACT:
		SAY("%s: its backup %s hears %s again", a->name, self, peer);
		break;
	case ALERT_PANIC:
		SAY("%s on %s: the guest has panicked", a->name, self);
		break;
	case ALERT_WATCHDOG:
		SAY("%s on %s: the guest's watchdog has fired", a->name, self);
		break;
	case ALERT_REPAIRED:
		SAY("%s: damage on a disk was repaired from the other node", a->name);
		break;
	case ALERT_RISK:
		SAY("%s on %s: its data are at risk", a->name, self);
		break;
	default:
		SAY("%s has failed on %s", a->name, self);
	}
	n = strlen(text);
	if (*why != '\0')
		snprintf(text + n, bytes - n, ": %s", why);
}

static void tell(struct vm_alerts *a, enum alert what, const char *why)
{
	char text[512];

	word(a, what, why, text, sizeof(text));
	if (json_array_append_new(a->waiting, alert_message(what, a->name,
							    env_self(&a->vm->env)->name, text)) < 0)
		qb_log(LOG_ERR, "%s: alerts: out of memory: %s", a->name, text);
	run(a);
}

static enum alert_sight sight_of(const struct vm_status *st)
{
	const bool fit = st->link_up && !status_is_unfit(st);

	if (st->state == STATE_FAILED)
		return SIGHT_NOTHING;
	if (st->role != ROLE_PRIMARY && !st->link_up)
		return st->state == STATE_STANDBY ? SIGHT_CUT_OFF : SIGHT_CUT_OFF_EMPTY;
	if (st->role != ROLE_PRIMARY)
		return st->state == STATE_STANDBY && fit ? SIGHT_STANDBY : SIGHT_CONNECTED;
	if (st->protection_off)
		return SIGHT_OFF;
	return !fit			    ? SIGHT_UNPROTECTED :
	       st->state == STATE_PROTECTED ? SIGHT_PROTECTED :
					      SIGHT_SYNCS;
}

void vm_alerts_look(struct vm_alerts *a, const struct vm_status *st)
{
	const enum alert what = alert_look(&a->state, sight_of(st), now_boot_ms());

	if (what != ALERT_NONE)
		tell(a, what, what == ALERT_LOST && st->reason != NULL ? st->reason : "");
}

bool vm_alerts_tell(struct vm_alerts *a, enum alert what, const char *why)
{
	const bool is_news = alert_happens(&a->state, what, now_boot_ms());

	if (is_news)
		tell(a, what, why);
	return is_news;
}

void vm_alerts_primary_left(struct vm_alerts *a)
{
	alert_primary_left(&a->state);
}

static void release(void *ctx)
{
	struct vm_alerts *a = ctx;

	json_decref(a->waiting);
	json_decref(a->batch);
	free(a);
}

/* remusctl lies beside remusd, in a build as in a package. */
static void find_files(struct vm_alerts *a)
{
	const struct vm_config *c = a->vm->env.cfg;
	char exe[PATH_MAX] = "";
	struct vm_origin origin;

	vm_origin_find(a->vm, &origin);
	snprintf(a->config_dir, sizeof(a->config_dir), "%s", dirname(origin.path));
	snprintf(a->name, sizeof(a->name), "%s", c->name);
	snprintf(a->run_dir, sizeof(a->run_dir), "%s", c->run_dir);
	snprintf(a->marker, sizeof(a->marker), "%s/%s.alerted", c->state_dir, c->name);
	snprintf(a->remusctl, sizeof(a->remusctl), "%s/remusctl",
		 readlink("/proc/self/exe", exe, sizeof(exe) - 1) > 0 ? dirname(exe) :
									REMUS_SBINDIR);
}

struct vm_alerts *vm_alerts_new(struct vm *vm)
{
	struct vm_alerts *a = calloc(1, sizeof(*a));

	if (a == NULL)
		return NULL;
	a->vm = vm;
	a->waiting = json_array();
	a->batch = json_array();
	if (a->waiting == NULL || a->batch == NULL) {
		release(a);
		return NULL;
	}
	find_files(a);
	a->state.told_lost = access(a->marker, F_OK) == 0;
	run(a);
	return a;
}

void vm_alerts_free(struct vm_alerts *a)
{
	if (a == NULL)
		return;
	if (job_wait(&a->job, JOB_EXIT_MS) && json_array_size(a->waiting) > 0) {
		json_array_clear(a->batch);
		run(a);
	}
	job_leave(&a->job, JOB_EXIT_MS, release, a);
}
