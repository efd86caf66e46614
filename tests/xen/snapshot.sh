# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# snapshot.sh - both Xen hosts return to an earlier instant; a part of lib.sh.
#
#   snapshot_or KEY CMD...   the first time, CMD brings the hosts into a state, which is saved.  Later
#                            they resume from it.  KEY has all that the state depends on.

snapshot_file() { echo "$LAB_DIR/snapshot-$(cksum <<<"$1" | tr -d ' ')-$2.qcow2"; } # KEY HOST

# HOST COMMAND.  The monitor answers the second command when the first is done.
xen_monitor() {
	local line
	printf '%s\ninfo status\n' "$2" >"$LAB_DIR/$1.monitor.in"
	while read -r line; do
		[[ $line != Error* ]] || die "$1: $2: $line"
		[[ $line != "VM status"* ]] || return 0
	done <"$LAB_DIR/$1.monitor.out"
	die "$1: its emulator has ended"
}

snapshot_save() { # KEY
	local h
	for h in alpha beta; do xen_monitor "$h" stop; done
	for h in alpha beta; do
		xen_monitor "$h" "savevm lab"
		cp "$LAB_DIR/$h.qcow2" "$(snapshot_file "$1" "$h")"
	done
	for h in alpha beta; do xen_monitor "$h" cont; done
}

# The switch forgets the addresses behind a port whose emulator ends.
snapshot_load() { # KEY
	local h
	xen_off
	for h in alpha beta; do xen_power "$h" "$1"; done
	for h in alpha beta; do xen_wait "$h"; done
}

snapshot_or() {
	if [ -e "$(snapshot_file "$1" beta)" ]; then
		snapshot_load "$1"
	else
		"${@:2}"
		snapshot_save "$1"
	fi
}
