#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The key cpu of remus.conf(5), under KVM.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

needs_kvm
hides_nesting() { # NODE
	local p
	for p in $(cat /proc/"${pid[$1]}"/task/*/children); do
		[[ $(tr '\0' ' ' <"/proc/$p/cmdline") != *cpu.vmx=off*cpu.svm=off*pause0* ]] ||
			return 0
	done 2>/dev/null
	return 1
}

echo "- a backup whose KVM lacks a feature does not protect"
define kvm
qemu_of b -global x86_64-cpu.x2apic=off
pair
wait_for a unfit "b: this node lacks CPU features of the guest (x2apic*): *"
never_protected
finish

echo "- without that feature it does, and the guest has no nested virtualisation"
define kvm "cpu = host,x2apic=off"
qemu_of b -global x86_64-cpu.x2apic=off
pair
wait_for a state protected
hides_nesting a || fail "the guest boots with nested virtualisation"
ctl a move vm1 --wait --timeout 60 >/dev/null || fail "the guest does not move"
counts b
hides_nesting b || fail "the guest has gained nested virtualisation"
finish

echo "- a feature that QEMU cannot migrate is refused at the boot"
define kvm "cpu = host,invtsc=on"
both_up
if out=$(ctl a start vm1 2>&1); then
	grep -q "support requested feature.*invtsc" "$dir/a/run/vm1.qemu.log" || fail "it has booted"
else
	[[ $out == *invtsc*"cannot be replicated"* ]] || fail "start says: $out"
fi
