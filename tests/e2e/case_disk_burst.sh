# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The guest writes to its disk faster than the link can carry, without an end.  A
# checkpoint, the loss of its host and a stop in the middle of that do not hang, the stores'
# memory stays within its bounds, and nothing that was acknowledged is missing.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"
export VM_DISK=512M VM_DISK_FILL=32

# In front of the guest's first process: what writes the noise on its disk again and again,
# from when it is told to at TCP port 2301.
burst_initrd() {
	local root=$E2E_TMP/burst
	mkdir -p "$root"
	cat >"$root/burst" <<-'END'
	#!/bin/busybox sh
	export PATH=/bin
	/bin/busybox mknod /dev/null c 1 3
	(
		until [ -e /disk/appendonlydir ]; do /bin/busybox sleep 1; done
		nc -l -p 2301 </dev/null
		while cat /disk/noise /disk/noise /disk/noise /disk/noise >/disk/more; do :; done
	) &
	exec /init
	END
	chmod 755 "$root/burst"
	cat "$GUEST_INITRD" <(cd "$root" && find . | cpio --quiet -o -H newc -R 0:0) \
		>"$E2E_TMP/initrd-burst"
	GUEST_INITRD=$E2E_TMP/initrd-burst
}

# Its bound is 128 MiB for what it holds (store_process.h); as much again is its own.
store_is_bounded() {
	local kb
	kb=$(host_exec "$1" bash -c "sed -n 's/^VmHWM:[^0-9]*\([0-9]*\).*/\1/p' \
		/proc/\$(pgrep -x nbdkit)/status")
	fact "$1: its store had up to $((kb >> 10)) MiB"
	[ "$kb" -lt $((256 << 10)) ] || die "$1: its store had $kb kB"
}

burst_initrd
VM_WORDS="rdinit=/burst" pair_up
writer_begin one
link_throttle alpha 100
begun() { host_exec client busybox nc -w 1 "$VM_IP" 2301 </dev/null; }
wait_until 20 begun || die "the guest cannot be told to write"
is_slowed() { [ "$(vm_get alpha '.lag_ms > 300 or .disks_limit != "none"')" = true ]; }
wait_until 30 is_slowed || die "the link keeps pace"
must alpha checkpoint "$VM"
store_is_bounded alpha
store_is_bounded beta
loses_host alpha
writer_goes_on one
writer_dies one
all_there one
pair_stop beta
whole beta
