# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# gate - the ceilings of a NIC, with a guest of native speed, beside a plain TAP device.

# shellcheck source=tests/bench/native.sh
. "$BENCH_DIR/native.sh"

GATE_S=2

gate_listens() { host_exec guest ss -Hltn | has 5201; }

# iperf3 sends random bytes.  CUBIC would leave slow start early, and hide the ceiling.
gate_gbit() { # IPERF3-OPTION...
	host_spawn guest iperf3 iperf3 --server --one-off
	wait_until 10 gate_listens || give_up "no iperf3"
	host_exec client timeout 60 iperf3 --client "$VM_IP" --json --omit 1 --time $GATE_S --length 1M \
		--congestion reno "$@" | jq -e '.end.sum_received.bits_per_second / 1e9'
}

gate_tcp() { # NIC PROTECTION
	step "$*"
	echo "$(gate_gbit --reverse) $(gate_gbit)" >>"$LAB_DIR/gate-$1-$2"
}

gate_frames() { host_exec client cat /sys/class/net/svc0/statistics/rx_packets; }

gate_flood() {
	local before
	before=$(gate_frames)
	host_exec alpha sh -c "touch /run/flood; sleep $GATE_S; rm /run/flood"
	echo $((($(gate_frames) - before) / GATE_S / 1000))
}

gate_round() { # NIC
	native_up "$1" "interval = auto" "heartbeat = 20"
	gate_tcp "$1" none
	[ "$1" != plain ] || return 0
	protect
	# First, for the status has the longest pause of the last 1,024.
	echo "$(beside_ping gate_flood) $(status_of alpha '.pause_us.max / 1000')" \
		"$(status_of alpha .gate.dropped)" >>"$LAB_DIR/flood-$1"
	gate_tcp "$1" auto
	peak_mb remus >>"$LAB_DIR/peaks"
	vm_state_is alpha protected || give_up "no longer protected"
}

table_gate() {
	local nic by out in i flood rounds=3
	[ "$QUICK" = false ] || rounds=1
	table gate "A NIC at native speed" "nic|NIC|-" "by|protection|-" "out|out, Gbit/s|1" \
		"out_share|share|2" "in|in|1" "in_share|share|2" "frames|flood, 1000/s|0" \
		"pause|longest pause, ms|1" "dropped|dropped|0"
	for ((i = 0; i < rounds; i++)); do
		for nic in plain offload={off,on}; do
			gate_round "$nic"
		done
	done
	hosts_anew
	while read -r nic by; do
		out=$(median "$LAB_DIR/gate-$nic-$by" 1) in=$(median "$LAB_DIR/gate-$nic-$by" 2) flood=()
		[ "$by" = none ] || flood=(frames="$(median "$LAB_DIR/flood-$nic" 1)"
			pause="$(median "$LAB_DIR/flood-$nic" 4)" dropped="$(median "$LAB_DIR/flood-$nic" 5)")
		row nic="$nic" by="$by" out="$out" in="$in" "${flood[@]}" \
			out_share="$(calc "$out / $(median "$LAB_DIR/gate-plain-none" 1)")" \
			in_share="$(calc "$in / $(median "$LAB_DIR/gate-plain-none" 2)")"
	done < <(printf '%s\n' "plain none" offload={off,on}\ {none,auto})
	note "The guest is simulated: this kernel's TCP behind a thread in QEMU's place. One connection" \
		"of random bytes; input is written to the guest's memory. plain: a TAP device without vhost." \
		"flood: frames of 60 bytes from the guest. Medians of $rounds runs of $GATE_S s, in turns." \
		"remusd had at most $(sort -g "$LAB_DIR/peaks" | tail -n 1) MB of its own."
	load_note
	table_end
}
