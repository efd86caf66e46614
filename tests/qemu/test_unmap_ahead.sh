#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# When a move or keep stops a guest, little of its memory is mapped any more, so that the exits
# which the guest waits for are short: remus-checkpoints(7).  The kernel counts the mapped pages.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"
# In a subshell, which keeps its traps to itself.
lab() (
	. "$(dirname "$0")/../lib/common.sh"
	. "$TESTS_DIR/lib/writer.sh"
	export WRITER_DIR=$dir
	"$@"
)
CC=gcc lab writer_build "$dir" 2>"$dir/gcc.log" || { echo "gcc cannot make a guest for x86"; exit 77; }
mount -t tmpfs none "$dir/a/ram"
mount -t tmpfs none "$dir/b/ram"
trap 'umount -l "$dir"/?/ram; end' EXIT

writer() { "$dir/writer_ctl" "$(memory "$1")" "${@:2}"; } # NODE VERB...
runs() { [[ $(writer "$1" watch 50) == [1-9]* ]]; }
qemu_pid() { pgrep -P "${pid[$1]}" -f share=on; }
mapped_mb() { awk '$1 == "RssShmem:" { print int($2 / 1024) }' "/proc/$1/status"; }
maps_much() { (($(mapped_mb "$1") > 180)); }
maps_little() { (($(mapped_mb "$1") < 100)); }
# Reading maps all of the memory.  Afterwards the guest writes to a little of it.
sum_and_write() { # NODE
	writer "$1" sum 0
	writer "$1" scatter 1 1 1000
}

start_with() { # TRACKER
	local n
	define "$accel" "tracker = $1"
	for n in a b; do
		sed -i '/^\(memory\|accel\|shutdown_timeout\|qemu_arg\) /d' "$dir/$n/vm1.conf"
		lab writer_lines 200 "$accel" >>"$dir/$n/vm1.conf"
	done
	both_up
	ctl a start vm1 >/dev/null || return 1
	eventually "the guest runs" runs a
	writer a fill 0 1 >/dev/null || fail "the guest does not write"
}
# It fails after the guest was suspended, and leaves both processes to be looked at.
keep_in_vain() {
	mkdir "$dir/a/run/vm1.kept"
	! ctl a keep vm1 2>/dev/null || fail "the guest was kept"
	rmdir "$dir/a/run/vm1.kept"
	eventually "the guest runs again" runs a
}

accel=$(lab writer_accel)
echo "accel = $accel"
start_with auto || fail "the guest does not start"
sum=$(sum_and_write a)
process=$(qemu_pid a)
ctl a protect vm1 --wait >/dev/null || fail "not protected"
has a tracker ring || has a tracker log || { echo "no log: $(value a tracker_reason)"; exit 77; }

echo "a move"
maps_much "$process" || fail "QEMU maps only $(mapped_mb "$process") MB"
kill -STOP "${pid[b]}" # the handover waits, and QEMU stays
ctl a demote vm1 >/dev/null &
demote=$!
eventually "QEMU maps little" maps_little "$process"
kill -CONT "${pid[b]}"
wait "$demote" || fail "no demotion"
ctl b activate vm1 >/dev/null || fail "no activation"
[ "$(sum_and_write b)" = "$sum" ] || fail "a write was lost"
ctl b protect vm1 --wait >/dev/null || fail "not protected"
ctl a move vm1 >/dev/null || fail "no move back"
grep -q "memory unmapped in advance" "$dir/b.log" || fail "move has not unmapped the memory"
[ "$(sum_and_write a)" = "$sum" ] || fail "a write was lost"

echo "keep"
wait_for a state protected
crash b # else the resync would map the memory again
process=$(qemu_pid a)
maps_much "$process" && maps_much "${pid[a]}" || fail "little is mapped beforehand"
keep_in_vain
maps_little "$process" || fail "QEMU maps $(mapped_mb "$process") MB"
maps_little "${pid[a]}" || fail "remusd maps $(mapped_mb "${pid[a]}") MB"
[ "$(sum_and_write a)" = "$sum" ] || fail "memory was lost"

echo "statm cannot be read"
mount --bind /dev/null "/proc/$process/statm"
keep_in_vain
umount "/proc/$process/statm"
grep -q "will be paused longer: cannot read in /proc/PID/statm" "$dir/a.log" || fail "nothing is logged"

echo "QEMU dies meanwhile"
kill -STOP "$process"
ctl a keep vm1 2>"$dir/keep.log" &
keep=$!
is_busy() { ctl a move vm1 2>&1 | grep -q "another command"; }
eventually "keep is under way" is_busy
kill -KILL "$process"
! wait "$keep" || fail "a dead guest was kept"
grep -q "role changed\|signal 9" "$dir/keep.log" || fail "keep was not answered"
finish

echo "a tracker of page tables keeps its entries"
start_with pagemap || { echo "skipped pagemap: this kernel lacks that tracker"; exit 0; }
keep_in_vain
maps_much "$(qemu_pid a)" || fail "pagemap has lost its entries"
