# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# verify - what verification of the disks costs: time, the link, and the guest's throughput.

# Both images at once and past the page cache, as the two stores read them.
verify_read_both() {
	local h pids=()
	for h in alpha beta; do
		dd if="$(vm_image "$h")" of=/dev/null bs=4M iflag=direct status=none &
		pids+=($!)
	done
	for h in "${pids[@]}"; do
		wait "$h" || give_up "an image cannot be read with O_DIRECT"
	done
}

verify_now() { host_exec alpha remusctl verify "$VM" >/dev/null 2>&1 || give_up "verify fails"; }

verify_link_bytes() {
	local b
	b=$(ip netns exec "$LAB_SWITCH" cat /sys/class/net/r-beta/statistics/{rx,tx}_bytes)
	echo $((${b/$'\n'/+}))
}

verify_timed() { # CMD...: prints milliseconds, and bytes over the link
	local began bytes
	began=$(now_ms) bytes=$(verify_link_bytes)
	"$@"
	echo "$(($(now_ms) - began)) $(($(verify_link_bytes) - bytes))"
}

verify_pair() { # KEY=VALUE...
	VM_DISK=$((VERIFY_MB + VERIFY_MB / 4))M VM_DISK_FILL=$VERIFY_MB pair_up 128 "" "$@"
	protect
	verify_now # which may have been due
	sync "$(vm_image alpha)" "$(vm_image beta)"
}

verify_speed_rows() {
	local dir=$VERIFY_DIR data read_ms ms sent
	step "speed"
	verify_pair "verify_rate = unlimited" "interval = 25"
	data=$(du -B1 "$(vm_image alpha)" | cut -f 1)
	for _ in $(seq "$VERIFY_ROUNDS"); do
		verify_timed verify_read_both >>"$dir/read"
		verify_timed verify_now >>"$dir/verify"
	done
	pair_down
	read_ms=$(median "$dir/read" 1) ms=$(median "$dir/verify" 1)
	row what="speed, MB/s" with="$(calc "$data / 1048.576 / $ms")" \
		base="$(calc "$data / 1048.576 / $read_ms")" ratio="$(calc "$read_ms / $ms")"
	# Checkpoints go on meanwhile: what they sent during the plain reads is taken off.
	sent=$(calc "$(median "$dir/verify" 2) - $(median "$dir/read" 2) * $ms / $read_ms")
	row what="sent, kB; of the data" with="$(calc "$sent / 1024")" \
		base="$(calc "$data / 1024")" ratio="$(calc "$sent / $data")"
}

# Commands a second of fifty clients, each synced to the disk.
verify_throughput() {
	host_exec client redis-benchmark -h "$VM_IP" -t set -c 50 -n "$VERIFY_COMMANDS" -r 10000 \
		-d 200 --csv | awk -F '"' '$2 == "SET" { print $4 }'
}

verify_is() { [ "$(vm_get alpha .verify.state)" = "$1" ]; }

verify_guest_row() {
	local dir=$VERIFY_DIR with base
	step "the guest"
	verify_pair "interval = 25"
	for _ in $(seq "$VERIFY_ROUNDS"); do
		verify_throughput >>"$dir/alone"
		host_exec alpha remusctl verify "$VM" --timeout 100ms >/dev/null 2>&1 || :
		wait_until 10 verify_is running || give_up "verification does not run"
		verify_throughput >>"$dir/beside"
		verify_is running || give_up "verification ended before the clients did"
		wait_until 600 verify_is idle || give_up "verification does not end"
	done
	pair_down
	with=$(median "$dir/beside" 1) base=$(median "$dir/alone" 1)
	row what="the guest, commands/s" with="$with" base="$base" \
		ratio="$(calc "$with / $base")"
}

table_verify() {
	local VERIFY_MB=2048 VERIFY_ROUNDS=3 VERIFY_COMMANDS=15000
	[ "$QUICK" = false ] || VERIFY_MB=384 VERIFY_ROUNDS=1 VERIFY_COMMANDS=500
	make_tmp VERIFY_DIR
	table verify "Verification of the disks" "what|what|-" "with|verifying|0" \
		"base|compared with|0" "ratio|ratio|4"
	verify_speed_rows
	verify_guest_row
	note "$VERIFY_MB MB of noise on each node. Speed: verify_rate = unlimited, beside dd of" \
		"both images at once with O_DIRECT. The guest: the default rate, beside no" \
		"verification; redis syncs each write. Medians of $VERIFY_ROUNDS rounds, by turns."
	load_note
	table_end
}
