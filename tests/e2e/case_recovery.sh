# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Memory errors of a server beside forty checkpoints a second; recovery is killed, and hangs
# while the guest stands at a fault; the guest moves, and is armed there.

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/recovery.sh"

server_in_guest "$TESTS_DIR/recovery/server_threads.c"
recovering_pair "server:aborts:asserts:handlers"
armed_soon alpha
client_begin
users null-read heap-overflow lost-pointer lost-callers
has 'lost-callers .*connection closed' <<<"${users_said:?}" || die "a thread left its user waiting"
recorded_soon alpha 'pointer restored'
ctl alpha recoveries "$VM"
pauses_are_short alpha

pid=$(recoverer alpha)
host_exec alpha kill -KILL "$pid"
client_goes_on
must alpha set "$VM" interval=30ms
wait_until 20 is_another alpha "$pid" || die "recovery does not come back"
armed_soon alpha

# It hangs, and then there is a fault: the guest stands until recovery is killed.
pid=$(recoverer alpha)
host_exec alpha kill -STOP "$pid"
begin=$(now_ms)
host_exec client timeout 20 python3 "$USERS" "$VM_IP" 7000 null-read || :
client_goes_on
fact "recovery hung: the guest went on, $(($(now_ms) - begin)) ms for all of it"
wait_until 30 is_another alpha "$pid" || die "recovery does not come back"
armed_soon alpha
server_soon
users null-read

must alpha move "$VM" --wait
armed_soon beta
users null-write
recorded_soon beta SIGSEGV
must beta set "$VM" recover=none
get_above beta .recoveries 0 || die "beta counts nothing"
client_end
