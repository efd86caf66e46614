#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The first epoch after a link failure has all of the guest's memory.  The backup does not stage it
# in memory, and keeps its old checkpoint for as long as that may take over.
# shellcheck source=tests/threads/heavy_nodes.sh
. "$(dirname "$0")/heavy_nodes.sh"
[ "$(stat -fc %T "$dir")" != tmpfs ] || { echo "TMPDIR is on no disk"; exit 77; }
export REMUS_TEST_FLOOD=$dir/flood

start() { heavy_up "$1" "memory = 96M" "compression = off"; }
file_of() { find "/proc/$1/fd" -lname "$2" 2>/dev/null | head -n 1; }
staged_mib() { echo $(($(stat -Lc %b "$(file_of "$(helpers "$1" remusd-pages)" '*remus-pages*')") / 2048)); }
spills() { [ -n "$(file_of "${pid[$1]}" "$dir/$1/state/#*")" ]; }
no_spill() { ! spills "$1" && ! grep -q "$dir/$1/state/#" "/proc/$(helpers "$1" remusd-pages)/maps"; }
protected() { is "$1" state protected && is "$2" state standby; }

cut() {
	ip link set va down
	# shellcheck disable=SC2046 # PIDs
	kill -KILL $(helpers a remusd-tls) $(helpers b remusd-tls)
	eventually "the link is down" is a link_up false
	eventually "the link is down" is b link_up false
	touch "$dir/flood"
	eventually "the guest rewrites its memory" test ! -e "$dir/flood"
}
catches_up() { # PRIMARY BACKUP; sets `peak`
	local now epoch
	epoch=$(value "$2" epoch_committed)
	peak=0
	ip link set va up
	caught_up() {
		now=$(staged_mib "$2")
		((now <= peak)) || peak=$now
		(($(value "$2" epoch_committed) > epoch)) && protected "$1" "$2"
	}
	eventually "$2 catches up" caught_up "$@"
	echo "staged in memory: $peak MiB"
	((peak <= 48)) || fail "the backup has staged $peak MiB in memory"
	eventually "the file is gone" no_spill "$2"
	is "$2" resyncs_full 1 || fail "a full resync"
}
takes_over() { # PRIMARY BACKUP; the guest checks all its memory
	crash "$1"
	ctl "$2" -t 120 activate vm1 --peer-is-dead >/dev/null || fail "no takeover"
}
protect() { # PRIMARY BACKUP
	start "$2"
	ctl "$1" -t 120 protect vm1 >/dev/null || fail "replication does not start"
	eventually "protection" protected "$1" "$2"
}

# Slow enough to watch the stage grow, and to strike in mid-epoch.
tc qdisc add dev va root tbf rate 600mbit burst 1mb latency 200ms || { echo "no tbf"; exit 77; }
start a
ctl a start vm1 >/dev/null
protect a b

echo "the primary has gone on alone"
cut
ctl a alone vm1 --peer-is-dead >/dev/null
catches_up a b
! grep -q "large checkpoint" "$dir/b.log" || fail "a void checkpoint was preserved"

echo "the ticket is still protected"
cut
catches_up a b
grep -q "staging the rest" "$dir/b.log" || fail "no file was used"

echo "the primary fails in mid-epoch"
cut
epoch=$(value b epoch_committed)
tc qdisc change dev va root tbf rate 150mbit burst 1mb latency 200ms
ip link set va up
eventually "the backup uses its file" spills b
kill -STOP "${pid[a]}"
is b epoch_committed "$epoch" || echo "too late: the epoch is complete"
takes_over a b

echo "the disk loses a write before the ACK, and then one after it"
tc qdisc del dev va root
REMUS_TEST_SPILL_ERRORS=5 protect b a
cut
ip link set va up
eventually "the first error" grep -q "cannot write a staged" "$dir/a.log"
eventually "protection" protected b a
is a resyncs_full 1 || fail "the old checkpoint was discarded"
cut
ip link set va up
eventually "a full resync" is a resyncs_full 2
eventually "protection" protected b a
grep -q "discarded: the disk has lost" "$dir/a.log" || fail "the cause is not logged"
takes_over b a
! grep -E 'corrupt|digest|memory differed' "$dir"/?.log || fail "wrong memory"
