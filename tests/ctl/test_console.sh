#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl console on a real terminal, and in a pipe: the guest's serial port is played, the
# two remusd are real.
command -v python3 >/dev/null || { echo "no python3"; exit 77; }
# shellcheck source=tests/pair/two_nodes.sh
. "${top_srcdir:-.}/tests/pair/two_nodes.sh"
here=$(cd "${top_srcdir:-.}/tests/ctl" && pwd)

# typed EXIT REGEX STEP...: remusctl console of node a's guest, on a terminal.
typed() {
	local want=$1 regex=$2 out rc=0
	shift 2
	out=$(python3 "$here/on_terminal.py" 80x24 "$@" -- \
		"$build/src/remusctl" --config-dir "$dir/a" console vm1) || rc=$?
	[ "$rc" = "$want" ] || fail "$*: exit $rc, not $want: $out"
	[[ $out =~ $regex ]] || fail "$*: '$out', not '$regex'"
}
plug_in() {
	python3 "$here/serial_port.py" "$dir/a/run/vm1.console" &
	pid[port]=$!
}

printf 'console = on\ngroup = games\n' | tee -a "$dir/a/vm1.conf" >>"$dir/b/vm1.conf"
up a
up b
until_is a state syncing
until_is b state syncing
admin_gives a 1 'does not run here .*status vm1' console vm1
until ctl a start vm1 >/dev/null 2>&1; do sleep 0.05; done
admin_gives a 1 'started without .*older remusd' console vm1
ctl a protect vm1 --wait
admin_gives b 1 "runs on a: run 'remusctl console vm1' there" console vm1

plug_in
until [ -S "$dir/a/run/vm1.console" ]; do sleep 0.05; done
typed 0 'guest heard hello' see 'Ctrl-] disconnects' type 'hello\r' see '# ' type '\x1d'
typed 0 'guest heard' see 'Ctrl-] disconnects' type '\x03\r' see 'guest heard ' signal TERM
second="$build/src/remusctl console vm1 </dev/null 2>&1 | grep -q 'has the console'"
typed 0 '' see 'Ctrl-] disconnects' run "$second" type '\x1d'
[[ $(printf 'one\ntwo\n' | ctl a console vm1) == *"heard one"*"heard two"* ]] ||
	fail "nothing came through a pipe"

# ---- Ctrl-] works while the guest hangs; some hundred single keys fill its socket ----
keys=()
for _ in {1..500}; do keys+=(type x run true); done
typed 0 '' see 'Ctrl-] disconnects' run "kill -STOP ${pid[port]}" "${keys[@]}" type '\x1d'
kill -CONT "${pid[port]}"

# ---- the guest gets another emulator here, as when remusd is renewed ----
renew="kill ${pid[port]}
	python3 '$here/serial_port.py' '$dir/a/run/vm1.console' >/dev/null 2>&1 &
	echo \$! >'$dir/port'"
typed 0 'heard again' see 'Ctrl-] disconnects' run "$renew" see 'Ctrl-] disconnects' \
	type 'again\r' see 'heard again' type '\x1d'
pid[port]=$(cat "$dir/port")

# ---- the definition's group may use it, and nobody else may connect ----
chmod 755 "$dir" "$dir/a"
cp "$build/src/remusctl" "$dir/remusctl"
as() { setpriv --reuid=65534 --regid="$1" --clear-groups "${@:2}"; }
[[ $(echo three | as games "$dir/remusctl" console vm1 2>&1) == *"heard three"* ]] ||
	fail "the group games cannot use the console"
[[ $(as nogroup "$dir/remusctl" console vm1 </dev/null 2>&1) == *"permission to connect to the remusd of vm1 is denied"* ]] ||
	fail "anybody can ask for the console"
! as nogroup python3 -c "
import socket
socket.socket(socket.AF_UNIX).connect('$dir/a/run/vm1.console')" 2>/dev/null ||
	fail "anybody can connect to the console"

# ---- somebody else's program has it, and the emulator lets others wait ----
python3 -c "
import signal, socket
s = socket.socket(socket.AF_UNIX)
s.connect('$dir/a/run/vm1.console')
s.sendall(b'x\r')
s.recv(1)
print('there', flush=True)
signal.pause()" >"$dir/there" &
pid[squatter]=$!
until [ -s "$dir/there" ]; do sleep 0.05; done
admin_gives a 1 'another program has the console' console vm1
crash squatter

# ---- the guest moves while somebody looks ----
move="set -e; $build/src/remusctl demote vm1; kill ${pid[port]}
	rm $dir/a/run/vm1.console
	ip netns exec $other $build/src/remusctl activate vm1
	ip netns exec $other $build/src/remusctl protect vm1"
typed 1 "runs on b now: run 'remusctl console vm1' there" see 'Ctrl-] disconnects' run "$move"
unset 'pid[port]'
