# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# round - one request at a time, unprotected and protected.

# shellcheck source=tests/bench/table_ioeventfd.sh
. "$BENCH_DIR/table_ioeventfd.sh"

round_commands() { run_client "$1" --rate 0 && jq ".acked / $1" <<<"$CLIENT"; }

# The bare guest knows no ARP.
round_pings() { # SECONDS
	local at=${VM_IP%.*}.99 device
	device=$(host_exec client ip -j route get "$at" | jq -r '.[0].dev')
	host_exec client ip neighbour replace "$at" lladdr 52:54:00:00:00:99 dev "$device"
	host_exec client ping -q -f -w "$1" "$at" | awk -v s="$1" '/received/ { print $4 / s }'
}

round_once() { # GUEST
	local alone replies=round_commands
	hosts_anew
	if [ "$1" = bare ]; then
		bare_up "-DDEPTH=0 -DECHO" "interval = auto" >&2
		replies=round_pings
	else
		guest_up "$1" "interval = auto"
	fi
	alone=$($replies 1)
	protect
	$replies 1 >/dev/null
	echo "$alone $($replies 4) $(status_of alpha .pause_us.p50)"
	pair_down
}

table_round() {
	local guest i file rounds=3 guests=(small server)
	[ ! -w /dev/kvm ] || guests+=(bare)
	[ "$QUICK" = false ] || rounds=1
	lab_once
	table round "One request at a time with interval = auto" \
		"guest|guest|-" "alone|unprotected/s|0" "rate|protected/s|0" "pause|pause, us|0"
	for ((i = 0; i < rounds; i++)); do
		for guest in "${guests[@]}"; do
			step "$guest"
			round_once "$guest" >>"$LAB_DIR/round-$guest"
		done
	done
	for guest in "${guests[@]}"; do
		file=$LAB_DIR/round-$guest
		row guest="$guest" alone="$(median "$file" 1)" rate="$(median "$file" 2)" pause="$(median "$file" 3)"
	done
	note "small: one NIC. server: two NICs, four idle disks, a guest agent's channel and an RNG." \
		"Both run redis. bare: a firmware under KVM, with a NIC and a disk, that answers ping -f." \
		"Medians of $rounds runs of 4 s, in turns."
	load_note
	table_end
}
