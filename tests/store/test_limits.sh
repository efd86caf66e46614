#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A disk's limits hold on each node that runs the guest, and hold up no checkpoint.  Only lower bounds
# of times are judged, which a busy machine cannot break.
# shellcheck source=tests/store/last_epoch_lab.sh
. "$(dirname "$0")/last_epoch_lab.sh"

bench() { # NODE OPTION...
	timeout 60 qemu-img bench -f raw "${@:2}" "nbd+unix:///disk0?socket=$dir/$1/run/vm1.nbd" >/dev/null ||
		fail "$step: the guest's requests fail"
}
takes_at_least() { # MS NODE OPTION...
	local began=${EPOCHREALTIME/./} ms
	bench "${@:2}"
	ms=$(((${EPOCHREALTIME/./} - began) / 1000))
	((ms >= $1)) || fail "$step: ${*:3} took only $ms ms"
}
# Each is a second's worth, beyond the burst and the one request that passes whole.
is_limited() { # NODE
	takes_at_least 1000 "$1" -d 8 -s 4k -c 56
	takes_at_least 1000 "$1" -d 8 -s 64k -c 19 -w
}
limit() { sed -i "s|^disk = .*|& $*|" "$dir"/?/vm1.conf; }

begin "unprotected, protected, with a new store, and after a failover"
configure
limit read_iops=50/5 write_rate=1M/128K
ready a b
boots a
is_limited a
store=$(pgrep -P "${pid[a]}" -x nbdkit)
kill -KILL "$store"
eventually "a has a new store" grep -q "the disk store is gone" "$dir/a.log"
until_matches a disks '^good$'
is_limited a
protects a
is_limited a
crash a
eventually "b takes over" ctl b activate vm1 --peer-is-dead >/dev/null 2>&1
is_limited b

begin "on a node that has handed the guest over, and gets it back"
ready a
protects b
ends b demote
ends a activate
protects a
crash a
eventually "b takes over" ctl b activate vm1 --peer-is-dead >/dev/null 2>&1
is_limited b

begin "checkpoints let a day's worth of requests pass, and leave no debt"
configure
sed -i 's/^interval.*/interval = 20ms/' "$dir"/?/vm1.conf
limit write_rate=100
runs_on a
bench a -d 8 -s 1M -c 9 -w
run a protect --off
timeout 30 qemu-io -f raw -c 'write -q 0 512' "nbd+unix:///disk0?socket=$dir/a/run/vm1.nbd" ||
	fail "$step: the guest still waits"

begin "the pause for a restart lifts them too, where writes go through"
tell_store a "valve limits"
bench a -d 1 -s 1M -c 3 -w
