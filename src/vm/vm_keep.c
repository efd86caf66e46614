/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_keep.c - remusd ends, and the next one goes on from where it was (S10: no
 * restart ends a guest or drops an epoch).
 *
 *   the guest runs here --> KEEPING: link closed, guest suspended,  --> ended
 *                           memory, devices and output kept
 *   an epoch is here    --> kept as it is                           --> ended
 *   nothing is here     --> noted, for the cluster's agent          --> ended
 *
 *   started --> PREPARING on that memory --> BACKUP, as before
 *                                       '-> ACTIVATING --> PRIMARY
 *
 * The ticket does not move meanwhile.  If it was `protected`, the backup may have
 * taken over: output waits, as after a lost link, until it has answered.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "kept.h"
#include "env_calls.h"
#include "machine_id.h"
#include "util.h"
#include "vm_internal.h"

static const char *name_of(const struct vm *vm)
{
	return vm->env.cfg->name;
}

/* ---- the end of one life ---- */

static void give_up(struct vm *vm, const char *why)
{
	qb_log(LOG_ERR, "%s: cannot preserve the guest: %s", name_of(vm), why);
	vm_set_phase(vm, VM_PRIMARY);
	if (vm->keep_protects)
		primary_protect(vm->primary);
	vm_pending_error(vm, why);
}

static int store(struct vm *vm, struct kept *k, char *err, size_t err_bytes)
{
	struct env *env = &vm->env;
	int rc = driver_keep(env, k->ram, err, err_bytes);

	if (rc < 0)
		return rc;
	k->ram_bytes = driver_npages(env) * REMUS_PAGE_SIZE;
	k->machine = driver_machine(env);
	rc = kept_stage(k, env->cfg, false, err, err_bytes);
	if (rc == 0 && (rc = kept_publish(env->cfg)) < 0)
		set_err(err, err_bytes, rc, "%s/%s.kept: cannot store: %s", env->cfg->run_dir,
			name_of(vm), strerror(-rc));
	if (rc < 0) {
		const struct discard_permit permit = discard_decide(COPY_PRESERVED, &PRESERVED);

		driver_unkeep(env, &permit);
	}
	return rc;
}

/* As soon as no pause is under way. */
static void proceed(struct vm *vm)
{
	if (vm->keep_step != KEEP_WAITS || !primary_rest(vm->primary))
		return;
	vm->keep_step = KEEP_SUSPENDS;
	if (driver_suspend(&vm->env) < 0)
		give_up(vm, "the guest cannot be suspended");
}

static void leave(struct vm *vm, struct copy_facts known)
{
	if (vm_exit(vm, known))
		return;
	vm->restarts = false;
	kept_nothing(vm->env.cfg, false);
	vm_pending_error(vm, "this node may have the last copy of the guest: activate it first, "
			     "or discard it with stop");
}

static void keep_nothing(struct vm *vm)
{
	kept_nothing(vm->env.cfg, true);
	leave(vm, NOTHING_KNOWN);
}

void vm_restart(struct vm *vm, struct ipc_request *req)
{
	qb_log(LOG_NOTICE, "%s: restarting with the new configuration", name_of(vm));
	vm->pending = req;
	vm->waits = WAIT_STOP;
	vm->restarts = true;
	keep_nothing(vm);
}

bool vm_restarts(const struct vm *vm)
{
	return vm->restarts;
}

static void keep_epoch(struct vm *vm)
{
	char err[512] = "out of memory";
	struct kept k;
	int rc = kept_init(&k);

	if (rc == 0) /* shared disks lack what only the store has here, which ends */
		rc = vm->env.cfg->shared ? -ENODATA : standby_keep(vm->standby, &k);
	if (rc == 0)
		rc = store(vm, &k, err, sizeof(err));
	kept_free(&k);
	if (rc == -ENODATA)
		keep_nothing(vm);
	else if (rc < 0)
		vm_pending_error(vm, err);
	else
		leave(vm, PRESERVED);
}

