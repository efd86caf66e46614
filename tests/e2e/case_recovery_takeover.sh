# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A server meets a memory error, and its host dies before anything is done: the other host has
# the fault in its epoch, and deals with it.

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/recovery.sh"

stands_at_fault() { [ "$(vm_get alpha .epoch_committed)" -gt "$1" ]; }

untested() { [[ $(vm_get "$1" .recovery) == armed*untested* ]]; }
user_ended() { ! host_alive client witness; }
ends() { grep -c 'recovery waits: its process has exited' "$LAB_DIR/$1-remusd.log" || :; }
has_ended() { [ "$(ends "$1")" -gt "$2" ]; } # HOST TIMES-BEFORE
hangs() { grep -c 'recovery hangs\|the guest has stalled' "$LAB_DIR/alpha-remusd.log" || :; }

# Then alpha is frozen.  1: on a busy machine its remusd has not waited for recovery so long.
fault_in_epoch() {
	local now before
	: >"$LAB_DIR/client-witness.log"
	: >"$LAB_DIR/alpha-beat.log"
	before=$(hangs)
	armed_soon alpha
	host_spawn client witness python3 "$USERS" "$VM_IP" 7000 --met null-read
	wait_until 10 grep -q ready "$LAB_DIR/client-witness.log" || die "no user is ready"
	host_spawn alpha beat python3 "$TURN" beat "$(recoverer alpha)"
	wait_until 10 grep -q stopped "$LAB_DIR/alpha-beat.log" || die "recovery cannot be stopped"
	host_signal client witness USR1
	wait_until 10 grep -q sent "$LAB_DIR/client-witness.log" || die "the user says nothing"
	# Epochs go on while the guest stands at the fault.
	now=$(get alpha .epoch_committed)
	wait_until 10 stands_at_fault $((now + 3)) || die "no epoch with the fault in it"
	host_freeze alpha
	[ "$(hangs)" -eq "$before" ]
}

server_in_guest "$TESTS_DIR/recovery/server_threads.c"
recovering_pair "server:aborts:asserts:handlers"

# A standby, too, gets another process, and tells when it has none.
wait_until 20 untested beta || die "the standby's recovery is '$(vm_get beta .recovery)'"
before=$(ends beta)
host_exec beta kill -KILL "$(recoverer beta)"
wait_until 20 has_ended beta "$before" || die "beta's recovery is '$(vm_get beta .recovery)'"
armed_soon beta

tries=0
until fault_in_epoch; do
	[ $((tries += 1)) -lt 3 ] || die "alpha does not wait for its recovery"
	fact "alpha's remusd has ended recovery: once more"
	host_thaw alpha
	host_signal alpha beat KILL
	wait_until 60 user_ended || die "the user waits at alpha"
	protected_soon alpha
	server_soon
	armed_soon beta
done
host_kill alpha
must beta activate "$VM" --peer-is-dead
wait_until 30 user_ended || die "the user waits: $(cat "$LAB_DIR/client-witness.log")"
grep -q 'answer: null-read' "$LAB_DIR/client-witness.log" ||
	die "the user was told: $(tail -n 1 "$LAB_DIR/client-witness.log");" \
		"beta: $(grep recovery "$LAB_DIR/beta-remusd.log" | tail -n 1)"
fact "$(tail -n 1 "$LAB_DIR/client-witness.log")"
wait_until 20 get_above beta .recoveries 0 || die "beta has dealt with no fault"
ctl beta recoveries "$VM"
users wild-read
! untested beta || die "beta's breakpoints are still untested"
