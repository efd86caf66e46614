#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The primary's status says why the other node's QEMU does not start.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

define tcg
qemu_of b -fw_cfg "name=opt/test,file=$dir/missing"
up a
up b
eventually "a is ready" is_ready a
ctl a start vm1 --peer-is-dead >/dev/null || fail "the guest does not start"
ctl a protect vm1 >/dev/null || fail "replication does not start"
wait_for a reason "*refused by b: not ready to be a backup: *$dir/missing*"
value a reason

echo "- with the file, the guest is protected"
echo text >"$dir/missing"
wait_for a ticket "protected(a,b)"
[[ $(value a reason) != *missing* ]] || fail "a still says: $(value a reason)"
