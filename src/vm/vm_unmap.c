/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_unmap.c - the step before a handover and before keep: driver_ops.unmap_ahead.  The guest runs
 * and is replicated meanwhile, and the command stays pending.
 */
#include "env_calls.h"
#include "vm_internal.h"

void vm_unmap_before_keep(struct vm *vm, void (*then)(struct vm *vm))
{
	if (driver_unmap_ahead(&vm->env, true))
		vm->op.unmapped = then;
	else
		then(vm);
}

/* Without a backup the handover is refused, and at once. */
void vm_unmap_before_handover(struct vm *vm, void (*then)(struct vm *vm))
{
	if (vm_is_primary(vm) && primary_link_up(vm->primary) &&
	    driver_unmap_ahead(&vm->env, false))
		vm->op.unmapped = then;
	else
		then(vm);
}

void vm_unmap_ends(void *ctx)
{
	struct vm *vm = ctx;
	void (*then)(struct vm *vm) = vm->op.unmapped;

	vm->op.unmapped = NULL;
	if (then != NULL)
		then(vm);
}
