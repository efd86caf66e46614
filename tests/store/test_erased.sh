#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Guest data stay on the VM's disks: not in state_dir's free blocks, nor in a core dump.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
command -v mkfs.ext4 >/dev/null || cannot_run "no mkfs.ext4"

truncate -s 2G "$dir/state.img"
mkfs.ext4 -q "$dir/state.img"
mount -o loop,nodiscard "$dir/state.img" "$dir/b/state"
trap 'umount -l "$dir/b/state"; end; detach' EXIT

# tar skips the image's holes, and exits with 1 if that changes meanwhile.
drive_has() {
	sync -f "$dir/b/state"
	{ tar -cSf - --warning=no-file-changed -C "$dir" state.img || :; } | grep -aF "$1" >/dev/null
}
drive_lacks() { ! drive_has "$1"; }
guest_writes() {
	printf '%-4096s' "$1" >"$dir/block"
	qemu-io -f raw -c "write -q -s $dir/block 8M 4k" -c flush \
		"nbd+unix:///disk0?socket=$dir/a/run/vm1.nbd"
}
is_journalled() {
	guest_writes "$1"
	same
	eventually "the journal has the write" drive_has "$1"
}

begin "no process of the VM may dump its core"
pair_of_files
for process in "${pid[a]}" $(pgrep -P "${pid[a]}"); do
	grep -Eq '^Max core file size +[01] ' "/proc/$process/limits" || fail "$step: $process may"
done

begin "a stop erases the journal"
is_journalled first-secret
run a demote --end
down a b
drive_lacks first-secret || fail "$step: the drive has it"

begin "a running store erases what a killed one has left, and the blocks that a resync has replaced"
pair
is_journalled second-secret
crash b
printf spilled-secret >"$dir/b/state/vm1.disks/spill"
goes_alone a
guest_writes harmless
up b
protects a
same
is_clean() { drive_lacks second-secret && drive_lacks spilled-secret; }
POLL_S=3 PATIENCE_S=240 eventually "the drive has neither" is_clean
undo_is_cut() { [ "$(stat -c %s "$dir/b/state/vm1.disks/undo")" = 4096 ]; }
eventually "the undo log gives its space back" undo_is_cut

begin "the blocks that were kept for a snapshot are erased"
is_journalled kept-secret
mkfifo "$dir/pipe"
admin b snapshot vm1 - --full >"$dir/pipe" &
copy=$!
exec 8<"$dir/pipe"
head -c 1 <&8 >/dev/null
guest_writes harmless
same
sync -f "$dir/b/state"
cat <&8 >/dev/null
wait "$copy" || fail "$step: no snapshot"
run a demote --end
down a b
drive_lacks kept-secret || fail "$step: the drive has them"

begin "a disk on dm-crypt is not protected while state_dir is clear"
pair_of_volumes
run a demote --end
down a b
device=$(readlink -f "/sys/class/block/$(basename "$(readlink "$dir/a/disk")")")
mount -t tmpfs none "$device"
mkdir "$device/dm"
echo CRYPT-LUKS2-0123-vm1 >"$device/dm/uuid"
idle a b
boots a
run a protect
eventually "the cause is told" grep -q "a disk is encrypted, and state_dir" "$dir/a.log"
! matches a state '^protected$' || fail "$step: it is"
run a demote --end
down a
echo "unencrypted_state = allow" >>"$dir/a/vm1.conf"
idle a
boots a
protects a