/* What it wrote last has to wait for the backup, and would be lost with the store. */
static bool refuses_shared(struct vm *vm)
{
	if (!vm->env.cfg->shared || !disks_hold(vm->env.disks))
		return false;
	vm_pending_error(vm,
			 "its disks are shared, and the other node may take over and write to "
			 "them meanwhile: switch over with demote instead");
	return true;
}

/* keep_epoch() would discard it, and no primary is known to have the guest. */
static bool refuses_last_copy(struct vm *vm)
{
	char err[256];

	if (!vm->env.cfg->shared || standby_may_activate(vm->standby, false, err, sizeof(err)) < 0)
		return false;
	vm_pending_error(vm,
			 "a checkpoint with shared disks cannot be preserved, and this one may be "
			 "the last copy of the guest: activate it first, or discard it with stop");
	return true;
}

static void begin_keeping(struct vm *vm)
{
	if (vm->phase != VM_PRIMARY) {
		vm_pending_error(vm, "the role changed meanwhile: see 'remusctl status'");
		return;
	}
	if (refuses_shared(vm))
		return;
	vm->keep_protects = primary_wants_backup(vm->primary);
	vm->keep_step = KEEP_WAITS;
	vm_set_phase(vm, VM_KEEPING);
	proceed(vm);
}

void vm_keep(struct vm *vm)
{
	switch (vm->phase) {
	case VM_PRIMARY:
		if (!refuses_shared(vm))
			vm_unmap_before_keep(vm, begin_keeping);
		break;
	case VM_BACKUP:
		if (!refuses_last_copy(vm))
			keep_epoch(vm);
		break;
	case VM_PREPARING: keep_nothing(vm); break; /* what was kept still is */
	case VM_FAILED: leave(vm, NOTHING_KNOWN); break;
	default: vm_pending_error(vm, "the role is changing: try again");
	}
}

void vm_keep_suspended(struct vm *vm, int rc, const char *why)
{
	if (vm->keep_step == KEEP_WAITS) {
		primary_suspended(vm->primary, rc, why);
		proceed(vm);
	} else if (rc < 0) {
		give_up(vm, why);
	} /* else the other answer brings what is to be kept */
}

static int keep_guest(struct vm *vm, const void *data, size_t bytes, char *err,
		      size_t err_bytes)
{
	struct kept k;
	int rc = kept_init(&k);

	if (rc == 0)
		rc = kept_set_state(&k, data, bytes);
	if (rc == 0) {
		k.ran = true;
		k.protect = vm->keep_protects;
		k.epoch = primary_epoch(vm->primary);
		gate_segments(&vm->env, k.epoch, k.output);
		rc = store(vm, &k, err, err_bytes);
	} else {
		set_err(err, err_bytes, rc, "cannot save the device state: %s",
			strerror(-rc));
	}
	kept_free(&k);
	return rc;
}

void vm_keep_device_state(struct vm *vm, int rc, const void *data, size_t bytes,
			  const char *why)
{
	if (vm->keep_step == KEEP_WAITS) {
		primary_device_state(vm->primary, rc, data, bytes, why);
		proceed(vm);
	} else if (rc < 0) {
		give_up(vm, why);
	} else if (keep_guest(vm, data, bytes, vm->reason,
			      sizeof(vm->reason)) == 0) {
		qb_log(LOG_NOTICE, "%s: the guest is preserved for the next remusd",
		       name_of(vm));
		disks_stay(vm->env.disks);
		leave(vm, PRESERVED);
	} else {
		vm->keep_step = KEEP_RESUMES;
		if (driver_resume(&vm->env) < 0) /* gone() follows */
			vm_pending_error(vm, vm->reason);
	}
}

void vm_keep_resumed(struct vm *vm, int rc, const char *why)
{
	if (vm->keep_step == KEEP_WAITS) {
		primary_resumed(vm->primary, rc, why);
		proceed(vm);
	} else {
		give_up(vm, vm->reason);
	}
}

void vm_kept_free(struct vm *vm)
{
	if (vm->kept != NULL)
		kept_free(vm->kept);
	free(vm->kept);
	vm->kept = NULL;
}

