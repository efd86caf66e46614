# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# every case under KVM: moves, reboots, UEFI, two vCPUs, Pacemaker, audits, the clock; hours
# when: long

t_gcc_tests
# The parts kvm and systemd-cluster have four of them.
t_cases "$SRC/tests/kvm/run" --all --except 'clock_*' --except swap_6.12 \
	--except readspagemap_6.12 --except linux_6.12 --except oom_6.12
KVM_SHIFT=3 t_cases "$SRC/tests/kvm/run" clock_6.1
KVM_SHIFT=2 t_cases "$SRC/tests/kvm/run" clock_6.12
t_cases "$SRC/tests/kvm/run" --intel --all
