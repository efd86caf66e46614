/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * kvm_state.c - see kvm_state.h.
 *
 * QEMU wakes one vCPU's thread after the other to read its registers, and takes them for changed: each
 * thread writes them all back before it runs (kvm_cpu_synchronize_state() in accel/kvm/kvm-all.c).
 * kvm_arch_get_registers() alone does neither, and any thread may call it for a stopped vCPU.
 */
#include "kvm_state.h"

#include <linux/kvm.h>

#include "rpc_preload.h"

IMPORTED bool kvm_allowed;
IMPORTED void *qemu_get_cpu(int index);
IMPORTED void cpu_synchronize_all_states(void);
IMPORTED int kvm_arch_get_registers(void *cpu, void **error); /* before 9.2 without the second */

static _Thread_local bool reads_all, has_read;
static atomic_uint unwritten; /* vCPUs whose registers QEMU has read, and may have changed */
static atomic_bool observed;
static bool holds_event;

void kvm_state_observe(uint32_t request, const void *arg)
{
#ifdef __x86_64__
	const struct kvm_vcpu_events *events = arg;

	/* QEMU takes these over from KVM, and so has to give them back (kvm_get_vcpu_events()). */
	if (request == KVM_GET_VCPU_EVENTS && reads_all)
		holds_event |= (events->smi.smm | events->smi.pending | events->smi.latched_init) !=
			       0;
#else
	(void)arg;
#endif
	if (request == KVM_GET_REGS && !reads_all && !has_read) {
		observed = has_read = true;
		unwritten++;
	} else if (request == KVM_SET_REGS && has_read) {
		has_read = false;
		unwritten--;
	}
}

bool kvm_state_read_vcpus(void)
{
	bool done = &kvm_allowed && kvm_allowed && kvm_arch_get_registers && observed &&
		    unwritten == 0;
	void *cpu, *error = NULL;

	reads_all = true;
	holds_event = false;
	for (int i = 0; done && (cpu = qemu_get_cpu(i)) != NULL; i++)
		done = kvm_arch_get_registers(cpu, &error) == 0 && !holds_event;
	reads_all = false;
	if (!done && cpu_synchronize_all_states)
		cpu_synchronize_all_states();
	return done || cpu_synchronize_all_states;
}
