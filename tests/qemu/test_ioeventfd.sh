#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Under KVM a pause registers no ioeventfd: remus-checkpoints(7), THE PAUSE.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

export REMUS_STORE_PLUGIN=${REMUS_STORE_PLUGIN:-$build/src/remus-store.so}
[ -e "$REMUS_STORE_PLUGIN" ] || cannot_run "built without the store"
command -v nbdkit >/dev/null || cannot_run "no nbdkit"
strace -o /dev/null true 2>/dev/null || cannot_run "strace is missing or cannot trace"
needs_kvm
assemble_guest "$dir/firmware" "$(dirname "$0")/virtio_guest.S" -DDEPTH=1

ip link add br0 up type bridge && ip -n "$other" link add br0 up type bridge || cannot_run "no bridges"
ip address add 198.51.100.1/24 dev br0 # as on hosts that route for their guests
ip -n "$other" address add 198.51.100.1/24 dev br0
[ -w /dev/net/tun ] || cannot_run "no /dev/net/tun"

# A guest with one virtio device of each kind.
define_virtio() { # [LINE...]
	local n
	define kvm "cpus = 2" "qemu_arg = -device virtio-keyboard-pci" \
		"qemu_arg = -device virtio-rng-pci -device virtio-rng-pci-transitional" "$@"
	for n in a b; do
		rm -f "$dir/$n"/{blk,scsi}
		truncate -s 1M "$dir/$n"/{blk,scsi}
		sed -i 's/^nic = none/nic = vm1t0 bridge=br0/' "$dir/$n/vm1.conf"
		printf '%s\n' "disk = $dir/$n/blk" "disk = $dir/$n/scsi bus=scsi" \
			>>"$dir/$n/vm1.conf"
	done
	printf '\x07' | dd of="$dir/a/blk" conv=notrunc status=none
}

# As in version 0.1.0, the node's QEMU has ioeventfds although the configuration does not say so.
with_ioeventfds() { qemu_of "$1" -global\ virtio-{net,blk,scsi,rng}-pci.ioeventfd=on; }

traced() { grep -c "$1" "$dir/trace" || :; }
saw_pauses() { [ "$(traced KVM_GET_CLOCK)" -ge 12 ]; }
# Sets `calls` to the KVM_IOEVENTFD of some pauses.  QEMU's main thread stops and resumes the
# guest, and reads kvmclock once or twice each time.
count_calls() { # NODE
	local p
	wait_for "$1" state protected
	counts "$1"
	[ "$(peek "$1" 0x2000)" = 7 ] || fail "the guest has not read its disk"
	for p in $(cat /proc/"${pid[$1]}"/task/*/children); do
		! grep -qs 'share=on' "/proc/$p/cmdline" || break
	done
	: >"$dir/trace"
	strace -q -e trace=ioctl -o "$dir/trace" -p "$p" &
	pid[strace]=$!
	eventually "pauses at $1" saw_pauses
	kill "${pid[strace]}"
	wait "${pid[strace]}" || :
	unset "pid[strace]"
	calls=$(traced KVM_IOEVENTFD)
	echo "  $1: $calls KVM_IOEVENTFD, $(traced KVM_GET_CLOCK) KVM_GET_CLOCK"
}
has_none() { count_calls "$1"; [ "$calls" -eq 0 ] || fail "$1: pauses register ioeventfds"; }
has_some() { count_calls "$1"; [ "$calls" -gt 0 ] || fail "$1: pauses register no ioeventfds"; }
move() { ctl "$1" move vm1 --wait --timeout 60 >/dev/null || fail "the guest does not leave $1"; }

echo "- a pause registers no ioeventfd"
define_virtio
with_ioeventfds b
pair
has_none a

echo "- the guest reads on in a QEMU that has them, and after a takeover from there"
move a
ctl b protect vm1 >/dev/null || fail "b does not replicate"
has_some b
crash b
eventually "a takes over" ctl a activate vm1 --peer-is-dead >/dev/null
counts a
finish

echo "- qemu_arg brings them back"
define_virtio "qemu_arg = -global virtio-blk-pci.ioeventfd=on"
pair
has_some a
finish
