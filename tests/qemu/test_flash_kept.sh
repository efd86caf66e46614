#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A waiting QEMU that starts leaves the checkpoint's UEFI variables alone, although its disk has others.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

export REMUS_STORE_PLUGIN=$build/src/remus-store.so
[ -e "$REMUS_STORE_PLUGIN" ] || cannot_run "this build has no disk store"
FLASH_PAGE=4096 # behind the main memory

define tcg "source = a" "firmware = $dir/firmware"
for n in a b; do
	sed -i '/-bios/d' "$dir/$n/vm1.conf"
	echo "disk = $dir/$n/flash bus=flash" >>"$dir/$n/vm1.conf"
	head -c 256K /dev/zero | tr '\0' d >"$dir/$n/flash"
done
pair
wait_for a state protected
crash a
wait_for b link_up false

# As if the last checkpoint had not reached the disk yet.
printf mark | put b $FLASH_PAGE
kill -KILL "$(pgrep -P "${pid[b]}" -f share=on)"
eventually "a takeover" ctl b activate vm1 --peer-is-dead
counts b
# QEMU writes the flash that it sees to the disk when the guest resumes.
eventually "the guest has the checkpoint's variables" grep -q ^markddd "$dir/b/flash"
