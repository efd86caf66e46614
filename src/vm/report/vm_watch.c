/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_watch.c - see vm_watch.h.
 *
 *   each second   role, state, connection: has something changed?  And the line for systemd
 *   each 10 s     the figures: p99 is of the last 1024 checkpoints, so that none of a minute
 *                 is missed at an interval of 10 ms and more
 *   each minute   a row
 *
 * The file is written each 10 s, and synced after an event and each minute.
 */
#include "vm_watch.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "history_file.h"
#include "crash.h"
#include "util.h"
#include "vm_alerts.h"
#include "vm_history.h"
#include "vm_internal.h"
#include "vm_notify.h"

/* libqb rounds the time to a timer down, and turns its loop for the rest: up to a millisecond
 * of processor time for each look. */
#define LOOK_MS 1000
#define LOOKS_A_FIGURE 10
#define LOOKS_A_MINUTE 60
#define STALL_MS 10000 /* between two looks: remusd or its host stood still */
#define LAST_WRITE_MS 2000
#define LAST_WRITE_PAUSED_MS 100 /* a preserved guest is paused until remusd has exited */

struct vm_watch {
	struct vm_alerts *alerts;
	struct history *history;
	struct history_file *file; /* NULL: the history is not stored */
	int file_rc;		   /* as last logged */
	uint64_t looked_ms;
	unsigned int looks;
	uint64_t mended_here, mended_there; /* as the store has last counted */
	unsigned int risks; /* those that were told */
};

static int64_t now_s(void)
{
	return (int64_t)time(NULL);
}

static void tell_systemd(struct vm *vm, const struct vm_status *glance)
{
	char line[400], ticket[TICKET_STR_MAX];
	struct vm_status st = *glance;

	if (!notify_wanted())
		return;
	if (st.role == ROLE_PRIMARY && st.state != STATE_PROTECTED && st.state != STATE_FAILED)
		vm_status_now(vm, &st, ticket); /* how far it is */
	notify_line(&st, line, sizeof(line));
	notify_status(line);
}

static void log_file_rc(const struct vm *vm, struct vm_watch *w, int rc)
{
	if (rc < 0 && rc != w->file_rc)
		qb_log(LOG_WARNING, "%s: cannot store the history in %s: %s", vm->env.cfg->name,
		       vm->env.cfg->state_dir, strerror(-rc));
	w->file_rc = rc;
}

static void save(const struct vm *vm, struct vm_watch *w, bool sync)
{
	if (w->file != NULL)
		log_file_rc(vm, w, history_save(w->history, w->file, now_s(), sync));
}

static void note_stall(struct vm_watch *w)
{
	uint64_t now = now_boot_ms();

	if (w->looks > 0 && now - w->looked_ms >= STALL_MS)
		history_stalled(w->history, now_s() - 1, (int64_t)((now - w->looked_ms) / 1000) - 1);
	w->looked_ms = now;
}

static void look(struct vm *vm, struct vm_watch *w)
{
	char ticket[TICKET_STR_MAX];
	struct vm_status st;

	vm_status_glance(vm, &st);
	if (st.role != ROLE_PRIMARY || st.state == STATE_PROTECTED)
		vm->unprotected_ns = 0;
	else if (vm->unprotected_ns == 0)
		vm->unprotected_ns = now_mono_ns();
	note_stall(w);
	if (vm_is_primary(vm) || (st.role == ROLE_BACKUP && st.link_up))
		history_set_kind(w->history, HISTORY_WATCHED);
	history_glance(w->history, now_s(), &st);
	vm_alerts_look(w->alerts, &st);
	tell_systemd(vm, &st);
	w->looks++;
	if (w->looks % LOOKS_A_FIGURE == 0) {
		vm_status_now(vm, &st, ticket);
		history_look(w->history, &st);
	}
	if (w->looks % LOOKS_A_MINUTE == 0)
		history_minute(w->history, now_s());
	if (history_has_news(w->history) || w->looks % LOOKS_A_MINUTE == 0)
		save(vm, w, true);
	else if (w->looks % LOOKS_A_FIGURE == 0)
		save(vm, w, false);
}

/* Leaves vm->watch NULL if memory is short. */
static void create(struct vm *vm)
{
	struct vm_watch *w = calloc(1, sizeof(*w));
	int rc;

	if (w != NULL && (w->history = history_new()) != NULL)
		w->alerts = vm_alerts_new(vm);
	if (w == NULL || w->alerts == NULL) {
		history_free(w != NULL ? w->history : NULL);
		free(w);
		return;
	}
	rc = history_load(w->history, vm->env.cfg->state_dir, vm->env.cfg->run_dir,
			  vm->env.cfg->name, now_s(), (int64_t)(now_boot_ms() / 1000));
	if (rc > 0)
		qb_log(LOG_WARNING, "%s: dropped %d damaged rows of the history",
		       vm->env.cfg->name, rc);
	if (rc < 0 && rc != -ENOENT)
		qb_log(LOG_INFO, "%s: cannot read the stored history: %s",
		       vm->env.cfg->name, strerror(-rc));
	log_file_rc(vm, w, history_file_new(&w->file, vm->env.cfg->state_dir, vm->env.cfg->name));
	vm->watch = w;
}

/* The checks (S11) do not depend on the history. */
static void on_timer(void *data)
{
	struct vm *vm = data;

	if (vm->watch == NULL)
		create(vm);
	crash_watch_check(vm->env.cfg);
	vm_drift_check(vm);
	vm_check_fitness(vm);
	if (vm->watch != NULL)
		look(vm, vm->watch);
	if (loop_timer_set(&vm->watch_timer, vm->env.loop, QB_LOOP_LOW,
			   (uint64_t)LOOK_MS * 1000000u, vm, on_timer) < 0)
		qb_log(LOG_WARNING, "%s: cannot create a timer: the 24-hour history and the "
		       "periodic checks are disabled",
		       vm->env.cfg->name);
}

