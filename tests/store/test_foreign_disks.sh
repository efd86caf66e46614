#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A first sync overwrites only blank or equal disks.  Beside others the guest runs unprotected.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

check_says() { # NODE PATTERN
	local out
	out=$(ctl "$1" --config-dir "$dir/$1" check vm1 2>&1) || :
	[[ $out =~ $2 ]] || fail "$step: check on $1 does not say '$2': $out"
}

# Zeroes that take room, as on a volume.  No sample has the byte, and it is behind the first 256 MiB.
hide_byte() { # FILE
	dd if=/dev/zero of="$1" bs=1M count=272 status=none
	qemu-io -f raw -c "write -q -P 9 $HIDDEN 4k" "$1"
}
HIDDEN=$((270 << 10 | 200))k

begin "the source is written down, and the backup has another VM's image"
fresh "source = a"
image "$dir/a/disk" 7
image "$dir/b/disk" 8
idle a b
refuses "start it on a" b start --unattended
run a start --unattended
writes a 1
spares a b "b: 32 MiB, last change 2.*not known to be"
check_says a "not overwritten.*remusctl source vm1"

begin "the guest boots again beside that image, until an order discards it"
down a
idle a
run a start --unattended --peer-is-dead
has b 8 0
run a source
protects a
same

begin "a plain start claims nothing either"
fresh
image "$dir/a/disk" 7
image "$dir/b/disk" 8
idle a b
run a start
spares a b "not known to be"

begin "an equal image is overwritten"
fresh "source = a"
image "$dir/a/disk" 7
image "$dir/b/disk" 7
idle a b
run a start --unattended
protects a

second_disks() { # BYTE on b; its first disk is missing
	local n
	fresh "source = a"
	for n in a b; do
		echo "disk = $dir/$n/second" >>"$dir/$n/vm1.conf"
	done
	image "$dir/a/disk" 7
	image "$dir/a/second" 9
	image "$dir/b/second" "$1"
	idle a b
	run a start --unattended
}

begin "one disk is missing, and the other equal"
second_disks 9
protects a

begin "only the second disk has other content"
second_disks 8
spares a b "not known to be"
qemu-io -r -U -f raw -c "read -q -P 8 0 2M" "$dir/b/second"

begin "data that no sample has"
fresh "source = a"
image "$dir/a/disk" 7 272M
hide_byte "$dir/b/disk"
idle a b
run a start --unattended
run a protect
until_matches a disks_conflict "not known to be"
has b 9 "$HIDDEN"

begin "without those data the disk is read to its end, and overwritten"
down b
dd if=/dev/zero of="$dir/b/disk" bs=1M count=272 status=none
idle b
until_matches a state '^protected$'

begin "such data on a drive that replaces the backup's"
down b
goes_alone a
rm "$dir/b/disk"
hide_byte "$dir/b/disk"
idle b
until_matches a disks_conflict "was replaced"
has b 9 "$HIDDEN"
