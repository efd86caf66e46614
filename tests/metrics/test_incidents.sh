#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The report of two real remusd after a crash, a failover, a switchover and a shutdown.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/../pair/two_nodes.sh"

shows() { # NODE TEXT
	local end=$((SECONDS + 30))
	until ctl "$1" report vm1 2>/dev/null | grep -F -- "$2" >/dev/null; do
		[ "$SECONDS" -lt "$end" ] || fail "$1: the report lacks '$2'"
		sleep 0.1
	done
}
past() { [ "$EPOCHSECONDS" -gt "$1" ]; }

up a
up b
until_is a state syncing
until_is b state syncing
ctl a start vm1 >/dev/null
ctl a protect vm1 --wait >/dev/null
shows a "<td>Runs here, protected by b"
crash a
crashed=$EPOCHSECONDS
rm -rf "$dir"/a/run/*
until_is b link_up false
ctl b activate vm1 --peer-is-dead >/dev/null
shows b "Failover: the guest resumed here"
until past "$crashed"; do sleep 0.1; done
up a
shows a "remusd crashed or was killed; counted as not protected"
shows a "Without remusd"

ctl b protect vm1 --wait >/dev/null
ctl b move vm1 --wait >/dev/null
shows a "Planned switchover"
ctl a protect vm1 --off >/dev/null
shows a "<td>Runs here, and protection is switched off"
ctl a protect vm1 --on --wait >/dev/null
ctl a stop vm1 >/dev/null
wait "${pid[a]}" || fail "remusd failed"
shows b "the primary has shut the guest down"
up a
shows a "remusd exited; the VM is shut down"
shows a "<strong>Shut down"
shows a "remusd crashed"
