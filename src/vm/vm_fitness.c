/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_fitness.c - the periodic part of fitness.h. */
#include "env_calls.h"
#include "vm_internal.h"

void vm_check_fitness(struct vm *vm)
{
	if (vm->primary != NULL) {
		fitness_set(&vm->env, FITNESS_ACTIVATION, "");
		primary_send_fitness(vm->primary);
	} else if (vm->phase == VM_BACKUP) {
		standby_check_fitness(vm->standby);
	}
}
