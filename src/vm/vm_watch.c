/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_watch.c - see vm_watch.h.
 *
 *   each second   role, state, connection: has something changed?  And the line for systemd
 *   each 10 s     the figures: p99 is of the last 1024 checkpoints, so that none of a minute
 *                 is missed at an interval of 10 ms and more
 *   each minute   a row
 */
#include "vm_watch.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "resting_timer.h"
#include "util.h"
#include "vm_history.h"
#include "vm_internal.h"
#include "vm_notify.h"

/* libqb rounds the time to a timer down, and turns its loop for the rest: up to a millisecond
 * of processor time for each look. */
#define LOOK_MS 1000
#define LOOKS_A_FIGURE 10
#define LOOKS_A_MINUTE 60

struct vm_watch {
	struct history *history;
	qb_loop_timer_handle timer;
	bool armed;
	unsigned int looks;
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

static void look(struct vm *vm, struct vm_watch *w)
{
	char ticket[TICKET_STR_MAX];
	struct vm_status st;

	vm_drift_check(vm);
	vm_check_fitness(vm);
	vm_status_glance(vm, &st);
	if (st.role != ROLE_PRIMARY || st.state == STATE_PROTECTED)
		vm->unprotected_ns = 0;
	else if (vm->unprotected_ns == 0)
		vm->unprotected_ns = now_mono_ns();
	history_glance(w->history, now_s(), &st);
	tell_systemd(vm, &st);
	w->looks++;
	if (w->looks % LOOKS_A_FIGURE == 0) {
		vm_status_now(vm, &st, ticket);
		history_look(w->history, &st);
	}
	if (w->looks % LOOKS_A_MINUTE == 0)
		history_minute(w->history, now_s());
}

static void arm(struct vm *vm);

static void on_timer(void *data)
{
	struct vm *vm = data;

	vm->watch->armed = false;
	look(vm, vm->watch);
	arm(vm);
}

static void arm(struct vm *vm)
{
	struct vm_watch *w = vm->watch;

	w->armed = resting_timer_add(vm->env.loop, QB_LOOP_LOW, (uint64_t)LOOK_MS * 1000000u, vm,
				     on_timer, &w->timer) == 0;
	if (!w->armed)
		qb_log(LOG_WARNING, "%s: no timer: its last day is not kept",
		       vm->env.cfg->name);
}

void vm_watch_begin(struct vm *vm)
{
	struct vm_watch *w = calloc(1, sizeof(*w));
	int rc;

	if (w != NULL)
		w->history = history_new();
	if (w == NULL || w->history == NULL) {
		free(w);
		qb_log(LOG_WARNING, "%s: out of memory: its last day is not kept",
		       vm->env.cfg->name);
		return;
	}
	rc = history_load(w->history, vm->env.cfg->run_dir, vm->env.cfg->name);
	if (rc < 0 && rc != -ENOENT)
		qb_log(LOG_INFO, "%s: what a former remusd kept of its last day cannot be read: "
		       "%s", vm->env.cfg->name, strerror(-rc));
	vm->watch = w;
	look(vm, w);
	arm(vm);
}

void vm_watch_end(struct vm *vm)
{
	struct vm_watch *w = vm->watch;
	int rc;

	if (w == NULL)
		return;
	vm->watch = NULL;
	if (w->armed)
		resting_timer_del(vm->env.loop, w->timer);
	rc = history_store(w->history, vm->env.cfg->run_dir, vm->env.cfg->name);
	if (rc < 0)
		qb_log(LOG_INFO, "%s: its last day is not kept for the next remusd: %s",
		       vm->env.cfg->name, strerror(-rc));
	history_free(w->history);
	free(w);
}

void vm_history_reply(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	const char *what = json_string_value(json_object_get(args, "what"));
	json_int_t after = json_integer_value(json_object_get(args, "after"));

	if (vm->watch == NULL)
		ipc_reply_error(req, "no history is kept");
	else if (what == NULL || (strcmp(what, "minutes") != 0 && strcmp(what, "events") != 0))
		ipc_reply_error(req, "history: expected \"what\": \"minutes\" or \"events\"");
	else
		ipc_reply_ok(req, history_json(vm->watch->history, what,
					       after < 0 ? 0 : (uint64_t)after));
}
