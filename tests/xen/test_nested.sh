#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# nested.sh, on samples of Xen's console and without a Xen: only the emulation's fault is retried.
set -euo pipefail
src=${top_srcdir:-$(dirname "$0")/../..}
# shellcheck source=/dev/null
. "$src/tests/lib/common.sh"
# shellcheck source=/dev/null
. "$src/tests/xen/nested.sh"
make_tmp LAB_DIR

fact() { echo "# $*"; }
xen_guest_log() { :; }
xen_off() { :; }

# Each try takes the next argument: "ok", or what the console shows when the try fails.
attempt() {
	local n
	echo >>"$LAB_DIR/tries"
	n=$(wc -l <"$LAB_DIR/tries")
	[ "${!n}" != ok ] || return 0
	printf '(XEN) Freed 620kB init memory\r\n\0%s\r\n(XEN) CPU:    1\r\n' "${!n}" \
		>>"$LAB_DIR/beta-console.log"
	on_exit echo "--- alpha"
	die "client: acked=30 stored=29 lost=1"
}

expect() { # EXIT TRIES LAST-LINE OUTCOME...
	local rc
	rm -f "$LAB_DIR"/*
	: >"$LAB_DIR/alpha-console.log"
	set +e
	(nested_case pvh attempt "${@:4}") >"$LAB_DIR/out" 2>&1
	rc=$?
	set -e
	[[ $rc -eq $1 && $(wc -l <"$LAB_DIR/tries") -eq $2 && $(tail -n 1 "$LAB_DIR/out") == *"$3"* ]] ||
		die "${*:4}: exit $rc after $(wc -l <"$LAB_DIR/tries") tries: $(cat "$LAB_DIR/out")"
}

triple='(XEN) d5v0 Triple fault - invoking HVM shutdown action 1'
crash='(XEN) domain_crash called from arch/x86/hvm/svm/svm.c:2632'

expect 0 1 '' ok
expect 0 2 "# retry 1 of 1 after $triple" "$triple" ok
expect 0 2 "# retry 1 of 1 after $crash" "$crash" ok
expect 1 2 'failed twice' "$triple" "$triple" ok
expect 1 2 'lost=1' "$triple" '' ok
for other in '' \
	'(XEN) d0v0 Triple fault - invoking HVM shutdown action 1' \
	'(XEN) domain_crash called from arch/x86/mm/p2m.c:354' \
	'(XEN) HVM d2v0 restore: CPU 0' \
	'Kernel panic - not syncing: Attempted to kill init!'; do
	expect 1 1 'lost=1' "$other" ok
done
