# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# round - one request at a time, in the last release and in this version.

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

round_once() { # GUEST ROOT
	local alone replies=round_commands
	hosts_with "$2"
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
	local guest i old new rounds=3 guests=(small server)
	[ ! -w /dev/kvm ] || guests+=(bare)
	[ "$QUICK" = false ] || rounds=1
	release_build "$RELEASE_0_2"
	lab_once
	table round "One request at a time with interval = auto, beside $RELEASE_0_2" \
		"guest|guest|-" "alone|unprotected/s|0" "old|then/s|0" "new|now/s|0" "gain|now/then|1" \
		"old_us|pause then, us|0" "new_us|now|0" "cut|then/now|1"
	for ((i = 0; i < rounds; i++)); do
		for guest in "${guests[@]}"; do
			step "$guest"
			round_once "$guest" "$RELEASE_ROOT" >>"$LAB_DIR/$guest.old"
			round_once "$guest" "$PRODUCT_ROOT" >>"$LAB_DIR/$guest.new"
		done
	done
	for guest in "${guests[@]}"; do
		old=$LAB_DIR/$guest.old new=$LAB_DIR/$guest.new
		row guest="$guest" alone="$(median "$new" 1)" old="$(median "$old" 2)" \
			new="$(median "$new" 2)" gain="$(calc "$(median "$new" 2) / $(median "$old" 2)")" \
			old_us="$(median "$old" 3)" new_us="$(median "$new" 3)" \
			cut="$(calc "$(median "$old" 3) / $(median "$new" 3)")"
	done
	note "small: one NIC. server: two NICs, four idle disks, a guest agent's channel and an RNG." \
		"Both run redis. bare: a firmware under KVM, with a NIC and a disk, that answers ping -f." \
		"Medians of $rounds runs of 4 s, in turns."
	load_note
	table_end
}
