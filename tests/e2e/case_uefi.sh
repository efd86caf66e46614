# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest with UEFI keeps its firmware's variables: through a takeover, through a reboot
# behind it, and when it is booted anew from its disk.

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/door.sh"

VARS=/var/lib/remus/vm1_VARS.fd

boots_are() { # HOST N
	host_exec "$1" grep -q "boot $2 of this firmware" "/run/$VM.console"
}
booted() {
	wait_until 60 boots_are "$1" "$2" || die "$1: this is not boot $2 of its firmware:" \
		"$(host_exec "$1" tail -n 5 "/run/$VM.console")"
}

vars_there() {
	for h in alpha beta; do
		cp /usr/share/OVMF/OVMF_VARS_4M.fd "$(host_dir "$h" lib)/vm1_VARS.fd"
	done
}

VM_MEMORY=256M GUEST_KERNEL=$GUEST_VMLINUZ VM_WORDS="$VM_WORDS remus.efi=1" PAIR_PREPARE=vars_there \
	pair_up "firmware = uefi" "disk = $VARS bus=flash"
booted alpha 1
must alpha checkpoint "$VM"
loses_host alpha
wait_until 90 vm_answers || die "the guest does not answer at beta"
comes_again reboot beta
booted beta 2

# Nothing but its disk is left.
must beta stop "$VM"
wait_until 20 remusd_ended beta || die "remusd does not end"
remusd_begin beta
must beta start "$VM" --peer-is-dead
booted beta 3
