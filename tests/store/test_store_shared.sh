#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# "shared" counts only when both nodes see one disk, and the proof changes no byte.  disk0 is a
# device with a free sector; disk1 is a file of random data.  b has copies of them at first.
# shellcheck source=tests/store/store_nbdkit.sh
. "$(dirname "$0")/store_nbdkit.sh"

truncate -s 4M "$dir/0.img"
head -c 4M /dev/urandom >"$dir/1.img"
dd if="$dir/1.img" of=/dev/null count=8 iflag=direct 2>/dev/null || {
	echo "no O_DIRECT in $dir"
	exit 77
}
cp "$dir/0.img" "$dir/0.copy"
cp "$dir/1.img" "$dir/1.copy"
loop_on "$dir/0.copy"
ln -s "$device" "$dir/b0"
ln -s 1.copy "$dir/b1"
loop_on "$dir/0.img"
disk "$device" "$dir/b0" shared
disk "$dir/1.img" "$dir/b1" shared

restart_b_with() { # LINK TARGET
	ctl b stop vm1 >/dev/null
	wait "${pid[b]}"
	ln -sf "$2" "$dir/$1"
	up b
}
unchanged() { cmp "$dir"/0.{img,copy} && cmp "$dir"/1.{img,copy}; }

runs_alone
up b
ctl a protect vm1 >/dev/null
until_says a "*disk disk0 ($device) is not shared*"
is a disks_shared unproven || fail "a: $(value a disks_shared)"
restart_b_with b0 "$device"
until_says a "*disk disk1 ($dir/1.img) is not shared*"
! grep 'protected by' "$dir/a.log" || fail "protected with a disk that is not shared"
restart_b_with b1 1.img
becomes a state protected
becomes a disks_shared proven
becomes b disks_shared proven
unchanged || fail "the proof has changed a disk"

# Each pairing proves it again.
restart_b_with b1 1.copy
until_says a "*disk disk1*is not shared*"
becomes a disks_shared unproven

# `keep` preserves a checkpoint that may be the last copy.
restart_b_with b1 1.img
becomes a state protected
ctl b keep vm1 >/dev/null || fail "keep is refused although the primary is connected"
wait "${pid[b]}"
up b
becomes b state standby
becomes a state protected
crash a
becomes b link_up false
epoch=$(value b epoch_committed)
ctl b keep vm1 >/dev/null || fail "keep is refused"
wait "${pid[b]}"
up b
becomes b state standby
is b epoch_committed "$epoch" || fail "b has the epoch $(value b epoch_committed), not $epoch"

# The order of flushes is replicated also when disk 0 has been detached.
crash b
rm -rf "$dir"/[ab]/{state,run,ram}/*
sed -i '/^disk/d' "$dir"/[ab]/vm1.conf
disk "$dir/1.img" "$dir/1.img" "shared number=1"
runs_alone
up b
ctl a protect vm1 >/dev/null
becomes a state protected
io a disk1 'write 5 0 4k' flush 'write 6 4k 4k'
ctl a checkpoint vm1 >/dev/null || fail "an epoch with a flush is refused: $(value a reason)"
is a resyncs 0 || fail "a flush has broken the link"
