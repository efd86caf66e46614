/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_end.c - the guest or the standby is ended with a permit, or ends by itself. */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "env_calls.h"
#include "util.h"
#include "vm_internal.h"
#include "vm_watch.h"

#define FORCED "the guest did not power down in time, and was powered off by force"
#define NOT_KEPT "the guest had ended or failed here, and is not preserved"

/* Did whoever may say so want the guest to end?  Else the backup may take over. */
static bool was_meant(const struct vm *vm, int expected)
{
	switch (vm->phase) {
	case VM_ENDING:
	case VM_STOPPING:
		return true;
	case VM_PRIMARY:
	case VM_KEEPING:
		return vm->end_wanted || (expected >= 0 && vm->killed_for[0] == '\0');
	default:
		return false;
	}
}

bool vm_may_end(const struct vm *vm, struct copy_facts known, struct discard_permit *permit)
{
	*permit = vm_permit(vm, env_copy(&vm->env), known);
	return discard_allowed(permit, env_copy(&vm->env));
}

/* -> vm_on_gone() */
void vm_kill_guest(struct vm *vm, enum vm_phase next, const struct discard_permit *permit)
{
	qb_log(LOG_INFO, "%s: permit to discard: %s", vm->env.cfg->name, discard_reason(permit));
	loop_timer_cancel(&vm->retry);
	vm_set_phase(vm, next);
	gate_shut(&vm->env); /* first of all (S7) */
	/* Before the backup misses anything: the end of a guest takes a while. */
	if (vm->primary != NULL && was_meant(vm, 1))
		primary_farewell(vm->primary);
	if (next == VM_STOPPING && vm->env.guest == ENV_STANDBY)
		standby_disconnect(vm->standby); /* the disks are to become its epoch */
	else if (next != VM_STOPPING)
		standby_close(vm->standby, permit);
	driver_kill(&vm->env, permit);
}

/* Of a checkpoint that is gone, is preserved, or has become the guest. */
void vm_close_standby(struct vm *vm)
{
	struct discard_permit permit = vm_permit(vm, COPY_CHECKPOINT, NOTHING_KNOWN);

	standby_close(vm->standby, &permit);
}

bool vm_give_up(struct vm *vm, const char *why, struct copy_facts known)
{
	struct discard_permit permit;

	if (vm->phase == VM_STOPPING || !vm_may_end(vm, known, &permit))
		return false;
	qb_log(LOG_CRIT, "%s: failed: %s", vm->env.cfg->name, why);
	snprintf(vm->reason, sizeof(vm->reason), "%s", why);
	loop_timer_cancel(&vm->end_timer);
	vm->end_wanted = false;
	vm_kill_guest(vm, VM_FAILED, &permit);
	vm_op_error(vm, vm->reason);
	return true;
}

void vm_fail(struct vm *vm, const char *why)
{
	if (vm_give_up(vm, why, NOTHING_KNOWN) || vm->phase == VM_STOPPING)
		return;
	qb_log(LOG_CRIT, "%s: %s; this node may have the last copy, and keeps it",
	       vm->env.cfg->name, why);
	snprintf(vm->reason, sizeof(vm->reason), "%s", why);
	vm_op_error(vm, vm->reason);
}

/* ---- ceasing to be primary ---- */

bool vm_step_down(struct vm *vm, const char *why, struct copy_facts known)
{
	struct discard_permit permit;

	if (!vm_may_end(vm, known, &permit))
		return false;
	qb_log(LOG_WARNING, "%s: steps down: %s", vm->env.cfg->name, why);
	snprintf(vm->reason, sizeof(vm->reason), "%s", why);
	/* Most of it will still be right when this node is the backup. */
	if (vm->phase == VM_PRIMARY && !vm->end_wanted)
		vm->memory_left = driver_leave_memory(&vm->env);
	vm_kill_guest(vm, VM_ENDING, &permit);
	return true;
}

