#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusd's sandboxed processes are stopped and killed.  Each is dead when its confined successor
# works, and none costs the checkpoint or blocks a takeover.  A missing sandbox shows in the status.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"
# shellcheck source=tests/lib/confined.sh
. "$(dirname "$0")/../lib/confined.sh"

# shellcheck disable=SC2034 # for assert.sh
PATIENCE_S=25 # less than a busy helper gets

helper() { # NODE NAME
	local parent=${pid[$1]}
	[ "$2" = remusd-peer ] || parent=$(helper "$1" remusd-peer) || return
	pgrep -n -P "$parent" -x "$2"
}
is_dead() { ! grep -qs '^State:.[^ZX]' "/proc/$1/status"; }
has_successor() { # NODE NAME OLD
	next=$(helper "$1" "$2") && [ "$next" != "$3" ] && is_confined "$next"
}
commits_after() { [ "$(value b epoch_committed)" -gt "$1" ] && [ "$(value a state)" = protected ]; }
works() { eventually "epochs are committed" commits_after "$(value b epoch_committed)"; }

is_replaced() { # NODE NAME OLD
	eventually "$1 has another $2" has_successor "$@"
	[ "$2" = remusd-tls ] || is_dead "$3" || fail "$1: the old $2 lives beside its successor"
	works
	eventually "$1: the old $2 is reaped" test ! -e "/proc/$3"
}
protects() {
	up a
	up b
	until_is a state syncing
	until_is b state syncing
	ctl a start vm1 >/dev/null
	ctl a protect vm1 >/dev/null
	works
}

protects
for victim in "STOP b remusd-pages" "STOP b remusd-tls" "STOP a remusd-tls" \
	"KILL a remusd-peer" "KILL b remusd-peer"; do
	echo "- $victim"
	read -r signal node name <<<"$victim"
	old=$(helper "$node" "$name")
	kill -s "$signal" "$old"
	is_replaced "$node" "$name" "$old"
done

echo "- remusd-peer is stopped, and is needed for a new remusd-pages"
old=$(helper b remusd-peer) pages=$(helper b remusd-pages)
kill -STOP "$old" "$pages"
is_replaced b remusd-peer "$old"
is_dead "$pages" || fail "the stopped remusd-pages lives"

for n in a b; do
	is_confined "$(helper $n remusd-tls)" || fail "$n: TLS is not confined"
	[ "$(value $n sandbox)" = on ] || fail "$n: $(value $n sandbox_reason)"
done
[ "$(value a resyncs_full)" = 0 ] || fail "the checkpoint was lost"
is_confined "$(helper b remusd-pages)" || fail "pages are not confined"

echo "- all of them are stopped at a takeover"
pages=$(helper b remusd-pages) tls=$(helper a remusd-tls) old=$(helper a remusd-peer)
kill -STOP "$pages" "$(helper b remusd-tls)" "$(helper b remusd-peer)" "$tls" "$old"
crash a
timeout 25 ip netns exec "$other" "$build/src/remusctl" activate vm1 --peer-is-dead >/dev/null ||
	fail "no takeover"
kill -CONT "$pages" 2>/dev/null || :
eventually "remusd-pages is dead" is_dead "$pages"
eventually "a's remusd-peer has died with its remusd" is_dead "$old"
eventually "and so has its remusd-tls" is_dead "$tls"
crash b

[ "$(uname -m)" = x86_64 ] || exit 0
echo "- a host without seccomp says so, and protects"
rm -r "$dir"/?/state/*
forbidden=seccomp protects
[ "$(value b sandbox)" = incomplete ] || fail "the status hides it"
[[ $(value b sandbox_reason) == *remusd-peer*"system call filter"* ]] || fail "no reason"
[[ $(ctl b status vm1) == *"sandbox    not in force: "* ]] || fail "people are not told"
grep -q "a sandbox is not in force" "$dir/b.log" || fail "it is not logged"
