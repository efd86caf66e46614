/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_alerts.c - see vm_alerts.h. */
#include "vm_alerts.h"

#include <inttypes.h>
#include <libgen.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "alert_mark.h"
#include "alert_raise.h"
#include "alert_send.h"
#include "child_run.h"
#include "cluster_obstacle.h"
#include "crash.h"
#include "job.h"
#include "recipients.h"
#include "util.h"
#include "vm_fate.h"
#include "vm_internal.h"
#include "vm_outlook.h"
#include "vm_reload.h"

constexpr unsigned int INQUIRY_MS = 10'000;

/* A job of its own, so that it delays no message. */
struct inquiry {
	struct job job;
	struct vm_alerts *owner; /* only for the loop */
	enum alert into;
	uint64_t began_ms;
	bool is_excused;
	char name[VM_NAME_MAX + 1], peer[VM_NAME_MAX + 1], config_dir[PATH_MAX];
};

struct vm_alerts {
	struct vm *vm;
	struct alert_state state;
	struct vm_fate *fate;
	struct inquiry *inquiry;
	char partner[VM_NAME_MAX +
		     1]; /* the peer whose absence would be the fault; "": the present one */
	json_t *waiting; /* messages that the job has yet to get */

	struct job job; /* the rest is its own while it runs */
	json_t *batch;
	bool told_lost;
	char name[VM_NAME_MAX + 1], config_dir[PATH_MAX], run_dir[PATH_MAX];
	char marker[PATH_MAX]; /* MARK_LOST */
	char err[PATH_MAX + 512];
};

/* ---- the jobs ---- */

/* It also sends what an earlier remusd has left. */
static void work(void *ctx)
{
	struct vm_alerts *a = ctx;
	const struct alert_place at = { a->config_dir, a->run_dir, a->name };
	struct alert_raised raised;
	int rc = alert_raise(at, a->batch, &raised, a->err, sizeof(a->err));

	if ((raised.recipients > 0 || !a->told_lost) &&
	    a->told_lost != (access(a->marker, F_OK) == 0) &&
	    alert_mark_set(a->marker, a->told_lost ? "" : NULL, a->err, sizeof(a->err)) < 0)
		rc = -EIO;
	if (rc == 0)
		a->err[0] = '\0';
}

/* Whatever fails here, the alert is sent. */
static void inquire(void *ctx)
{
	struct inquiry *q = ctx;
	char program[PATH_MAX], seconds[24], ignored[8];
	struct recipients r;

	snprintf(seconds, sizeof(seconds), "%" PRIu64, (now_boot_ms() - q->began_ms) / 1000);
	(void)recipients_read(&r, q->config_dir, ignored, sizeof(ignored));
	q->is_excused = r.n > 0 && child_run(&(struct child_run){
					   .argv = ARGS(alert_remusctl(program), "--config-dir",
							q->config_dir, "alert", "excuse", q->name,
							alert_to_str(q->into), q->peer, seconds),
					   .in = CHILD_NULL,
					   .out = CHILD_CAPTURE,
					   .err = CHILD_NULL,
					   .text = ignored,
					   .text_bytes = sizeof(ignored),
					   .timeout_ms = INQUIRY_MS }) == 0;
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
	case ALERT_BOOTED:
		SAY("%s has booted cold on %s, without its former memory", a->name, self);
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
	char text[ALERT_TEXT_BYTES];

	word(a, what, why, text, sizeof(text));
	if (json_array_append_new(a->waiting, alert_message(what, a->name,
							    env_self(&a->vm->env)->name, text)) < 0)
		qb_log(LOG_ERR, "%s: alerts: out of memory: %s", a->name, text);
	run(a);
}

static void on_inquired(void *ctx)
{
	struct inquiry *q = ctx;

	alert_inquired(&q->owner->state, q->began_ms, q->is_excused, now_boot_ms());
}

