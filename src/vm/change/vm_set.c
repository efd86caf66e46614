/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_set.c - `remusctl set`: what of the definition may change while remusd runs. */
#include <errno.h>
#include <qb/qblog.h>
#include <string.h>

#include "env_calls.h"
#include "recover_policy.h"
#include "util.h"
#include "vm_internal.h"

/* Only while the ticket names nobody else: the former peer can never take over then. */
static int set_peer(struct vm *vm, const char *node, char *err, size_t err_bytes)
{
	const char *name = vm->env.cfg->name, *peer = env_peer(&vm->env)->name;
	int rc;

	if (strcmp(node, peer) == 0)
		return 0;
	if (!vm_is_primary(vm))
		return set_err(err, err_bytes, -EPERM,
			       "run the command where the guest runs: %s is %s here",
			       name, vm_phase_name(vm));
	if (primary_link_up(vm->primary))
		return set_err(err, err_bytes, -EPERM,
			       "the backup %s is connected: first run 'remusctl stop %s' there",
			       peer, name);
	if (!primary_is_free(vm->primary))
		return set_err(err, err_bytes, -EPERM,
			       "%s may still take over: first run 'remusctl alone %s'", peer, name);
	rc = vm_config_set_peer(vm->env.cfg, node, err, err_bytes);
	if (rc < 0)
		return rc;
	qb_log(LOG_NOTICE, "%s: the peer is %s now", name, node);
	primary_peer_changed(vm->primary);
	return 0;
}

void vm_set_recover(struct vm *vm, char **words)
{
	free_words(vm->env.cfg->recover);
	vm->env.cfg->recover = words;
	vm->recoveries.state[0] = '\0';
	driver_recover(&vm->env);
}

/* 0, or the answer has been given. */
static int set_recover(struct vm *vm, struct ipc_request *req, const char *text)
{
	char **words = NULL, err[256] = "out of memory";
	int rc = !vm->env.dops->recovers ? -EOPNOTSUPP :
		 recover_words_read(&words, text, err, sizeof(err));

	if (rc == -EOPNOTSUPP)
		ipc_reply_error(req, "recover is only for driver qemu");
	else if (rc < 0)
		ipc_reply_error(req, "recover: %s", err);
	if (rc < 0)
		return rc;
	vm_set_recover(vm, words);
	return 0;
}

void vm_set(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	const char *interval = json_string_value(json_object_get(args,
								 "interval"));
	const char *compression = json_string_value(
		json_object_get(args, "compression"));
	const char *recover = json_string_value(json_object_get(args, "recover"));
	const char *peer = json_string_value(json_object_get(args, "peer"));
	struct vm_config *cfg = vm->env.cfg;
	uint32_t ms = cfg->interval_ms;
	bool adapts = cfg->interval_auto;
	enum compression wanted = cfg->compression;
	char err[1024];

	if (interval == NULL && compression == NULL && recover == NULL && peer == NULL) {
		ipc_reply_error(req, "set: expected interval=..., peer=..., recover=... or "
				     "compression=" COMPRESSION_NAMES);
		return;
	}
	if (interval != NULL && parse_interval(interval, &ms, &adapts) < 0) {
		ipc_reply_error(req, "interval=%s: expected auto, or %dms to %ds",
				interval, VM_INTERVAL_MS_MIN,
				VM_INTERVAL_MS_MAX / 1000);
		return;
	}
	if (compression != NULL &&
	    compression_from_str(compression, &wanted) < 0) {
		ipc_reply_error(req, "compression=%s: expected one of "
				COMPRESSION_NAMES, compression);
		return;
	}
	if (peer != NULL && recover != NULL) { /* either may fail, and cannot be undone */
		ipc_reply_error(req, "set peer and recover one after the other");
		return;
	}
	if (peer != NULL && set_peer(vm, peer, err, sizeof(err)) < 0) {
		ipc_reply_error(req, "peer: %s", err);
		return;
	}
	if (recover != NULL && set_recover(vm, req, recover) < 0)
		return;
	cfg->interval_ms = ms;
	cfg->interval_auto = adapts;
	cfg->compression = wanted;
	if (vm->primary != NULL)
		primary_reconfigured(vm->primary);
	ipc_reply_ok(req, NULL);
}
