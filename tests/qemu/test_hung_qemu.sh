#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A QEMU that hangs is waited for, unless a backup will take over (S10).
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

qemu_at() {
	local p
	for p in $(cat /proc/"${pid[$1]}"/task/*/children); do
		! grep -qs 'share=on' "/proc/$p/cmdline" || echo "$p"
	done
}
logs() { eventually "$1 logs '$2'" grep -q "$2" "$dir/$1.log"; }

# As after an I/O error with werror=stop.
halt_guest() {
	python3 - "$dir/a/qmp" <<-'END'
	import socket, sys
	s = socket.socket(socket.AF_UNIX)
	s.connect(sys.argv[1])
	s.sendall(b'{"execute":"qmp_capabilities"}{"execute":"stop"}')
	sys.exit(not any('"STOP"' in line for line in s.makefile()))
	END
}

command -v python3 >/dev/null || { echo "no python3"; exit 77; }
export REMUS_STORE_PLUGIN=$build/src/remus-store.so
[ -e "$REMUS_STORE_PLUGIN" ] || cannot_run "this build has no disk store"
# As the resource agent does it: Pacemaker would promote the backup.
: >"$dir/vm1.hook"
define tcg "on_change = /bin/sh $dir/vm1.hook changed vm1" "source = a"
for n in a b; do
	truncate -s 1M "$dir/$n/disk"
	echo "disk = $dir/$n/disk" >>"$dir/$n/vm1.conf"
done
qemu_of a -qmp "unix:$dir/a/qmp,server=on,wait=off"
both_up
ctl a start vm1 >/dev/null || fail "the guest does not start"
guest=$(qemu_at a)

echo "a guest that QEMU stops by itself is resumed"
halt_guest || fail "cannot stop the guest"
counts a
[ "$(qemu_at a)" = "$guest" ] || fail "the only copy was killed"

echo "the only copy survives every timeout of its first pause"
kill -STOP "$guest"
ctl a protect vm1 >/dev/null || fail "replication does not start"
wait_for a waits_for "QEMU to * the guest*"
gives 0 "waits for QEMU to" ctl a status vm1
logs a "it keeps waiting"
kill -CONT "$guest" || fail "the only copy was killed"
wait_for a state protected
wait_for a waits_for ""
counts a

echo "a protected guest is given up, and resumes on the backup"
count=$(peek a 0x1000)
ctl a checkpoint vm1 >/dev/null || fail "no checkpoint"
kill -STOP "$guest"
ctl a -t 120 checkpoint vm1 &>/dev/null &
pid[checkpoint]=$!
wait_for a waits_for "QEMU to * the guest*"
# In the place of a QEMU that drains a deep queue.  No event marks that the 10 s are over.
for _ in {1..65}; do printf 'read 0 512\nsleep 200\n'; done |
	qemu-io -r -f raw "nbd+unix:///disk0?socket=$dir/a/run/vm1.nbd" >/dev/null
! has a state failed || fail "the guest was given up while its reads finished"
wait_for a state failed
has a reason "the guest has waited 10 s for QEMU*" || fail "a: $(value a reason)"
! wait "${pid[checkpoint]}" || fail "a checkpoint without the guest"
unset 'pid[checkpoint]'
is_reaped() { [ ! -e "/proc/$guest" ]; }
eventually "QEMU is reaped" is_reaped
ctl b activate vm1 --peer-is-dead >/dev/null || fail "no takeover"
counted_past b $((count - 1)) || fail "the guest has booted again"
counts b
finish
