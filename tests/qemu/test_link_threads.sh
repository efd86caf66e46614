#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# TLS uses threads in its jail if both nodes have several, and the link survives the death of
# either node's TLS process.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

# The guest itself writes only to its first megabyte.
fill() { head -c $((15 * MB)) /dev/urandom | put a 256; }
is_equal() { cmp -s -i $MB -n $((15 * MB)) "$(memory a)" "$(memory b)"; }
children() { cat /proc/"$1"/task/*/children 2>/dev/null; }
relay() { # NODE
	local p q
	for p in $(children "${pid[$1]}"); do
		for q in $(children "$p"); do
			! grep -qsx remusd-tls "/proc/$q/comm" || echo "$q"
		done
	done
}
has_threads() { # NODE COUNT; sets `victim`
	victim=$(relay "$1")
	grep -qsx "Threads:.$2" "/proc/$victim/status"
}
protected_with() { # THREADS-OF-A THREADS-OF-B
	define tcg "compression = off" "tracker = compare"
	echo "encode_threads = $1" >>"$dir/a/vm1.conf"
	echo "encode_threads = $2" >>"$dir/b/vm1.conf"
	both_up
	ctl a start vm1 >/dev/null || fail "the guest does not start"
	fill
	ctl a protect vm1 >/dev/null || fail "replication does not start"
	wait_for a state protected
	is_equal || fail "protected, and memory differs"
}

echo "four threads and two"
protected_with 4 2
for node in a:4 b:2; do
	eventually "threads: $node" has_threads "${node%:*}" "${node#*:}"
	fill
	kill -KILL "$victim" || fail "the process for TLS has exited too soon"
	fill
	eventually "the backup has the new memory" is_equal
	wait_for a state protected
done
counts a
finish

echo "one node has one thread"
protected_with 4 1
eventually "a has one thread" has_threads a 1
