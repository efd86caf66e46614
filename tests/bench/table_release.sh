# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# release - what a guest pays in the released version and in this one, in one run.

host_worked_ns() {
	local pid
	for pid in $(host_pids "$1"); do
		cat "/proc/$pid"/task/*/schedstat 2>/dev/null || :
	done | awk '{ ns += $1 } END { printf "%.0f\n", ns }'
}

hosts_with() { # ROOT
	local h
	for h in alpha beta; do
		host_kill "$h"
		PRODUCT_ROOT=$1 vm_host "$h"
	done
}

# release_cell ROOT INTERVAL: a line with idle pause, idle CPU %, redis' pause, most SETs/s.
release_cell() {
	local ns idle cpu pause
	step "$2, of $1"
	hosts_with "$1"
	pair_up 256 "" "interval = $2"
	protect
	sleep 2 # the backup tries a takeover out
	ns=$(host_worked_ns alpha)
	sleep "$RELEASE_S"
	cpu=$(calc "($(host_worked_ns alpha) - $ns) / $RELEASE_S / 1e7")
	idle=$(status_of alpha .pause_us.p50)
	pair_down
	pair_up 256 "" "interval = $2" # status tells of all since its start
	load_begin 2000
	protect
	sleep "$RELEASE_S"
	pause=$(status_of alpha .pause_us.p50)
	load_end >/dev/null
	load_begin 200000
	sleep "$RELEASE_S"
	echo "$idle $cpu $pause $(load_end)"
	pair_down
}

table_release() {
	local RELEASE_S=5 rounds=3 dir='' what words n
	[ "$QUICK" = false ] || RELEASE_S=1 rounds=1
	make_tmp dir
	release_build
	lab_once
	table release "The released version and this one" "what|version, interval|-" \
		"v1|idle: pause us|0" "r1|ratio|2" "v2|CPU %|1" "r2|ratio|2" \
		"v3|redis: pause us|0" "r3|ratio|2" "v4|SETs/s|0" "r4|ratio|2"
	for _ in $(seq "$rounds"); do
		release_cell "$RELEASE_ROOT" 25 >>"$dir/released, 25"
		release_cell "$PRODUCT_ROOT" 25 >>"$dir/this, 25"
		release_cell "$PRODUCT_ROOT" auto >>"$dir/this, auto"
	done
	for what in "released, 25" "this, 25" "this, auto"; do
		words=()
		for n in 1 2 3 4; do
			words+=("v$n=$(median "$dir/$what" "$n")" "r$n=$(calc \
				"$(median "$dir/$what" "$n") / $(median "$dir/released, 25" "$n")")")
		done
		row what="$what" "${words[@]}"
	done
	note "ratio: to the first line. Each figure of $RELEASE_S s; medians of $rounds rounds, in" \
		"which the three take turns. The pause of redis is at 2,000 SETs a second."
	load_note
	table_end
}
