#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# No restart of remusd ends a guest or drops an epoch.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

gone() { wait "${pid[$1]}" || fail "$1 ended with $?"; unset "pid[$1]"; }
keep() { ctl "$1" keep vm1 || fail "$1: not kept"; gone "$1"; }
nothing_stays() {
	[ -z "$(ls "$dir/$1/ram")$(find "$dir/$1/run" -name '*.kept')" ] ||
		fail "$1: something is left: $(ls "$dir/$1/ram" "$dir/$1/run")"
}
step() { echo "- $*"; }

step "a guest without a backup goes on"
up a
until_is a state syncing
ctl a start vm1
epoch=$(value a generation)
keep a
up a
until_is a state alone
[ "$(value a generation)" = "$epoch" ] || fail "it was booted anew"
nothing_stays a

step "a shared lock, as the agent's watcher takes it, is no other remusd"
gives 1 "already running here" "$build/src/remusd" -f --node a -c "$dir/a/vm1.conf" vm1
keep a
exec 8<"$dir/a/run/vm1.lock"
flock -s 8
began=$SECONDS
up a 8<&-
await grep -q "preserved state waits: .*vm1.lock: another process holds a shared lock" "$dir/a.log"
[ $((SECONDS - began)) -ge 4 ] || fail "the first attempt did not wait for the lock"
exec 8<&-
until_is a state alone
[ "$(value a generation)" = "$epoch" ] || fail "it was booted anew"

step "a protected guest goes on, and is protected again"
up b
ctl a protect vm1
until_is a state protected
generation=$(value a generation)
keep a
until_is b link_up false
[ "$(value b state)" = standby ] || fail "the backup lost its epoch"
up a
until_is a state protected
[ "$(value a generation)" = "$generation" ] || fail "it was booted anew"
nothing_stays a

step "a backup has its epoch again, and is sent only what changed"
full=$(value a resyncs_full)
keep b
up b
until_is a state protected
[ "$(value a resyncs_full)" = "$full" ] || fail "all of memory was sent"
nothing_stays b

step "the last copy outlives a restart of its remusd"
keep b
crash a
up b
until_is b state standby
ctl b activate vm1 --peer-is-dead || fail "b: nothing to take over from"
until_is b state active

step "a guest that was replaced meanwhile is not seen again"
up a
ctl b protect vm1
until_is b state protected
keep b
ctl a activate vm1 --peer-is-dead
until_is a state active
up b
ctl a protect vm1
until_is a state protected
[ "$(value b role)" = backup ] || fail "both run it"

step "another host takes the place of a lost backup, while the guest runs"
crash b
mkdir "$dir/c" "$dir/c/run" "$dir/c/state" "$dir/c/ram"
generation=$(value a generation)
sed "s/^node = b /node = c /; s|$dir/b/|$dir/c/|" "$dir/b/vm1.conf" >"$dir/c/vm1.conf"
sed -i.old 's/^node = b /node = c /' "$dir/a/vm1.conf"
keep a
up a
wait "${pid[a]}" && fail "a forgot that b may take over"
grep -q "c replaces b, which may still take over" "$dir/a.log" ||
	fail "it does not say why"
cp "$dir/a/vm1.conf.old" "$dir/a/vm1.conf"
up a
until_is a role primary
ctl a alone vm1 --peer-is-dead
sed -i 's/^node = b /node = c /' "$dir/a/vm1.conf"
keep a
up a
up c
until_is a state protected
[ "$(value a peer)" = c ] || fail "a has not heard of c"
[ "$(value a generation)" = $((generation + 1)) ] || fail "it was booted anew"

step "a guest is not lost by a definition that does not fit it"
keep a
sed -i 's/^memory = .*/memory = 4M/' "$dir/a/vm1.conf"
up a
wait "${pid[a]}" && fail "a guest of 2M runs in 4M"
grep -q "memory is 4M here, but vm1 was preserved with 2M" "$dir/a.log" ||
	fail "it does not say why"
sed -i 's/^memory = .*/memory = 2M/' "$dir/a/vm1.conf"
up a
until_is a state protected

step "what cannot be gone on from is named, and given up"
keep a
: >"$dir/a/run/vm1.kept"
up a
until_is a role backup
grep -q 'vm1.kept: cannot resume from it' "$dir/a.log" || fail "it is not named"
