/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_phase.c - the change of the phase, and what a phase waits for. */
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "util.h"
#include "vm_internal.h"
#include "vm_move.h"

const char *vm_phase_to_str(enum vm_phase p)
{
	static const char *const names[] = {
		[VM_PREPARING] = "preparing",	[VM_BACKUP] = "backup",
		[VM_CLEARING] = "clearing",	[VM_BOOTING] = "booting",
		[VM_ACTIVATING] = "activating", [VM_PRIMARY] = "primary",
		[VM_ENDING] = "ending",		[VM_STOPPING] = "stopping",
		[VM_KEEPING] = "keeping",	[VM_FAILED] = "failed",
	};

	return names[p];
}

const char *vm_phase_name(const struct vm *vm)
{
	return vm_phase_to_str(vm->phase);
}

void vm_set_phase(struct vm *vm, enum vm_phase phase)
{
	if (vm->phase == phase)
		return;
	qb_log(LOG_INFO, "%s: %s -> %s", vm->env.cfg->name, vm_phase_to_str(vm->phase),
	       vm_phase_to_str(phase));
	vm->phase = phase;
	vm->waits_for[0] = '\0';
	if (phase != VM_BACKUP)
		vm_takeover_forget(vm);
	vm_guest_agent_phase(vm);
	vm_move_phase(vm);
	vm_unmap_ends(vm);
	vm_keep_interrupted(vm);
}

void vm_retry_in(struct vm *vm, uint64_t ms, void (*fn)(void *data))
{
	/* A failure is logged, and the status shows what is waited for. */
	(void)loop_timer_set(&vm->retry, vm->env.loop, QB_LOOP_MED, ms * NS_PER_MS, vm, fn);
}

void vm_wait_for(struct vm *vm, const char *what)
{
	if (strncmp(vm->waits_for, what, sizeof(vm->waits_for) - 1) != 0)
		qb_log(LOG_ERR, "%s: the %s waits for %s", vm->env.cfg->name,
		       vm->took_over ? "takeover" : "guest", what);
	snprintf(vm->waits_for, sizeof(vm->waits_for), "%s", what);
	snprintf(vm->reason, sizeof(vm->reason), "waits for %s", vm->waits_for);
}
