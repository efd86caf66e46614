# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# audit - what the memory audit costs a guest, by the guest's size.

table_audit() {
	local used=1024 windows=61 lines mb pass cpu guest
	[ "$QUICK" = false ] || used=64 windows=1
	table audit "The memory audit: a memory-bound guest's speed with it, against without" \
		"mb|guest MB|0" "pass|pass s|0" "cpu|CPU %|2" "guest|guest|3"
	step "$windows windows for each size"
	lines=$("$BENCH_BIN/bench_audit" "$used" "$windows" 0 1024 16384 65536) ||
		die "audit: bench_audit fails"
	while read -r mb pass cpu guest; do
		row mb="$mb" pass="$pass" cpu="$cpu" guest="$guest"
	done < <(jq -r '"\(.mb) \(.pass) \(.cpu) \(.guest)"' <<<"$lines")
	note "The guest is a thread on a processor of its own. 0 MB: no audit, the noise."
	load_note
	table_end
}
