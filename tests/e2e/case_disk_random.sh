# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# One failure after another, at random: ROUNDS of them, drawn from SEED.  After all of
# them the guest, both disks and a boot from them have every write that was
# acknowledged.  For more than a look:
# CASE_SECONDS=1200 ROUNDS=50 SEED=$RANDOM tests/e2e/run disk_random
# and with VM_DISK_SHARED=yes before it.
export WITNESSED= # the administrator decides in random.sh
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"
# shellcheck source=tests/e2e/random.sh
. "$TESTS_DIR/e2e/random.sh"

pair_up
fail_at_random
must "$P" checkpoint "$VM"
pair_stop "$P" "$B"
same_disks
whole "$P"
remusd_begin "$P"
boots "$P"
all_there "${writers[@]}"
