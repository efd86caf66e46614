# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The store of the disks is killed, or hangs: at the backup, which gets another one, and
# the guest is protected again; at the primary, where it takes the guest with it, for
# what it held is lost; the backup has all that anybody was told.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

pair_up
client_begin --answers "$(answers_of e2e)"
client_goes_on
store_dies beta
store_again beta
protected_soon alpha
client_goes_on

store_hangs beta
store_again beta
protected_soon alpha
client_goes_on

store_dies alpha
wait_until 10 qemu_gone alpha || die "alpha's guest goes on without its disk"
fact "alpha: $(get alpha .reason)"
resumes_on beta
client_goes_on
client_end

pair_stop beta
whole beta
