/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm.c - see vm.h.  Its parts, and who gets the driver's answers; role/ changes the phase. */
#include "vm.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>

#include "apart.h"
#include "env_calls.h"
#include "epoch_note.h"
#include "kept.h"
#include "sandbox.h"
#include "util.h"
#include "vm_internal.h"
#include "vm_watch.h"
#include "vm_key.h"
#include "vm_resize.h"
#include "vm_move.h"
#include "vm_witnesses.h"
#include "xen_vif.h"

/* ---- the driver ---- */

static void on_suspended(void *ctx, int rc, const char *why)
{
	struct vm *vm = ctx;

	driver_is(&vm->env, rc == 0 ? ENV_STOPPED : ENV_RUNNING);
	if (vm_is_primary(vm)) /* this pause closes an epoch */
		epoch_note_guest(primary_epoch(vm->primary) + 1, primary_wants_backup(vm->primary));
	if (vm_is_keeping(vm))
		vm_keep_suspended(vm, rc, why);
	else if (vm->primary != NULL)
		primary_suspended(vm->primary, rc, why);
}

static void on_device_state(void *ctx, int rc, const void *data, size_t bytes,
			    const char *why)
{
	struct vm *vm = ctx;

	driver_is(&vm->env, rc == 0 ? ENV_SUSPENDED : ENV_RUNNING);
	if (vm_is_keeping(vm))
		vm_keep_device_state(vm, rc, data, bytes, why);
	else if (vm->primary != NULL)
		primary_device_state(vm->primary, rc, data, bytes, why);
}

static void on_resumed(void *ctx, int rc, const char *why)
{
	struct vm *vm = ctx;

	driver_is(&vm->env, ENV_RUNNING);
	if (vm_is_keeping(vm))
		vm_keep_resumed(vm, rc, why);
	else if (vm->primary != NULL)
		primary_resumed(vm->primary, rc, why);
}

static int on_interface(void *ctx, const struct guest_vifs *vifs, char *err,
			size_t err_bytes)
{
	struct vm *vm = ctx;

	return gate_attach(&vm->env, vifs, err, err_bytes);
}

static void on_recovery(void *ctx, const json_t *record)
{
	struct vm *vm = ctx;
	char line[512];

	if (recoveries_add(&vm->recoveries, record, now_mono_ns(), line, sizeof(line)))
		qb_log(LOG_NOTICE, "%s: %s", vm->env.cfg->name, line);
}

static const struct driver_events driver_events = {
	.recovery = on_recovery,
	.incident = vm_watch_incident,
	.interface = on_interface,
	.running = vm_on_running,
	.standby = vm_on_standby,
	.suspended = on_suspended,
	.device_state = on_device_state,
	.resumed = on_resumed,
	.was_reset = vm_on_reset,
	.unmapped = vm_unmap_ends,
	.gone = vm_on_gone,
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
		.watchers = { &env->addresses, &env->clients, vm_move_diverts,
			      vm_move_divert, vm, &vm->paths },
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
	for (unsigned int i = 0; cfg->xl != NULL && i < VM_NICS_MAX; i++)
		xen_vif_bridge(cfg->xl, XEN_XL_CONF, i, &gc.vif[i]);
	rc = begin_apart(env, err, err_bytes);
	if (rc == 0)
		rc = env->aops->create(&env->arbiter, cfg, env->self, env->loop, NULL, err,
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
		rc = standby_new(&vm->standby, env, &vm_standby_events, vm, err,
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
	vm->env.paths = &vm->paths;
	vm->env.config.changed = vm_compare_with_peer;
	vm->env.config.ctx = vm;
	vm_network_recall(vm);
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
	rc = vm_older_begin(vm, err, err_bytes);
	if (rc == 0)
		rc = vm_kept_find(vm, err, err_bytes);
	if (rc < 0) {
		vm_free(vm);
		return rc;
	}
	vm_network_restore(vm);
	vm_prepare(vm);
	*out = vm;
	return 0;
}

void vm_free(struct vm *vm)
{
	struct env *env;

	if (vm == NULL)
		return;
	env = &vm->env;
	env->config.changed = NULL;
	vm_network_preserve(env->cfg, &env->addresses);
	loop_timer_cancel(&vm->disks_timer);
	on_change_free(vm->on_change);
	loop_timer_cancel(&vm->retry);
	loop_timer_cancel(&vm->end_timer);
	loop_timer_cancel(&vm->ask_timer);
	vm_takeover_forget(vm);
	vm_proof_free(vm);
	vm_op_free(vm);
	vm_guest_agent_free(vm);
	vm_images_free(vm);
	vm_shared_free(vm);
	vm_key_free(vm);
	reserve_free(&env->reserve);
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
	if (vm_is_preparing(vm) && kept_waits(env->cfg)) /* a start that has failed */
		disks_stay(env->disks);
	disks_free(env->disks); /* behind the emulator that reads from them */
	if (env->gate != NULL)
		env->gops->destroy(env->gate);
	ipc_server_stop(vm->ipc);
	if (env->arbiter != NULL)
		env->aops->destroy(env->arbiter);
	apart_free(env->apart);
	vm_kept_free(vm);
	vm_older_free(vm);
	vm_drift_free(vm);
	vm_witnesses_free(vm);
	peer_config_free(&env->config);
	recoveries_clear(&vm->recoveries);
	vm_config_free(env->cfg);
	free(vm);
}
