#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A serial port that waited for a console's client on the old host goes on after a takeover.
# shellcheck source=tests/qemu/orders.sh
. "$(dirname "$0")/orders.sh"

printed() { peek "$1" 0x100c; }
has_printed() { [ "$(printed "$1")" -gt "$2" ]; }
is_blocked() {
	local before
	before=$(printed a)
	counts a
	[ "$(printed a)" = "$before" ]
}

protected_guest tcg "console = on"
python3 -Sc 'import signal, socket, sys
s = socket.socket(socket.AF_UNIX); s.connect(sys.argv[1]); signal.pause()' "$dir/a/run/vm1.console" &
pid[client]=$!
order a 3
eventually "the guest prints" has_printed a 0
eventually "the client's socket is full" is_blocked
exits 0 ctl a checkpoint vm1
crash a
exits 0 ctl b activate vm1 --peer-is-dead
eventually "the guest prints on b" has_printed b $(($(printed b) + 1000))
