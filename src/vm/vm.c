/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm.c - see vm.h.  Phases and what leads from one to the next. */
#include "vm.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apart.h"
#include "env_calls.h"
#include "kept.h"
#include "resting_timer.h"
#include "sandbox.h"
#include "util.h"
#include "vm_internal.h"
#include "vm_resize.h"
#include "vm_move.h"
#include "vm_protect.h"
#include "vm_watch.h"
#include "xen_vif.h"

/* agents/vm-shutdown.sh looks for "by force". */
#define FORCED "the guest did not power down in time, and was powered off by force"
/* A standby that dies is made ready again after this, doubling each time.  After so many retries
 * the status is "failed" between them. */
#define PREPARE_RETRY_MS 500
#define PREPARE_RETRIES_MAX 6
#define PREPARE_DOUBLINGS_MAX 3
#define RETRY_MS 100 /* of other steps */

static const char *name_of(const struct vm *vm)
{
	return vm->env.cfg->name;
}

const char *vm_phase_to_str(enum vm_phase p)
{
	static const char *const names[] = {
		[VM_PREPARING] = "preparing", [VM_BACKUP] = "backup",
		[VM_CLEARING] = "clearing",   [VM_BOOTING] = "booting",
		[VM_ACTIVATING] = "activating", [VM_PRIMARY] = "primary",
		[VM_ENDING] = "ending",	      [VM_STOPPING] = "stopping",
		[VM_KEEPING] = "keeping",     [VM_FAILED] = "failed",
	};

	return names[p];
}

void vm_set_phase(struct vm *vm, enum vm_phase phase)
{
	if (vm->phase == phase)
		return;
	qb_log(LOG_INFO, "%s: %s -> %s", name_of(vm),
	       vm_phase_to_str(vm->phase), vm_phase_to_str(phase));
	vm->phase = phase;
	vm->waits_for[0] = '\0';
	if (phase != VM_BACKUP)
		vm_takeover_forget(vm);
	vm_guest_agent_phase(vm);
	vm_move_phase(vm);
	vm_unmap_ends(vm);
	vm_keep_interrupted(vm);
}

void vm_pending_ok(struct vm *vm, json_t *more)
{
	struct ipc_request *req = vm->pending;

	vm->pending = NULL;
	vm->waits = WAIT_NONE;
	if (req != NULL)
		ipc_reply_ok(req, more);
	else
		json_decref(more);
}

void vm_pending_error(struct vm *vm, const char *why)
{
	struct ipc_request *req = vm->pending;

	vm->pending = NULL;
	vm->waits = WAIT_NONE;
	if (req != NULL)
		ipc_reply_error(req, "%s", why);
}

/* Did whoever may say so want the guest to end?  Else the backup may take over. */
static bool was_meant(const struct vm *vm, int expected)
{
	switch (vm->phase) {
	case VM_ENDING:
	case VM_STOPPING: return true;
	case VM_PRIMARY:
	case VM_KEEPING:
		return vm->end_wanted ||
		       (expected >= 0 && vm->killed_for[0] == '\0');
	default: return false;
	}
}

static void disarm_end(struct vm *vm)
{
	if (vm->end_armed)
		resting_timer_del(vm->env.loop, vm->end_timer);
	vm->end_armed = false;
}

static void disarm_retry(struct vm *vm)
{
	if (vm->retry_armed)
		resting_timer_del(vm->env.loop, vm->retry);
	vm->retry_armed = false;
}

void vm_retry_in(struct vm *vm, uint64_t ms, void (*fn)(void *data))
{
	disarm_retry(vm);
	vm->retry_armed = resting_timer_add(vm->env.loop, QB_LOOP_MED, ms * NS_PER_MS, vm, fn,
					    &vm->retry) == 0;
}

void vm_wait_for(struct vm *vm, const char *what)
{
	if (strncmp(vm->waits_for, what, sizeof(vm->waits_for) - 1) != 0)
		qb_log(LOG_ERR, "%s: the %s waits for %s", name_of(vm),
		       vm->took_over ? "takeover" : "guest", what);
	snprintf(vm->waits_for, sizeof(vm->waits_for), "%s", what);
	snprintf(vm->reason, sizeof(vm->reason), "waits for %s", vm->waits_for);
}

