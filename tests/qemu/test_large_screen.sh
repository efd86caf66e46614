#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest whose device state cannot be saved runs on alone, and the status names the cause.  It is
# protected again when the cause is gone.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/../pair/witnesses.sh"

failed() { [ "$(grep -c "error: vm1: cannot save the device state" "$dir/a.log")" -ge "$1" ]; } # TIMES

bare_guest screen_guest.c
ip -n "$other" link set lo up
define_bare "display = vnc:127.0.0.1:1 model=virtio at=00:05.0"
use_node_witnesses
pair
wait_for a state protected

echo L | put a $((0x300))
wait_for a ticket "alone(a)"
names_cause() { [[ $(ctl a status vm1) == *"above 40 MiB"*"lower the guest's resolution"* ]]; }
await names_cause
await failed 3
! PATIENCE_S=2 comes_true failed 6 || fail "a keeps pausing the guest in vain"
gives 1 "above 40 MiB" ctl a keep vm1
counts a
is b role backup || fail "b has taken over"

# It outlives a crash of remusd too.
kill -KILL "${pid[a]}"
{ wait "${pid[a]}" || :; } 2>/dev/null
up a
wait_for a role primary
counts a
await names_cause

echo S | put a $((0x300))
wait_for a state protected
ctl a move vm1 --wait
counts b