/* ---- the end of the preserved state ---- */

static bool is_holder(const struct vm *vm)
{
	const struct ticket *t = arbiter_ticket(&vm->env);

	return t->state != TICKET_NONE && strcmp(t->holder, env_self(&vm->env)->name) == 0;
}

/* A ticket that is missing, as in a state_dir that is not mounted, supersedes nothing. */
static bool is_superseded(const struct vm *vm)
{
	return vm->kept->ran && !is_holder(vm) && arbiter_ticket(&vm->env)->generation != 0;
}

/* The guest runs here again, or the standby has the checkpoint. */
static struct discard_permit permit_if_resumed(const struct vm *vm)
{
	const bool resumed =
		vm->kept->ran ? vm->env.lives : standby_epoch(vm->standby) == vm->kept->epoch;
	const struct copy_facts facts = { .other_as_new = resumed, .other_may_run = resumed };

	return discard_decide(COPY_PRESERVED, &facts);
}

static int remove_files(const struct vm *vm, const struct discard_permit *permit)
{
	int rc = kept_forget(vm->env.cfg, permit);

	if (rc < 0)
		qb_log(LOG_ERR, "%s: cannot remove the preserved state in %s: %s", name_of(vm),
		       vm->env.cfg->run_dir, strerror(-rc));
	return rc;
}

/* Files that stay mislead no later remusd: they are marked, or their memory is gone. */
static void forget(struct vm *vm, const struct discard_permit *permit)
{
	if (!discard_allowed(permit, COPY_PRESERVED))
		return;
	remove_files(vm, permit);
	driver_disuse(&vm->env, permit);
	vm_kept_free(vm);
}

void vm_kept_forget(struct vm *vm)
{
	const struct copy_facts known = { .ordered = COPY_PRESERVED };
	const struct discard_permit permit = discard_decide(COPY_PRESERVED, &known);

	if (vm->kept != NULL)
		forget(vm, &permit);
}

/* ---- is it for this remusd? ---- */

static int judge_ticket(const struct vm *vm, char *err, size_t err_bytes)
{
	const struct vm_config *c = vm->env.cfg;
	const struct ticket *t = arbiter_ticket(&vm->env);
	const char *peer = env_peer(&vm->env)->name;

	if (!is_holder(vm))
		return set_err(err, err_bytes, -ENOENT,
			       "%s/%s.ticket is missing, and the preserved guest needs it: restore "
			       "state_dir, or remove %s/%s.kept to discard the guest",
			       c->state_dir, c->name, c->run_dir, c->name);
	if (t->state == TICKET_PROTECTED && strcmp(t->backup, peer) != 0)
		return set_err(err, err_bytes, -EINVAL,
			       "%s: %s replaces %s, which may still take over: configure %s again, "
			       "and run 'remusctl alone %s --peer-is-dead' before you change the peer",
			       c->path, peer, t->backup, t->backup, c->name);
	return 0;
}

/* No reason to lose it: the configuration can be put right. */
static int judge_machine(const struct vm *vm, char *err, size_t err_bytes)
{
	const struct vm_config *c = vm->env.cfg;
	uint64_t ram_bytes = driver_npages(&vm->env) * REMUS_PAGE_SIZE;
	uint64_t here = driver_machine(&vm->env);
	char why[256];

	if (vm->kept->ram_bytes != ram_bytes)
		return set_err(err, err_bytes, -EINVAL,
			       "%s: memory is %lluM here, but %s was preserved with %lluM: restore "
			       "that value, or remove %s/%s.kept to discard the guest",
			       c->path, (unsigned long long)(ram_bytes >> 20), c->name,
			       (unsigned long long)(vm->kept->ram_bytes >> 20), c->run_dir, c->name);
	if (here == 0 || vm->kept->machine == 0 ||
	    machine_id_judge(vm->kept->machine, "the preserved guest", here, "this configuration",
			     why, sizeof(why)) == 0)
		return 0;
	return set_err(err, err_bytes, -EINVAL,
		       "%s: %s: restore the previous configuration, or remove %s/%s.kept to discard "
		       "the guest", c->path, why, c->run_dir, c->name);
}

