/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_keep.c - remusd exits, and the next one resumes from where it was (vm_kept.c).  No restart
 * ends a guest or drops an epoch (S10).
 *
 *   the guest runs here --> KEEPING: link closed, guest suspended --.
 *   an epoch is here    --> link closed ----------------------------+--> disks --> files --> exit
 *   nothing is here     --> noted, for the cluster's agent ----------------------------------> exit
 *
 * The store exits too, so what it holds is secured first: it is written to replicated disks, and
 * saved in a file for shared ones.  Only then does NAME.kept appear, and the guest end.  After a
 * failure everything is as before.
 *
 * The ticket does not move meanwhile.  If it was `protected`, the backup may have
 * taken over: output waits, as after a lost link, until it has answered.
 */
#include <errno.h>
#include <inttypes.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "env_calls.h"
#include "kept.h"
#include "util.h"
#include "vm_internal.h"

#define RETRY_MS 1000
#define COPY_POLL_MS 20
#define STORE_ANSWERS_MS 3000 /* from its memory, while the guest is paused */

/* From the instant that is preserved until NAME.kept exists. */
struct keeping {
	struct vm *vm;
	struct kept kept;
	int retained; /* a memfd for the store; -1: none */
	bool named;   /* driver_keep() has succeeded, or is under way */
	struct loop_timer timer; /* to ask it again; before that, for the store's answer */
	char err[512];
};

static const char *name_of(const struct vm *vm)
{
	return vm->env.cfg->name;
}

/* ---- an attempt ---- */

static struct keeping *keeping_new(struct vm *vm)
{
	struct keeping *k = calloc(1, sizeof(*k));

	if (k == NULL || kept_init(&k->kept) < 0) {
		free(k);
		return NULL;
	}
	k->vm = vm;
	k->retained = -1;
	vm->keeping = k;
	return k;
}

static void keeping_free(struct keeping *k)
{
	disks_forget(k->vm->env.disks, k);
	loop_timer_cancel(&k->timer);
	k->vm->keeping = NULL;
	if (k->retained >= 0)
		close(k->retained);
	kept_free(&k->kept);
	free(k);
}

/* Without NAME.kept, the files of an attempt are no copy. */
static void undo(struct keeping *k)
{
	struct env *env = &k->vm->env;
	const struct copy_facts facts = kept_facts(env->cfg);
	const struct discard_permit permit = discard_decide(COPY_PRESERVED, &facts);

	if (kept_forget(env->cfg, &permit) < 0)
		qb_log(LOG_WARNING, "%s: the files of this attempt stay until the next start",
		       env->cfg->name);
	if (k->named)
		driver_unkeep(env, &permit);
	keeping_free(k);
}

void vm_keep_interrupted(struct vm *vm)
{
	if (vm->keeping == NULL)
		return;
	undo(vm->keeping);
	vm_op_error(vm, "the role or the disk store changed meanwhile: see 'remusctl status'");
}

/* The guest runs. */
static void give_up(struct vm *vm, const char *why)
{
	qb_log(LOG_ERR, "%s: cannot preserve the guest: %s", name_of(vm), why);
	disks_valve(vm->env.disks, false);
	vm_set_phase(vm, VM_PRIMARY);
	if (vm->keep_protects)
		primary_protect(vm->primary);
	vm_op_error(vm, why);
}

static void fail(struct vm *vm, const char *why)
{
	char *reason = vm->reason, text[sizeof(vm->reason)];

	if (!vm_is_keeping(vm))
		reason = text;
	snprintf(reason, sizeof(text), "%s", why);
	if (vm->keeping != NULL)
		undo(vm->keeping);
	vm->keep_step = KEEP_RESUMES;
	if (!vm_is_keeping(vm) || driver_resume(&vm->env) < 0) /* then gone() follows */
		vm_op_error(vm, reason);
}

void vm_keep_store_gone(struct vm *vm, bool lost)
{
	if (vm->keeping != NULL && vm_is_keeping(vm) && !lost)
		fail(vm, "the disk store has exited meanwhile: try again");
	else
		vm_keep_interrupted(vm);
}

static void leave(struct vm *vm, struct copy_facts known)
{
	if (vm_exit(vm, known))
		return;
	vm->restarts = vm->keeps_failed = false;
	kept_nothing(vm->env.cfg, false);
	vm_op_error(vm, "this node may have the last copy of the guest: activate it first if "
			"the other node does not run it, or discard it with stop");
}

/* ---- the files ---- */

