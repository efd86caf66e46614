/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_witnesses.c - see vm_witnesses.h. */
#include "vm_witnesses.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <qb/qblog.h>

#include "env_calls.h"
#include "job.h"
#include "ticket_file.h"
#include "util.h"
#include "vm_internal.h"
#include "witness_auth.h"
#include "witness_list.h"

/* The files are read beside the loop. */
struct witness_change {
	struct job job;
	struct vm *vm;
	struct ipc_request *req;
	json_t *retire;
	struct vm_origin origin;
	struct vm_node self, peer;
	bool takes_nodes;
	struct config_lines running;
	struct vm_config *next;
	struct witness_list witnesses;
	struct witness_key key;
	int rc;
	char err[1024];
};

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

static bool is_of_nodes_or_witnesses(const char *key)
{
	return is_of_witnesses(key) || strcmp(key, "node") == 0 || strcmp(key, "source") == 0;
}

static int load(struct witness_change *c, bool (*takes)(const char *key))
{
	struct config_lines wanted = { 0 }, lines = { 0 };
	struct vm_config *next = NULL;
	int rc = vm_origin_read(&c->origin, c->origin.path, &c->running, &wanted, takes, &lines,
				c->err, sizeof(c->err));

	vm_config_free(c->next);
	if (rc == 0)
		rc = vm_config_load_lines(&next, c->origin.path, &lines, true, c->err,
					  sizeof(c->err));
	c->next = next;
	config_lines_free(&wanted);
	config_lines_free(&lines);
	return rc;
}

static bool lists(const struct vm_config *cfg, const struct vm_node *n)
{
	for (unsigned int i = 0; i < cfg->nodes; i++)
		if (strcmp(cfg->listed[i].name, n->name) == 0)
			return strcmp(cfg->listed[i].address, n->address) == 0;
	return false;
}

/* The nodes are witnesses, so the spare ones change here too.  The pair needs another remusd.  With a
 * third node the agent's copy has to name the pair. */
static bool load_with_nodes(struct witness_change *c)
{
	char pair[2 * sizeof(c->self.name)];

	if (load(c, is_of_nodes_or_witnesses) != 0 || !lists(c->next, &c->self) ||
	    !lists(c->next, &c->peer))
		return false;
	snprintf(pair, sizeof(pair), "%s %s", c->self.name, c->peer.name);
	return c->next->paired || c->origin.copy[0] == '\0' ||
	       config_lines_add(&c->next->lines, "pair", pair, 0) == 0;
}

static void read_files(void *ctx)
{
	struct witness_change *c = ctx;

	c->takes_nodes = c->takes_nodes && load_with_nodes(c);
	c->rc = c->takes_nodes ? 0 : load(c, is_of_witnesses);
	if (c->rc != 0 || !arbiter_find(c->next->arbiter)->leases)
		return;
	witness_list_read(&c->witnesses, c->next, c->self.name);
	c->rc = witness_key_read(c->next->witness_key, c->key.bytes, &c->key.count, c->err,
				 sizeof(c->err));
}

static int replace_arbiter(struct vm *vm, const struct witness_change *c, char *err,
			   size_t err_bytes)
{
	const struct arbiter_files files = { arbiter_ticket(&vm->env), &c->witnesses, &c->key };
	struct vm_config *next = c->next;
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
	rc = ops->create(&fresh, env->cfg, env->self, env->loop, &files, err, err_bytes);
	if (rc == 0)
		rc = vm_origin_store(vm, &env->cfg->lines, err, err_bytes);
	if (rc < 0) {
		ops->destroy(fresh);
		swap(env->cfg, next);
		return rc;
	}
	if (c->takes_nodes) {
		memcpy(env->cfg->listed, next->listed, sizeof(next->listed));
		env->cfg->nodes = next->nodes;
	}
	env->aops->destroy(env->arbiter);
	env->aops = ops;
	env->arbiter = fresh;
	vm->asks_alone = false;
	return 0;
}

