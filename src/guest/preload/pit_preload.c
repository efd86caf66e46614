/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pit_preload.c - see pit_preload.h.
 *
 * QEMU reads the PIT at `stop` and writes it back at `cont` (kvm_pit_vm_state_change() in
 * hw/i386/kvm/i8254.c).  KVM ignores the count_load_time that it is given, and starts all three
 * counters anew (kvm_vm_ioctl_set_pit2() in arch/x86/kvm/x86.c).  A period longer than the time
 * between two checkpoints, such as the 55 ms of a BIOS, would never end.  So a state that the
 * kernel has already is not written.  test_guest_pit.sh shows both with the installed versions.
 *
 * The kernel is asked each time: the guest programs the PIT without QEMU, and a reset does not read
 * it first.
 */
#include "pit_preload.h"

#ifdef __x86_64__

#include <linux/kvm.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define CHANNELS 3
/* The registers, without padding. */
#define PROGRAMMED_BYTES offsetof(struct kvm_pit_channel_state, count_load_time)

static bool is_programmed_alike(const struct kvm_pit_state2 *a, const struct kvm_pit_state2 *b)
{
	for (int i = 0; i < CHANNELS; i++)
		if (memcmp(&a->channels[i], &b->channels[i], PROGRAMMED_BYTES) != 0)
			return false;
	return a->flags == b->flags;
}

int pit_set(int vm, const struct kvm_pit_state2 *wanted)
{
	struct kvm_pit_state2 present = { 0 };

	if (syscall(SYS_ioctl, vm, KVM_GET_PIT2, &present) == 0 &&
	    is_programmed_alike(&present, wanted))
		return 0;
	return (int)syscall(SYS_ioctl, vm, KVM_SET_PIT2, wanted);
}

#endif
