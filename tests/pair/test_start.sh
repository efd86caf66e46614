#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Without a cluster, `remusctl start` on the second node boots no second copy beside
# one that runs on the first.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

refused() { # NODE PATTERN
	local out
	! out=$(ctl "$1" start vm1 2>&1) || fail "$1 starts a second copy"
	grep -q "$2" <<<"$out" || fail "$1: $out"
	[ "$(value "$1" role)" = backup ] || fail "$1: $(value "$1" role)"
}

up a
until_is a role backup
ctl a start vm1 >/dev/null || fail "the first start needs a peer"
up b
until_is b role backup
refused b 'vm1 runs on a already'
[ "$(value a role)" = primary ] || fail "a was ended by being asked"
ctl a start vm1 >/dev/null || fail "a start where it runs is no success"

# What nobody runs is started anywhere.
ctl a demote vm1 --end >/dev/null
ctl b start vm1 >/dev/null || fail "b does not start what a has ended"
refused a 'vm1 runs on b already'
