#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A backup whose /var, /run and /dev/shm others have filled takes over all the same.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

mount -t tmpfs -o size=64k tmpfs "$dir/b/state"
mount -t tmpfs -o size=64k tmpfs "$dir/b/run"
mount -t tmpfs -o size=1M tmpfs /dev/shm
fill() { dd if=/dev/zero of="$1/other" bs=4k 2>/dev/null || :; }

up a
until_is a role backup
ctl a start vm1 --peer-is-dead >/dev/null
up b
ctl a protect vm1 >/dev/null
until_is a state protected
for place in "$dir/b/state" "$dir/b/run" /dev/shm; do
	fill "$place"
	! echo x >"$place/one-more" 2>/dev/null || fail "$place is not full"
done
[ "$(value b state)" = standby ] || fail "b cannot be asked, or is no standby"
crash a
until_is b link_up false
ctl b activate vm1 --peer-is-dead >/dev/null || fail "b does not take over"
[ "$(value b state)" = active ] || fail "b: $(value b state)"
[ "$(value b ticket)" = 'alone(b)' ] || fail "b: $(value b ticket)"
