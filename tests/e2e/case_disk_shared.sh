# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Both hosts have the same disk.  A host dies, and comes back; the guest is handed over; then
# the power of both fails: nothing that was acknowledged is missing, and nothing is written by
# the host that does not have the guest.
export WITNESSED= # adopt gives shared disks none
# shellcheck disable=SC2034 # for vm.sh
VM_DISK_SHARED=yes
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

pair_up
writer_begin one
host_kill alpha
must beta activate "$VM" --peer-is-dead
writer_goes_on one
all_there one

host_back alpha
protect_from beta
writer_goes_on one
must beta demote "$VM"
must alpha activate "$VM"
protect_from alpha
writer_goes_on one

store_dies beta
store_again beta
protected_soon alpha
writer_goes_on one
store_dies alpha
wait_until 10 qemu_gone alpha || die "alpha's guest goes on without its disk"
must beta activate "$VM" --peer-is-dead
writer_goes_on one
all_there one
pair_stop alpha
remusd_begin alpha
protect_from beta
writer_goes_on one

pair_off
writer_dies one
host_back alpha
boots alpha
must alpha keep "$VM" # alone, it can wait for the next remusd
wait_until 10 remusd_ended alpha || die "alpha: remusd does not end"
remusd_begin alpha
soon alpha .state alone 20
all_there one
pair_stop alpha
whole alpha
