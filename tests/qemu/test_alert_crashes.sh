#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Protection that remusd has switched off after repeated crashes is told as lost.  No crash is a cold boot.
# shellcheck source=tests/qemu/orders.sh
. "$(dirname "$0")/orders.sh"
# shellcheck source=tests/pair/hook.sh
. "$(dirname "$0")/../pair/hook.sh"
grep -q 'define HAVE_LIBCURL' "$build/config.h" || cannot_run "built without libcurl"

echo "$HOOK/all" >"$dir/a/alerts"
protected_guest tcg
for crashes in 1 2 3 4 5; do
	kill -KILL "${pid[a]}"
	{ wait "${pid[a]}" || :; } 2>/dev/null
	up a
	wait_for a crashes $crashes
	wait_for a role primary
	[ $crashes = 5 ] || wait_for a state protected
done
hears /all lost@a
grep -q "without protection: remusd has crashed 5 times.*protect vm1 --on" "$dir/hook.log" ||
	fail "$(<"$dir/hook.log")"
eventually "protection is switched on" ctl a protect vm1 --on
hears /all "lost@a regained@a"
