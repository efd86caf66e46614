#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Storage that runs full.  disk1 is a thin device, which accepts a write and fails its
# write-back; disk0 is a sparse file, which refuses the write.
# shellcheck source=tests/store/store_nbdkit.sh
. "$(dirname "$0")/store_nbdkit.sh"

fill() { cat /dev/zero >"$dir/$1/other" 2>/dev/null || :; }
empty() { rm "$dir/$1/other"; }

for name in files a_pool b_pool; do pool "$name" tmpfs size=8M; done
truncate -s 16M "$dir/files/a.img" "$dir/b.img" "$dir"/{a,b}_pool/thin
loop_on "$dir/a_pool/thin"
a_thin=$device
loop_on "$dir/b_pool/thin"
b_thin=$device
disk "$dir/files/a.img" "$dir/b.img"
disk "$a_thin" "$b_thin"
runs_alone
io a disk1 'write 1 1M 1M'
io a disk1 flush || fail "a flush of a good disk fails"

# A write is lost.  The other disk's flush succeeds, and the initial sync gets the error.
fill a_pool
io a disk1 'write 2 0 64k'
io a disk0 'write 3 0 64k'
io a disk0 flush || fail "the flush of disk0 fails for a write to disk1"
up b
ctl a protect vm1 >/dev/null
until_says a "*disk disk1, $a_thin*writes were lost*"
becomes a disks failing
empty a_pool
io a disk0 flush || fail "the flush of disk0 fails after the loss"
! is a state protected || fail "protected, and a takeover would hide the loss from the guest"
crash b
! io a disk1 flush || fail "a flush succeeds although its write is lost"
! io a disk1 flush || fail "a second flush succeeds although nothing was written since"
io a disk1 'read 0 0 64k' || fail "the lost write is still read from the page cache"
io a disk1 'write 4 4M 1M'
io a disk1 flush || fail "a flush fails although the disk works again"

# A store that dies before it has told of its losses leaves no guest paused.
store=$(pgrep -P "${pid[a]}" -x nbdkit)
kill -STOP "$store"
# On a busy machine, keep's own limit may come first.
gives 1 "store (has exited meanwhile|does not respond)" ctl a keep vm1 &
keep=$!
comes_true grep -q -- '-> keeping' "$dir/a.log" || fail "keep does not begin"
is a role primary || fail "a does not answer" # by now the fake guest is suspended
kill -KILL "$store"
wait "$keep"
comes_true io a disk0 flush || fail "no store comes back"

# The guest learns of a loss also from the store of the next remusd.
fill a_pool
io a disk1 'write 6 8M 64k'
tell_store a "valve limits" # so the flush counts as QEMU's own, in a pause
! io a disk1 flush || fail "a flush succeeds although its write is lost"
empty a_pool
ctl a keep vm1 >/dev/null
wait "${pid[a]}"
up a
await grep -q "resumed here" "$dir/a.log" # it is called primary before its store is
io a disk0 flush || fail "the flush of disk0 fails after the restart"
! io a disk1 flush || fail "a restart hides the loss from the guest"
io a disk1 flush || fail "the loss is reported for ever"
ctl a protect vm1 >/dev/null

# The backup's device loses what the initial sync writes.  A write of the guest waits for space.
fill b_pool
fill files
up b
until_says b "*disk disk1, $b_thin*"
! is a state protected || fail "protected although the backup lacks the data"
io a disk0 'write 5 8M 1M' &
writer=$!

# The first checkpoint holds the write that waits, and does not fail it.
empty b_pool
becomes a state protected
wait "$writer" || fail "the write that waited for space has failed"
until_says a "*No space left on device (disk disk0, $dir/files/a.img)*"
empty files
equal() {
	cmp -s "$dir/files/a.img" "$dir/b.img" && cmp -s "$dir"/{a,b}_pool/thin
}
comes_true equal || fail "the disks differ"
io a disk0 'read 5 8M 1M' || fail "the write that waited is missing"
