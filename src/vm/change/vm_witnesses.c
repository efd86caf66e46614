/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_witnesses.c - see vm_witnesses.h. */
#include "vm_witnesses.h"

#include <errno.h>
#include <string.h>

#include <qb/qblog.h>

#include "ticket_file.h"
#include "util.h"
#include "vm_internal.h"

#define SWAP(member)                                         \
	do {                                                 \
		char was[sizeof(a->member)];                 \
                                                             \
		memcpy(was, &a->member, sizeof(was));        \
		memcpy(&a->member, &b->member, sizeof(was)); \
		memcpy(&b->member, was, sizeof(was));        \
	} while (0)

static bool is_of_witnesses(const char *key)
{
	return strncmp(key, "witness", strlen("witness")) == 0 || strcmp(key, "arbiter") == 0 ||
	       strcmp(key, "takeover") == 0;
}

/* Those keys, and the defaults that follow from them. */
static void swap(struct vm_config *a, struct vm_config *b)
{
	SWAP(arbiter);
	SWAP(takeover_clients);
	SWAP(witness);
	SWAP(witnesses);
	SWAP(node_witnesses);
	SWAP(witness_key);
	SWAP(witness_ca);
	SWAP(witness_timeout_ms);
	SWAP(heartbeat_ms);
	SWAP(link_timeout_ms);
	SWAP(link_stall_ms);
	SWAP(output_timeout_ms);
	SWAP(lines);
}

static int read_next(const struct vm *vm, struct vm_config **next, char *err, size_t err_bytes)
{
	struct config_lines wanted = { 0 }, lines = { 0 };
	struct vm_origin o;
	int rc;

	vm_origin_find(vm, &o);
	rc = vm_origin_read(&o, o.path, &vm->env.cfg->lines, &wanted, is_of_witnesses, &lines, err,
			    err_bytes);
	if (rc == 0)
		rc = vm_config_load_lines(next, o.path, &lines, true, err, err_bytes);
	config_lines_free(&wanted);
	config_lines_free(&lines);
	return rc;
}

static int replace_arbiter(struct vm *vm, struct vm_config *next, char *err, size_t err_bytes)
{
	const struct arbiter_ops *ops = arbiter_find(next->arbiter);
	struct env *env = &vm->env;
	struct arbiter *fresh = NULL;
	int rc;

	if (ops->judges != env->aops->judges && ops->leases != env->aops->leases)
		return set_err(
			err, err_bytes, -EPERM,
			"the file has arbiter = %s, but %s is in force: undo that edit first",
			ops->name, env->aops->name);
	swap(env->cfg, next);
	rc = ops->create(&fresh, env->cfg, env->self, env->loop, err, err_bytes);
	if (rc == 0)
		rc = vm_origin_store(vm, &env->cfg->lines, err, err_bytes);
	if (rc < 0) {
		ops->destroy(fresh);
		swap(env->cfg, next);
		return rc;
	}
	env->aops->destroy(env->arbiter);
	env->aops = ops;
	env->arbiter = fresh;
	vm->asks_alone = false;
	return 0;
}

static int take(struct vm *vm, char *err, size_t err_bytes)
{
	struct vm_config *next = NULL;
	int rc = read_next(vm, &next, err, err_bytes);

	if (rc == 0)
		rc = replace_arbiter(vm, next, err, err_bytes);
	vm_config_free(next);
	if (rc != 0)
		return rc;
	qb_log(LOG_NOTICE, "%s: witnesses reloaded, with arbiter = %s", vm->env.cfg->name,
	       vm->env.aops->name);
	vm_arbiter_watch(vm);
	if (!vm->env.aops->judges)
		vm_takeover_forget(vm);
	/* The previous arbiter's permit is renewed no more, or would never run out. */
	vm->ticket_moved = vm_is_primary(vm) && primary_is_alone(vm->primary);
	vm_unprotected(vm);
	return 0;
}

/* This node's ticket may be outdated. */
static bool is_apart(const struct vm *vm)
{
	if (vm_is_primary(vm))
		return !primary_is_alone(vm->primary) && !primary_link_up(vm->primary);
	return vm_is_backup(vm) && standby_epoch(vm->standby) > 0 && !standby_is_fed(vm->standby);
}

void vm_witnesses(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	const struct env *env = &vm->env;
	const json_t *retire = json_object_get(args, "retire");
	/* With dead witnesses that request never ends, and `off` is the way out. */
	bool may_abandon = vm->asks_alone && vm_is_primary(vm) && primary_is_alone(vm->primary);
	bool busy = vm_is_busy(vm) || (env->aops->is_busy(env->arbiter) && !may_abandon) ||
		    !ticket_files_rest() || vm->reloads != NULL ||
		    !(vm_is_primary(vm) || vm_is_idle(vm));
	json_t *reply, *more;
	char err[1024];

	if (json_is_true(json_object_get(args, "take")) && !busy &&
	    take(vm, err, sizeof(err)) < 0) {
		ipc_reply_error(req, "%s", err);
		return;
	}
	if (retire != NULL)
		env->aops->retire(env->arbiter, retire);
	reply = env->aops->census(env->arbiter);
	more = json_pack("{s:s, s:b, s:b, s:b, s:b}", "arbiter", env->aops->name, "busy", busy,
			 "primary", vm_is_primary(vm), "apart", is_apart(vm), "overridden",
			 vm_origin_overrides(vm, "witness"));
	if (json_object_update(reply, more) == 0)
		ipc_reply_ok(req, json_incref(reply));
	else
		ipc_reply_error(req, "out of memory");
	json_decref(reply);
	json_decref(more);
}
