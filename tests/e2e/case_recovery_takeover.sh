# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A server meets a memory error, and its host dies before anything is done: the other host has
# the fault in its epoch, and deals with it.
export WITNESSED= # the case freezes the primary, and may thaw it again

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/recovery.sh"

untested() { [[ $(vm_get "$1" .recovery) == armed*untested* ]]; }
ends() { grep -c 'recovery waits: its process has exited' "$LAB_DIR/$1-remusd.log" || :; }
has_ended() { [ "$(ends "$1")" -gt "$2" ]; } # HOST TIMES-BEFORE

server_in_guest "$TESTS_DIR/recovery/server_threads.c"
recovering_pair "server:aborts:asserts:handlers"

# A standby, too, gets another process, and tells when it has none.
wait_until 20 untested beta || die "the standby's recovery is '$(vm_get beta .recovery)'"
before=$(ends beta)
host_exec beta kill -KILL "$(recoverer beta)"
wait_until 20 has_ended beta "$before" || die "beta's recovery is '$(vm_get beta .recovery)'"
armed_soon beta

takeover_in_fault alpha beta
users wild-read
! untested beta || die "beta's breakpoints are still untested"
