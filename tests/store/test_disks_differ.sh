#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The replicas differ for an unknown reason, and then something fails.  The guest keeps serving, and
# neither copy of the place is lost before an administrator has named one.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/../pair/witnesses.sh"
PATIENCE_S=60

# Between the samples.  A change of the file below a loop device is silent.
at=25064k
rots() { printf X | dd of="$dir/$1.drive" bs=1 seek=$((${at%k} << 10)) conv=notrunc status=none; }
is_good() { qemu-io -r -U -f raw -c "read -q -P 5 $at 512" "$dir/$1.drive" >/dev/null; }
serves() { is "$1" ticket "alone.$1." && is "$1" gate_state open; }
differ() { is "$1" state syncing && is "$1" unfit_kind disks-differ && is "$2" state standby; }
is_clean() { is a disks_differ_bytes 0 && is b disks_differ_bytes 0; }

fresh
sed -i '/^link_timeout/d' "$dir"/[ab]/vm1.conf
use_witnesses "output_timeout = 10s"
witness_up w1 w2 w3
image "$dir/a.drive" 7
truncate -s 32M "$dir/b.drive"
volume a "$dir/a.drive"
volume b "$dir/b.drive"
pair
writes a 5 "$at" # so the place has no hash
await is_good a
await is_good b
eventually "the dirty bitmaps are empty" is_clean
rots b
refuses "nothing was overwritten" a verify
await differ a b
refuses "may be the wrong ones.*--stale" b snapshot "$dir/saved"
run a snapshot "$dir/saved" --stale

begin "the link fails: the primary keeps the guest, and the resync goes around the place"
ip link set va down
await serves a
writes a 2
ip link set va up
await differ a b
eventually "b has the write" has b 2
! is_good b || fail "$step: b's data were overwritten"

begin "the primary dies: the backup takes over, and says what that risks"
crash a
await serves b
grep -q "resumed on disks that may give the guest wrong data" "$dir/b.log" || fail "$step: silently"
up a
await differ b a
is_good a || fail "$step: a's data were overwritten"

begin "the guest writes beside the place without a backup: the resync is refused"
crash a
await serves b
writes b 3 $((${at%k} + 4))k
up a
until_matches b reason "may be the wrong ones.*is not copied.*remusctl source"
serves b || fail "$step: the guest is silent"
is_good a || fail "$step: a's data were overwritten"

begin "the backup is named"
run b demote --end
eventually "a is named" ctl a source vm1 --config-dir "$dir/a"
eventually "the guest boots on a" ctl a start vm1 --peer-is-dead
protects a
is_good a && is_good b || fail "$step: the good data are not on both nodes"

begin "both hosts lose their power, and a refused boot names the next step"
crash b
crash a
idle a b
refuses "add --peer-is-dead" a start
eventually "the guest boots on a" ctl a start vm1 --peer-is-dead

begin "a sync to a blank disk copies damage, for there is nothing better, and says so"
pair_of_volumes
eventually "the disks have their hashes" ctl a verify vm1 --config-dir "$dir/a"
down b
goes_alone a
dd if=/dev/urandom of="$dir/a.drive" bs=1K seek=5000 count=1 conv=notrunc status=none
blockdev --flushbufs "$dir/a/disk"
blkdiscard -z "$dir/b/disk"
find "$dir/b/state" -mindepth 1 -delete
up b
protects a
eventually "the log tells" grep -q "remusd.*no connected node had them intact" "$dir/a.log"
ctl a status vm1 | grep -q '^  risk .*damaged data' || fail "$step: the status is silent"
refuses "" a verify
run a demote --end
down a
idle a
ctl a status vm1 | grep -q '^  risk .*damaged data' || fail "$step: a restart ends the warning"
run a start --accept-data-loss # a sample may have shown the damage
protects a
run a source
eventually "the order ends the warning" ctl a verify vm1 --config-dir "$dir/a"
