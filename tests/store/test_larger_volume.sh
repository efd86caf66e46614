#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# One node's volume is larger than the other's.  The guest's disk has one size wherever it runs, is
# saved or is restored, and no data are hidden.
[ -n "${TEST_HOSTNAME:-}" ] || ! unshare -u true 2>/dev/null ||
	TEST_HOSTNAME=1 exec unshare -u "$BASH" "$0"
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
[ -n "${TEST_HOSTNAME:-}" ] || cannot_run "no host name of our own"
hostname b
PATIENCE_S=60

sees() { # NODE MIB
	[ "$(qemu-io -r -f raw -c length "nbd+unix:///disk0?socket=$dir/$1/run/vm1.nbd")" = "$2 MiB" ] ||
		fail "$step: the guest's disk on $1 has not $2 MiB"
}
saves() { # NODE MIB
	rm -f "$dir/saved"
	run "$1" snapshot "$dir/saved" "${@:3}"
	[ "$(stat -c %s "$dir/saved")" = $(($2 << 20)) ] || fail "$step: $1's snapshot has not $2 MiB"
}
extend() { # NODE SIZE
	truncate -s "$2" "$dir/$1.drive"
	losetup -c "$dir/$1/disk"
}
runs_on() { # NODE
	idle a b
	boots "$1"
	protects "$1"
}
halts() { # NODE
	run "$1" demote --end
	down a b
}
unequal_pair() {
	fresh
	image "$dir/a.drive" 7
	image "$dir/b.drive" 9 48M
	qemu-io -f raw -c "write -q -P 9 36M 1M" "$dir/b.drive"
	volume a "$dir/a.drive"
	volume b "$dir/b.drive"
	idle a b
	boots a
	run a source
	protects a
}

begin "the backup saves and takes over the guest's disk, without its former user's data"
unequal_pair
has b 0 36M || fail "$step: the rest of the volume has them"
writes a 1
eventually "b has the write" has b 1
saves b 32
crash a
eventually "b takes over" ctl b activate vm1
sees b 32

begin "the guest gets its backup again"
up a
protects b
writes b 2
eventually "a has the write" has a 2
run b verify

begin "a VM that is off is saved, and restored, in its own size"
halts b
saves b 32 --stale
run b restore "$dir/saved" --without a
runs_on b
sees b 32
has b 2 || fail "$step: the write is lost"

begin "the smaller volume is extended, and the guest boots there"
halts b
extend a 40M
runs_on a
sees a 40
writes a 3 39M
eventually "b has the write" has b 3 39M
run a verify
halts a
runs_on b
sees b 40

begin "a larger image is restored whole"
halts b
image "$dir/large" 4 44M
extend a 44M
run b restore "$dir/large" --without a
runs_on b
sees b 44

begin "the larger volume is extended, and the disk stays"
halts b
extend b 56M
runs_on b
sees b 44

begin "a repair in place leaves the size too"
halts b
qemu-io -f raw -c "write -q -P 6 0 4k" "$dir/b/disk"
idle a b
refuses "known to be the right ones" b start --peer-is-dead
run b source --without a
runs_on b
sees b 44

begin "a restore onto a new volume leaves it"
halts b
truncate -s 64M "$dir/new.drive"
volume b "$dir/new.drive"
run b restore "$dir/saved" --without a
runs_on b
sees b 44

begin "another program fills the larger volume"
unequal_pair
halts a
qemu-io -f raw -c "write -q -P 6 0 48M" "$dir/b/disk"
run b source --without a
idle b
boots b
sees b 48