static void start_inquiry(struct vm_alerts *a)
{
	const enum alert into = alert_inquiry_due(&a->state, now_boot_ms());
	struct inquiry *q = a->inquiry;

	if (into == ALERT_NONE || q->job.runs)
		return;
	q->owner = a;
	q->into = into;
	q->began_ms = a->state.began_ms;
	memcpy(q->name, a->name, sizeof(q->name));
	memcpy(q->config_dir, a->config_dir, sizeof(q->config_dir));
	snprintf(q->peer, sizeof(q->peer), "%s",
		 a->partner[0] != '\0' ? a->partner : env_peer(&a->vm->env)->name);
	job_run(&q->job, inquire, on_inquired, q);
}

/* ---- what a look shows ---- */

/* vm_protect.c has switched protection off, and no administrator. */
static bool is_in_crash_loop(const struct vm *vm, const struct vm_status *st)
{
	return st->protection_off && vm->crashes >= CRASHES_MAX;
}

/* The witnesses have let the primary go on alone, so it has outlived the link, and reports the loss. */
static bool is_outdated(const struct vm *vm, const struct vm_status *st)
{
	const struct arbiter_request r = vm_ticket_request(vm, ARBITER_ACTIVATE, NULL);
	struct ticket latest;

	return st->state == STATE_STANDBY && vm->env.aops->judges &&
	       vm->env.aops->outlook(vm->env.arbiter, &r, &latest) == OUTLOOK_REFUSED;
}

static enum alert_sight backup_sight(const struct vm *vm, const struct vm_status *st)
{
	if (st->link_up)
		return st->state == STATE_STANDBY && !status_is_unfit(st) ? SIGHT_STANDBY :
									    SIGHT_CONNECTED;
	if (is_outdated(vm, st))
		return SIGHT_NOTHING;
	return st->state == STATE_STANDBY ? SIGHT_CUT_OFF : SIGHT_CUT_OFF_EMPTY;
}

static enum alert_sight sight_of(const struct vm *vm, const struct vm_status *st)
{
	if (st->state == STATE_FAILED || vm->end_wanted)
		return SIGHT_NOTHING;
	if (st->role != ROLE_PRIMARY)
		return backup_sight(vm, st);
	if (st->protection_off)
		return is_in_crash_loop(vm, st) ? SIGHT_UNPROTECTED : SIGHT_OFF;
	if (st->link_up && st->unfit != nullptr &&
	    strstr(st->unfit, OBSTACLE_MAINTENANCE) != nullptr)
		return SIGHT_OFF;
	if (!st->link_up || status_is_unfit(st))
		return SIGHT_UNPROTECTED;
	return st->state == STATE_PROTECTED ? SIGHT_PROTECTED : SIGHT_SYNCS;
}

/* No planned work holds the guest's output, or makes a connected backup unfit. */
static bool may_have_excuse(const struct vm *vm, const struct vm_status *st)
{
	char resource[128];

	if (*vm_cluster_resource(vm, resource, sizeof(resource)) == '\0')
		return false;
	if (!vm_is_primary(vm))
		return true;
	return !primary_wants_alone(vm->primary) && !is_in_crash_loop(vm, st) &&
	       !(st->link_up && status_is_unfit(st));
}

static void follow_guest(struct vm_alerts *a, const struct vm_status *st)
{
	const struct vm *vm = a->vm;
	char why[FATE_CAUSE_BYTES + VM_NAME_MAX + 160];

	if (vm_is_primary(vm) && vm_fate_cold_boot(a->fate) != NULL) {
		snprintf(why, sizeof(why),
			 "%s; next step: check the guest's services, and see 'remusctl report %s' "
			 "for what happened",
			 vm_fate_cold_boot(a->fate), a->name);
		(void)vm_alerts_tell(a, ALERT_BOOTED, why); /* it is always news */
	}
	if (vm_is_primary(vm))
		vm_fate_sees(a->fate, FATE_SEES_GUEST, "");
	else if (vm_has_failed(vm))
		vm_fate_sees(a->fate, FATE_SEES_FAILURE, vm->reason);
	else if (vm_is_idle(vm) && st->link_up)
		vm_fate_sees(a->fate, FATE_SEES_PRIMARY, "");
	else if (vm_is_idle(vm))
		vm_fate_sees(a->fate, is_outdated(vm, st) ? FATE_SEES_TICKET : FATE_SEES_NOBODY,
			     "");
}

