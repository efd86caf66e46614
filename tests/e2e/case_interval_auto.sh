# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# interval = auto, the default: a guest that answers, and one that has been silent, moves and outlives its host.
# Its clock keeps time.

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/clock.sh"

pair_up
[ "$(vm_get alpha .interval_auto)" = true ] || die "the default is a fixed interval"
clock_begin
must alpha move "$VM" --wait
protected_soon beta
client_begin --rate 0
blames_interval() { { host_exec beta remusctl doctor || :; } | has "wait for the fixed interval"; }
must beta set "$VM" interval=100ms
wait_until 60 blames_interval || die "doctor does not name the interval"
must beta set "$VM" interval=auto
! blames_interval || die "doctor names the interval with auto"
wait_until 60 client_is_past 200 || die "the client does not go on: $(client_last)"
loses_host beta
client_goes_on
client_end
clock_kept
