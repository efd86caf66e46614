#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A drive changes a byte, and it is read before any verification: by the guest, or for a snapshot of
# a VM that is off.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
PATIENCE_S=60

# Between the samples.  A change of the file below a loop device is silent.
rots() { # NODE KIB
	printf X | dd of="$dir/$1.drive" bs=1 seek=$(($2 << 10)) conv=notrunc status=none
	blockdev --flushbufs "$dir/$1/disk"
}
reads() { # NODE OFFSET BYTES
	qemu-io -r -f raw -c "read -q -P 0 $2 $3" "nbd+unix:///disk0?socket=$dir/$1/run/vm1.nbd" >/dev/null
}
is_good() { cmp -s "$dir/a.drive" "$dir/b.drive"; }
has_risk() { ctl "$1" status vm1 | grep -q '^  risk .*damaged data'; }
hashed_pair() {
	pair_of_volumes
	eventually "the disks have their hashes" ctl a verify vm1 --config-dir "$dir/a"
}

begin "the guest gets the backup's data, and its own disk is repaired"
hashed_pair
rots a 25064
reads a 25064k 4k || fail "$step: a part of a unit has the damage"
eventually "a's disk is repaired" is_good
rots a 27112
reads a 26M 2M || fail "$step: whole units have the damage"
eventually "a's disk is repaired" is_good
until_matches a state '^protected$'
! has_risk a || fail "$step: the guest is said to have read damage"

begin "without a backup the guest gets what the drive has, with an alert, and the repair follows"
down b
goes_alone a
rots a 25064
reads a 25068k 4k || fail "$step: the intact rest cannot be read"
eventually "a tells" has_risk a
up b
run a protect
eventually "a's disk is repaired" is_good
reads a 25064k 4k || fail "$step: the damage has spread"

begin "an enlarged disk gets its hashes again at once"
hashed_pair
eventually "the first verification is logged" grep -q "verification completed" "$dir/a.log"
: >"$dir/a.log"
for n in a b; do
	truncate -s 40M "$dir/$n.drive"
	losetup -c "$dir/$n/disk"
done
tell_store a "resize 0 $((40 << 20))"
eventually "a verification ends" grep -qa "verification completed" "$dir/a.log"
rots a 25064
reads a 25064k 4k || fail "$step: the guest reads the damage"

begin "a VM that is off is not saved with the damage"
hashed_pair
run a demote --end
down a b
serve b
run a snapshot "$dir/saved"
rots a 25064
refuses "has changed at byte 25624576.*other node" a snapshot "$dir/damaged"
[ ! -e "$dir/damaged" ] || fail "$step: the file is there"
run a snapshot "$dir/damaged" --stale

begin "another program may have written to that volume, so it boots only on an order"
idle a b
refuses "known to be the right ones" a start --peer-is-dead
run b source --without a
boots b
protects b
is_good && reads b 25064k 4k || fail "$step: the damage has stayed"

begin "--stale does not take damage that nobody has heard of"
hashed_pair
run a demote --end
down a b
rots a 25064
refuses "has changed at byte 25624576" a snapshot "$dir/unheard" --stale
run a snapshot "$dir/unheard" --stale

begin "hashes that cannot be read raise an alert, and stop no read"
hashed_pair
truncate -s 0 "$dir/a/state/vm1.disks/hashes"
reads a 25064k 4k || fail "$step: the guest cannot read"
run a verify
has_no_hashes() { ctl a status vm1 | grep -q '^  risk .*hashes of the disks cannot be read'; }
eventually "a tells" has_no_hashes
