#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# An activation waits for a preserved checkpoint, and takes nothing from one that was refused
# meanwhile.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

define tcg
pair
ctl b keep vm1
wait "${pid[b]}"
crash a

mkfifo -m 666 "$dir/go"
sed -i "2i [[ \$* != *share=on* ]] || { echo 'QEMU waits' >>$dir/waits; read -r <$dir/go; }" \
	"$dir/b/qemu"
install -m 666 /dev/null "$dir/waits"
up b
eventually "b's QEMU is held back" test -s "$dir/waits"

# Once either is refused as busy, the other one is known to wait.
ctl b activate vm1 >"$dir/first" 2>&1 &
first=$!
ctl b activate vm1 >"$dir/second" 2>&1 &
second=$!
eventually "one is refused" grep -q "another command is under way" "$dir/first" "$dir/second"
gives 1 "another command is under way" ctl b activate vm1 --peer-is-dead

echo >"$dir/go"
! wait $first || fail "it has resumed the guest without --peer-is-dead"
! wait $second || fail "it has resumed the guest without --peer-is-dead"
out=$(cat "$dir/first" "$dir/second")
says "add --peer-is-dead"
qemu_of b
exits 0 ctl b activate vm1 --peer-is-dead
counts b