void vm_watch_begin(struct vm *vm)
{
	on_timer(vm);
	if (vm->watch == NULL)
		qb_log(LOG_WARNING, "%s: out of memory: alerts and the 24-hour history begin later",
		       vm->env.cfg->name);
}

void vm_watch_end(struct vm *vm)
{
	struct vm_watch *w = vm->watch;

	loop_timer_cancel(&vm->watch_timer);
	if (w == NULL)
		return;
	vm->watch = NULL;
	note_stall(w);
	history_exit(w->history, now_s(), vm->env.cfg->nodes > 2);
	save(vm, w, false);
	log_file_rc(vm, w, history_file_free(w->file, vm->keep_step == KEEP_SUSPENDS ?
						       LAST_WRITE_PAUSED_MS : LAST_WRITE_MS));
	history_free(w->history);
	vm_alerts_free(w->alerts);
	free(w);
}

void vm_watch_resumed(struct vm *vm, bool planned)
{
	const char *doubt = vm->env.fitness.line[FITNESS_VERIFY];

	if (vm->watch == NULL)
		return;
	note_stall(vm->watch);
	history_resumed(vm->watch->history, now_s(), planned ? HISTORY_SWITCHOVER : HISTORY_TAKEOVER);
	save(vm, vm->watch, true);
	if (*doubt != '\0')
		qb_log(LOG_ERR, "%s: resumed on disks that may give the guest wrong data: %s",
		       vm->env.cfg->name, doubt);
	if (!planned)
		(void)vm_alerts_tell(vm->watch->alerts, ALERT_FAILOVER, doubt);
}

void vm_watch_failed(struct vm *vm, const char *why)
{
	if (vm->watch != NULL)
		(void)vm_alerts_tell(vm->watch->alerts, ALERT_FAILED, why);
}

void vm_watch_incident(void *ctx, enum guest_incident what)
{
	const struct vm *vm = ctx;
	const bool is_panic = what == GUEST_PANICS;

	qb_log(LOG_ERR, "%s: %s", vm->env.cfg->name,
	       is_panic ? "the guest has panicked" : "the guest's watchdog has fired");
	/* Repeats would push all other events out of the history. */
	if (vm->watch != NULL &&
	    vm_alerts_tell(vm->watch->alerts, is_panic ? ALERT_PANIC : ALERT_WATCHDOG, ""))
		history_incident(vm->watch->history, now_s(),
				 is_panic ? HISTORY_PANIC : HISTORY_WATCHDOG);
}

static void tell_repair(struct vm *vm, const char *node, enum history_what what)
{
	char why[VM_NAME_MAX + 40];

	snprintf(why, sizeof(why), "check the drives of %s", node);
	qb_log(LOG_WARNING, "%s: damage on a disk was repaired: %s", vm->env.cfg->name, why);
	if (vm_alerts_tell(vm->watch->alerts, ALERT_REPAIRED, why))
		history_incident(vm->watch->history, now_s(), what);
}

/* One that comes soon after another is told when alerts of this kind are due again. */
static void tell_risks(struct vm *vm, unsigned int risks)
{
	struct vm_watch *w = vm->watch;

	w->risks &= risks;
	for (enum disk_risk r = 0; r < DISK_RISKS; r++)
		if (((risks & ~w->risks) >> r & 1) != 0 &&
		    vm_alerts_tell(w->alerts, ALERT_RISK, disk_risk_to_text(r))) {
			qb_log(LOG_ERR, "%s: %s", vm->env.cfg->name, disk_risk_to_text(r));
			w->risks |= 1u << r;
		}
}

void vm_watch_repairs(struct vm *vm, const struct verify_status *v)
{
	struct vm_watch *w = vm->watch;

	if (w == NULL)
		return;
	if (v->mended_here_bytes > w->mended_here)
		tell_repair(vm, env_self(&vm->env)->name, HISTORY_REPAIRED);
	if (v->mended_there_bytes > w->mended_there)
		tell_repair(vm, env_peer(&vm->env)->name, HISTORY_PEER_REPAIRED);
	tell_risks(vm, v->risks);
	w->mended_here = v->mended_here_bytes;
	w->mended_there = v->mended_there_bytes;
}

void vm_watch_shut_down(struct vm *vm)
{
	if (vm->watch == NULL)
		return;
	history_set_kind(vm->watch->history, HISTORY_SHUT_DOWN);
	vm_alerts_shut_down(vm->watch->alerts);
}

void vm_watch_peer_left(struct vm *vm)
{
	if (vm->watch == NULL)
		return;
	vm_alerts_primary_left(vm->watch->alerts);
	if (!standby_handed_over(vm->standby))
		history_set_kind(vm->watch->history, HISTORY_PEER_LEFT);
}

void vm_history_reply(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	const char *what = json_string_value(json_object_get(args, "what"));
	json_int_t after = json_integer_value(json_object_get(args, "after"));

	if (vm->watch == NULL)
		ipc_reply_error(req, "the history is disabled: see the log of remusd");
	else if (what == NULL || (strcmp(what, "minutes") != 0 && strcmp(what, "events") != 0))
		ipc_reply_error(req, "history: expected \"what\": \"minutes\" or \"events\"");
	else
		ipc_reply_ok(req, history_json(vm->watch->history, what,
					       after < 0 ? 0 : (uint64_t)after));
}
