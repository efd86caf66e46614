#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A vCPU that sleeps through some checkpoints and runs between others survives a failover:
# remus-checkpoints(7), Short pauses.  SAVES is the least number of pauses to compare.
# VM_CPUS and VM_CPU change the guest; with REUSED=0, none of its sections may be reused.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

needs_kvm
cpus=${VM_CPUS:-8}
assemble_guest "$dir/firmware" "$(dirname "$0")/vcpus_guest.S" -DCPUS="$cpus"

begin() {
	sed -i 's/^interval.*/interval = 10ms/' "$dir"/?/vm1.conf
	pair
	counts a
}

survives() {
	pauses_are_short
	crash a
	eventually "b takes over" ctl b activate vm1 --peer-is-dead >/dev/null
	counts b
	[ "$(peek b 0x1004)" = 0 ] || fail "a vCPU has lost its registers"
	finish
}

echo "- the vCPUs are read side by side"
define kvm "cpus = $cpus" ${VM_CPU:+"cpu = $VM_CPU"}
begin
eventually "five rounds" counted_past a $(($(peek a 0x1000) + 5))
survives

echo "- reused sections are what QEMU saves"
equal() { pauses_are_short && grep ": $1 saves were equal, with ${REUSED:-[1-9]}" "$dir"/a/run/*.qemu.log; }
sed -i '1a export REMUS_COMPARE_SAVES=1' "$dir/a/qemu"
begin
for ((saves = 100; saves <= ${SAVES:-100}; saves += 100)); do
	eventually "$saves equal saves" equal $saves
done
survives