static void tell_lost(struct vm_alerts *a, const struct vm_status *st)
{
	const char *reason = st->reason != NULL ? st->reason : "", *held = "";
	char why[640];

	if (vm_is_primary(a->vm) && primary_wants_alone(a->vm->primary))
		held = "clients get no replies; ";
	snprintf(why, sizeof(why), "%.400s%s%snext step: see 'remusctl status %s' on %s", reason,
		 *reason != '\0' ? "; " : "", held, a->name, env_self(&a->vm->env)->name);
	tell(a, ALERT_LOST, why);
}

void vm_alerts_look(struct vm_alerts *a, const struct vm_status *st)
{
	enum alert what;

	follow_guest(a, st);
	/* The sync to a spare belongs to the absence of the backup that it replaces. */
	if (st->link_up && (st->state == STATE_PROTECTED || !a->state.was_protected))
		snprintf(a->partner, sizeof(a->partner), "%s", st->peer);
	a->state.may_have_excuse = may_have_excuse(a->vm, st);
	what = alert_look(&a->state, sight_of(a->vm, st), now_boot_ms());
	if (what == ALERT_LOST)
		tell_lost(a, st);
	else if (what != ALERT_NONE)
		tell(a, what, "");
	start_inquiry(a);
}

bool vm_alerts_tell(struct vm_alerts *a, enum alert what, const char *why)
{
	const bool is_news = alert_happens(&a->state, what, now_boot_ms());

	if (what == ALERT_FAILED ||
	    what == ALERT_FAILOVER) /* the guest may have come since the last look */
		vm_fate_sees(a->fate, FATE_SEES_GUEST, "");
	if (what == ALERT_FAILED)
		vm_fate_sees(a->fate, FATE_SEES_FAILURE, why);
	if (is_news)
		tell(a, what, why);
	return is_news;
}

void vm_alerts_primary_left(struct vm_alerts *a)
{
	alert_primary_left(&a->state);
	vm_fate_sees(a->fate,
		     standby_handed_over(a->vm->standby) ? FATE_SEES_HANDOVER : FATE_SEES_SHUTDOWN,
		     "");
}

void vm_alerts_shut_down(struct vm_alerts *a)
{
	vm_fate_sees(a->fate, FATE_SEES_SHUTDOWN, "");
}

static void release(void *ctx)
{
	struct vm_alerts *a = ctx;

	json_decref(a->waiting);
	json_decref(a->batch);
	free(a);
}

static void find_files(struct vm_alerts *a)
{
	const struct vm_config *c = a->vm->env.cfg;
	struct vm_origin origin;

	vm_origin_find(a->vm, &origin);
	snprintf(a->config_dir, sizeof(a->config_dir), "%s", dirname(origin.path));
	snprintf(a->name, sizeof(a->name), "%s", c->name);
	snprintf(a->run_dir, sizeof(a->run_dir), "%s", c->run_dir);
	alert_mark_path(a->marker, c->state_dir, c->name, MARK_LOST);
}

struct vm_alerts *vm_alerts_new(struct vm *vm)
{
	struct vm_alerts *a = calloc(1, sizeof(*a));

	if (a == NULL)
		return NULL;
	a->vm = vm;
	a->waiting = json_array();
	a->batch = json_array();
	a->inquiry = calloc(1, sizeof(*a->inquiry));
	if (a->waiting != NULL && a->batch != NULL && a->inquiry != NULL)
		a->fate = vm_fate_new(vm);
	if (a->fate == NULL) {
		free(a->inquiry);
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
	vm_fate_free(a->fate);
	job_leave(&a->inquiry->job, 0, free, a->inquiry);
	if (job_wait(&a->job, JOB_EXIT_MS) && json_array_size(a->waiting) > 0) {
		json_array_clear(a->batch);
		run(a);
	}
	job_leave(&a->job, JOB_EXIT_MS, release, a);
}
