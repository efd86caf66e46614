# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# disk_start - how much later the store is ready with unchanged disks, for checking them.

DISK_START_GB=100

# From a cold page cache until the first read is answered; then a guest writes, and stops in order.
disk_start_once() { # ROOT DISK STATE: prints milliseconds
	local dir=$DISK_START_DIR began
	rm -f "$dir/nbd"
	sync
	dd if="$dir/disk" iflag=nocache count=0 status=none
	[ ! -b "$2" ] || blockdev --flushbufs "$2"
	began=$(now_ms)
	nbdkit -U "$dir/nbd" "$1/usr/lib/remus-ha/remus-store.so" "disk=vda:$2" "state=$3" \
		"control=$dir/control" --run "
		qemu-io -f raw -c 'read -q 0 512' \"\$uri\" && date +%s%3N >$dir/ready &&
		qemu-io -f raw -c 'write -q 4k 4k' \"\$uri\" &&
		python3 -c 'import socket; s = socket.socket(socket.AF_UNIX)
s.connect(\"$dir/control\"); s.send(b\"rest\n\"); s.recv(99)'" 2>"$dir/log" ||
		give_up "the store does not serve $2: $(tail -n 1 "$dir/log")"
	echo $(($(cat "$dir/ready") - began))
}

disk_start_row() { # KIND DISK
	local dir=$DISK_START_DIR version ms
	local -A root=([release]=$RELEASE_ROOT [this]=$PRODUCT_ROOT) took
	for version in release this; do
		mkdir "$dir/$1-$version"
		disk_start_once "${root[$version]}" "$2" "$dir/$1-$version" >/dev/null
		for _ in $(seq "$DISK_START_ROUNDS"); do
			disk_start_once "${root[$version]}" "$2" "$dir/$1-$version"
		done >"$dir/times"
		took[$version]=$(median "$dir/times" 1)
	done
	ms=$(calc "${took[this]} - ${took[release]}")
	row disk="$1" release="${took[release]}" this="${took[this]}" later="$ms"
}

table_disk_start() {
	local DISK_START_ROUNDS=7 i device
	[ "$QUICK" = false ] || DISK_START_ROUNDS=1
	release_build
	make_tmp DISK_START_DIR
	truncate -s "${DISK_START_GB}G" "$DISK_START_DIR/disk"
	for ((i = 0; i < 256; i++)); do
		dd if=/dev/urandom of="$DISK_START_DIR/disk" bs=1M count=2 conv=notrunc status=none \
			seek=$((i * DISK_START_GB * 4))
	done
	table disk_start "The store's start with an unchanged disk of $DISK_START_GB GB, milliseconds" \
		"disk|disk|-" "release|0.1.0|0" "this|this version|0" "later|later|0"
	disk_start_row file "$DISK_START_DIR/disk"
	device=$(losetup -f --show "$DISK_START_DIR/disk") || give_up "no loop device"
	on_exit losetup -d "$device"
	disk_start_row device "$device"
	note "Until the first read is answered, from a cold page cache; every sample has data." \
		"Medians of $DISK_START_ROUNDS starts."
	load_note
	table_end
}
