# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# workloads - what a guest loses in all: ordinary servers and a build, unprotected and
# protected.

# shellcheck source=tests/bench/workload_image.sh
. "$BENCH_DIR/workload_image.sh"
# shellcheck source=tests/bench/workload_clients.sh
. "$BENCH_DIR/workload_clients.sh"

# workloads_measure HYPERVISOR PROTECTION WORK...: a cell each.
workloads_measure() {
	local work began bytes result rate p50 p99
	for work in "${@:3}"; do
		step "$1, $2: $work"
		began=$(now_ms) bytes=$(alpha_sent)
		result=$("workload_$work" "$WORKLOAD_S") || die "$work fails: $1, $2"
		read -r rate p50 p99 <<<"$result"
		cell on="$1" by="$2" work="$work" rate="$rate" p50="$p50" p99="$p99" \
			mbit="$(calc "$(($(alpha_sent) - bytes)) / 125 / $(($(now_ms) - began))")"
	done
}

# Caches are filled, and the emulator has translated the programs.
workloads_warm() { WORKLOAD_S=3 workloads_measure warming up "$@" 3>/dev/null; }

workloads_up() { # LINE...
	cp --sparse=always "$WORKLOAD/disk" "$(vm_image alpha)"
	truncate -r "$WORKLOAD/disk" "$(vm_image beta)"
	VM_WORDS=remus.disk=1 pair_up 1024 "" "disk = /var/lib/remus/$VM.img" "$@"
	host_exec client redis-cli -h "$VM_IP" config set appendonly no >/dev/null
	wait_until 60 workload_client /pgbin/pg_isready -h "$VM_IP" || give_up "no PostgreSQL"
}

# The host's speed drifts, so the guest is protected and unprotected in turns.
workloads_qemu() { # GUEST WORKS INTERVALS LINE...
	local works interval turn
	read -ra works <<<"$2"
	server_hosts
	workloads_up "${@:4}"
	workloads_warm "${works[@]}"
	for ((turn = 0; turn < WORKLOAD_TURNS; turn++)); do
		workloads_measure "$1" none "${works[@]}"
		host_exec alpha remusctl protect "$VM" --on >/dev/null
		protect
		for interval in $3; do
			host_exec alpha remusctl set "$VM" "interval=$interval" >/dev/null
			workloads_measure "$1" "$interval" "${works[@]}"
			vm_state_is alpha protected || give_up "no longer protected"
		done
		host_exec alpha remusctl protect "$VM" --off >/dev/null
	done
	pair_down
}

# The lines of one work together, each beside the first of them; of turns, the one with the median rate.
workloads_shares() {
	jq -cs 'group_by(.on, .work)[] | map(.by) as $order |
		group_by(.by as $by | $order | index($by)) | map(sort_by(.rate) | .[length / 2 | floor]) |
		.[0].rate as $all | .[] | .share = .rate / $all' "$ROWS" >"$ROWS.new"
	mv "$ROWS.new" "$ROWS"
}

workloads_begin() { # NAME TITLE
	[ "$QUICK" = false ] || WORKLOAD_S=$((WORKLOAD_S / 2))
	lab_once
	step "the guest's programs"
	workload_image
	table "$1" "$2" "on|guest|-" "work|workload|-" "by|protection|-" "rate|rate|1" \
		"share|share|2" \
		"p50|p50 ms|1" "p99|p99|1" "mbit|sent Mbit/s|1"
}

workloads_end() {
	rows_of_cells
	guest_image # the lab's own again
	workloads_shares
	note "Runs of $WORKLOAD_S s${WORKLOAD_TURNS:+, the median of $WORKLOAD_TURNS in turns}." \
		"rate: SETs, requests or transactions a second; files built an hour." \
		"share: of the unprotected rate."
	load_note
	table_end
}

table_workloads() {
	local WORKLOAD_S=4 WORKLOAD_TURNS=5 all="redis nginx pgbench build"
	[ "$QUICK" = false ] || WORKLOAD_TURNS=1
	workloads_begin workloads "Throughput of a guest, by checkpoint interval"
	CELLS=$OUT/$TABLE.cells
	workloads_qemu small "$all" "auto 25ms 100ms" 3>"$CELLS"
	workloads_qemu server "$all" auto "${SERVER_LINES[@]}" 3>>"$CELLS"
	workloads_end
}
