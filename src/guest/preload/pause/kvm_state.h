/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kvm_state.h - what a short pause needs of KVM.  Under TCG none of it does anything. */
#ifndef REMUS_KVM_STATE_H
#define REMUS_KVM_STATE_H

#include <stdbool.h>
#include <stdint.h>

/* After each ioctl that has succeeded, in any thread. */
void kvm_state_observe(uint32_t request, const void *arg);
/* QEMU gets the registers of its paused vCPUs. */
bool kvm_state_read_vcpus(void);

/* ---- clock_preload.c ---- */

/* A short pause begins or ends.  One that has become a `stop` ends by itself. */
void kvmclock_pause(bool begins);
/* Its value, big-endian.  The time of this call is that of the pause's state. */
bool kvmclock_save(uint8_t value[8]);

#endif
