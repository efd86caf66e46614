# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The tracker of a running guest begins to lose writes.  The audit finds that out, another
# tracker takes its place and fails likewise, and the takeover that follows loses nothing.
LOSSY=/run/tracker-loses
lossy_remusd() {
	"${CC:-gcc}" -D_GNU_SOURCE -O2 -shared -fPIC -o "$LAB_DIR/lossy.so" \
		"$TESTS_DIR/lib/lossy_tracker.c"
	host_exec alpha bash -ec "
		printf '%s\n' '#!/bin/sh' 'export LOSSY_WHILE=$LOSSY LD_PRELOAD=$LAB_DIR/lossy.so' \
			'exec /usr/sbin/remusd \"\$@\"' >/usr/local/sbin/remusd
		chmod 755 /usr/local/sbin/remusd"
}

export PAIR_PREPARE=lossy_remusd
pair_up
first=$(get alpha .tracker)
[[ $first == log || $first == ring ]] || skip "$(get alpha .tracker_reason)"
client_begin
client_goes_on
wait_until 120 get_above alpha .memory_audit_passes 0 || die "no audit completes"
get_is alpha .memory_mismatches 0 || die "a false alarm: $(get alpha .memory_alarm)"

is_replaced() { # TRACKER FLAG ALARMS
	local begin resyncs
	begin=$(now_ms) resyncs=$(get alpha .resyncs_full)
	host_exec alpha touch "$2"
	soon alpha .memory_mismatches "$3" 120
	fact "found after $(($(now_ms) - begin)) ms: $(get alpha .memory_alarm)"
	protected_soon alpha
	! get_is alpha .tracker "$1" || die "the tracker is still $1"
	[[ $(get alpha .memory_alarm) == *"tracker $1; replaced by $(get alpha .tracker)" ]] ||
		die "$(get alpha .memory_alarm)"
	get_above alpha .resyncs_full "$resyncs" || die "memory was not sent again"
	client_goes_on
	get_is alpha .memory_mismatches "$3" || die "again: $(get alpha .memory_alarm)"
}
is_replaced "$first" "$LOSSY.log" 1
if get_is alpha .tracker pagemap; then # Linux 6.7
	is_replaced pagemap "$LOSSY" 2
	get_is alpha .tracker compare || die "the tracker is $(get alpha .tracker)"
fi

loses_host alpha
soon beta .state active
client_goes_on
client_end
