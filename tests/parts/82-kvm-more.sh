# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# every case under KVM: moves, reboots, UEFI, two vCPUs, Pacemaker, audits, the clock; hours
# when: long

t_gcc_tests
t_cases "$SRC/tests/kvm/run" --all --except 'clock_*'
KVM_SHIFT=3 t_cases "$SRC/tests/kvm/run" clock_6.1
KVM_SHIFT=2 t_cases "$SRC/tests/kvm/run" clock_6.12
t_cases "$SRC/tests/kvm/run" --intel --all
