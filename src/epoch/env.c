/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "env.h"

#include <string.h>

#include "env_calls.h"
#include "handshake.h"
#include "thread_pool.h"

struct conn_params env_conn(const struct env *env, const struct conn_ops *ops, void *ctx)
{
	const struct vm_config *cfg = env->cfg;

	return (struct conn_params){
		.loop = env->loop,
		.psk_identity = cfg->name,
		.psk = cfg->key,
		.psk_bytes = cfg->key_bytes,
		.other_psk = env->other_key,
		.other_psk_bytes = env->other_key_bytes,
		.apart = env->apart,
		.threads = thread_pool_size(cfg->encode_threads),
		.heartbeat_ms = cfg->heartbeat_ms,
		.timeout_ms = cfg->link_timeout_ms,
		.stall_ms = cfg->link_stall_ms,
		.ops = ops,
		.ctx = ctx,
	};
}

void env_conn_patient(const struct env *env, struct conn *c, bool patient)
{
	const struct vm_config *cfg = env->cfg;
	uint32_t ms = cfg->link_timeout_ms;

	if (c != NULL)
		conn_set_times(c, cfg->heartbeat_ms, patient && ms < ENV_PATIENT_MS ? ENV_PATIENT_MS : ms,
			       cfg->link_stall_ms);
}

void env_hello(const struct env *env, enum wire_role role,
	       struct wire_hello *out)
{
	const struct ticket *t = arbiter_ticket(env);

	memset(out, 0, sizeof(*out));
	out->version_min = WIRE_VERSION_MIN;
	out->version_max = WIRE_VERSION_MAX;
	out->capabilities = HANDSHAKE_CAPABILITIES;
	if (env->disks != NULL)
		out->capabilities |= HANDSHAKE_CAP_DISKS | HANDSHAKE_CAP_STORE | HANDSHAKE_CAP_DISK_PLACES |
				     HANDSHAKE_CAP_LAST;
	if (env->disks != NULL && !env->cfg->shared)
		out->capabilities |= HANDSHAKE_CAP_BLOCKS;
	if (env->aops->judges || !env->aops->leases)
		out->capabilities |= env->aops->judges ? HANDSHAKE_BY_WITNESSES : HANDSHAKE_BY_OPERATOR;
	out->role = (uint8_t)role;
	out->ticket_state = (uint8_t)t->state;
	out->generation = ticket_position(t);
	strcpy(out->vm, env->cfg->name);
	strcpy(out->node, env_self(env)->name);
	out->page_bytes = REMUS_PAGE_SIZE;
	out->npages = vm_config_image_bytes(env->cfg) / REMUS_PAGE_SIZE;
	env->dops->fingerprint(env->driver, out->fingerprint);
	handshake_tell_machine(out, driver_machine(env));
	if ((out->capabilities & HANDSHAKE_CAP_MACHINE) != 0)
		handshake_tell_seen(out, env->dops->seen(env->driver));
}
