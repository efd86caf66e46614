#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# On shared disks, a switchover survives the death of the backup's store after the primary has ended
# its guest (S10, S13).
# shellcheck source=tests/store/last_epoch_lab.sh
. "$(dirname "$0")/last_epoch_lab.sh"

store_at() { pgrep -P "${pid[$1]}" -x nbdkit; }
has_other_store() { [ "$(store_at "$1")" != "$2" ] && is_backup "$1"; }
kill_store() { # NODE
	local store
	store=$(store_at "$1")
	kill -KILL "$store"
	eventually "$1 has a new store" has_other_store "$1" "$store"
}
takes_over() { # NODE
	ctl "$1" -t 20 activate vm1 --peer-is-dead >"$dir/activate.log" 2>&1 ||
		fail "$step: no takeover: $(cat "$dir/activate.log")"
}

begin "the store dies twice between the handover and the takeover"
configure shared
runs_on a
writes a 1
ends a demote
kill_store b
kill_store b
# As if the primary's path to the disk had failed: the write must come from the backup.
qemu-io -f raw -c "write -q -P 0 20040k 4k" "$dir/a/disk"
takes_over b
has_now a 1

begin "an earlier switchover's writes do not come back"
protects b
writes b 2
ends b demote
takes_over a
protects a
writes a 3
ends a demote
kill_store b
takes_over b
has_now a 3