static int take(struct vm *vm, struct witness_change *c)
{
	int rc = replace_arbiter(vm, c, c->err, sizeof(c->err));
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

static bool is_busy(const struct vm *vm)
{
	/* With dead witnesses that request never ends, and `off` is the way out. */
	bool may_abandon = vm->asks_alone && vm_is_primary(vm) && primary_is_alone(vm->primary);

	return vm_is_busy(vm) || (vm->env.aops->is_busy(vm->env.arbiter) && !may_abandon) ||
	       !ticket_files_rest() || vm->reloads != NULL || vm->witness_change != NULL ||
	       !(vm_is_primary(vm) || vm_is_idle(vm));
}

static json_t *nodes_in_force(const struct vm_config *cfg)
{
	json_t *nodes = json_object();

	for (unsigned int i = 0; i < cfg->nodes;
	     i++) /* one that is missing counts as not in force */
		json_object_set_new(nodes, cfg->listed[i].name,
				    json_string(cfg->listed[i].address));
	return nodes;
}

static void reply_with_census(struct vm *vm, struct ipc_request *req, const json_t *retire,
			      bool busy)
{
	const struct env *env = &vm->env;
	json_t *reply, *more;

	if (retire != NULL)
		env->aops->retire(env->arbiter, retire);
	reply = env->aops->census(env->arbiter);
	more = json_pack("{s:s, s:b, s:b, s:b, s:b, s:o}", "arbiter", env->aops->name, "busy", busy,
			 "primary", vm_is_primary(vm), "apart", is_apart(vm), "overridden",
			 vm_origin_overrides(vm, "witness"), "nodes", nodes_in_force(env->cfg));
	if (json_object_update(reply, more) == 0)
		ipc_reply_ok(req, json_incref(reply));
	else
		ipc_reply_error(req, "out of memory");
	json_decref(reply);
	json_decref(more);
}

static void free_change(void *ctx)
{
	struct witness_change *c = ctx;

	config_lines_free(&c->running);
	vm_config_free(c->next);
	explicit_bzero(&c->key, sizeof(c->key));
	free(c);
}

static void end_change(struct witness_change *c)
{
	json_decref(c->retire);
	job_leave(&c->job, JOB_EXIT_MS, free_change, c);
}

/* A reload meanwhile would be undone, so the command has to ask again. */
static void on_read(void *ctx)
{
	struct witness_change *c = ctx;
	struct vm *vm = c->vm;
	bool busy;

	vm->witness_change = NULL;
	busy = is_busy(vm) || !config_lines_equal(&c->running, &vm->env.cfg->lines) ||
	       strcmp(c->peer.name, env_peer(&vm->env)->name) != 0;
	if (c->rc < 0 || (!busy && take(vm, c) < 0))
		ipc_reply_error(c->req, "%s", c->err);
	else
		reply_with_census(vm, c->req, c->retire, busy);
	end_change(c);
}

static void begin_change(struct vm *vm, struct ipc_request *req, json_t *retire)
{
	struct witness_change *c = calloc(1, sizeof(*c));

	if (c == NULL || config_lines_copy(&c->running, &vm->env.cfg->lines) < 0) {
		if (c != NULL)
			free_change(c);
		ipc_reply_error(req, "out of memory");
		return;
	}
	c->vm = vm;
	c->req = req;
	c->retire = json_incref(retire);
	c->self = *env_self(&vm->env);
	c->peer = *env_peer(&vm->env);
	c->takes_nodes = !vm_config_has_node_paths(vm->env.cfg);
	vm_origin_find(vm, &c->origin);
	vm->witness_change = c;
	job_run(&c->job, read_files, on_read, c);
}

void vm_witnesses(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	json_t *retire = json_object_get(args, "retire");

	if (json_is_true(json_object_get(args, "take")) && !is_busy(vm))
		begin_change(vm, req, retire);
	else
		reply_with_census(vm, req, retire, is_busy(vm));
}

void vm_witnesses_free(struct vm *vm)
{
	if (vm->witness_change != NULL)
		end_change(vm->witness_change);
}
