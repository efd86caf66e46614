#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest without a network card is started, protected, moved and taken over as any other one,
# also with a gate that would want an interface.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

for n in a b; do
	printf '%s\n' "nic = none" "gate = plug" >>"$dir/$n/vm1.conf"
done
up a
up b
until_is a role backup
until_is b role backup
ctl a start vm1 >/dev/null || fail "it is not started"
ctl a protect vm1 >/dev/null || fail "it is not protected"
until_is a state protected
until_is b state standby
ctl a demote vm1 >/dev/null || fail "it is not handed over"
ctl b activate vm1 >/dev/null || fail "it does not go on at b"
until_is a role backup
ctl b protect vm1 >/dev/null || fail "it is not protected by a"
until_is b state protected
crash b
ctl a activate vm1 --peer-is-dead >/dev/null || fail "a does not take over"
until_is a state active
[ "$(ip -br link | grep -vc '^lo\|^va')" -eq 0 ] || fail "an interface was made: $(ip -br link)"
