#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A host crashes while its guest writes without a backup, and then only its disk returns to a snapshot.
# The VM does not boot from that disk, and the other replica stays.
# shellcheck source=tests/store/rollback_lab.sh
. "$(dirname "$0")/rollback_lab.sh"
PATIENCE_S=120

journal_head() { head -c 8k "$dir/a/state/vm1.disks/journal" | sha256sum; }
journal_head_is_not() { [ "$(journal_head)" != "$1" ]; }
runs_alone() {
	down b
	goes_alone a
}
stays_down() {
	idle a b
	until_matches a disks_boot_why "lacking its last writes"
	until_matches a disks_boot '^no$'
	refuses "" a start --peer-is-dead --unattended
	notices_rollback a
}

begin "a crash after the guest has overwritten its last protected writes is no rollback"
pair_of_files
lasting_write a b 2
runs_alone
writes a 3
power_cut a
idle a b
boots a
protects a
notices_none

begin "the snapshot is older than the other replica"
snapshot a
lasting_write a b 4
runs_alone
writes a 5 25064k
power_cut a
roll_back a disk
stays_down
has b 4 || fail "$step: b has lost the write"

begin "an administrator names that replica"
run b source --without a
boots b
protects b
has a 4 || fail "$step: a lacks the write"

begin "the guest has long overwritten its last protected writes"
rollbacks_before=([a]=0 [b]=0)
pair_of_volumes # which have no mtime
cp "$dir/a.drive" "$dir/older"
lasting_write a b 2
runs_alone
writes a 3
before=$(journal_head)
eventually "the store notes newer writes" journal_head_is_not "$before"
power_cut a
cp "$dir/older" "$dir/a.drive"
blockdev --flushbufs "$dir/a/disk"
stays_down
