/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_fitness.c - the periodic part of fitness.h. */
#include <errno.h>
#include <string.h>

#include "env_calls.h"
#include "read_file.h"
#include "vm_internal.h"

/* A guest that could not be reached is announced again: switches may have its address on another
 * port, or on none. */
static void check_network(struct vm *vm)
{
	struct env *env = &vm->env;
	struct gate_network net;

	env->gops->network(env->gate, &net);
	fitness_set(env, FITNESS_NETWORK, net.why);
	if (net.why[0] != '\0' || net.recoveries == vm->network_recoveries)
		return;
	if (vm_is_primary(vm) && env->guest != ENV_RUNNING)
		return; /* in a checkpoint: next time */
	if (vm_is_primary(vm))
		driver_announce(env);
	vm->network_recoveries = net.recoveries;
}

/* The resource agent's monitor writes the reason (shared_disks.c).  A backup's agent refuses
 * the takeover itself.  A file that cannot be read leaves the verdict as it is. */
static void check_fencing(struct vm *vm)
{
	const struct vm_config *cfg = vm->env.cfg;
	char resource[128], why[WIRE_TEXT_MAX + 1] = "fencing: ";
	size_t at = strlen(why);
	ssize_t n;

	if (vm->primary == NULL || !cfg->shared ||
	    *vm_cluster_resource(vm, resource, sizeof(resource)) == '\0') {
		fitness_set(&vm->env, FITNESS_FENCING, "");
		return;
	}
	n = read_file_start(why + at, sizeof(why) - at, "%s/%s.unfenced", cfg->run_dir, cfg->name);
	why[strcspn(why, "\n")] = '\0';
	if (n > 0 || n == -ENOENT)
		fitness_set(&vm->env, FITNESS_FENCING, n > 0 ? why : "");
}

void vm_check_hardware(struct vm *vm)
{
	struct env *env = &vm->env;

	fitness_set(env, FITNESS_HARDWARE, env->dops->unreplicated(env->driver));
	vm_images_check(vm);
}

void vm_check_fitness(struct vm *vm)
{
	vm_check_hang(vm);
	vm_check_hardware(vm);
	check_network(vm);
	check_fencing(vm);
	vm_check_verify(vm);
	if (vm->primary != NULL) {
		fitness_set(&vm->env, FITNESS_ACTIVATION, "");
		primary_send_fitness(vm->primary);
	} else if (vm_is_backup(vm)) {
		standby_check_fitness(vm->standby);
	}
}
