/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_disks.c - a machine whose guest writes to disks has a store as long as it lives. */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "env_calls.h"
#include "util.h"
#include "vm_internal.h"
#include "vm_watch.h"

#define AGAIN_NS UINT64_C(1000000000)

/* Whose memory is here; the guest's that runs has all that its disks have. */
static uint64_t epoch_here(const struct vm *vm)
{
	if (vm->kept != NULL)
		return vm->kept->ran ? 0 : vm->kept->epoch;
	return vm->env.guest == ENV_STANDBY ? standby_epoch(vm->standby) : 0;
}

bool vm_disks_there(struct vm *vm)
{
	struct disks *d = vm->env.disks;
	char err[512];
	int rc;

	if (d == NULL || disks_ready(d))
		return true;
	if (vm_source_restoring(vm)) {
		vm_disks_later(vm);
		return false;
	}
	rc = disks_start(d, epoch_here(vm), err, sizeof(err));
	if (rc < 0)
		vm_disks_come(vm, rc, err);
	return false;
}

static void start_again(void *data)
{
	vm_disks_there(data);
}

void vm_disks_later(struct vm *vm)
{
	if (!loop_timer_armed(&vm->disks_timer))
		loop_timer_set(&vm->disks_timer, vm->env.loop, QB_LOOP_MED, AGAIN_NS, vm,
			       start_again);
}

static void on_ready(void *ctx, int rc, const char *why)
{
	struct vm *vm = ctx;

	if (rc == 0)
		vm_stored_follow(vm);
	/* A guest survives its store only if that wrote through.  With shared disks a new store
	 * begins as a backup's, and would leave the guest's writes waiting. */
	if (rc == 0 && vm->env.lives && vm->env.cfg->shared)
		disks_through(vm->env.disks, NULL, NULL);
	vm_disks_come(vm, rc, why);
}

static void on_settled(void *ctx)
{
	struct vm *vm = ctx;
	void (*done)(struct vm *vm) = vm->settled;

	vm->settled = NULL;
	done(vm);
}

/* With what it held, whoever relied on that is lost: a guest that goes on would read what
 * it had overwritten.  Others wait until there is a store again, as their requests do
 * (S10). */
static void on_gone(void *ctx, bool lost, const char *why)
{
	struct vm *vm = ctx;
	struct env *env = &vm->env;
	struct copy_facts known = { .torn = lost };
	struct discard_permit permit;

	qb_log(LOG_ERR, "%s: the disk store is gone: %s", vm->env.cfg->name,
	       why);
	vm_source_store_gone(vm);
	vm_keep_store_gone(vm, lost);
	if (vm->settled != NULL) {
		on_settled(vm);
		return;
	}
	if (vm_is_activating(vm) && env->guest == ENV_CHANGING)
		driver_cancel_activate(env); /* a guest that has not run has written nothing */
	permit = vm_permit(vm, env_copy(env), known);
	if (!vm_is_stopping(vm) && (env->guest == ENV_STANDBY || (env->lives && !lost) ||
				    !discard_allowed(&permit, env_copy(env)))) {
		standby_disks_gone(vm->standby); /* it is started for that epoch */
		vm_disks_there(vm);
		return;
	}
	snprintf(vm->killed_for, sizeof(vm->killed_for), "the disk store: %s",
		 why);
	gate_shut(env);
	if (!vm_is_stopping(vm)) /* else it is killed already */
		driver_kill(env, &permit);
}

static void on_looked(void *ctx)
{
	const struct verify_status verified = vm_check_verify(ctx);

	vm_watch_repairs(ctx, &verified);
	vm_source_looked(ctx);
}

const struct disks_events vm_disks_events = {
	.ready = on_ready,
	.gone = on_gone,
	.permit = vm_store_permit,
	.looked = on_looked,
};

int vm_disks_bootable(const struct vm *vm, char *err, size_t err_bytes)
{
	struct disks_status st;

	if (vm->env.disks == NULL || !disks_ready(vm->env.disks))
		return 0;
	disks_status(vm->env.disks, &st);
	return st.whole ? 0 :
			  set_err(err, err_bytes, -EUCLEAN,
				  "the disks here are in the middle of a resync: start it where it "
				  "ran last; if those disks are lost, see remus-troubleshooting(7)");
}

void vm_disks_tell(const struct vm *vm, struct vm_status *st)
{
	struct disks_status now;

	if (vm->env.disks == NULL)
		return;
	st->disks = "failing";
	st->disks_shared = vm->env.cfg->shared ? "unproven" : NULL;
	if (!disks_ready(vm->env.disks))
		return;
	disks_status(vm->env.disks, &now);
	st->disks = now.failing ? "failing" : now.whole ? "good" : "torn";
	if (now.failing)
		st->reason = now.why;
	if (now.shared_proven)
		st->disks_shared = "proven";
	st->disks_differ_bytes = now.differs;
}

bool vm_disks_leave(struct vm *vm, void (*done)(struct vm *vm))
{
	const struct ticket *t = arbiter_ticket(&vm->env);
	bool alone = t->state == TICKET_ALONE && strcmp(t->holder, env_self(&vm->env)->name) == 0;

	vm->settled = done;
	if (disks_leave(vm->env.disks, alone, on_settled, vm))
		return true;
	vm->settled = NULL;
	return false;
}

bool vm_disks_settle(struct vm *vm, bool ran_here, void (*done)(struct vm *vm))
{
	struct disks *d = vm->env.disks;

	/* The journal stays with the disks that it is of. */
	if (d == NULL || !disks_ready(d) ||
	    (!ran_here && disks_summary(d) != NULL && disks_summary(d)->condition >= DISKS_LOST))
		return false;
	vm->settled = done;
	disks_settle(d, ran_here ? 0 : standby_epoch(vm->standby), on_settled,
		     vm);
	return true;
}
