# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest reads its disk into fresh memory, many times faster than the link carries, as a table scan does.
# The reads are slowed, and the status says so.  The guest keeps its backup, also when the link becomes
# slower under that load, and reads at full speed once the backup is gone.
# shellcheck source=tests/lib/firmware.sh
. "$TESTS_DIR/lib/firmware.sh"
export VM_NIC=mac=$STREAMER_MAC

# Any limit, for a busy machine may be slower than the link.
is_slowed() { [[ $(vm_get alpha .disks_limit) == @(link|backup|cpu) ]]; }
megabytes() { firmware_count "$1" | cut -d ' ' -f 1; }
has_read() { [ "$(megabytes "$1")" -ge "$2" ]; }

PAIR_PREPARE="streamer_define 256" pair_begin "compression = off" # so that the blocks are sent
must alpha start "$VM"
streamer_job none
protect_from alpha
streamer_job read
for mbit in 1000 100; do
	link_throttle alpha $mbit
	wait_until 30 is_slowed || die "$mbit Mbit/s: the reads are not slowed"
	wait_until 60 get_above alpha .epochs $(($(get alpha .epochs) + 15)) || die "checkpoints are rare"
	wait_until 60 has_read alpha $(($(megabytes alpha) + mbit / 4)) || die "the reads starve"
	streamer_job read
	fact "$mbit Mbit/s: the limit is $(get alpha .disks_limit)"
done
! grep "output has waited" "$LAB_DIR/alpha-remusd.log" || die "the VM has lost its backup"
get_is alpha .resyncs 0 || die "the VM has needed a resync"

host_kill beta
soon alpha .state alone 30
wait_until 20 has_read alpha $(($(megabytes alpha) + 1000)) || die "the reads stay slowed"
soon alpha .disks_limit none
