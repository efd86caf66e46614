# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Bytes change on the backup's disk, in the file system's metadata and in its free space.
# Verification finds them while the guest writes.  It repairs the free space by its hashes, and a
# place that the guest has just written once the primary is named.
# After a takeover the disk is in order, has all that was acknowledged, and has nothing of
# the damage.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

DAMAGE="damage on the backup"

verifies() { # HOST: prints the exit code
	local code=0
	ctl "$1" verify "$VM" >&2 || code=$?
	echo "$code"
}

# A change of the file below a loop device is silent: no program has opened the disk.
beta_gets_a_drive() {
	local device
	drive=$LAB_DIR/beta.drive
	mv "$(vm_image beta)" "$drive"
	device=$(losetup -f --show "$drive") || skip "no loop device"
	on_exit losetup -d "$device"
	ln -s "$device" "$(vm_image beta)"
}

PAIR_PREPARE=beta_gets_a_drive pair_up
client_begin --answers "$(answers_of e2e)"
client_goes_on
[ "$(verifies alpha)" = 0 ] || die "disks that are equal are not found so"

# The boot sector, which shares a unit with the busy superblock; inodes; and free space.
places=(0 $((300 << 10)) $((40 << 20)) $((63 << 20)))
for at in "${places[@]}"; do
	printf %s "$DAMAGE" | dd of="$drive" bs=1 seek="$at" conv=notrunc status=none
done
verdict=$(verifies beta)
for at in "${places[@]:2}"; do
	cmp -i "$at" -n 65536 "$(vm_image alpha)" "$drive" || die "free space at $at is not repaired"
done
if [ "$verdict" != 6 ]; then
	[ "$verdict" = 1 ] || die "verify exits with $verdict"
	grep -aq "$DAMAGE" "$drive" || die "beta's disk was overwritten without an order"
	must alpha source "$VM"
fi
for h in alpha beta; do
	wait_until 20 get_above "$h" .verify.repaired_bytes 0 || die "$h counts no repair"
	soon "$h" .verify.unrepaired_bytes 0
done
fact "repaired: $(get alpha .verify.repaired_bytes) bytes"
protected_soon alpha
client_goes_on

loses_host alpha
client_goes_on
client_end
! grep -aq "$DAMAGE" "$drive" || die "beta's disk still has the damage"
for at in "${places[@]:2}"; do
	cmp -i "$at" -n 65536 "$(vm_image alpha)" "$drive" ||
		die "the disks differ at $at"
done
pair_stop beta
found=$(guest_disk_check "$drive") || die "the disk at beta is damaged: $found"
