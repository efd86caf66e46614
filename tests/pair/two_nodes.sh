# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# two_nodes.sh - for tests that source it: two real remusd with pretended guests, a
# and b, in network and mount namespaces of the test's own.  The test runs again from
# its first line inside of them.
#
#   up NODE; ctl NODE CMD...; value NODE KEY; until_is NODE KEY VALUE; crash NODE
#   serve NODE        starts remus-node(8) there; crash NODE-service ends it
#   admin NODE CMD... as ctl, with the node's configuration directory
#   forbidden=CALL    a system call that fails in each remusd that starts from now on
#   remusd=PATH       another build of remusd
#   REMUS_POLL_BUILD  another build, whose remusctl `value` uses
#   wrapper=(CMD...)  a command that executes each of them
#   admin_gives NODE STATUS REGEX CMD...   admin ends so, and prints that
#
# It brings the assertions of tests/lib/assert.sh along.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
# shellcheck source=tests/lib/node_service.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/node_service.sh"
build=$(cd "${top_builddir:-.}" && pwd)
if [ -z "${TEST_TWO_NODES:-}" ]; then
	unshare -nm true 2>/dev/null || {
		echo "no namespaces of our own: run it as root"
		exit 77
	}
	for tool in ip:iproute2 pgrep:procps python3:python3; do
		command -v "${tool%:*}" >/dev/null || { echo "needs the package ${tool#*:}"; exit 77; }
	done
	export TEST_TWO_NODES=1
	exec unshare -nm "$BASH" "$0"
fi
mount --make-rprivate /
dir=$(mktemp -d)
other=remus-b-$$
declare -A pid=()
wrapper=()
# As at the death of its host: no keeper preserves anything.
kill_whole() { # PID
	kill -STOP "$1" || return
	pkill -KILL -P "$1" -f '^remus-keeper ' || :
	kill -KILL "$1"
}
end() {
	local n
	for n in "${!pid[@]}"; do
		kill_whole "${pid[$n]}" 2>/dev/null || :
	done
	{ wait || :; } 2>/dev/null
	ip netns del "$other" 2>/dev/null || :
	umount "$dir"/?/state "$dir"/?/run 2>/dev/null || :
	rm -rf "$dir"
}
trap end EXIT

on_failure() { tail -n 20 "$dir"/*.log; }

ip netns add "$other" 2>/dev/null || { echo "no ip netns"; exit 77; }
ip link add va type veth peer name vb netns "$other"
ip addr add 192.0.2.1/24 dev va
ip link set va up
ip -n "$other" addr add 192.0.2.2/24 dev vb
ip -n "$other" link set vb up

# There are no witnesses, for the test takes the administrator's part; witnesses.sh adds them.
# A test that counts resyncs lengthens link_timeout, for several tests share each processor.
(umask 077; head -c 32 /dev/urandom >"$dir/key")
for n in a b; do
	mkdir "$dir/$n" "$dir/$n/run" "$dir/$n/state" "$dir/$n/ram"
	cat >"$dir/$n/vm1.conf" <<-END
	name = vm1
	memory = 2M
	driver = fake
	node = a 192.0.2.1:7070
	node = b 192.0.2.2:7070
	key_file = $dir/key
	run_dir = $dir/$n/run
	state_dir = $dir/$n/state
	ram_dir = $dir/$n/ram
	interval = auto
	END
done

ctl() { # NODE CMD...
	local host=()
	[ "$1" = a ] || host=(ip netns exec "$other")
	shift
	if [ "$*" = "status vm1" ]; then # each of its rows in one line
		"${host[@]}" "$build/src/remusctl" "$@" | sed -z 's/\n \{13\}/ /g'
		return "${PIPESTATUS[0]}"
	fi
	"${host[@]}" "$build/src/remusctl" "$@"
}
value() {
	build=${REMUS_POLL_BUILD:-$build} ctl "$1" status vm1 --shell 2>/dev/null |
		sed -n "s/^remus_$2='\(.*\)'$/\1/p"
}
value_equals() { [ "$(value "$1" "$2")" = "$3" ]; }
until_is() { # NODE KEY VALUE
	PATIENCE_S=40 comes_true value_equals "$@" || fail "$1: $2 is '$(value "$1" "$2")', not '$3'"
}
up() {
	local host=()
	[ "$1" = a ] || host=(ip netns exec "$other")
	[ -z "${forbidden:-}" ] || host+=(python3 "$(dirname "$0")/../pair/forbid_syscall.py" "$forbidden")
	"${host[@]}" "${wrapper[@]}" "${remusd:-$build/src/remusd}" -f -v --node "$1" -c "$dir/$1/vm1.conf" vm1 \
		2>>"$dir/$1.log" &
	pid[$1]=$!
}
# up_with_preload NODE: the C on stdin goes into its store.
up_with_preload() {
	local wrapper=(env "PATH=$dir/bin.$1:$PATH")
	"${CC:-gcc}" -D_GNU_SOURCE -shared -fPIC -o "$dir/$1.so" -x c -
	printf '%s\n' '#!/bin/sh' "LD_PRELOAD=\"\$LD_PRELOAD $dir/$1.so\" exec $(command -v nbdkit) \"\$@\"" |
		install -D /dev/stdin "$dir/bin.$1/nbdkit"
	chmod 755 "$dir"
	up "$1"
}
tell_store() { # NODE REQUEST
	python3 -S - "$dir/$1/run/vm1.store" "$2" <<-'END'
	import socket, sys
	s = socket.socket(socket.AF_UNIX)
	s.connect(sys.argv[1])
	s.sendall(sys.argv[2].encode() + b"\n")
	assert s.recv(100) == b"ok\n"
	END
}
assemble_guest() { # FIRMWARE SOURCE [GCC_OPTION...]
	"$(dirname "${BASH_SOURCE[0]}")/../lib/flat-cc" -m32 -Wl,-Ttext=0xf0000 "${@:3}" \
		-o "$1" "$2" || cannot_run "gcc cannot make a guest for x86"
}
crash() {
	kill_whole "${pid[$1]}"
	{ wait "${pid[$1]}" || :; } 2>/dev/null
	unset "pid[$1]"
}
admin() { ctl "$1" --config-dir "$dir/$1" "${@:2}"; }
admin_gives() { gives "$2" "$3" admin "$1" "${@:4}"; }
serve() {
	local host=()
	[ "$1" = a ] || host=(ip netns exec "$other")
	: >"$dir/$1-service.log"
	"${host[@]}" "${wrapper[@]}" "${AS_NODE_SERVICE[@]}" "$build/src/remusctl" \
		--config-dir "${config_dir:-$dir/$1}" serve 2>>"$dir/$1-service.log" &
	pid[$1-service]=$!
	comes_true grep -q listening "$dir/$1-service.log" || fail "$1: remus-node does not start"
}
