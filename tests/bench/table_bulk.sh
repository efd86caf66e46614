# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# bulk - one TCP connection in each direction, beside the same guest in a plain QEMU on a TAP device.

# shellcheck source=tests/bench/table_pause.sh
. "$BENCH_DIR/table_pause.sh"

BULK_S=2

# The noise comes from files, for /dev/urandom would be the limit.
bulk_rate() { # GUEST'S-COMMAND CLIENT'S-OPERAND-OF-DD; prints MB/s
	# shellcheck disable=SC2016 # expands at the client
	host_exec client bash -c 'exec 3<>"/dev/tcp/$0/7000"
		echo "[ -e /tmp/noise ] || dd if=/dev/urandom of=/tmp/noise bs=1M count=32 2>/dev/null; echo; $1" >&3
		read -r <&3; LC_ALL=C timeout --foreground -s INT "$3" dd bs=64k "$2" <&3 >&3; :' \
		"$VM_IP" "$@" $BULK_S 2>&1 | awk '/copied/ { print $1 / $(NF - 3) / 1e6 }'
}

bulk_measure() { # NIC PROTECTION
	step "$*"
	echo "$(bulk_rate 'while dd bs=64k if=/tmp/noise; do :; done' of=/dev/null)" \
		"$(bulk_rate 'exec dd bs=64k of=/dev/null' if="$LAB_DIR/noise")" >>"$LAB_DIR/$1-$2.rates"
}

bulk_all() {
	# shellcheck disable=SC2034 # for guest_up
	local offload GUEST_MB=1024 # with less, Linux has smaller TCP windows
	for offload in off on; do
		VM_NIC="offload=$offload" guest_up small "interval = auto"
		qemu_words alpha | sed 's/^tap,id=net0/dgram,id=net0/' >"$LAB_DIR/words"
		bulk_measure "offload=$offload" none
		protect
		bulk_measure "offload=$offload" auto
		pair_down
	done
	plain_begin "$LAB_DIR/words"
	bulk_measure plain none
	plain_end
}

table_bulk() {
	local nic by out in i rounds=3
	[ "$QUICK" = false ] || rounds=1
	lab_once
	head -c 1G /dev/urandom >"$LAB_DIR/noise"
	table bulk "One TCP connection, MB/s" "nic|NIC|-" "by|protection|-" \
		"out|from the guest|0" "out_share|share|2" "in|to the guest|0" "in_share|share|2"
	for ((i = 0; i < rounds; i++)); do
		bulk_all
	done
	while read -r nic by; do
		out=$(median "$LAB_DIR/$nic-$by.rates" 1) in=$(median "$LAB_DIR/$nic-$by.rates" 2)
		row nic="$nic" by="$by" out="$out" in="$in" \
			out_share="$(calc "$out / $(median "$LAB_DIR/plain-none.rates" 1)")" \
			in_share="$(calc "$in / $(median "$LAB_DIR/plain-none.rates" 2)")"
	done < <(printf '%s\n' "plain none" offload={off,on}\ {none,auto})
	note "plain: QEMU on a TAP device, with all offloads and without vhost. The guest has 1 GB." \
		"The data is random. Medians of $rounds runs of $BULK_S s, in turns."
	load_note
	table_end
}
