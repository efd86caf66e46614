#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A backup that cannot load the checkpoint does not take the guest from a primary that stalls.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/../pair/witnesses.sh"

define tcg
qemu_of b -machine hpet=off
use_node_witnesses
pair
wait_for a unfit "b: a takeover would fail*"
await is b ticket "protected.a,b."
kill -STOP "${pid[a]}"
await grep -q -e "takes over" -e "does not take over: b: a takeover would fail" "$dir/b.log"
kill -CONT "${pid[a]}"
is b role backup || fail "b has taken a guest that it cannot run"
counts a
