#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A disk command of many steps neither hangs a pause nor is saved half done: the guest goes on while
# it is protected, after MOVES switchovers, and after a failover.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"
export REMUS_STORE_PLUGIN=$build/src/remus-store.so
command -v nbdkit >/dev/null || cannot_run "needs the package nbdkit"
bare_guest ranges_guest.c

with_disk() { # BUS
	rm -f "$dir"/{a,b}/disk
	truncate -s 4M "$dir"/{a,b}/disk
	define_bare "machine = pc" "disk = a:$dir/a/disk b:$dir/b/disk bus=$1" "output_timeout = 0"
}

survives() { # COMMAND BUS
	local here=a there=b i
	echo "- $1"
	with_disk "$2"
	pair
	wait_for a state protected
	echo "$1" | put a $((0x300))
	counts a
	for ((i = 1; i <= ${MOVES:-2}; i++)); do
		ctl "$here" move vm1 --wait >/dev/null || fail "switchover $i"
		read -r here there <<<"$there $here"
		counts "$here"
	done
	for i in 1 2 3 4 5; do
		ctl "$here" checkpoint vm1 >/dev/null
	done
	crash "$here"
	ctl "$there" activate vm1 --peer-is-dead >/dev/null || fail "no failover"
	counts "$there"
	finish
}

survives TRIM ide
survives UNMAP "scsi at=00:05.0"
survives "WRITE SAME" "scsi at=00:05.0"

echo "- a QEMU without the library offers no TRIM, and check says so"
hides_trim() { pgrep -P "${pid[a]}" -f discard_granularity=0 >/dev/null; }
check() { unshare -u sh -c 'hostname a && "$@"' - "$build/src/remusctl" check "$dir/a/vm1.conf" 2>&1; }
with_disk sata
[[ $(check) != *TRIM* ]] || fail "check warns without a cause"
both_up
! hides_trim || fail "TRIM is not offered"
finish
sed -i '2i unset LD_PRELOAD' "$dir/a/qemu"
[[ $(check) == *"will not offer TRIM"* ]] || fail "check says: $(check)"
both_up
hides_trim || fail "TRIM is offered"
