#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A block device is known by what it is, and is opened exclusively.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
losetup -f >/dev/null 2>&1 || { echo "no loop device"; exit 77; }
command -v mkfs.ext4 >/dev/null || { echo "needs the package e2fsprogs"; exit 77; }

begin "the backup's drive is replaced by an empty one"
pair_of_volumes
crash b
goes_alone a
truncate -s 32M "$dir/new.drive"
volume b "$dir/new.drive"
right=${loops[-1]}
up b
protects a
same

begin "its name means another VM's drive after a reboot"
crash b
goes_alone a
writes a 2
image "$dir/other.drive" 9 48M
volume b "$dir/other.drive"
idle b
spares a b "b: 48 MiB, last change unknown, .*/disk was replaced"

begin "the right drive comes back under another device name"
losetup -d "$right"
unset 'loops[-2]'
loops=("${loops[@]}")
volume b "$dir/new.drive"
until_matches a state '^protected$'
same

begin "the primary's name means another drive: it is neither booted nor written to"
down b a
right=$(readlink "$dir/a/disk")
image "$dir/third.drive" 8
volume a "$dir/third.drive"
before=$(sum a)
idle a b
refuses "was replaced" a start --peer-is-dead
down a
[ "$(sum a)" = "$before" ] || fail "the other drive was written to"
ln -sfn "$right" "$dir/a/disk"

begin "a volume is overwritten in place while remusd is stopped"
qemu-io -f raw -c "write -q -P 6 1M 4k" "$right"
idle a
until_matches a disks_condition changed
run a start --accept-data-loss
protects a
same

begin "and while it is the backup"
: >"$dir/a.log"
printf other | dd of="$dir/b/disk" bs=1 seek=$((3 << 20)) conv=notrunc,fsync status=none
until_matches b disks_condition changed
goes_alone a
spares a b "was changed by another program"

begin "a volume in use cannot be formatted, and a mounted one is not used"
! mkfs.ext4 -q "$right" </dev/null >/dev/null 2>&1 || fail "it was formatted under its guest"
down b
mkfs.ext4 -q -F "$dir/b/disk"
mkdir "$dir/mnt"
mount "$dir/b/disk" "$dir/mnt"
up b
eventually "b refuses it" grep -q "disk.* in use" "$dir/b.log"
umount "$dir/mnt"

begin "nor is a file that a loop device has"
fresh
image "$dir/b/disk" 7
loops+=("$(losetup -f --show "$dir/b/disk")")
up b
eventually "b refuses it" grep -q "in use: .*loop device" "$dir/b.log"
