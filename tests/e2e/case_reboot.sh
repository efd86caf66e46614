# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest that changed hosts reboots as it did where it was booted first: after a
# move, after the move back, by a kernel panic, and after the loss of its host.

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/door.sh"

move() {
	must "$1" demote "$VM"
	must "$2" activate "$VM"
	wait_until 90 vm_answers || die "the guest does not answer at $2"
	protect_from "$2"
}

pair_up
move alpha beta
comes_again reboot beta
protected_soon beta
move beta alpha
comes_again panic alpha
protected_soon alpha
loses_host alpha
wait_until 90 vm_answers || die "the guest does not answer at beta"
comes_again reboot beta
