#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest's node takes another peer while it runs, and only when the former one cannot take over.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

refused() { # NODE CAUSE SETTING...
	local said before
	before=$(value "$1" peer)
	! said=$(ctl "$1" set vm1 "${@:3}" 2>&1) || fail "$1 takes ${*:3}"
	[[ $said == *"$2"* ]] || fail "$1 says: $said"
	[ "$(value "$1" peer)" = "$before" ] || fail "$1 has refused it, and done it"
}

mkdir "$dir/c" "$dir/c/run" "$dir/c/state" "$dir/c/ram"
sed "s|$dir/b/|$dir/c/|" "$dir/b/vm1.conf" >"$dir/c/vm1.conf"
for n in a b c; do
	printf 'node = c 192.0.2.2:7071\npair = a %s\n' "${n/a/b}" >>"$dir/$n/vm1.conf"
done
up a
until_is a state syncing
ctl a start vm1 --peer-is-dead
up b
ctl a protect vm1
until_is a state protected
generation=$(value a generation)

refused a "the backup b is connected" peer=c
refused b "run the command where the guest runs" peer=c
ctl a set vm1 peer=b # said twice

# It has an epoch still, with which it comes back below.
ctl b keep vm1
wait "${pid[b]}"
unset "pid[b]"
until_is a link_up false
refused a "b may still take over" peer=c
ctl a alone vm1 --peer-is-dead
for n in a d ""; do
	refused a "'$n' is not another node of vm1: remusd was started with a, b and c" "peer=$n"
done
refused a "one after the other" peer=c recover=none

up c
ctl a set vm1 peer=c
until_is a state protected
[ "$(value a ticket) $(value a generation)" = "protected(a,c) $((generation + 1))" ] ||
	fail "the ticket is $(value a ticket) of $(value a generation)"

crash c
until_is a link_up false
ctl a alone vm1 --peer-is-dead
up b
until_is b state standby
ctl a set vm1 peer=b
until_is a state protected
! grep "partial sync" "$dir/a.log" || fail "an epoch of two generations ago was built on"
crash a
until_is b link_up false
ctl b activate vm1 --peer-is-dead
until_is b state active
