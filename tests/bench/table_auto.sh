# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# auto - interval = auto beside fixed intervals.

# shellcheck source=tests/bench/table_workloads.sh
. "$BENCH_DIR/table_workloads.sh"

AUTO_S=2 AUTO_FIXED=(5 10 25 50)

workload_one() { run_client "$1" --rate 0 && jq ".acked / $1" <<<"$CLIENT"; }

# Each rests for 10 ms between its requests.
workload_sporadic() {
	# shellcheck disable=SC2016 # expands at the client
	host_exec client bash -c 'for _ in {1..8}; do redis-cli -h "$0" --latency --raw -i "$1" & done; wait' \
		"$VM_IP" "$1" | awk -v s="$1" '{ n += $4 } END { print n / s }'
}

auto_row() { # WORK NAME
	local turn interval rate best=0 cells=()
	"workload_$1" $AUTO_S >/dev/null
	for ((turn = 0; turn < AUTO_TURNS; turn++)); do
		for interval in auto "${AUTO_FIXED[@]}"; do
			step "$2: $interval"
			host_exec alpha remusctl set "$VM" "interval=$interval" >/dev/null
			"workload_$1" $AUTO_S >>"$LAB_DIR/auto-$1-$interval" || give_up "$1 fails"
		done
	done
	vm_state_is alpha protected || give_up "no longer protected"
	for interval in "${AUTO_FIXED[@]}"; do
		rate=$(median "$LAB_DIR/auto-$1-$interval" 1)
		best=$(calc "($rate > $best ? $rate : $best)")
		cells+=("ms$interval=$rate")
	done
	rate=$(median "$LAB_DIR/auto-$1-auto" 1)
	row work="$2" auto="$rate" "${cells[@]}" share="$(calc "$rate / $best")"
}

auto_servers() {
	local GUEST_INITRD=$GUEST_INITRD
	workload_image
	workloads_up
	protect
	auto_row redis "redis, 50"
	auto_row nginx "nginx, 50"
	auto_row pgbench "PostgreSQL, 8"
	pair_down
}

auto_computing() {
	guest_up small
	# shellcheck disable=SC2016 # expands in the guest
	in_guest 'setsid sh -c "renice 19 \$\$; while :; do :; done" >/dev/null &'
	protect
	auto_row one "redis, 1; computing"
	auto_row sporadic "redis, 8 that rest; computing"
	pair_down
}

table_auto() {
	local AUTO_TURNS=5 ms columns=()
	[ "$QUICK" = false ] || AUTO_TURNS=1
	for ms in "${AUTO_FIXED[@]}"; do columns+=("ms$ms|$ms ms|0"); done
	lab_once
	table auto "Replies a second, by checkpoint interval" "work|server, clients|-" "auto|auto|0" \
		"${columns[@]}" "share|auto/best|2"
	auto_servers
	auto_computing
	note "computing: the guest also runs a loop at the lowest priority. Clients that rest do so for" \
		"10 ms after each reply. PostgreSQL: transactions. Medians of $AUTO_TURNS runs of $AUTO_S s, in turns."
	load_note
	table_end
}