bool vm_prepare_anew(struct vm *vm, const char *why, struct copy_facts known)
{
	struct discard_permit permit;

	if (!vm_may_end(vm, known, &permit))
		return false;
	qb_log(LOG_WARNING, "%s: restarts as a backup: %s", vm->env.cfg->name, why);
	snprintf(vm->reason, sizeof(vm->reason), "%s", why);
	vm_kept_forget(vm, known);
	vm_kill_guest(vm, VM_ENDING, &permit); /* -> vm_prepare() */
	return true;
}

static void on_end_late(void *data)
{
	struct vm *vm = data;

	vm->end_forced = vm->last.ordered = true;
	vm_step_down(vm, "the guest did not power itself down in time", ORDERED_END);
}

static void end_at_once(struct vm *vm)
{
	loop_timer_cancel(&vm->end_timer);
	vm->last.ordered = true;
	vm_step_down(vm, "stopped on request", ORDERED_END);
}

/* A passing error does not turn a shutdown into a power cut. */
static void press_button(void *data)
{
	struct vm *vm = data;
	bool asked = vm_is_primary(vm) && loop_timer_armed(&vm->end_timer);
	int rc = asked ? vm_guest_agent_powerdown(vm) : 0;

	if (rc == -ENOMEM || rc == -EBUSY || rc == -EAGAIN)
		vm_retry_in(vm, VM_RETRY_MS, press_button);
	else if (rc < 0)
		end_at_once(vm);
}

void vm_end_guest(struct vm *vm)
{
	uint64_t ns = (uint64_t)vm->env.cfg->shutdown_timeout_ms * 1000000u;

	vm->end_wanted = true;
	/* Epochs go on meanwhile: what it says last is seen, too. */
	if (ns != 0 &&
	    loop_timer_set(&vm->end_timer, vm->env.loop, QB_LOOP_MED, ns, vm, on_end_late) == 0)
		press_button(vm);
	else
		end_at_once(vm);
}

static void on_end_noted(void *ctx, int rc, const struct permit *permit, const char *why)
{
	struct vm *vm = ctx;

	(void)permit;
	(void)rc; /* protected: the backup may still take over, as with stop */
	(void)why;
	if (vm->phase == VM_ENDING)
		vm_prepare(vm);
}

/* The ticket is given back when nothing runs any more, not before.  With disks it is not:
 * it tells whose are the newest, and the guest boots from these. */
static void ended(struct vm *vm)
{
	struct arbiter_request r = { .move = ARBITER_ENDED };

	vm_watch_shut_down(vm);
	vm->end_wanted = false;
	loop_timer_cancel(&vm->end_timer);
	if (vm->env.disks != NULL || arbiter_ask(&vm->env, &r, on_end_noted, vm) < 0)
		vm_prepare(vm);
}

/* ---- the guest is gone ---- */

void vm_answer_end(struct vm *vm)
{
	char buf[400], message[512];
	const char *first = vm->keeps_failed ? NOT_KEPT : vm->end_forced ? FORCED : "";
	const char *last = vm_last_message(vm, buf, sizeof(buf));

	snprintf(message, sizeof(message), "%s%s%s", first,
		 first[0] != '\0' && last[0] != '\0' ? "; " : "", last);
	vm_op_ok(vm, json_pack("{s:s*, s:b, s:b, s:b}", "message",
			       message[0] != '\0' ? message : NULL, "forced", vm->end_forced,
			       "older", vm_last_peer_is_older(vm), "failed", vm->keeps_failed));
}

/* The exit would take a guest or a checkpoint with it. */
static void stop_loop(struct vm *vm)
{
	struct discard_permit permit = vm_permit(vm, env_copy(&vm->env), NOTHING_KNOWN);

	if (!discard_allowed(&permit, env_copy(&vm->env)))
		return;
	vm_answer_end(vm);
	/* The reply is on its way before the loop ends. */
	qb_loop_stop(vm->env.loop);
}

