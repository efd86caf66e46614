#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `remusctl protect --off` and --on under the operator.  test_takeover_clients.sh has witnesses.
# BACKUP_REMUSD names another release's remusd for b.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

is() { [ "$(value "$1" "$2")" = "$3" ] || fail "$step: $1: $2 is '$(value "$1" "$2")', not '$3'"; }
restart() {
	run "$1" keep
	wait "${pid[$1]}"
	up "$1"
}
is_off() {
	until_matches a state '^alone$'
	until_matches a gate_state '^open$'
	is a protection_off true
	is b ticket "alone(a)"
	refuses "no committed epoch" b activate --peer-is-dead
}
switched_on() {
	run a protect --on --wait
	is a protection_off false
	is b state standby
}
is_asked_off() { # a slow machine may have spent the timeout before the request
	matches a protection_off true || ctl a protect vm1 --off --timeout 1 >/dev/null 2>&1
}
# b does not answer, so the first step cannot complete.
half_off() {
	kill -STOP "${pid[b]}"
	refuses . a protect --off --timeout 300ms
	eventually "a begins" is_asked_off
	is a gate_state holding
}

begin "off: output leaves, and the backup can neither take over nor boot"
fresh
image "$dir/a/disk" 7
truncate -s 32M "$dir/b/disk"
remusd=${BACKUP_REMUSD:-} up b
up a
until_matches a disks_boot .
until_matches b state syncing
eventually "a boots" ctl a start vm1 --peer-is-dead >/dev/null 2>&1
protects a
refuses "where the guest runs" b protect
refuses "not both" a protect --off --on
run a protect --off
is a state alone
is_off
refuses "runs" b start
run a protect --off
refuses "protect vm1 --on" a protect
ctl a list --config-dir "$dir/a" | grep -q "switched off" || fail "list does not say so"
ctl a metrics --config-dir "$dir/a" | grep -q '^remus_protection_off{.*} 1$' || fail "no metric"
epochs=$(value a epochs)
writes a 2
has a 2 || fail "the write is not on a's disk"
! has b 2 || fail "the write was replicated"
is a epochs "$epochs"

begin "it stays off over a restart of remusd"
restart a
until_matches a role primary
is_off

begin "on: only the written region is copied"
differ=$(value a disks_differ_bytes)
[ "$differ" -gt 0 ] && [ "$differ" -le $((1 << 20)) ] || fail "$differ bytes are to be copied"
switched_on
same
run a protect --on
restart a
until_matches a state '^protected$'

begin "a backup that is late: output waits for it, also over a restart"
half_off
restart a
until_matches a role primary
is a gate_state holding
kill -CONT "${pid[b]}"
is_off
switched_on

begin "--on takes a half-done --off back"
half_off
run a protect --on
kill -CONT "${pid[b]}"
until_matches a state '^protected$'

begin "the backup dies meanwhile: the operator's confirmation completes it"
half_off
crash b
goes_alone a
is a protection_off true
remusd=${BACKUP_REMUSD:-} up b
until_matches b ticket 'alone\(a\)'
switched_on

begin "a lost backup may take over: refused"
crash b
until_matches a link_up false
refuses "may take over" a protect --off
remusd=${BACKUP_REMUSD:-} up b
until_matches a state '^protected$'

begin "the primary dies before the backup has heard of it: the backup takes over"
half_off
crash a
kill -CONT "${pid[b]}"
run b activate --peer-is-dead
has b 2 || fail "b lacks the write"

begin "off has ended with a's guest: the next one there is protected, also after a restart"
up a
protects b
run b move
restart a
until_matches a state '^protected$'