static bool may_end(const struct vm *vm, struct copy_facts known, struct discard_permit *permit)
{
	*permit = vm_permit(vm, env_copy(&vm->env), known);
	return discard_allowed(permit, env_copy(&vm->env));
}

/* -> on_gone() */
static void kill_guest(struct vm *vm, enum vm_phase next, const struct discard_permit *permit)
{
	qb_log(LOG_INFO, "%s: permit to discard: %s", name_of(vm), discard_reason(permit));
	disarm_retry(vm);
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
static void close_standby(struct vm *vm)
{
	struct discard_permit permit = vm_permit(vm, COPY_CHECKPOINT, NOTHING_KNOWN);

	standby_close(vm->standby, &permit);
}

bool vm_give_up(struct vm *vm, const char *why, struct copy_facts known)
{
	struct discard_permit permit;

	if (vm->phase == VM_STOPPING || !may_end(vm, known, &permit))
		return false;
	qb_log(LOG_CRIT, "%s: failed: %s", name_of(vm), why);
	snprintf(vm->reason, sizeof(vm->reason), "%s", why);
	disarm_end(vm);
	vm->end_wanted = false;
	kill_guest(vm, VM_FAILED, &permit);
	vm_pending_error(vm, vm->reason);
	return true;
}

void vm_fail(struct vm *vm, const char *why)
{
	if (vm_give_up(vm, why, NOTHING_KNOWN) || vm->phase == VM_STOPPING)
		return;
	qb_log(LOG_CRIT, "%s: %s; this node may have the last copy, and keeps it", name_of(vm),
	       why);
	snprintf(vm->reason, sizeof(vm->reason), "%s", why);
	vm_pending_error(vm, vm->reason);
}

/* ---- being a backup ---- */

static void prepare(struct vm *vm);

static void on_retry(void *data)
{
	struct vm *vm = data;

	vm->retry_armed = false;
	prepare(vm);
}

static void prepare_again(struct vm *vm, const char *why)
{
	uint64_t ms = (uint64_t)PREPARE_RETRY_MS << min_u64(vm->retries, PREPARE_DOUBLINGS_MAX);

	close_standby(vm); /* its memory is gone */
	qb_log(LOG_ERR, "%s: standby: %s", name_of(vm), why);
	snprintf(vm->reason, sizeof(vm->reason), "standby: %s", why);
	if (vm->retries++ >= PREPARE_RETRIES_MAX && vm->kept == NULL)
		vm_fail(vm, why);
	else
		vm_set_phase(vm, VM_PREPARING);
	vm_retry_in(vm, vm->phase == VM_FAILED ? 2 * ms : ms, on_retry);
}

int vm_net_fds(struct vm *vm, int fd[VM_NICS_MAX], const int **out, char *err, size_t err_bytes)
{
	const struct vm_config *cfg = vm->env.cfg;

	*out = NULL;
	for (unsigned int i = 0; i < cfg->nics; i++) {
		fd[i] = gate_guest_fd(&vm->env, i);
		if (fd[i] == -EOPNOTSUPP)
			return 0;
		if (fd[i] < 0)
			return set_err(err, err_bytes, fd[i], "cannot get a socket for NIC %s: %s",
				       cfg->nic[i].tap,
				       strerror(-fd[i]));
	}
	*out = fd;
	return 0;
}

static int start_standby(struct vm *vm, char *err, size_t err_bytes)
{
	int fd[VM_NICS_MAX], rc;
	const int *net;

	rc = vm_net_fds(vm, fd, &net, err, err_bytes);
	return rc < 0 ? rc : driver_standby(&vm->env, net, err, err_bytes);
}

static int start_guest(struct vm *vm, char *err, size_t err_bytes)
{
	int fd[VM_NICS_MAX], rc;
	const int *net;

	rc = vm_net_fds(vm, fd, &net, err, err_bytes);
	return rc < 0 ? rc : driver_boot(&vm->env, net, err, err_bytes);
}

static void prepare(struct vm *vm)
{
	struct discard_permit permit;
	char err[512];

	disarm_retry(vm); /* the disks may have come meanwhile */
	if (vm->env.guest != ENV_EMPTY && may_end(vm, NOTHING_KNOWN, &permit)) {
		kill_guest(vm, VM_ENDING, &permit); /* of an attempt that failed; -> prepare() */
		return;
	}
	vm_set_phase(vm, VM_PREPARING);
	gate_shut(&vm->env);
	/* What a failed activation left is of a guest that is no more. */
	close_standby(vm);
	vm_source_prepare(vm);
	if (vm_disks_there(vm) && start_standby(vm, err, sizeof(err)) < 0)
		prepare_again(vm, err);
}

static void answer_end(struct vm *vm)
{
	char buf[400], message[512];
	const char *last = vm_last_message(vm, buf, sizeof(buf));

	snprintf(message, sizeof(message), "%s%s%s", vm->end_forced ? FORCED : "",
		 vm->end_forced && last[0] != '\0' ? "; " : "", last);
	vm_pending_ok(vm, json_pack("{s:s*}", "message", message[0] != '\0' ? message : NULL));
}

static void on_standby(void *ctx, int rc, const char *why)
{
	struct vm *vm = ctx;
	bool memory_left = vm->memory_left;

	vm->memory_left = false;
	driver_is(&vm->env, rc == 0 ? ENV_STANDBY : ENV_EMPTY);
	if (vm->phase != VM_PREPARING)
		return;
	if (rc == 0) {
		rc = standby_ready(vm->standby);
		if (rc == 0 && vm->kept != NULL)
			rc = vm_kept_ready(vm);
		why = rc < 0 ? strerror(-rc) : "";
	}
	if (rc > 0)
		return;
	if (rc < 0) {
		prepare_again(vm, why);
		return;
	}
	if (memory_left)
		standby_has_memory(vm->standby);
	vm_check_hardware(vm);
	vm->reason[0] = '\0';
	vm->retries = 0;
	vm_set_phase(vm, VM_BACKUP);
	/* Another command may wait for the arbiter meanwhile. */
	if (vm->waits == WAIT_DEMOTE)
		answer_end(vm);
	vm->end_forced = false;
	vm_epoch_is_here(vm);
}

/* ---- becoming primary ---- */

static void boot(struct vm *vm);

static void on_through(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct vm *vm = ctx;
	char text[256];

	(void)epoch;
	if (vm->phase != VM_BOOTING)
		return;
	if (rc == 0) {
		boot(vm);
		return;
	}
	snprintf(text, sizeof(text), "disks: %s", why);
	vm_fail(vm, text);
}

static void boot(struct vm *vm)
{
	char err[512];

	vm_set_phase(vm, VM_BOOTING);
	if (!vm_disks_there(vm))
		return;
	if (vm_disks_bootable(vm, err, sizeof(err)) < 0) {
		vm_fail(vm, err);
		return;
	}
	if (!vm_source_accept(vm, on_through))
		return;
	/* Also what the last guest left. */
	if (!disks_through(vm->env.disks, on_through, vm))
		return;
	gate_hold(&vm->env, 1);
	if (start_guest(vm, err, sizeof(err)) < 0)
		vm_fail(vm, err);
}

void vm_disks_come(struct vm *vm, int rc, const char *why)
{
	if (vm_source_store_came(vm, rc, why))
		return;
	if (vm->phase == VM_PREPARING && rc == 0)
		prepare(vm);
	else if (vm->phase == VM_PREPARING)
		prepare_again(vm, why);
	else if (vm->phase == VM_BOOTING && !vm->env.lives && rc == 0)
		boot(vm);
	else if (vm->phase == VM_BOOTING && !vm->env.lives)
		vm_fail(vm, why);
	else if (rc == 0 && vm->phase == VM_ACTIVATING)
		standby_disks_back(vm->standby);
	else if (rc < 0)
		vm_disks_later(vm);
}

void vm_begin_boot(struct vm *vm, const struct permit *permit)
{
	/* The new generation has ended that of any checkpoint here. */
	struct discard_permit old = vm_permit(vm, env_copy(&vm->env), SUPERSEDED);

	vm->permit = *permit;
	vm->took_over = false;
	vm->source.accepted = false;
	vm->reason[0] = '\0';
	vm_kept_forget(vm, SUPERSEDED);
	kill_guest(vm, VM_CLEARING, &old); /* -> boot() */
}

void vm_begin_activate(struct vm *vm, const struct permit *permit)
{
	vm->permit = *permit;
	vm->took_over = true;
	vm->reason[0] = '\0';
	vm_set_phase(vm, VM_ACTIVATING);
	/* What the guest sends from its first instant on waits for the ticket
	 * permit to be looked at, instead of being dropped. */
	gate_hold(&vm->env, standby_epoch(vm->standby) + 1);
	standby_put_output(vm->standby);
	standby_load(vm->standby);
}

static void on_loading(void *ctx, int rc, const char *why)
{
	struct vm *vm = ctx;

	if (rc == 0) {
		vm->waits_for[0] = vm->reason[0] = '\0';
		return;
	}
	if (rc == -EAGAIN) {
		vm_wait_for(vm, why);
		return;
	}
	vm_kept_started(vm, false);
	vm_fail(vm, why);
}

static const struct primary_events primary_events;

/* The guest runs, with its output held.  What fails from here on does not cost it. */
static void become_primary(void *data)
{
	struct vm *vm = data;
	uint64_t first = vm->phase == VM_ACTIVATING
				 ? standby_epoch(vm->standby) + 1
				 : 1;
	bool was_kept = vm->kept != NULL, protect;
	char err[256], what[300];

	vm->retry_armed = false;
	if (primary_new(&vm->primary, &vm->env, first, &vm->permit, &primary_events, vm, err,
			sizeof(err)) < 0) {
		snprintf(what, sizeof(what), "resources, with its output held: %s", err);
		vm_wait_for(vm, what);
		vm_retry_in(vm, RETRY_MS, become_primary);
		return;
	}
	protect = vm_kept_started(vm, true);
	vm_check_hardware(vm);
	memset(&vm->permit, 0, sizeof(vm->permit));
	vm->reason[0] = '\0';
	if (vm->phase == VM_ACTIVATING)
		driver_announce(&vm->env);
	if (vm->took_over)
		vm_watch_resumed(vm, standby_handed_over(vm->standby));
	close_standby(vm);
	vm_set_phase(vm, VM_PRIMARY);
	qb_log(LOG_NOTICE, "%s: %s here", name_of(vm),
	       vm->took_over ? "took over" :
	       was_kept ? "resumed" : "booted");
	vm_protect_guest_runs(vm, was_kept);
	/* Nobody else does that where the clients decide. */
	if (protect || (vm->took_over && vm->env.cfg->takeover_clients))
		primary_protect(vm->primary);
	if (was_kept)
		vm_unprotected(vm);
	vm_pending_ok(vm, json_pack("{s:I}", "took_us",
				    (json_int_t)((now_mono_ns() -
						  vm->began_ns) /
						 1000)));
}

static void on_running(void *ctx, int rc, const char *why)
{
	struct vm *vm = ctx;

	driver_is(&vm->env, rc == 0 ? ENV_RUNNING : ENV_EMPTY);
	if (vm->phase != VM_BOOTING && vm->phase != VM_ACTIVATING)
		return;
	if (vm->phase == VM_ACTIVATING)
		standby_loaded(vm->standby, rc == 0);
	/* One that failed may have run for an instant: then what was kept stays
	 * marked, and nobody starts from it again. */
	if (rc < 0)
		vm_fail(vm, why);
	else
		become_primary(vm);
}

/* ---- ceasing to be primary ---- */

bool vm_step_down(struct vm *vm, const char *why, struct copy_facts known)
{
	struct discard_permit permit;

	if (!may_end(vm, known, &permit))
		return false;
	qb_log(LOG_WARNING, "%s: steps down: %s", name_of(vm), why);
	snprintf(vm->reason, sizeof(vm->reason), "%s", why);
	/* Most of it will still be right when this node is the backup. */
	if (vm->phase == VM_PRIMARY && !vm->end_wanted)
		vm->memory_left = driver_leave_memory(&vm->env);
	kill_guest(vm, VM_ENDING, &permit);
	return true;
}

bool vm_prepare_anew(struct vm *vm, const char *why, struct copy_facts known)
{
	struct discard_permit permit;

	if (!may_end(vm, known, &permit))
		return false;
	qb_log(LOG_WARNING, "%s: restarts as a backup: %s", name_of(vm), why);
	snprintf(vm->reason, sizeof(vm->reason), "%s", why);
	vm_kept_forget(vm, known);
	kill_guest(vm, VM_ENDING, &permit); /* -> prepare() */
	return true;
}

static void on_end_late(void *data)
{
	struct vm *vm = data;

	vm->end_armed = false;
	vm->end_forced = vm->last.ordered = true;
	vm_step_down(vm, "the guest did not power itself down in time", ORDERED_END);
}

static void end_at_once(struct vm *vm)
{
	disarm_end(vm);
	vm->last.ordered = true;
	vm_step_down(vm, "stopped on request", ORDERED_END);
}

/* A passing error does not turn a shutdown into a power cut. */
static void press_button(void *data)
{
	struct vm *vm = data;
	int rc = vm->phase == VM_PRIMARY && vm->end_armed ? vm_guest_agent_powerdown(vm) : 0;

	vm->retry_armed = false;
	if (rc == -ENOMEM || rc == -EBUSY || rc == -EAGAIN)
		vm_retry_in(vm, RETRY_MS, press_button);
	else if (rc < 0)
		end_at_once(vm);
}

void vm_end_guest(struct vm *vm)
{
	uint64_t ns = (uint64_t)vm->env.cfg->shutdown_timeout_ms * 1000000u;

	vm->end_wanted = true;
	/* Epochs go on meanwhile: what it says last is seen, too. */
	vm->end_armed = ns != 0 && resting_timer_add(vm->env.loop, QB_LOOP_MED, ns, vm,
						     on_end_late, &vm->end_timer) == 0;
	if (vm->end_armed)
		press_button(vm);
	else
		end_at_once(vm);
}

static void on_end_noted(void *ctx, int rc, const struct permit *permit,
			 const char *why)
{
	struct vm *vm = ctx;

	(void)permit;
	(void)rc; /* protected: the backup may still take over, as with stop */
	(void)why;
	if (vm->phase == VM_ENDING)
		prepare(vm);
}

/* The ticket is given back when nothing runs any more, not before.  With disks it is not:
 * it tells whose are the newest, and the guest boots from these. */
static void ended(struct vm *vm)
{
	struct arbiter_request r = { .move = ARBITER_ENDED };

	vm_watch_shut_down(vm);
	vm->end_wanted = false;
	disarm_end(vm);
	if (vm->env.disks != NULL || arbiter_ask(&vm->env, &r, on_end_noted, vm) < 0)
		prepare(vm);
}

static void on_handed_over(void *ctx)
{
	/* The backup has acknowledged the last epoch, and that it is to run it. */
	vm_step_down(ctx, "handed over",
		     (struct copy_facts){ .other_as_new = true, .other_may_run = true });
}

static void on_handover_failed(void *ctx, const char *why)
{
	struct vm *vm = ctx;

	if (vm->waits == WAIT_DEMOTE)
		vm_pending_error(vm, why);
	vm_move_failed(vm, why);
}

static void on_superseded(void *ctx, uint64_t generation, const char *why)
{
	struct vm *vm = ctx;

	(void)generation;
	if (vm_last_busy(vm))
		vm_last_superseded(vm);
	else if (vm->phase == VM_PRIMARY)
		vm_step_down(vm, why, SUPERSEDED);
}

static void on_unprotected(void *ctx)
{
	vm_unprotected(ctx);
}

static const struct primary_events primary_events = {
	.unprotected = on_unprotected,
	.backup_empty = vm_protect_backup_empty,
	.handed_over = on_handed_over,
	.handover_failed = on_handover_failed,
	.superseded = on_superseded,
};

/* ---- the driver ---- */

/* The exit would take a guest or a checkpoint with it. */
static void stop_loop(struct vm *vm)
{
	struct discard_permit permit = vm_permit(vm, env_copy(&vm->env), NOTHING_KNOWN);

	if (!discard_allowed(&permit, env_copy(&vm->env)))
		return;
	answer_end(vm);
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
		qb_log(LOG_ERR, "%s: the guest is gone: %s", name_of(vm), why);
		vm_set_phase(vm, VM_FAILED);
		vm_pending_error(vm, vm->reason);
		return;
	}
	ran_here = vm->primary != NULL;
	primary_free(vm->primary);
	vm->primary = NULL;
	switch (vm->phase) {
	case VM_CLEARING: boot(vm); break;
	case VM_ENDING:
		if (vm->end_wanted)
			ended(vm);
		else
			prepare(vm);
		break;
	case VM_STOPPING:
		if (!vm_disks_settle(vm, ran_here, stop_loop))
			stop_loop(vm);
		break;
	case VM_PREPARING:
	case VM_BACKUP:
		if (!expected)
			prepare_again(vm, why);
		break;
	case VM_BOOTING:
	case VM_ACTIVATING: vm_fail(vm, why); break;
	default: break;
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

static void on_gone(void *ctx, int expected, const char *why)
{
	struct vm *vm = ctx;

	driver_is(&vm->env, ENV_EMPTY);
	recoveries_clear(&vm->recoveries);
	if (vm->settled != NULL)
		return; /* it is gone already, and is_gone() will come */
	if (vm->primary != NULL && was_meant(vm, expected))
		primary_farewell(vm->primary);
	vm->gone_expected = expected > 0 && vm->killed_for[0] == '\0';
	snprintf(vm->gone_why, sizeof(vm->gone_why), "%s",
		 vm->killed_for[0] != '\0' ? vm->killed_for : why);
	vm->killed_for[0] = '\0';
	if (vm_last_begin(vm, strcmp(vm->gone_why, DRIVER_POWERED_OFF) == 0, leave_disks))
		disarm_end(vm);
	else
		leave_disks(vm);
}

static void on_suspended(void *ctx, int rc, const char *why)
{
	struct vm *vm = ctx;

	driver_is(&vm->env, rc == 0 ? ENV_STOPPED : ENV_RUNNING);
	if (vm->phase == VM_KEEPING)
		vm_keep_suspended(vm, rc, why);
	else if (vm->primary != NULL)
		primary_suspended(vm->primary, rc, why);
}

static void on_device_state(void *ctx, int rc, const void *data, size_t bytes,
			    const char *why)
{
	struct vm *vm = ctx;

	driver_is(&vm->env, rc == 0 ? ENV_SUSPENDED : ENV_RUNNING);
	if (vm->phase == VM_KEEPING)
		vm_keep_device_state(vm, rc, data, bytes, why);
	else if (vm->primary != NULL)
		primary_device_state(vm->primary, rc, data, bytes, why);
}

static void on_resumed(void *ctx, int rc, const char *why)
{
	struct vm *vm = ctx;

	driver_is(&vm->env, ENV_RUNNING);
	if (vm->phase == VM_KEEPING)
		vm_keep_resumed(vm, rc, why);
	else if (vm->primary != NULL)
		primary_resumed(vm->primary, rc, why);
}

static int on_interface(void *ctx, const char *name, char *err,
			size_t err_bytes)
{
	struct vm *vm = ctx;

	return gate_attach(&vm->env, name, err, err_bytes);
}

static void on_recovery(void *ctx, const json_t *record)
{
	struct vm *vm = ctx;
	char line[512];

	if (recoveries_add(&vm->recoveries, record, now_mono_ns(), line, sizeof(line)))
		qb_log(LOG_NOTICE, "%s: %s", name_of(vm), line);
}

static const struct driver_events driver_events = {
	.recovery = on_recovery,
	.interface = on_interface,
	.running = on_running,
	.standby = on_standby,
	.suspended = on_suspended,
	.device_state = on_device_state,
	.resumed = on_resumed,
	.unmapped = vm_unmap_ends,
	.gone = on_gone,
};

/* ---- the listener ---- */

static enum vm_role on_role(void *ctx, const char **not_ready)
{
	const struct vm *vm = ctx;

	*not_ready = NULL;
	if (vm->waits == WAIT_START) /* see vm_start.c */
		return ROLE_PRIMARY;
	switch (vm->phase) {
	case VM_BACKUP:
		if (vm->env.disks != NULL && !disks_ready(vm->env.disks))
			*not_ready = "the disks there do not respond";
		if (vm->takeover == TAKEOVER_ASKS)
			*not_ready = "it is asking the witnesses whether to take over";
		if (vm->keeping != NULL)
			*not_ready = "its remusd is restarting";
		return ROLE_BACKUP;
	case VM_PRIMARY:
	case VM_KEEPING:
	case VM_BOOTING:
	case VM_ACTIVATING: return ROLE_PRIMARY;
	default:
		*not_ready = "not ready to be a backup";
		return ROLE_BACKUP;
	}
}

static bool on_aside(void *ctx, struct conn *c, unsigned int type, const uint8_t *payload,
		     size_t len)
{
	return vm_source_heard(ctx, c, type, payload, len) ||
	       vm_move_heard(ctx, c, type, payload, len) ||
	       vm_models_heard(ctx, c, type, payload, len);
}

static const struct standby_events standby_events = {
	.role = on_role,
	.superseded = on_superseded,
	.loading = on_loading,
	.last_writes = vm_older_note,
	.parted = vm_parted,
	.aside = on_aside,
};

/* ---- life ---- */

static int begin_apart(struct env *env, char *err, size_t err_bytes)
{
	int rc = apart_new(&env->apart, "remusd-peer", err, err_bytes);

	if (env->apart != NULL)
		apart_watch(env->apart, env->loop);
	if (rc == -ENOSYS)
		sandbox_missing(SANDBOX_PEER, err);
	return rc == -ENOSYS ? 0 : rc;
}

/* Of a guest without cards the kernel has nothing to hold, and no interface for that. */
static const char *gate_name(const struct vm_config *cfg)
{
	return cfg->no_nic && strcmp(cfg->gate, "plug") == 0 ? "relay" : cfg->gate;
}

static void on_output_waits(void *ctx)
{
	struct vm *vm = ctx;

	if (vm->primary != NULL)
		primary_output_waits(vm->primary);
}

static int create_parts(struct vm *vm, char *err, size_t err_bytes)
{
	struct env *env = &vm->env;
	const struct vm_config *cfg = env->cfg;
	struct gate_config gc = {
		.vm = cfg->name,
		.nic = cfg->nic,
		.nics = cfg->nics,
		.queue_bytes = cfg->gate_queue_bytes,
		.waits = on_output_waits,
		.waits_ctx = vm,
	};
	int rc;

	env->dops = driver_find(cfg->driver);
	if (env->dops == NULL)
		return set_err(err, err_bytes, -EINVAL,
			       "%s: this build has no driver %s", cfg->path,
			       cfg->driver);
	env->gops = gate_find(gate_name(cfg));
	if (env->gops == NULL)
		return set_err(err, err_bytes, -EINVAL,
			       "%s: this build has no gate %s", cfg->path,
			       cfg->gate);
	env->aops = arbiter_find(cfg->arbiter);
	if (env->aops == NULL)
		return set_err(err, err_bytes, -EINVAL,
			       "%s: this build has no arbiter %s", cfg->path,
			       cfg->arbiter);
	if (cfg->xl != NULL)
		xen_vif_bridge(cfg->xl, XEN_XL_CONF, &gc.vif);
	rc = begin_apart(env, err, err_bytes);
	if (rc == 0)
		rc = env->aops->create(&env->arbiter, cfg, env->self, env->loop, err,
				       err_bytes);
	if (rc == 0)
		rc = ipc_server_start(&vm->ipc, env->loop, cfg->name,
				      cfg->group, vm_command, vm, err,
				      err_bytes);
	if (rc == 0)
		rc = env->gops->create(&env->gate, &gc, env->loop, err,
				       err_bytes);
	if (rc == 0) {
		rc = disks_new(&env->disks, cfg, env->loop, &vm_disks_events,
			       vm);
		if (rc < 0)
			set_err(err, err_bytes, rc, "disks: %s", strerror(-rc));
	}
	if (rc == 0)
		rc = env->dops->create(&env->driver, cfg, env->loop,
				       &driver_events, vm, err, err_bytes);
	if (rc == 0)
		rc = standby_new(&vm->standby, env, &standby_events, vm, err,
				 err_bytes);
	return rc;
}

int vm_new(struct vm **out, struct vm_config *cfg, int self, qb_loop_t *loop,
	   char *err, size_t err_bytes)
{
	struct vm *vm = calloc(1, sizeof(*vm));
	int rc;

	if (vm == NULL) {
		vm_config_free(cfg);
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	}
	vm->env.loop = loop;
	vm->env.cfg = cfg;
	vm->env.self = self;
	rc = create_parts(vm, err, err_bytes);
	if (rc < 0) {
		vm_free(vm);
		return rc;
	}
	if (cfg->on_change != NULL) {
		rc = on_change_new(&vm->on_change, loop, cfg->on_change,
				   vm_look, vm);
		if (rc < 0) {
			vm_free(vm);
			return set_err(err, err_bytes, rc, "on_change: %s",
				       strerror(-rc));
		}
	}
	vm_arbiter_watch(vm);
	rc = vm_kept_find(vm, err, err_bytes);
	if (rc < 0) {
		vm_free(vm);
		return rc;
	}
	prepare(vm);
	*out = vm;
	return 0;
}

bool vm_exit(struct vm *vm, struct copy_facts known)
{
	struct discard_permit permit;

	if (!may_end(vm, known, &permit) || (vm_last_holds(vm) && known.ordered == 0))
		return false;
	vm->ordered = known.ordered != 0;
	if (vm->phase == VM_PRIMARY)
		vm_watch_shut_down(vm);
	disarm_end(vm);
	vm_disks_no_more(vm);
	kill_guest(vm, VM_STOPPING, &permit); /* -> stop_loop() */
	return true;
}

void vm_stop(struct vm *vm)
{
	vm_exit(vm, ORDERED_END);
}

void vm_free(struct vm *vm)
{
	struct env *env;

	if (vm == NULL)
		return;
	env = &vm->env;
	vm_disks_no_more(vm);
	on_change_free(vm->on_change);
	vm_arbiter_forget(vm);
	vm_takeover_forget(vm);
	vm_ask_no_more(vm);
	peer_ask_cancel(vm->peer_ask);
	vm_guest_agent_free(vm);
	vm_images_free(vm);
	vm_reload_free(vm);
	vm_move_free(vm);
	vm_models_free(vm);
	vm_source_free(vm);
	vm_last_free(vm);
	primary_free(vm->primary);
	vm_resize_free(vm);
	vm_stored_free(vm);
	standby_free(vm->standby);
	if (env->driver != NULL)
		env->dops->destroy(env->driver);
	if (vm->phase == VM_PREPARING && kept_waits(env->cfg)) /* a start that has failed */
		disks_stay(env->disks);
	disks_free(env->disks); /* behind the emulator that reads from them */
	if (env->gate != NULL)
		env->gops->destroy(env->gate);
	ipc_server_stop(vm->ipc);
	if (env->arbiter != NULL)
		env->aops->destroy(env->arbiter);
	apart_free(env->apart);
	vm_kept_free(vm);
	vm_drift_free(vm);
	peer_config_free(&env->config);
	recoveries_clear(&vm->recoveries);
	vm_config_free(env->cfg);
	free(vm);
}
