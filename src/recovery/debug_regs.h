/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * debug_regs.h - does the guest need the CPU's debug registers?  Pure.
 *
 * While QEMU has one hardware breakpoint, KVM loads QEMU's values into all debug registers, and the
 * guest's own breakpoints and watchpoints silently never fire (kvm_update_dr0123() and
 * kvm_update_dr7() in arch/x86/kvm).  So recovery removes its breakpoints for such a guest.
 *
 * Linux reserves a slot for each breakpoint of ptrace, perf or kgdb: a task's in task_bps_ht, and a
 * CPU's in the histogram cpu_pinned (toggle_bp_slot() in kernel/events/hw_breakpoint.c).  Later it
 * loads the register in arch_install_hw_breakpoint().  Recovery has a breakpoint there, so that the
 * guest does not miss even its first hit.  This was read in Linux 6.1 and 6.12.
 */
#ifndef REMUS_DEBUG_REGS_H
#define REMUS_DEBUG_REGS_H

#include "kernel.h"

#define DEBUG_REGS 4

/* `rip` is where a vCPU stands, or 0. */
static inline bool debug_regs_are_needed(const struct kernel *k, uint64_t rip)
{
	uint64_t cpus = k->symbol[SYM_CPU_SLOTS];

	if (rip != 0 && rip == k->on_install)
		return true;
	for (size_t i = 0; cpus != 0 && i < DEBUG_REGS; i++)
		if (kernel_half(k, cpus + i * sizeof(uint32_t)) != 0)
			return true;
	return k->debugged_tasks != 0 && kernel_half(k, k->debugged_tasks) != 0;
}

#endif
