# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The standby's QEMU dies: its remusd starts another over the same memory, without
# a word from anybody; the epoch is still there, and the next ones go on from it.
pair_up
client_begin
client_goes_on

pid=$(qemu_pid beta)
another_qemu() {
	local now
	now=$(qemu_pid beta) && [[ $now != *"$pid"* ]]
}
host_exec beta kill -KILL $pid
wait_until 20 another_qemu || die "no other QEMU"
protected_soon alpha
[ "$(get alpha .resyncs)" -eq 0 ] || die "the epoch was not kept"
client_goes_on

loses_host alpha
client_goes_on
client_end
