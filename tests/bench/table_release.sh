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

# The released version's status counts it otherwise, and a short pause makes no events.
release_pause() {
	if [ "$(vm_get alpha .pause_by)" = library ]; then
		wait_epochs 100
		status_of alpha .pause_us.p50
		return
	fi
	host_exec alpha "${QEMU_EVENTS[@]}" pause "$RELEASE_S" || give_up "no pauses were seen"
}

release_cpu() {
	local ns began
	began=$(now_ms) ns=$(host_worked_ns alpha)
	sleep "$RELEASE_S"
	calc "($(host_worked_ns alpha) - $ns) / ($(now_ms) - $began) / 1e4"
}

release_sets() {
	load_begin 200000
	sleep 0.3
	load_mark
	sleep 1
	load_end
}

# release_each NUMBER COMMAND: one more figure of that column, for each of the intervals.
release_each() {
	local interval
	for interval in "${intervals[@]}"; do
		host_exec alpha remusctl set "$VM" "interval=$interval" >/dev/null
		"$2" >>"$dir/$version, $interval.$1"
	done
}

release_round() { # VERSION ROOT INTERVAL...
	local version=$1 intervals=("${@:3}") tracker
	step "$version"
	hosts_with "$2"
	pair_up 256 "" "interval = $3" "$(observed_qemu)"
	protect
	tracker=$(status_of alpha .tracker)
	case $tracker in ring | log) ;; *) # older releases have no log
		[ "$tracker" = "${RELEASE_TRACKER:=$tracker}" ] ||
			give_up "one tracks pages by $tracker, the other by $RELEASE_TRACKER" ;;
	esac
	sleep 2 # the backup tries a takeover out
	release_each 1 release_pause
	release_each 2 release_cpu
	load_begin 2000
	release_each 3 release_pause
	load_end >/dev/null
	for _ in $(seq "$RELEASE_S"); do
		release_each 4 release_sets
	done
	pair_down
}

table_release() {
	local RELEASE_S=4 rounds=5 dir='' what words n v
	[ "$QUICK" = false ] || RELEASE_S=2 rounds=1
	make_tmp dir
	release_build "$FIRST_RELEASE"
	lab_once
	table release "The released version and this one" "what|version, interval|-" \
		"v1|idle: pause us|0" "r1|ratio|2" "v2|CPU %|1" "r2|ratio|2" \
		"v3|redis: pause us|0" "r3|ratio|2" "v4|SETs/s|0" "r4|ratio|2"
	for _ in $(seq "$rounds"); do
		release_round released "$RELEASE_ROOT" 25
		release_round this "$PRODUCT_ROOT" 25 auto
	done
	for what in "released, 25" "this, 25" "this, auto"; do
		words=()
		for n in 1 2 3 4; do
			v=$(median "$dir/$what.$n" 1)
			words+=("v$n=$v" "r$n=$(calc "$v / $(median "$dir/released, 25.$n" 1)")")
		done
		row what="$what" "${words[@]}"
	done
	note "ratio: to the first line. Each figure of $RELEASE_S s; medians of $rounds rounds, in" \
		"which the two take turns. The pause of redis is at 2,000 SETs a second."
	load_note
	table_end
}
