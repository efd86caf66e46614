# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The disk's file is enlarged on both hosts while the guest runs, and made smaller at one:
# that is a change by another program, and the file grows again once the source is named.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

sized() { host_exec "$1" truncate -s "$2" "/var/lib/remus/$VM.img"; }

pair_up
client_begin --answers "$(answers_of e2e)"
client_goes_on
sized alpha 96M
sized beta 96M
client_goes_on
store_dies beta
store_again beta
protected_soon alpha
client_goes_on
must alpha demote "$VM"
must beta activate "$VM"
protect_from beta
client_goes_on

sized alpha 80M
store_dies alpha
wait_until 20 reason_matches beta "alpha: 80 MiB" || die "beta: $(get beta .reason)"
reason_matches beta "changed by another program" || die "beta: $(get beta .reason)"
fact "beta: $(get beta .reason)"
must beta source "$VM"
protected_soon beta
client_goes_on
client_end
pair_stop beta alpha
same_disks
