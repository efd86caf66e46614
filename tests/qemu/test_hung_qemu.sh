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
# As the resource agent does it: Pacemaker would promote the backup.
: >"$dir/vm1.hook"
define tcg "on_change = /bin/sh $dir/vm1.hook changed vm1"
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
ctl a status vm1 | grep -q "waits for QEMU to" || fail "status does not say so"
logs a "it keeps waiting"
kill -CONT "$guest" || fail "the only copy was killed"
wait_for a state protected
wait_for a waits_for ""
counts a

echo "a protected guest is given up, and resumes on the backup"
count=$(peek a 0x1000)
ctl a checkpoint vm1 >/dev/null || fail "no checkpoint"
kill -STOP "$guest"
wait_for a state failed
has a reason "the guest has waited 10 s for QEMU*" || fail "a: $(value a reason)"
is_reaped() { [ ! -e "/proc/$guest" ]; }
eventually "QEMU is reaped" is_reaped
ctl b activate vm1 --peer-is-dead >/dev/null || fail "no takeover"
counted_past b $((count - 1)) || fail "the guest has booted again"
counts b
finish
