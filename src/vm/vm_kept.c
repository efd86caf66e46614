/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_kept.c - remusd resumes from what the previous one has preserved (vm_keep.c).
 *
 *   started --> PREPARING on that memory --> BACKUP, as before
 *                                       '-> ACTIVATING --> PRIMARY
 *
 * Every step that fails is tried again, and leaves the preserved state as it is (S10).
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crash.h"
#include "env_calls.h"
#include "kept.h"
#include "machine_id.h"
#include "util.h"
#include "vm_internal.h"

#define RETRY_MS 500

static const char *name_of(const struct vm *vm)
{
	return vm->env.cfg->name;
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

/* The last remusd had won the ticket for its checkpoint, and has crashed before the guest ran. */
static bool was_taking_over(const struct vm *vm)
{
	return !vm->kept->ran && vm->kept->crashes > 0 && is_holder(vm) &&
	       arbiter_ticket(&vm->env)->state == TICKET_ALONE;
}

/* The guest runs here again, or the standby has the checkpoint. */
static struct discard_permit permit_if_resumed(const struct vm *vm)
{
	const bool resumed = vm->kept->ran ? vm->env.lives :
					     standby_epoch(vm->standby) == vm->kept->epoch;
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
	(void)remove_files(vm, permit);
	driver_disuse(&vm->env, permit);
	disks_retained(vm->env.disks, "");
	vm_kept_free(vm);
}

void vm_kept_forget(struct vm *vm, struct copy_facts known)
{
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
		return set_err(
			err, err_bytes, -EINVAL,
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
			       (unsigned long long)(vm->kept->ram_bytes >> 20), c->run_dir,
			       c->name);
	if (here == 0 || vm->kept->machine == 0 ||
	    machine_id_judge(vm->kept->machine, "the preserved guest", here, "this configuration",
			     why, sizeof(why)) == 0)
		return 0;
	return set_err(
		err, err_bytes, -EINVAL,
		"%s: %s: restore the previous configuration, or remove %s/%s.kept to discard "
		"the guest",
		c->path, why, c->run_dir, c->name);
}

static int use(struct vm *vm, char *err, size_t err_bytes)
{
	int rc = vm->kept->ran ? judge_ticket(vm, err, err_bytes) : 0;
	char path[PATH_MAX];

	if (rc == 0)
		rc = judge_machine(vm, err, err_bytes);
	if (rc < 0)
		return rc;
	rc = driver_use(&vm->env, vm->kept->ram);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot use %s: %s", vm->kept->ram,
			       strerror(-rc));
	vm->crashes = vm->kept->crashes;
	crash_watch_count(vm->crashes);
	if (vm->kept->disks_epoch != 0)
		disks_pass_by(vm->env.disks, vm->kept->disks_epoch, vm->kept->epoch);
	if (vm->kept->retained)
		disks_retained(vm->env.disks, kept_path(path, vm->env.cfg, KEPT_RETAINED));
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

static void resume(void *data);

static void resume_later(struct vm *vm, const char *what)
{
	vm_wait_for(vm, what);
	vm_retry_in(vm, RETRY_MS, resume);
}

static void on_lost_told(void *ctx, int rc, uint64_t disks, const char *why)
{
	(void)disks;
	if (rc < 0)
		qb_log(LOG_ERR, "%s: the guest will not learn that disk writes were lost: %s",
		       name_of(ctx), why);
}

static void go_on(struct vm *vm, const struct permit *permit)
{
	int rc = kept_take(vm->env.cfg);
	char what[256];

	if (rc < 0) {
		snprintf(what, sizeof(what), "run_dir, to mark the preserved guest as resumed: %s",
			 strerror(-rc));
		resume_later(vm, what);
		return;
	}
	if (vm->kept->lost_disks != 0 && vm->env.disks != NULL)
		disks_request(vm->env.disks, "lost", vm->kept->lost_disks, on_lost_told, vm);
	vm_begin_activate(vm, permit, NULL);
	vm->took_over = false;
}

/* False once its standby has died: the next one comes to vm_kept_ready() again. */
static bool is_restored(const struct vm *vm)
{
	return vm_is_preparing(vm) && vm->kept != NULL && vm->env.guest == ENV_STANDBY &&
	       standby_epoch(vm->standby) == vm->kept->epoch;
}

static void on_still_alone(void *ctx, int rc, const struct permit *permit, const char *why)
{
	struct permit none = { 0 };
	struct vm *vm = ctx;

	if (!is_restored(vm))
		return;
	if (rc < 0)
		qb_log(LOG_WARNING, "%s: output is held: %s", name_of(vm), why);
	go_on(vm, rc == 0 && permit != NULL ? permit : &none);
}

static void resume(void *data)
{
	struct arbiter_request r = { .move = ARBITER_ALONE };
	struct permit none = { 0 };
	struct vm *vm = data;

	if (!is_restored(vm))
		return;
	if (arbiter_ticket(&vm->env)->state != TICKET_ALONE)
		go_on(vm, &none);
	else if (arbiter_ask(&vm->env, &r, on_still_alone, vm) < 0)
		resume_later(vm, "the arbiter, which is busy");
}

int vm_kept_ready(struct vm *vm)
{
	struct discard_permit permit;
	int rc = standby_restore(vm->standby, vm->kept);

	if (rc < 0)
		return rc;
	vm->kept->protect |= was_taking_over(vm);
	if (vm->kept->ran || was_taking_over(vm)) {
		resume(vm);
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
			qb_log(LOG_ERR,
			       "%s: the next remusd resumes the guest only if you rename "
			       "%s/%s.resumed to %s.kept",
			       name_of(vm), vm->env.cfg->run_dir, name_of(vm), name_of(vm));
		return false;
	}
	protect = vm->kept->protect;
	permit = permit_if_resumed(vm); /* the memory is not of that instant any more */
	forget(vm, &permit);
	return protect;
}

bool vm_kept_put_back(struct vm *vm)
{
	struct env *env = &vm->env;

	if (!vm_is_activating(vm) || vm->kept == NULL || vm_waits_for(vm)[0] == '\0')
		return false;
	if (env->guest != ENV_STANDBY &&
	    (env->guest != ENV_CHANGING || env->lives || !driver_cancel_activate(env)))
		return false;
	if (kept_put_back(env->cfg) == 0)
		return true;
	standby_disks_back(vm->standby); /* activates it again */
	return false;
}
