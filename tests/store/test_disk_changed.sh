#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A file that another program changes or replaces is noticed, whether remusd was stopped, killed or
# running, on either node.  The changes lie between the samples.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

scribble() {
	echo "$step" | dd of="$dir/$1/disk" bs=1 seek=$((10320 << 10)) conv=notrunc status=none
}
renamed_over() { image "$dir/$1/new" 9 && mv "$dir/$1/new" "$dir/$1/disk"; }

begin "nothing has changed: after a stop, a move to another file, and a kill"
pair_of_files
down b a
cp -a "$dir/b/disk" "$dir/b/moved"
mv "$dir/b/moved" "$dir/b/disk"
idle a b
until_matches b disks_condition known
boots a
protects a
writes a 2
crash a
crash b
idle a b
until_matches a disks_boot '^yes$'
until_matches b disks_boot '^yes$'

begin "stopped, and repaired in place: no cluster boots it, an order does"
down a b
scribble a
idle a b
until_matches b reason "a: .*disk was changed by another program.*remusctl source vm1"
refuses "remusctl source vm1" a start --peer-is-dead
run a start --accept-data-loss
protects a
same

begin "the backup is killed, and changed at once"
crash b
goes_alone a
scribble b
idle b
spares a b "disk was changed by another program"
run a source
protects a
same

begin "the backup is changed while it protects the guest"
: >"$dir/a.log"
scribble b
until_matches b disks_condition changed
goes_alone a
spares a b "disk was changed by another program"

begin "it is made blank instead, and gets a copy by itself"
truncate -s 0 "$dir/b/disk"
truncate -s 32M "$dir/b/disk"
until_matches a state '^protected$'
same

begin "the backup is renamed over while it protects the guest; then the right file comes back"
: >"$dir/a.log"
ln "$dir/b/disk" "$dir/b/right"
renamed_over b
until_matches b disks_condition replaced
goes_alone a
spares a b "disk was replaced"
mv "$dir/b/right" "$dir/b/disk"
until_matches a state '^protected$'
same

begin "the primary is changed under its guest: the backup's disk stays right, and takes over"
scribble a
until_matches a unfit "a: disks: another program has written to $dir/a/disk"
[ "$(value a state)" != protected ] || fail "it is called protected"
until_matches a disks failing
writes a 4
run a demote
run b activate
eventually "b has the write" has b 4
! cmp -s "$dir/a/disk" "$dir/b/disk" || fail "b has what the other program wrote"
run b source
protects b
same

begin "renamed over while remusd waits: the deleted file is not served"
run b demote --end
renamed_over b
refuses "$dir/b/disk was replaced" b start --peer-is-dead
run b source
boots b
writes b 5
protects b
same
has a 5
has a 9 0

begin "the primary is changed while it is copied: that copy never becomes a backup"
fresh
image "$dir/a/disk" 7 1G
qemu-io -f raw -c "write -q -P 7 16M 1008M" "$dir/a/disk"
truncate -s 1G "$dir/b/disk"
idle a b
boots a
store=$(pgrep -P "${pid[b]}" nbdkit)
run a protect
end=$((SECONDS + 60)) # eventually() looks too seldom
until [ "$(stat -c %b "$dir/b/disk")" -gt 0 ]; do
	[ "$SECONDS" -lt "$end" ] || fail "$step: no copy begins"
done
kill -STOP "$store"
scribble a
until_matches a disks_condition changed
kill -CONT "$store"
eventually "a ends the copy" \
	grep -q "changed the primary's disks, so the resync is aborted" "$dir/a.log"
refuses "" b activate
