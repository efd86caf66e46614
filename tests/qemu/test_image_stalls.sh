#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A backup whose look at an image hangs keeps its link, says why it is unfit, and protects again later.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

for tool in qemu-img strace; do
	command -v $tool >/dev/null || cannot_run "no $tool"
done
qemu-img create -qf qcow2 "$dir/image" 1M
define tcg "disk = $dir/image readonly bus=virtio format=qcow2"
pair
wait_for a state protected

strace -f -o /dev/null -p "${pid[b]}" -P "$dir/image" -e trace=openat \
	-e inject=openat:delay_enter=600s 2>"$dir/strace.out" &
pid[strace]=$!
eventually "strace has attached" grep -qs attached "$dir/strace.out"
kill -KILL "$(pgrep -P "${pid[b]}" -f share=on)"
wait_for a unfit "b: *images cannot be read: their file system does not respond"
! has a state protected || fail "the VM counts as protected"
has a link_up true || fail "the backup's loop has waited too"
kill -KILL "${pid[strace]}"
unset "pid[strace]"
wait_for a state protected
