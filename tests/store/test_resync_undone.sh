#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The source dies in the middle of a resync, and the target's older disks come back whole.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

link_carries() { # MBYTES
	nft -f - <<-END
		table inet cut {
			chain out { type filter hook output priority 0; oifname va quota over $1 mbytes drop; }
		}
	END
}
overwritten() { [ "$(sum b)" != "$older" ]; }
came_back() { ! overwritten || fail "$step: b's disk is not as it was"; }

# More than the queue takes, so that a part is written.
writes_much() {
	head -c 40M /dev/urandom >"$dir/noise"
	qemu-io -f raw -c "write -q -s $dir/noise 8M 40M" -c flush \
		"nbd+unix:///disk0?socket=$dir/a/run/vm1.nbd"
}

begins_resync() {
	older=$(sum b)
	up b
	link_carries 30
	run a protect
	eventually "b's disk is being overwritten" overwritten
	[ "$(sum a)" != "$(sum b)" ] || fail "$step: the resync has ended already"
}

# b has older disks, and is in the middle of its resync when a dies.
tears() {
	fresh
	image "$dir/a/disk" 7 64M
	truncate -s 64M "$dir/b/disk"
	pair
	writes_much
	same
	down b
	goes_alone a
	writes_much
	"${@:-:}"
	begins_resync
	crash a
	nft delete table inet cut
}

begin "both hosts fail: the older disks boot on an order, and not before"
tears
crash b
idle b
value_equals b disks good || fail "$step: the disks are $(value b disks)"
refuses "peer-is-dead|accept-data-loss" b start
overwritten || fail "$step: the resync cannot go on where it was"
run b start --peer-is-dead
came_back
writes b 5

begin "the source returns, and neither node overwrites the other unasked"
idle a
spares b a "may hold newer or other data"

begin "a snapshot has the older disks, and the resync can still be finished"
tears
until_matches b disks '^good$'
ctl b --config-dir "$dir/b" snapshot vm1 "$dir/saved" --stale
[ "$(sha256sum <"$dir/saved")" = "$older" ] || fail "$step: the snapshot is not the older disk"
idle a
boots a
protects a
same

begin "without remusd"
tears
crash b
rm "$dir/saved"
ctl b --config-dir "$dir/b" snapshot vm1 "$dir/saved" --stale
[ "$(sha256sum <"$dir/saved")" = "$older" ] || fail "$step: the snapshot is not the older disk"

begin "disks that an order has given up come back when they are named"
changes_b() {
	printf X | dd of="$dir/b/disk" conv=notrunc status=none
	idle b
	until_matches a reason "changed by another program"
	down b
	run a source
}
tears changes_b
crash b
idle b
refuses "middle of a resync" b start --peer-is-dead
run b source --without a
came_back
boots b

begin "without space for the older blocks the resync goes on, and says so"
fresh
mount -t tmpfs -o size=900M none "$dir/b/state"
image "$dir/a/disk" 7 64M
truncate -s 64M "$dir/b/disk"
pair
down b
goes_alone a
writes_much
begins_resync
eventually "the risk is told" grep -q "remusd.*this node has no usable disks until" "$dir/b.log"
nft delete table inet cut
protects a
same
grep -q "cannot keep the blocks.*No space.*the resync goes on" "$dir/b.log" "$dir/b/run/vm1.store.log" ||
	fail "$step: silently"

begin "remove leaves the older disks, for their blocks go with the state directory"
umount -l "$dir/b/state"
tears
crash b
out=$(admin b remove vm1 --without a 2>&1) || fail "$step: $out"
came_back
