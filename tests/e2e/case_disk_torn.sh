# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The primary's host dies in the middle of the first copy of the disk: nobody boots
# from half of it.  It comes back, boots with all that was acknowledged, and is
# protected after all.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"
export VM_DISK_FILL=40

pair_begin
must alpha start "$VM"
wait_until 60 vm_answers || die "the guest does not answer"
writer_begin one
link_throttle alpha 60
must alpha protect "$VM"
soon beta .disks torn 20
host_kill alpha
writer_dies one
refused beta 1 'middle of a resync' remusctl start "$VM" --peer-is-dead
refused beta 1 'no committed epoch' remusctl activate "$VM" --peer-is-dead

link_throttle alpha 0
host_back alpha
boots alpha
all_there one
protect_from alpha
soon beta .disks good
writer_begin two
loses_host alpha
writer_goes_on two
writer_dies two
all_there one two
