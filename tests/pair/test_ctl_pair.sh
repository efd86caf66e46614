#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What remusctl says while a machine is moved and loses its backup: two real remusd
# with pretended guests, in network namespaces of this test's own.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
build=$(cd "${top_builddir:-.}" && pwd)
if [ -z "${TEST_CTL_PAIR_INSIDE:-}" ]; then
	unshare -n true 2>/dev/null || {
		echo "no network namespace of our own"
		exit 77
	}
	export TEST_CTL_PAIR_INSIDE=1
	exec unshare -n "$BASH" "$0"
fi
dir=$(mktemp -d)
other=ctl-b-$$
declare -A pid=()
end() {
	local n
	for n in "${!pid[@]}"; do
		kill -KILL "${pid[$n]}" 2>/dev/null || :
	done
	wait 2>/dev/null || :
	ip netns del "$other" 2>/dev/null || :
	rm -rf "$dir"
}
trap end EXIT

on_failure() { tail -n 20 "$dir"/*.log; }

ip netns add "$other" 2>/dev/null || { echo "no ip netns"; exit 77; }
ip link set lo up
ip link add va type veth peer name vb netns "$other"
ip addr add 192.0.2.1/24 dev va
ip link set va up
ip -n "$other" addr add 192.0.2.2/24 dev vb
ip -n "$other" link set vb up
ip -n "$other" link set lo up
(umask 077; head -c 32 /dev/urandom >"$dir/key")
for n in a b; do
	mkdir "$dir/$n" "$dir/$n/run" "$dir/$n/state" "$dir/$n/ram"
	cat >"$dir/$n/vm1.conf" <<-END
	name = vm1
	memory = 2M
	driver = fake
	node = a 192.0.2.1
	node = b 192.0.2.2
	key_file = $dir/key
	run_dir = $dir/$n/run
	state_dir = $dir/$n/state
	ram_dir = $dir/$n/ram
	END
done

on() { # NODE CMD...
	local host=()
	[ "$1" = a ] || host=(ip netns exec "$other")
	shift
	"${host[@]}" "$@"
}
up() {
	local host=()
	[ "$1" = a ] || host=(ip netns exec "$other")
	"${host[@]}" "$build/src/remusd" -f --node "$1" -c "$dir/$1/vm1.conf" vm1 \
		2>>"$dir/$1.log" &
	pid[$1]=$!
}
# admin_gives NODE EXIT REGEX WORD...: remusctl's exit code, and all that it prints.
admin_gives() { gives "$2" "$3" on "$1" "$build/src/remusctl" --config-dir "$dir/$1" "${@:4}"; }
until_says() {
	local i
	for i in $(seq 200); do
		! (admin_gives "$@") >/dev/null 2>&1 || return 0
		sleep 0.05
	done
	admin_gives "$@"
	fail "$* ($i tries)"
}

admin_gives a 3 "start it with 'systemctl start remusd@vm1'" status vm1
up a
up b
until_says a 0 'backup, syncing' status vm1
until_says b 0 'backup, syncing' status vm1
admin_gives a 1 'no committed epoch .*remusctl start' activate vm1
admin_gives a 1 'run the command where the guest runs' protect vm1
until_says a 0 ': done' start vm1
admin_gives a 0 'next +to replicate it to b: remusctl protect vm1' status vm1
admin_gives b 1 "runs on a already: to move it here, 'remusctl demote vm1' there" \
	start vm1
admin_gives a 1 'protect it first' demote vm1
admin_gives a 0 'protected by b' protect vm1 --wait
admin_gives a 1 "first run 'remusctl stop vm1' there" alone vm1

# ---- the backup dies: nobody sees the guest, and everybody is told ----
kill -KILL "${pid[b]}"
wait "${pid[b]}" 2>/dev/null || :
until_says a 0 'output waits for b, which is not connected' list
admin_gives a 0 'remusctl alone vm1 --peer-is-dead' list
admin_gives a 0 'output waits for b' top vm1 --count 1
admin_gives a 1 "certain that it will not .*'remusctl alone vm1 --peer-is-dead'" \
	alone vm1
admin_gives a 0 ': done' alone vm1 --peer-is-dead
admin_gives a 0 'primary, alone' status vm1

# ---- it comes back, and the guest moves ----
up b
until_says b 0 'backup' status vm1
admin_gives a 0 'protected by b' protect vm1 --wait
admin_gives a 0 "runs nowhere until 'remusctl activate vm1' on b" demote vm1
admin_gives b 0 ': done' activate vm1
admin_gives b 0 'protected by a' protect vm1 --wait
