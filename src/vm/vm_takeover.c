/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_takeover.c - takeover = clients: a backup that has lost its primary asks the
 * witnesses, without being told to.  When is takeover.h's to say.
 *
 * A command `activate` that comes while it asks gets the same answer; where that is
 * not known, it asks by itself, and for longer.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <string.h>

#include "env_calls.h"
#include "util.h"
#include "vm_internal.h"
#include "vm_move.h"
#include "vm_outlook.h"
#include "vm_watch.h"

/* For a primary that is there again to connect. */
#define PAUSE_MS 300

static void happens(struct vm *vm, enum takeover_event e);

static bool is_wanted(const struct vm *vm)
{
	return vm_is_backup(vm) && vm->env.aops->judges && vm->env.cfg->takeover_clients;
}

/* Once, and not at every attempt. */
static void log_refusal(struct vm *vm, const char *why)
{
	if (strncmp(vm->refusal, why, sizeof(vm->refusal) - 1) != 0)
		qb_log(LOG_NOTICE, "%s: does not take over: %s", vm->env.cfg->name, why);
	snprintf(vm->refusal, sizeof(vm->refusal), "%s", why);
}

static void on_decided(void *ctx, int rc, const struct permit *permit, const char *why)
{
	struct vm *vm = ctx;

	if (rc == 0 && vm_is_backup(vm) && !vm_op_is(vm, OP_ACTIVATE)) {
		qb_log(LOG_WARNING, "%s: takes over: the witnesses agree", vm->env.cfg->name);
		vm->refusal[0] = '\0';
		vm_begin_activate(vm, permit, "witnesses");
		return;
	}
	if (rc < 0)
		log_refusal(vm, why);
	happens(vm, rc == -EPERM || rc == 0 ? TAKEOVER_REFUSED : TAKEOVER_UNDECIDED);
	vm_activate_decided(vm, rc, permit, why);
	if (rc < 0)
		vm_move_failed(vm, why);
}

/* The ticket would end a primary that may only have stalled. */
static bool holds_back(struct vm *vm)
{
	const char *why = vm_takeover_obstacle(vm);

	if (why != NULL)
		log_refusal(vm, why);
	return why != NULL;
}

static void ask(struct vm *vm)
{
	struct arbiter_request r = { .move = ARBITER_ACTIVATE, .briefly = true };
	char err[512];

	if (standby_may_activate(vm->standby, true, err, sizeof(err)) < 0)
		happens(vm, TAKEOVER_REFUSED); /* with nothing here to go on from */
	else if (holds_back(vm))
		happens(vm, TAKEOVER_UNDECIDED);
	else if (arbiter_ask(&vm->env, &r, on_decided, vm) < 0)
		happens(vm, TAKEOVER_UNDECIDED); /* something else is being asked */
}

static void on_time(void *data)
{
	struct vm *vm = data;

	happens(vm, standby_parted_ms(vm->standby) == 0 ? TAKEOVER_LINKED : TAKEOVER_TIME);
}

static void happens(struct vm *vm, enum takeover_event e)
{
	enum takeover before = vm->takeover;

	vm->takeover = takeover_next(before, e);
	if (vm->takeover == before)
		return;
	loop_timer_cancel(&vm->takeover_timer);
	/* After a close the primary may live, and yield already: the write fits into the pause. */
	if (e != TAKEOVER_TIME)
		vm->takeover_was_undecided = e == TAKEOVER_UNDECIDED || e == TAKEOVER_CLOSED;
	vm_proof_watch(vm);
	if (vm->takeover == TAKEOVER_ASKS)
		ask(vm);
	else if (vm->takeover == TAKEOVER_PAUSES)
		loop_timer_set(&vm->takeover_timer, vm->env.loop, QB_LOOP_MED, PAUSE_MS * NS_PER_MS,
			       vm, on_time);
}

void vm_parted(void *ctx, enum standby_parting how)
{
	static const enum takeover_event events[] = {
		[STANDBY_LOST] = TAKEOVER_PARTED,
		[STANDBY_CLOSED] = TAKEOVER_CLOSED,
		[STANDBY_LEFT] = TAKEOVER_LEFT,
	};
	struct vm *vm = ctx;

	reserve_release_fds(&vm->env.reserve); /* `activate` needs one to come in */
	if (how == STANDBY_LEFT) {
		vm_watch_peer_left(vm);
		vm_source_peer_left(vm);
	}
	if (is_wanted(vm))
		happens(vm, events[how]);
}

void vm_takeover_moved(struct vm *vm, bool ours)
{
	if (is_wanted(vm))
		happens(vm, ours ? TAKEOVER_OURS : TAKEOVER_REFUSED);
}

void vm_takeover_after_crash(struct vm *vm)
{
	if (is_wanted(vm))
		happens(vm, TAKEOVER_CLOSED);
}

void vm_takeover_forget(struct vm *vm)
{
	loop_timer_cancel(&vm->takeover_timer);
	vm->takeover = TAKEOVER_RESTS;
	vm_proof_forget(vm);
}
