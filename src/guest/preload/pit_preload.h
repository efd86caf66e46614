/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pit_preload.h - in libremus-track.so: KVM's interval timer (PIT) keeps running through pauses. */
#ifndef REMUS_PIT_PRELOAD_H
#define REMUS_PIT_PRELOAD_H

struct kvm_pit_state2;

/* In place of ioctl(vm, KVM_SET_PIT2, wanted), and with its result. */
int pit_set(int vm, const struct kvm_pit_state2 *wanted);

#endif
