#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# "Protected" waits for the first trial, and a guest leaves only once the other node has loaded it.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

define tcg
sed -i 's/^interval.*/interval = 10s/' "$dir"/?/vm1.conf
# b's trials wait for a lock, and only its waiting QEMU lacks a device.
sed -i "2i [[ \$* != *share=off* ]] || flock -s $dir/trial true" "$dir/b/qemu"
sed -i "2i [[ \$* != *share=on* || -e $dir/mended ]] || set -- \"\$@\" -machine hpet=off" "$dir/b/qemu"
exec {lock}>"$dir/trial"
flock "$lock"

echo "- not protected before a trial"
pair
wait_for a reason "*on trial*"
has a state syncing || fail "a is $(value a state)"
! grep "protected by" "$dir/a.log" || fail "a has logged protection"
flock -u "$lock"
wait_for a state protected

echo "- the guest stays if it does not load"
for command in move demote; do
	[ $command = move ] || touch "$dir/mended" # for the QEMU after the one that waits
	resyncs=$(value a resyncs)
	gives 1 "keeps running here.*hpet" ctl a $command vm1
	counts a
	eventually "a resync" grep -q "switchover was called off" "$dir/b.log"
	wait_for a resyncs $((resyncs + 1))
	wait_for a state protected
	: >"$dir/b.log"
done

echo "- memory that a load may have changed gets no deltas, also after a crash of its remusd"
kill -STOP "$(pgrep -P "${pid[b]}" -f share=on)"
: >"$dir/a.log"
gives 1 "" ctl a move vm1 &
move=$!
eventually "b loads" grep -q "the guest was stopped" "$dir/b.log"
has b role backup || fail "b is $(value b role)" # its loop has got past that line
kill -KILL "${pid[b]}"
{ wait "${pid[b]}" || :; } 2>/dev/null
wait "$move"
up b
eventually "b has its checkpoint" grep -q "restored the preserved epoch" "$dir/b.log"
wait_for a state protected
grep -q "connected to b.*: full sync" "$dir/a.log" && ! grep "partial sync" "$dir/a.log" ||
	fail "a builds on that memory"

echo "- and leaves if it does"
ctl a move vm1 --wait
grep -q "trial succeeded" "$dir/a.log" || fail "move has not waited for the trial"
counts b

echo "- a guest whose checkpoints have stopped is not protected"
guest=$(pgrep -P "${pid[b]}" -f share=on)
kill -STOP "$guest"
! ctl b -t 1 checkpoint vm1 || fail "a stopped QEMU has made a checkpoint"
wait_for b state syncing
kill -CONT "$guest"
wait_for b state protected
