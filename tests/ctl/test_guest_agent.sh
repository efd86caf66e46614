#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Two real remusd and their stores with a guest agent that fails, hangs or sends nonsense.
# tests/e2e/case_guest_agent.sh has the real agent.
for tool in nbdkit python3; do
	command -v "$tool" >/dev/null || { echo "no $tool"; exit 77; }
done
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/../pair/two_nodes.sh"
export REMUS_STORE_PLUGIN=$build/src/remus-store.so
[ -e "$REMUS_STORE_PLUGIN" ] || { echo "built without remus-store"; exit 77; }

agent=$dir/agent
mkdir "$agent"
head -c 3M /dev/urandom >"$dir/a/disk"
truncate -s 3M "$dir/b/disk"
for n in a b; do
	printf 'disk = %s\nguest_agent = on\nshutdown_timeout = %s\nlink_timeout = 10s\n' \
		"$dir/$n/disk" "$([ $n = a ] && echo 120s || echo 4s)" >>"$dir/$n/vm1.conf"
	python3 "$(dirname "$0")/fake_guest_agent.py" "$dir/$n/run/vm1.qga" "$agent" &
	pid[agent_$n]=$!
done

soon() {
	local end=$((SECONDS + 30))
	until "$@"; do
		[ "$SECONDS" -lt "$end" ] || fail "never true: $*"
		sleep 0.02
	done
}
asked() { grep -qx "guest-$1" "$agent/log"; }
snapshot() {
	: >"$agent/log"
	rm -f "$dir/image"
	ctl a snapshot vm1 "$dir/image" --quiesce --timeout 60 --config-dir "$dir/a" >"$dir/out" 2>&1
}
# The guest ends up thawed, and there is no image.
no_snapshot() { # COMMAND ITS_REPLY TEXT
	printf '%b\n' "$2" >"$agent/guest-fsfreeze-$1"
	! snapshot || fail "a snapshot after the reply $2"
	grep -qF -- "$3" "$dir/out" || fail "not '$3': $(cat "$dir/out")"
	[ ! -e "$dir/image" ] || fail "an image is left"
	soon test ! -e "$agent/frozen"
	until_is a guest_agent responding # until then a thaw may be repeated, and take the next reply
}
boot() {
	ctl "$1" start vm1 --peer-is-dead >/dev/null
	until_is "$1" guest_agent responding
}

echo "- a guest that is found frozen is thawed; only valid addresses are shown"
touch "$agent/frozen"
printf '%s\n' '{"return": [{"name": "\u001b[2J", "ip-addresses": [{"ip-address": "<b>\u001b[2J"},
{"ip-address": "127.0.0.1"}, {"ip-address": "2001:DB8:0::1"}]}]}' | paste -s \
	>"$agent/guest-network-get-interfaces"
soon test -S "$dir/a/run/vm1.qga" -a -S "$dir/b/run/vm1.qga"
up a
up b
until_is a state syncing
until_is b state syncing
boot a
soon test ! -e "$agent/frozen"
has_address() { [ "$(ctl a status vm1 | grep -A 1 addresses | head -n 1)" = "  addresses  $1" ]; }
soon has_address 2001:db8::1
snapshot || fail "alone: $(cat "$dir/out")"
ctl a protect vm1 --wait >/dev/null
snapshot || fail "protected: $(cat "$dir/out")"
cmp "$dir/a/disk" "$dir/image" || fail "the image differs"
[ ! -e "$agent/frozen" ] || fail "frozen after a snapshot"
: >"$agent/log"
said=$(ctl a snapshot vm1 "$dir/archive" --full --quiesce --json --config-dir "$dir/a") || fail "$said"
asked fsfreeze-freeze && [[ $said == *'"quiesced": true'* ]] || fail "an archive: $said"

echo "- replies that are lost or invalid"
no_snapshot freeze '{"retu' "reply is invalid"
no_snapshot freeze '{"return": 0}' "has found none"
no_snapshot freeze '{"error": {"desc": "a\\u001b[2J\\nb"}}' "reports: a?[2J?b"
no_snapshot thaw '{"return": 0}' "the freeze did not last"
no_snapshot thaw "$(head -c 200000 /dev/zero | tr '\0' '[')" "sends too much"

echo "- the thaw times out, and only a new connection works"
touch "$agent/guest-fsfreeze-freeze.deaf"
no_snapshot freeze '{"return": 1}' "the thaw is not confirmed"

echo "- remusctl is killed"
touch "$agent/guest-fsfreeze-freeze.wait"
: >"$agent/log"
"$build/src/remusctl" snapshot vm1 "$dir/lost" --quiesce --timeout 2 --config-dir "$dir/a" &
pid[ctl]=$!
soon asked fsfreeze-freeze
crash ctl
! snapshot || fail "two freezes at once"
grep -q "another snapshot" "$dir/out" || fail "$(cat "$dir/out")"
rm "$agent/guest-fsfreeze-freeze.wait"
soon asked fsfreeze-thaw
until_is a guest_agent responding

echo "- neither a snapshot nor a move shuts the guest down"
ctl a move vm1 --wait >/dev/null
until_is b guest_agent responding
! asked shutdown || fail "asked to shut down"

echo "- the button follows an agent that does nothing"
ctl b shutdown vm1 >/dev/null
asked shutdown || fail "the agent was not asked"

echo "- ... and an agent that fails"
ctl b stop vm1 >/dev/null
ctl a source vm1 --config-dir "$dir/a" >/dev/null
boot a
echo '{"error": {"desc": "no"}}' >"$agent/guest-shutdown"
ctl a shutdown vm1 --timeout 30 >/dev/null
grep -q "pressed the power button: the guest agent reports: no" "$dir/a.log" || fail "no reason"
