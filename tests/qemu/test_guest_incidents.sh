#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest's watchdog and its panic are logged, told once, and part of the history.
# shellcheck source=tests/qemu/orders.sh
. "$(dirname "$0")/orders.sh"
# shellcheck source=tests/pair/hook.sh
. "$(dirname "$0")/../pair/hook.sh"
grep -q 'define HAVE_LIBCURL' "$build/config.h" || cannot_run "built without libcurl"

echo "$HOOK/all" | tee "$dir"/{a,b}/alerts >/dev/null
protected_guest tcg "qemu_arg = -device ib700 -device pvpanic"

has_booted() { [ "$(starts_of a)" = "$1" ]; }
for boots in 2 3; do
	order a 5 0x443 14 # the watchdog fires after 2 s
	eventually "the watchdog resets the guest" has_booted $boots
done
hears /all watchdog@a
[ "$(grep -c "the guest's watchdog has fired" "$dir/a.log")" = 2 ] || fail "a reset is not logged"
wait_for a state protected

poke a 0x1024 0x505
poke a 0x1028 1
poke a 0x1020 5
wait_for a state failed
hears /all "watchdog@a panic@a"
exits 0 ctl a report vm1 --config-dir "$dir/a"
says "The guest.*s watchdog fired" "The guest panicked"
