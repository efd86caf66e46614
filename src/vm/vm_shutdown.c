/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_shutdown.c - the command shutdown: the guest powers itself down, in its own time.
 *
 * Epochs go on meanwhile, so what it says last is seen, too.  When it is off, this node
 * becomes a backup without a guest (is_gone() in vm_end.c), which answers the command.
 */
#include <qb/qblog.h>
#include <stdio.h>

#include "env_calls.h"
#include "util.h"
#include "vm_internal.h"

static void on_late(void *data)
{
	struct vm *vm = data;
	const char *name = vm->env.cfg->name;
	char why[512];

	vm->end_wanted = false; /* if it ends later, that is its own doing */
	vm_guest_agent_cancel_powerdown(vm);
	snprintf(why, sizeof(why),
		 "the guest keeps running: it did not power down within %u s (shutdown_timeout): "
		 "shut it down from within ('remusctl console %s'), or stop it by force: "
		 "'remusctl demote %s --end'", vm->env.cfg->shutdown_timeout_ms / 1000, name,
		 name);
	if (vm_op_is(vm, OP_DEMOTE))
		vm_op_error(vm, why);
}

void vm_shutdown_yield(struct vm *vm)
{
	if (!vm->op.may_yield || !vm_op_is(vm, OP_DEMOTE) || !vm_is_primary(vm))
		return;
	loop_timer_cancel(&vm->end_timer);
	vm->end_wanted = vm->op.may_yield = false;
	vm_guest_agent_cancel_powerdown(vm);
	vm_op_error(vm, "the guest was asked to power down, but another command intervened: see "
			"'remusctl status'");
}

void vm_shut_down(struct vm *vm)
{
	uint64_t ns = (uint64_t)vm->env.cfg->shutdown_timeout_ms * NS_PER_MS;

	char why[256];

	if (ns == 0) {
		snprintf(why, sizeof(why),
			 "shutdown_timeout = 0 means that the guest ignores its power button: "
			 "'remusctl demote %s --end' stops it by force",
			 vm->env.cfg->name);
		vm_op_error(vm, why);
		return;
	}
	if (vm_guest_agent_powerdown(vm) < 0 ||
	    loop_timer_set(&vm->end_timer, vm->env.loop, QB_LOOP_MED, ns, vm, on_late) < 0) {
		vm_guest_agent_cancel_powerdown(vm);
		vm_op_error(vm, "cannot press the guest's power button just now: try again");
		return;
	}
	vm->end_wanted = vm->op.may_yield = true;
}
