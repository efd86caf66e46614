#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest with a RAM block that no checkpoint carries runs, and is never "protected".  Nor is one
# whose RAM blocks, CPU or tracker cannot be checked.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

echo "- QEMU has added a device with memory of its own"
define tcg
qemu_of a -device bochs-display,romfile=
qemu_of b -device bochs-display,romfile=
pair
for n in a b; do
	wait_for $n unfit "$n: no checkpoint carries RAM block *bochs-display-vram: *"
done
never_protected

echo "- the primary knows it without the backup"
crash b
wait_for a link_up false
has a unfit "a: no checkpoint carries *" || fail "a says: $(value a unfit)"
finish

echo "- the display's memory and ROMs are no reason"
define tcg "display = vnc:192.0.2.1:1"
pair
wait_for a state protected
! grep "cannot check" "$dir"/?.log || fail "QEMU's list was not read"
finish

# The node's QEMU does not know these QMP commands.
refusing() { # NODE COMMAND[,COMMAND...] [ARG...]
	qemu_of "$1" "${@:3}"
	sed -i "\$s|exec|exec python3 $(realpath "${0%/*}")/refusing_qemu.py $2|" "$dir/$1/qemu"
}

echo "- a QEMU without the human monitor is asked in another way"
define tcg
refusing a human-monitor-command
refusing b human-monitor-command -device bochs-display,romfile=
pair
wait_for a unfit "b: no checkpoint carries RAM block *bochs-display-vram: *"
finish

echo "- a QEMU that lists no RAM blocks runs the guest, and does not protect it"
define tcg
refusing a human-monitor-command,x-query-ramblock
pair
wait_for b unfit "a: cannot check the guest*RAM blocks (*): use a QEMU that lists them"
never_protected
finish

echo "- nor does one that lists no CPU features"
define tcg
refusing b query-cpus-fast
pair
wait_for a unfit "b: cannot check the guest*CPU features *"
never_protected
finish

echo "- where test writes are forbidden, the guest's own writes prove the tracker"
define tcg
sed -i '2i unset REMUS_RPC' "$dir"/?/qemu # no log, which is tested inside QEMU
forbidden=process_vm_writev
pair
wait_for a state protected
if has a tracker compare; then # it needs no test writes
	echo "skipped forbidden test writes: the only tracker here is compare"
	exit 0
fi
has a tracker_reason "*got no test writes: process_vm_writev*" ||
	fail "a says: $(value a tracker_reason)"
finish

echo "- there a guest that writes nothing is not protected"
printf '\xfa\xf4' | dd of="$dir/firmware" bs=1 seek=$((0xff00)) conv=notrunc status=none # cli; hlt
pair
for _ in 1 2 3; do
	ctl a checkpoint vm1 >/dev/null || fail "replication has stopped"
done
wait_for b unfit "a: the tracker is untested *"
! grep "protected by" "$dir/a.log" || fail "a has logged protection"
