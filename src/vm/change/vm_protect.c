/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_protect.c - see vm_protect.h. */
#include "vm_protect.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "crash.h"
#include "env_calls.h"
#include "vm_internal.h"

/* Witnesses that are silent for so long would keep the output waiting. */
#define WITNESSES_SILENT_MS 2000

static const char *mark_path(const struct vm *vm, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.protection-off", vm->env.cfg->run_dir, vm->env.cfg->name);
	return path;
}

static void remove_mark(const struct vm *vm)
{
	char path[PATH_MAX];

	if (unlink(mark_path(vm, path)) < 0 && errno != ENOENT)
		qb_log(LOG_ERR,
		       "%s: cannot remove %s: %s; a restart of remusd would switch "
		       "protection off",
		       vm->env.cfg->name, path, strerror(errno));
}

void vm_protect_guest_runs(struct vm *vm, bool kept)
{
	char path[PATH_MAX];

	if (!kept) {
		remove_mark(vm);
	} else if (vm->crashes >= CRASHES_MAX) {
		snprintf(
			vm->reason, sizeof(vm->reason),
			"remusd has crashed %u times in a row, so protection is switched off: see its log, then 'remusctl protect %s --on'",
			vm->crashes, vm->env.cfg->name);
		qb_log(LOG_CRIT, "%s: %s", vm->env.cfg->name, vm->reason);
		primary_switch_off(vm->primary);
	} else if (access(mark_path(vm, path), F_OK) == 0) {
		primary_switch_off(vm->primary);
	}
}

/* ---- on ---- */

static bool switch_on(struct vm *vm)
{
	if ((vm->leaves_backup && primary_wants_alone(vm->primary)) ||
	    !primary_switch_on(vm->primary))
		return false;
	remove_mark(vm);
	qb_log(LOG_NOTICE, "%s: protection is switched on", vm->env.cfg->name);
	return true;
}

void vm_protect(struct vm *vm, struct ipc_request *req, bool on)
{
	const char *name = vm->env.cfg->name;

	if (!primary_is_off(vm->primary)) {
		primary_protect(vm->primary);
		ipc_reply_ok(req, NULL);
	} else if (!on) {
		ipc_reply_error(req,
				"protection is switched off: 'remusctl protect %s --on' "
				"switches it on",
				name);
	} else if (switch_on(vm)) {
		vm->reason[0] = '\0';
		vm->crashes = 0;
		crash_watch_count(0);
		ipc_reply_ok(req, NULL);
	} else {
		ipc_reply_error(req,
				"protection is still being switched off: see 'remusctl status "
				"%s', and try again",
				name);
	}
}

/* ---- off ---- */

/* False: the arbiter has refused, or the guest has ended. */
static bool is_granted(struct vm *vm, int rc, const char *why)
{
	vm->leaves_backup = false;
	if (!vm_is_primary(vm) || !primary_is_off(vm->primary))
		return false;
	if (rc == 0)
		return true;
	/* With a backup the output leaves again.  If it is too late for that, the next connection
	 * asks once more. */
	qb_log(LOG_ERR, "%s: cannot switch protection off: %s", vm->env.cfg->name, why);
	switch_on(vm);
	return false;
}

/* The permit stays unused until the backup knows the ticket too. */
static void on_stored(void *ctx, int rc, const struct permit *permit, const char *why)
{
	struct vm *vm = ctx;

	(void)permit;
	if (is_granted(vm, rc, why))
		primary_off_continue(vm->primary);
}

static void on_permitted(void *ctx, int rc, const struct permit *permit, const char *why)
{
	struct vm *vm = ctx;

	if (is_granted(vm, rc, why) && permit != NULL)
		primary_alone(vm->primary, permit);
}

void vm_protect_backup_empty(void *ctx, bool knows)
{
	/* A backup without a checkpoint is as harmless as a dead one. */
	struct arbiter_request r = { .move = ARBITER_ALONE, .peer_is_dead = true };
	struct vm *vm = ctx;

	if (vm_last_busy(vm))
		vm_last_backup_empty(vm);
	/* If the arbiter is busy, the next connection asks again. */
	if (vm_is_primary(vm) &&
	    arbiter_ask(&vm->env, &r, knows ? on_permitted : on_stored, vm) == 0)
		vm->leaves_backup = true;
}

static bool may_switch_off(struct vm *vm, struct ipc_request *req)
{
	const struct env *env = &vm->env;

	if (vm_is_busy(vm) || primary_handing_over(vm->primary))
		ipc_reply_error(req, VM_BUSY);
	else if (env->aops->silent_ms(env->arbiter) >= WITNESSES_SILENT_MS)
		ipc_reply_error(req,
				"no majority of the witnesses answers, and without a backup the "
				"guest's output needs one: protection stays on");
	else if (primary_wants_alone(vm->primary))
		ipc_reply_error(req,
				"%s is not connected, and may take over: see 'remusctl status "
				"%s'",
				env_peer(env)->name, env->cfg->name);
	else
		return true;
	return false;
}

void vm_protect_off(struct vm *vm, struct ipc_request *req)
{
	char path[PATH_MAX];
	int fd;

	if (primary_is_off(vm->primary)) {
		ipc_reply_ok(req, NULL);
		return;
	}
	if (!may_switch_off(vm, req))
		return;
	fd = open(mark_path(vm, path), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0) {
		ipc_reply_error(req, "cannot create %s: %s; protection stays on", path,
				strerror(errno));
		return;
	}
	close(fd);
	qb_log(LOG_NOTICE, "%s: protection is switched off on request", vm->env.cfg->name);
	primary_switch_off(vm->primary);
	ipc_reply_ok(req, NULL);
}
