#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest's last writes reach both disks, or the backup is known to be older.  LAST_SLOW=1 adds the
# faults that take seconds of waiting.
# shellcheck source=tests/store/last_epoch_lab.sh
. "$(dirname "$0")/last_epoch_lab.sh"

store_of() { pgrep -P "${pid[$1]}" -x nbdkit; }
is_recorded() { [ -s "$dir/$1/state/vm1.older" ]; }

begin "shutdown: the disks are equal when it returns, and the backup can boot alone"
configure
echo "shutdown_timeout = 0" >>"$dir/b/vm1.conf"
runs_on a
writes a 1
ends a shutdown --json
says '"forced": ?false' '"older": ?false'
has_now b 1
equal_now
is a last_writes both
until_matches b disks_current true
refuses "no committed epoch" b activate --peer-is-dead
crash a
crash b
idle b
boots b

begin "demote --end kills the guest"
ready a
protects b
writes b 2
ends b demote --end
has_now a 2
equal_now

begin "stop --end, in place of a shutdown that has failed"
runs_on a
writes a 3
ends a stop --end
wait "${pid[a]}"
unset 'pid[a]'
has_now b 3
equal_now

begin "a plain stop leaves the checkpoint, and its takeover overwrites the old primary"
runs_on b
writes b 4
down b
until_matches a link_up false
run a activate --peer-is-dead
writes a 5
ready b
protects a
has_now b 5

begin "the backup's store stalls, and the primary dies while it waits"
writes a 6
stalled=$(store_of b)
kill -STOP "$stalled"
ctl a shutdown vm1 >/dev/null 2>&1 &
eventually "b learns of the end" is_recorded b
eventually "a has recorded its writes" grep -q "last writes are durable here" "$dir/a.log"
crash a
crash b
kill -KILL "$stalled" 2>/dev/null || : # it may have followed its remusd
wait $! || :
knows_it_is_older b
idle a
has_now a 6
until_matches a disks_boot only-here
refuses older b start --peer-is-dead

begin "the next sync ends that"
runs_on a
has_now b 6
eventually "b forgets it" test ! -e "$dir/b/state/vm1.older"

begin "the link is cut: the backup learns it later, and gives up its checkpoint"
configure "link_timeout = 1s"
runs_on a
ip link set va down
writes a 1
until_matches a link_up false
ends a shutdown --json
says '"older": ?true'
[[ $out == *"b has not confirmed"*"start the guest on a"* ]] || fail "$step: it says: $out"
is a last_writes here
has_now a 1
is b disks_current false
refuses "holds epoch" b start
ip link set va up
until_matches b state syncing
knows_it_is_older b

begin "an administrator can name the older disks"
run b source
boots b

begin "shared disks"
configure shared
runs_on a
writes a 1
ends a shutdown
has_now a 1
refuses "no committed epoch" b activate --peer-is-dead

begin "shared disks wait for a backup that may still resume the guest"
runs_on a
crash b
writes a 2
ctl a shutdown vm1 >/dev/null 2>&1 &
shutdown=$!
until_matches a last_writes 'sending|held'
! has a 2 || fail "$step: the disk was written"
ready b
wait "$shutdown" || : # it fails if b has taken too long
until_matches a role backup
has_now a 2

[ -n "${LAST_SLOW:-}" ] || exit 0

begin "shared disks: the shutdown fails instead of hanging, and alone completes it"
runs_on a
crash b
writes a 3
refuses "cannot go to the shared disks.*alone vm1 --peer-is-dead" a shutdown
is a last_writes held
refuses "last writes" a stop
! has a 3 || fail "$step: the disk was written"
run a alone --peer-is-dead
until_matches a role backup
has_now a 3

begin "the backup is frozen"
configure "link_timeout = 3s"
runs_on a
kill -STOP "${pid[b]}"
writes a 1
ends a shutdown
has_now a 1
kill -CONT "${pid[b]}"
until_matches b state syncing
eventually "b has the write, or is older" eval 'has b 1 || matches b disks_boot no'
runs_on a
equal_now

begin "the backup's store stalls"
configure
runs_on a
writes a 1
kill -STOP "$(store_of b)"
ends a shutdown
has_now a 1
is a last_writes here
kill -CONT "$(store_of b)"
until_matches b disks_boot no
knows_it_is_older b

begin "the backup is dead"
runs_on a
crash b
writes a 2
ends a shutdown
idle b
until_matches b disks_boot no
knows_it_is_older b

begin "the primary's store dies with the writes"
runs_on a
writes a 3
kill -STOP "$(store_of a)"
ctl a shutdown vm1 >"$dir/said" 2>&1 &
eventually "b learns of the end" is_recorded b
kill -KILL "$(store_of a)"
! wait $! || fail "$step: the shutdown succeeds"
grep -q "last writes may be lost" "$dir/said" || fail "$step: it says: $(<"$dir/said")"
until_matches b link_up false
run b activate --peer-is-dead
protects b
