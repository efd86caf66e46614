# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The primary's host dies while the backup's remusd is being started again: what that kept
# is the last copy, and is taken over from as soon as it is there.
export WITNESSED= # the administrator decides here
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

pair_up
client_begin --answers "$(answers_of e2e)"
client_goes_on
must beta keep "$VM"
wait_until 10 remusd_ended beta || die "beta: remusd does not end"
host_kill alpha
remusd_begin beta
must beta activate "$VM" --peer-is-dead
client_goes_on
client_end
