#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# No command as typed leads to two guests, or to none: a backup that knows that it has been away
# refuses a plain activate, and demote keeps the guest from a backup that could not run it.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

run() { out=$(ctl "$1" "$2" vm1 "${@:3}" 2>&1) || fail "$*: $out"; }
refuses() { # TEXT NODE COMMAND [OPTION]
	! out=$(ctl "$2" "$3" vm1 "${@:4}" 2>&1) || fail "${*:2}: accepted"
	[[ $out == *"$1"* ]] || fail "${*:2}: $out"
}
# No interface notices this.
cut() { ip route add blackhole 192.0.2.2; }
heal() { ip route del blackhole 192.0.2.2; }
goes_alone() {
	until_is a link_up false
	run a alone --peer-is-dead
}
is_away() { # CAUSE
	until_is b state standby
	until_is b link_up false
	refuses "has been away ($1" b activate
	refuses "may still run the guest" b move
	run b status
	[[ $out == *"$1"* && $out != *"remusctl activate"* ]] || fail "the status advises: $out"
}
returns() {
	run a protect --wait
	until_is b away ""
}
stops() {
	wait "${pid[$1]}" || fail "remusd on $1 has failed"
	unset "pid[$1]"
}

for n in a b; do
	echo "link_timeout = 2s" >>"$dir/$n/vm1.conf"
	mount -t tmpfs tmpfs "$dir/$n/state"
	up $n
	until_is $n role backup
done
run a start
returns

echo "-- its remusd is restarted"
run b keep
stops b
goes_alone
cut
up b
is_away "its remusd was restarted"
heal
returns

echo "-- it is frozen"
kill -STOP "${pid[b]}"
goes_alone
cut
sleep 0.5 # the primary's timeout began before the freeze
kill -CONT "${pid[b]}"
is_away "its remusd or host was frozen"
heal
returns

echo "-- its interface is down"
ip -n "$other" link set vb down
goes_alone
is_away "its replication interface was down"
ip -n "$other" link set vb up
returns

echo "-- it cannot store the ticket that the primary shows"
cut
goes_alone
until_is b link_up false
mount -o remount,ro "$dir/b/state"
heal
until_is b away "it ended or refused a connection from the primary"
mount -o remount,rw "$dir/b/state"
returns

echo "-- the backup becomes unfit just before a demotion"
mount -o remount,ro "$dir/b/state"
refuses "b could not run the guest" a demote
run a checkpoint
until_is b handed_over false
refuses "is connected" b activate

echo "-- or has been for a while; --force hands the guest over"
until_is a demote_obstacle "$(value b unfit)"
resyncs=$(value a resyncs)
refuses "cannot be stored" a demote
[ "$(value a link_up),$(value a resyncs)" = "true,$resyncs" ] || fail "the refusal was late"
mount -o remount,rw "$dir/b/state"
until_is a state protected
mount -o remount,ro "$dir/b/state"
run a demote --force
until_is a role backup
mount -o remount,rw "$dir/b/state"
run b activate

echo "-- a backup that has not been away needs no option"
run b protect --wait
crash b
until_is a link_up false
run a status
[[ $out == *"only if b is certainly off"* ]] || fail "the advice has no condition: $out"
run a activate
