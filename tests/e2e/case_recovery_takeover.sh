# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A server meets a memory error, and its host dies before anything is done: the other host has
# the fault in its epoch, and deals with it.

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/recovery.sh"

stands_at_fault() { [ "$(vm_get alpha .epoch_committed)" -gt "$1" ]; }

server_in_guest "$TESTS_DIR/recovery/server_threads.c"
recovering_pair "server:aborts:asserts:handlers"
armed_soon alpha
armed_soon beta
host_spawn client witness python3 "$USERS" "$VM_IP" 7000 --met null-read
wait_until 10 grep -q ready "$LAB_DIR/client-witness.log" || die "no user is ready"
host_spawn alpha beat python3 "$TURN" beat "$(recoverer alpha)"
wait_until 10 grep -q stopped "$LAB_DIR/alpha-beat.log" || die "recovery cannot be stopped"
host_signal client witness USR1
wait_until 10 grep -q sent "$LAB_DIR/client-witness.log" || die "the user says nothing"
# Epochs go on while the guest stands at the fault.
now=$(get alpha .epoch_committed)
wait_until 10 stands_at_fault $((now + 3)) || die "no epoch with the fault in it"
host_kill alpha
must beta activate "$VM" --peer-is-dead
user_ended() { ! host_alive client witness; }
wait_until 30 user_ended || die "the user waits: $(cat "$LAB_DIR/client-witness.log")"
grep -q 'answer: null-read' "$LAB_DIR/client-witness.log" ||
	die "the user was told: $(tail -n 1 "$LAB_DIR/client-witness.log")"
fact "$(tail -n 1 "$LAB_DIR/client-witness.log")"
ctl beta recoveries "$VM"
[ "$(vm_get beta .recoveries)" -gt 0 ] || die "beta has dealt with no fault"
users wild-read
