/* SPDX-License-Identifier: GPL-2.0-or-later */
/* kvm_state.h - what a short pause needs of KVM.  Under TCG none of it does anything. */
#ifndef REMUS_KVM_STATE_H
#define REMUS_KVM_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "sink.h"

/* Before and after an ioctl, in any thread.  True: it is answered. */
bool kvm_state_serve(int fd, uint32_t request, void *arg, int *result);
void kvm_state_observe(uint32_t request, const void *arg, int result);

/* QEMU gets the registers of its paused vCPUs. */
bool kvm_state_read_vcpus(bool as_qemu_does);
struct vcpu *kvm_state_vcpu(const void *cpu); /* NULL: there is none */
/* After each read, for each section "cpu".  True: it is up to date.  False: save it, and call
 * kvm_state_saved(). */
bool kvm_state_update(const struct vcpu *v, struct bytes *saved);
void kvm_state_saved(struct vcpu *v, const struct bytes *saved);

/* ---- clock_preload.c ---- */

/* A short pause begins or ends.  One that has become a `stop` ends by itself. */
void kvmclock_pause(bool begins);
/* Its value, big-endian.  The time of this call is that of the pause's state. */
bool kvmclock_save(uint8_t value[8]);

#endif