static int use(struct vm *vm, char *err, size_t err_bytes)
{
	int rc = vm->kept->ran ? judge_ticket(vm, err, err_bytes) : 0;

	if (rc == 0)
		rc = judge_machine(vm, err, err_bytes);
	if (rc < 0)
		return rc;
	rc = driver_use(&vm->env, vm->kept->ram);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot use %s: %s", vm->kept->ram, strerror(-rc));
	return 0;
}

int vm_kept_find(struct vm *vm, char *err, size_t err_bytes)
{
	struct discard_permit permit;
	struct copy_facts facts;
	int rc;

	kept_nothing(vm->env.cfg, false);
	vm->kept = calloc(1, sizeof(*vm->kept));
	if (vm->kept == NULL || kept_init(vm->kept) < 0)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	rc = kept_load(vm->kept, vm->env.cfg, &facts, err, err_bytes);
	facts.superseded = rc == 1 && is_superseded(vm);
	permit = discard_decide(COPY_PRESERVED, &facts);
	if (!discard_allowed(&permit, COPY_PRESERVED))
		return rc < 0 ? rc : use(vm, err, err_bytes);
	if (!facts.empty)
		qb_log(LOG_CRIT, "%s: discarding the preserved state: %s", name_of(vm),
		       facts.superseded ? "this node no longer holds the ticket" : err);
	kept_clean(vm->env.cfg, &permit);
	forget(vm, &permit);
	return 0;
}

/* ---- resuming ---- */

static void go_on(struct vm *vm, const struct permit *permit)
{
	int rc = kept_take(vm->env.cfg);

	if (rc < 0) {
		vm_fail(vm, "cannot mark the preserved guest as started");
		return;
	}
	vm_begin_activate(vm, permit);
	vm->took_over = false;
}

static void on_still_alone(void *ctx, int rc, const struct permit *permit,
			   const char *why)
{
	struct permit none = { 0 };
	struct vm *vm = ctx;

	if (vm->phase != VM_PREPARING || vm->kept == NULL)
		return;
	if (rc < 0)
		qb_log(LOG_WARNING, "%s: output is held: %s", name_of(vm), why);
	go_on(vm, rc == 0 && permit != NULL ? permit : &none);
}

int vm_kept_ready(struct vm *vm)
{
	struct discard_permit permit;
	int rc = standby_restore(vm->standby, vm->kept);

	if (rc < 0)
		return rc;
	if (vm->kept->ran) {
		struct arbiter_request r = { .move = ARBITER_ALONE };

		if (arbiter_ticket(&vm->env)->state != TICKET_ALONE)
			go_on(vm, &(struct permit){ 0 });
		else if (arbiter_ask(&vm->env, &r, on_still_alone, vm) < 0)
			return -EBUSY; /* tried again, as a standby that failed */
		return 1;
	}
	/* NAME.kept has to be gone before a new epoch changes the memory. */
	permit = permit_if_resumed(vm);
	rc = remove_files(vm, &permit);
	if (rc < 0)
		return rc;
	qb_log(LOG_NOTICE, "%s: restored the preserved epoch %llu", name_of(vm),
	       (unsigned long long)vm->kept->epoch);
	forget(vm, &permit);
	return 0;
}

bool vm_kept_started(struct vm *vm, bool runs)
{
	struct discard_permit permit;
	bool protect;

	if (vm->kept == NULL)
		return false;
	if (!runs) {
		if (kept_put_back(vm->env.cfg) < 0)
			qb_log(LOG_ERR, "%s: the next remusd resumes the guest only if you rename "
			       "%s/%s.resumed to %s.kept", name_of(vm), vm->env.cfg->run_dir,
			       name_of(vm), name_of(vm));
		return false;
	}
	protect = vm->kept->protect;
	permit = permit_if_resumed(vm); /* the memory is not of that instant any more */
	forget(vm, &permit);
	return protect;
}