static int cannot_store(struct keeping *k, const char *ending, int rc)
{
	char path[PATH_MAX];

	return set_err(k->err, sizeof(k->err), rc, "%s: cannot store: %s",
		       kept_path(path, k->vm->env.cfg, ending), strerror(-rc));
}

static int stage(struct keeping *k)
{
	struct env *env = &k->vm->env;
	int rc = driver_keep(env, k->kept.ram, k->err, sizeof(k->err));

	k->named |= rc == 0 || rc == -EINPROGRESS;
	if (rc < 0)
		return rc;
	k->kept.ram_bytes = driver_npages(env) * REMUS_PAGE_SIZE;
	k->kept.machine = driver_machine(env);
	return kept_stage(&k->kept, env->cfg, k->vm->op.forced, k->err, sizeof(k->err));
}

/* 0: remusd is on its way out, and `k` is gone. */
static int publish(struct keeping *k)
{
	struct vm *vm = k->vm;
	int rc = kept_publish(vm->env.cfg);

	if (rc < 0)
		return cannot_store(k, KEPT_WHOLE, rc);
	qb_log(LOG_NOTICE, "%s: the %s is preserved for the next remusd", name_of(vm),
	       k->kept.ran ? "guest" : "checkpoint");
	if (k->kept.ran)
		disks_stay(vm->env.disks);
	keeping_free(k);
	leave(vm, PRESERVED);
	return 0;
}

static void store(void *data)
{
	struct keeping *k = data;
	int rc = stage(k);

	if (rc == -EINPROGRESS) {
		if (loop_timer_set(&k->timer, k->vm->env.loop, QB_LOOP_MED,
				   COPY_POLL_MS * NS_PER_MS, k, store) < 0)
			fail(k->vm, "out of memory");
	} else if (rc < 0 || publish(k) < 0) {
		fail(k->vm, k->err);
	}
}

/* ---- replicated disks get what the guest wrote ---- */

static void finish(void *data);

/* The store has closed its epochs, so there is no way back to the running guest. */
static void on_finished(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct keeping *k = ctx;
	struct vm *vm = k->vm;
	char what[600];

	(void)epoch;
	if (rc == 0 && publish(k) == 0)
		return;
	snprintf(what, sizeof(what), "%s, to be preserved: %s", rc < 0 ? "the disks" : "run_dir",
		 rc < 0 ? why : k->err);
	vm_wait_for(vm, what);
	vm_retry_in(vm, RETRY_MS, finish);
}

static void finish(void *data)
{
	struct vm *vm = data;

	if (vm->keeping != NULL)
		disks_request(vm->env.disks, "finish", 0, on_finished, vm->keeping);
}

/* ---- shared disks get nothing ---- */

static void on_retained(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct keeping *k = ctx;

	(void)epoch;
	if (rc < 0)
		set_err(k->err, sizeof(k->err), rc, "cannot save the held disk writes: %s", why);
	else if ((rc = kept_retain(&k->kept, k->vm->env.cfg, k->retained, k->vm->op.forced)) < 0)
		cannot_store(k, KEPT_RETAINED, rc);
	if (rc < 0)
		fail(k->vm, k->err);
	else
		store(k);
}

static void retain(struct keeping *k)
{
	char line[40];

	k->retained = memfd_create("retained", MFD_CLOEXEC);
	if (k->retained < 0) {
		on_retained(k, -EIO, 0, strerror(errno));
		return;
	}
	snprintf(line, sizeof(line), "retain %" PRIu64, k->kept.disks_epoch);
	disks_request_file(k->vm->env.disks, line, k->retained, on_retained, k);
}

/* Neither memory nor disks change any more.  A backup's replicated disks have a journal. */
static void secure(struct keeping *k)
{
	const struct env *env = &k->vm->env;
	bool holds = env->disks != NULL && disks_ready(env->disks) &&
		     (k->kept.ran ? disks_hold(env->disks) : env->cfg->shared);

	if (!holds)
		store(k);
	else if (env->cfg->shared)
		retain(k);
	else if (stage(k) < 0)
		fail(k->vm, k->err);
	else
		finish(k->vm);
}

/* ---- no guest runs here ---- */

static void keep_nothing(struct vm *vm, struct copy_facts known)
{
	kept_nothing(vm->env.cfg, true);
	if (vm->kept != NULL && vm->kept->ran)
		disks_stay(vm->env.disks);
	leave(vm, known);
}

void vm_restart(struct vm *vm, struct ipc_request *req)
{
	qb_log(LOG_NOTICE, "%s: restarting with the new configuration", name_of(vm));
	if (!vm_op_begin(vm, req, OP_STOP))
		return;
	vm->restarts = true;
	/* With a checkpoint here, only `start --peer-is-dead` asks for this (config_next.c). */
	keep_nothing(vm, (struct copy_facts){ .ordered = COPY_CHECKPOINT });
}

