# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
#
# A guest's own single steps and watchpoints work beside recovery, also after a takeover.  Under KVM
# recovery is off while the guest has a watchpoint, and the status says so.

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/recovery.sh"

debugger() { PORT=7001 bug_answers "$@"; }
yields() { [[ $(vm_get "$1" .recovery) == "not armed: the guest uses the debug registers"* ]]; }

status_is_true() { # HOST
	local check=armed
	[ "$(vm_accel)" != kvm ] || check=yields
	wait_until 20 "$check" "$1" || die "$1: recovery is '$(vm_get "$1" .recovery)'"
}

also_in_guest "$TESTS_DIR/recovery/debugger.c" 7001
server_in_guest "$TESTS_DIR/recovery/server_threads.c"
recovering_pair server:aborts "cpus = 2"
armed_soon alpha
armed_soon beta

debugger step 10
bug_answers null-read 1

debugger watch-task 10
status_is_true alpha
status_is_true beta
debugger unwatch 0
armed_soon alpha
armed_soon beta
bug_answers null-read 1

debugger watch-cpu 10
status_is_true alpha
status_is_true beta
takeover alpha beta
debugger write 10
status_is_true beta
debugger unwatch 0
armed_soon beta
bug_answers null-read 1
