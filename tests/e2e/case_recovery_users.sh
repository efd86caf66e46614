# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
#
# Twenty users keep their connections to a server through three takeovers: before a fault, while
# the guest stands at one, and after one.  The VM has two vCPUs and short pauses.
export WITNESSED= # the case freezes the primary, and may thaw it again

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/recovery.sh"

stayers_ended() { ! host_alive client stay; }

protect_again() { # PRIMARY BACKUP
	host_back "$2"
	protect_from "$1"
	armed_soon "$2"
}

server_in_guest "$TESTS_DIR/recovery/server_threads.c"
recovering_pair server:aborts "cpus = 2" # under TCG too, the breakpoints then stay
armed_soon alpha
armed_soon beta
host_spawn client stay python3 "$USERS" "$VM_IP" 7000 --stay
wait_until 30 grep -q ready "$LAB_DIR/client-stay.log" || die "the users cannot connect"

echo "before a fault"
takeover alpha beta
bug_answers null-write 1
recorded_soon beta SIGSEGV

echo "during a fault"
protect_again beta alpha
takeover_in_fault beta alpha

echo "after a fault"
protect_again alpha beta
bug_answers after-free 2
takeover alpha beta
server_soon
get_is beta .recoveries 0 || die "beta has met a fault that was over"
bug_answers null-read 1

host_signal client stay USR1
wait_until 130 stayers_ended || die "the users wait"
said=$(tail -n 1 "$LAB_DIR/client-stay.log")
[[ $said == *" wrong=0 lost=0" ]] || die "$said"
fact "$said"