bool vm_restarts(const struct vm *vm)
{
	return vm->restarts;
}

static void keep_epoch(struct vm *vm)
{
	struct keeping *k = keeping_new(vm);
	int rc = k == NULL ? -ENOMEM : standby_keep(vm->standby, &k->kept);

	if (rc == 0) {
		secure(k);
	} else if (k != NULL && rc == -ENODATA) {
		keeping_free(k);
		keep_nothing(vm, (struct copy_facts){ .empty = true });
	} else {
		fail(vm, "out of memory");
	}
}

/* ---- the guest runs here ---- */

/* As soon as no pause is under way. */
static void proceed(struct vm *vm)
{
	if (vm->keep_step != KEEP_WAITS || !primary_rest(vm->primary))
		return;
	vm->keep_step = KEEP_SUSPENDS;
	/* A suspend waits for all writes, and a held one may wait for room.  Any may wait for its
	 * disk's limit. */
	if (disks_go_through(vm->env.disks))
		disks_lift_limits(vm->env.disks);
	else
		disks_valve(vm->env.disks, true);
	if (driver_suspend(&vm->env) < 0)
		give_up(vm, "the guest cannot be suspended");
}

static void begin_keeping(struct vm *vm)
{
	if (!vm_is_primary(vm)) {
		vm_op_error(vm, "the role changed meanwhile: see 'remusctl status'");
		return;
	}
	vm->keep_protects = primary_wants_backup(vm->primary);
	vm->keep_step = KEEP_WAITS;
	vm_set_phase(vm, VM_KEEPING);
	proceed(vm);
}

void vm_keep(struct vm *vm)
{
	if (vm_is_primary(vm)) {
		vm_unmap_before_keep(vm, begin_keeping);
	} else if (vm_is_backup(vm)) {
		keep_epoch(vm);
	} else if (vm_is_preparing(vm)) {
		keep_nothing(vm, NOTHING_KNOWN); /* what was kept still is */
	} else if (vm_has_failed(vm)) {
		vm->keeps_failed = true;
		leave(vm, NOTHING_KNOWN);
	} else if (vm_kept_put_back(vm)) {
		keep_nothing(vm, PRESERVED);
	} else {
		vm_op_error(vm, "the role is changing: try again");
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

/* The flush of the suspend may have lost writes, and QEMU does not tell the guest of that. */
static void on_lost(void *ctx, int rc, uint64_t epoch, const char *answer)
{
	struct keeping *k = ctx;

	(void)epoch;
	loop_timer_cancel(&k->timer);
	if (rc == 0)
		kept_set_lost(&k->kept, answer);
	else
		qb_log(LOG_WARNING, "%s: cannot learn whether disk writes were lost: %s",
		       name_of(k->vm), answer);
	secure(k);
}

static void on_store_silent(void *data)
{
	struct keeping *k = data;

	fail(k->vm, "the disk store does not respond: see 'remusctl status', and try again");
}

static void keep_guest(struct vm *vm, const void *data, size_t bytes)
{
	struct keeping *k = keeping_new(vm);
	int rc = k == NULL ? -ENOMEM : kept_set_state(&k->kept, data, bytes);
	char err[128];

	if (k == NULL || rc < 0) {
		set_err(err, sizeof(err), rc, "cannot save the device state: %s", strerror(-rc));
		fail(vm, err);
		return;
	}
	k->kept.ran = true;
	k->kept.protect = vm->keep_protects;
	k->kept.epoch = primary_epoch(vm->primary);
	gate_segments(&vm->env, k->kept.epoch, k->kept.output);
	if (vm->env.disks == NULL || !disks_ready(vm->env.disks))
		secure(k);
	else if (loop_timer_set(&k->timer, vm->env.loop, QB_LOOP_MED, STORE_ANSWERS_MS * NS_PER_MS,
				k, on_store_silent) < 0)
		fail(vm, "out of memory");
	else
		disks_request(vm->env.disks, "lost", 0, on_lost, k);
}

void vm_keep_device_state(struct vm *vm, int rc, const void *data, size_t bytes,
			  const char *why)
{
	if (vm->keep_step == KEEP_WAITS) {
		primary_device_state(vm->primary, rc, data, bytes, why);
		proceed(vm);
	} else if (rc < 0) {
		give_up(vm, why);
	} else {
		keep_guest(vm, data, bytes);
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