/* And so are its disks. */
static void is_gone(struct vm *vm)
{
	int expected = vm->gone_expected;
	const char *why = vm->gone_why;
	bool unasked = vm->last.unasked && vm->phase == VM_ENDING && !vm->end_wanted;
	bool ran_here;

	vm->last.unasked = false;
	if (vm->phase == VM_KEEPING)
		vm_set_phase(vm, VM_PRIMARY); /* it ended by itself */
	if (vm->phase == VM_PRIMARY && vm->end_wanted) {
		gate_shut(&vm->env);
		vm_set_phase(vm, VM_ENDING);
	}
	if (vm->phase == VM_PRIMARY || unasked) {
		/* By itself: powered off, or crashed.  What was acknowledged
		 * is at the backup; nothing here is worth more. */
		primary_guest_gone(vm->primary);
		gate_shut(&vm->env);
		snprintf(vm->reason, sizeof(vm->reason), "%s", why);
		qb_log(LOG_ERR, "%s: the guest is gone: %s", vm->env.cfg->name, why);
		if (strcmp(why, DRIVER_POWERED_OFF) != 0)
			vm_watch_failed(vm, why);
		else
			vm_watch_shut_down(vm);
		vm_set_phase(vm, VM_FAILED);
		vm_op_error(vm, vm->reason);
		return;
	}
	ran_here = vm->primary != NULL;
	primary_free(vm->primary);
	vm->primary = NULL;
	switch (vm->phase) {
	case VM_CLEARING:
		vm_boot(vm);
		break;
	case VM_ENDING:
		if (vm->end_wanted)
			ended(vm);
		else
			vm_prepare(vm);
		break;
	case VM_STOPPING:
		if (!vm_disks_settle(vm, ran_here, stop_loop))
			stop_loop(vm);
		break;
	case VM_PREPARING:
	case VM_BACKUP:
		if (!expected)
			vm_prepare_again(vm, why);
		break;
	case VM_BOOTING:
	case VM_ACTIVATING:
		vm_fail(vm, why);
		break;
	default:
		break;
	}
}

static void leave_disks(struct vm *vm)
{
	if (!vm_disks_leave(vm, is_gone)) {
		is_gone(vm);
		return;
	}
	gate_shut(&vm->env);
	if (vm->primary != NULL)
		primary_guest_gone(vm->primary);
}

void vm_on_gone(void *ctx, int expected, const char *why)
{
	struct vm *vm = ctx;

	driver_is(&vm->env, ENV_EMPTY);
	recoveries_clear(&vm->recoveries);
	vm_on_reset(vm, -ESRCH, "it has ended or left this node first");
	if (vm->settled != NULL)
		return; /* it is gone already, and is_gone() will come */
	if (vm->primary != NULL && was_meant(vm, expected))
		primary_farewell(vm->primary);
	vm->gone_expected = expected > 0 && vm->killed_for[0] == '\0';
	snprintf(vm->gone_why, sizeof(vm->gone_why), "%s",
		 vm->killed_for[0] != '\0' ? vm->killed_for : why);
	vm->killed_for[0] = '\0';
	if (vm_last_begin(vm, strcmp(vm->gone_why, DRIVER_POWERED_OFF) == 0, leave_disks))
		loop_timer_cancel(&vm->end_timer);
	else
		leave_disks(vm);
}

bool vm_exit(struct vm *vm, struct copy_facts known)
{
	struct discard_permit permit;

	if (!vm_may_end(vm, known, &permit) || (vm_last_holds(vm) && known.ordered == 0))
		return false;
	vm->ordered = known.ordered != 0;
	if (vm->phase == VM_PRIMARY)
		vm_watch_shut_down(vm);
	loop_timer_cancel(&vm->end_timer);
	loop_timer_cancel(&vm->disks_timer);
	vm_kill_guest(vm, VM_STOPPING, &permit); /* -> stop_loop() */
	return true;
}

void vm_stop(struct vm *vm)
{
	vm_exit(vm, ORDERED_END);
}
