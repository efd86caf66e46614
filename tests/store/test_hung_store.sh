#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A disk store that hangs is not killed while only it has a part of the last copy (S10).
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

store_at() { pgrep -P "${pid[$1]}" -x nbdkit; }
# The store is given up after 10 s where that is permitted; no event marks that it is not.
outlasts_timeout() { # NODE
	local end=$((SECONDS + 13))
	until_matches "$1" waits_for "the disk store, which does not respond"
	while ((SECONDS < end)); do
		[ "$(store_at "$1")" = "$store" ] || fail "$step: the store was killed"
		sleep 0.5
	done
}

begin "a takeover waits for the store that has the epochs of a shared disk"
fresh
sed -i "s|^disk = .*|disk = $dir/shared shared|" "$dir"/?/vm1.conf
image "$dir/shared" 7
up a
up b
until_matches a disks '^good$'
until_matches b disks '^good$'
boots a
protects a
writes a 1
run a checkpoint
crash a
until_matches b link_up '^(0|false|no)$'
store=$(store_at b)
kill -STOP "$store"
ctl b -t 120 activate vm1 --peer-is-dead >"$dir/activate.log" 2>&1 &
activate=$!
outlasts_timeout b
kill -CONT "$store"
wait $activate || fail "$step: no takeover"
qemu-io -r -U -f raw -c "read -q -P 1 20040k 4k" "$dir/shared" || fail "$step: a write is lost"
until_matches b waits_for '^$'

begin "keep does not leave a guest paused for a store that holds nothing"
fresh
image "$dir/a/disk" 7
idle a
boots a
store=$(store_at a)
kill -STOP "$store"
gives 1 "the disk store does not respond" ctl a -t 60 keep vm1
kill -CONT "$store"
writes a 2
run a keep
wait "${pid[a]}"
unset 'pid[a]'

begin "keep tells if a dead store has taken the guest with it"
pair_of_files
kill -KILL "$(store_at a)"
until_matches a state '^failed$'
gives 0 "done: the guest had ended or failed here, and is not preserved" ctl a keep vm1
