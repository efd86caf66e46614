#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The disk options sector, media and revert of remus.conf(5), with the real QEMU and store.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

for program in nbdkit qemu-img qemu-io; do
	command -v $program >/dev/null || { echo "no $program"; exit 77; }
done
export REMUS_STORE_PLUGIN=$build/src/remus-store.so
[ -e "$REMUS_STORE_PLUGIN" ] || { echo "built without remus-store"; exit 77; }

# A boot sector for SeaBIOS.  It adds 1 to the first word of the next sector on its disk, and
# leaves the sum at 0x1000: the number of boots that the disk remembers.
boot_sector() {
	printf '\x31\xc0\x8e\xd8\x8e\xc0'	  # xor ax, ax; ds, es = 0
	printf '\xbb\x00\x20\xb9\x02\x00\xb6\x00' # bx = 0x2000; cx = 2; dh = 0
	printf '\xb8\x01\x02\xcd\x13\xff\x07'	  # read; inc word [bx]
	printf '\xb8\x01\x03\xcd\x13'		  # write
	printf '\x8b\x07\xa3\x00\x10\xf4\xeb\xfd' # [0x1000] = [bx]; 1: hlt; jmp 1b
	head -c $((510 - 34)) /dev/zero
	printf '\x55\xaa'
}
boots() { [ "$(peek "$1" 0x1000)" = "$2" ]; }

{ boot_sector; printf '\x28\x00'; } >"$dir/base.img" # 40 boots
truncate -s 1M "$dir/base.img" "$dir"/{a,b}/4k.img
qemu-img convert -O qcow2 "$dir/base.img" "$dir/a/disk.qcow2"
qemu-img snapshot -c clean "$dir/a/disk.qcow2"
configure() { # SNAPSHOT
	define tcg "source = a" \
		"disk = a:$dir/a/disk.qcow2 b:$dir/b/disk.qcow2 format=qcow2 revert=$1" \
		"disk = a:$dir/a/4k.img b:$dir/b/4k.img bus=scsi sector=4096" \
		"disk = $dir/base.img bus=scsi readonly media=disk sector=512/4096"
	sed -i '/-bios/d' "$dir"/?/vm1.conf
}
has_device() { # NODE PATTERN
	local p
	for p in $(cat /proc/"${pid[$1]}"/task/*/children); do
		! grep -zqs "^$2" "/proc/$p/cmdline" || return 0
	done
	fail "QEMU at $1 has no device $2"
}
shut_down() {
	local n
	for n in "$@"; do
		ctl "$n" stop vm1 >/dev/null || fail "$n does not stop"
		wait "${pid[$n]}" || fail "$n ended with $?"
		unset "pid[$n]"
	done
	rm "$dir"/?.log
}

echo "- a switchover keeps what was written"
configure clean
pair
eventually "the first boot" boots a 41
wait_for a state protected
ctl a checkpoint vm1 >/dev/null || fail "replication has stopped"
pauses_are_short
ctl a move vm1 --wait --timeout 60 >/dev/null || fail "the guest does not move"
has_device b 'scsi-hd,.*,logical_block_size=4096,physical_block_size=4096'
has_device b 'scsi-hd,.*,logical_block_size=512,physical_block_size=4096'
shut_down b a
qemu-io -r -c 'read -P 41 512 1' "$dir/b/disk.qcow2" >/dev/null || fail "the write is lost"

echo "- a cold boot discards it, and the backup follows"
both_up
ctl b start vm1 --peer-is-dead >/dev/null || fail "the guest does not start again"
ctl b protect vm1 >/dev/null || fail "replication does not start"
eventually "the second boot finds the snapshot's 40" boots b 41
wait_for b state protected
shut_down b a
qemu-img compare -q "$dir"/{a,b}/disk.qcow2 || fail "the nodes' disks differ"

echo "- without the snapshot the guest does not boot"
configure other
both_up
! out=$(ctl b start vm1 --peer-is-dead 2>&1) || fail "the guest starts"
[[ $out == *"cannot revert disk $dir/b/disk.qcow2 to snapshot other"* ]] || fail "$out"
