#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# takeover = clients: a backup takes over without being told when its primary is lost,
# and does not when that lives, or has ended the guest on purpose.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

witness=$build/fence/remus-witness
[ -x "$witness" ] || { echo "remus-witness is not built"; exit 77; }

# A cable of its own to the witnesses, which are beside a.
ip link add wa type veth peer name wb netns "$other"
ip addr add 198.51.100.1/24 dev wa
ip link set wa up
ip link set lo up
ip -n "$other" addr add 198.51.100.2/24 dev wb
ip -n "$other" link set wb up

begin_witness() {
	"$witness" -f -c "$dir/$1.conf" 2>>"$dir/$1.log" &
	pid[$1]=$!
}
for w in w1 w2 w3; do
	cat >"$dir/$w.conf" <<-END
	name = $w
	listen = 198.51.100.1:707${w#w}
	state_dir = $dir/$w
	key_file = $dir/key
	node = a
	node = b
	vm = vm1 a b
	probe = vm1 command:/bin/false
	END
	begin_witness $w
	for n in a b; do
		echo "witness = $w http://198.51.100.1:707${w#w}" >>"$dir/$n/vm1.conf"
	done
done
for n in a b; do
	printf '%s\n' "arbiter = witness" "witness_key = $dir/key" \
		"takeover = clients" >>"$dir/$n/vm1.conf"
done

step() { echo "- $*"; }
protected() { # NODE
	ctl "$1" protect vm1
	until_is "$1" state protected
}
stays_backup() { # NODE: for longer than a takeover takes
	local i
	for i in $(seq 15); do
		[ "$(value "$1" role)" = backup ] || fail "$1 has taken over ($i)"
		sleep 0.1
	done
}
signal() { kill -s "$2" "${pid[$1]}"; }

up a
up b
until_is a state syncing
until_is b state syncing
until ctl a start vm1 2>"$dir/said"; do
	grep -q "just started, observing" "$dir/said" || fail "start: $(cat "$dir/said")"
done
protected a

step "a node that stalls for longer than link_timeout is not lost, nor are both"
committed_after() { [ "$(value a epoch_committed)" -gt "$1" ]; }
for stalled in "${pid[b]}" "${pid[a]}" "${pid[a]} ${pid[b]}"; do
	read -ra ids <<<"$stalled"
	kill -STOP "${ids[@]}"
	sleep 0.3 # the fault itself
	kill -CONT "${ids[@]}"
	await committed_after $(($(value a epoch_committed) + 5))
	! grep "silent for" "$dir"/[ab].log || fail "the link was given up"
	until_is a state protected
done

step "remusd is killed: the guest goes on at the other node, and is protected again"
crash a
until_is b state active
up a
until_is b state protected

step "the same while a witness hangs"
signal w1 STOP
crash b
until_is a state active
signal w1 CONT
up b
until_is a state protected

step "the cable is cut, and both live: the guest stays, each time"
for _ in 1 2 3; do
	ip link set va down
	until_is a gate_state open
	[ "$(value a link_up)" = false ] || fail "a has a backup"
	[ "$(value b role)" = backup ] || fail "b has taken over"
	ip link set va up
	until_is a state protected
done

step "protection is switched off: the witnesses grant it, and the backup stays one"
ctl a protect vm1 --off
until_is a gate_state open
until_is b ticket "alone(a)"
! ctl b activate vm1 --peer-is-dead || fail "b has taken over from a stale checkpoint"
ctl a protect vm1 --on --wait

step "a primary that hangs, and goes on: it has lost the guest, and becomes the backup"
signal a STOP
until_is b role primary
signal a CONT
until_is a role backup
until_is b state protected

step "a guest that was ended on purpose is not started again"
ctl b demote vm1 --end
until_is b role backup
stays_backup a
ctl a activate vm1 || fail "but it can be"
until_is a state protected
ctl a stop vm1
{ wait "${pid[a]}" || :; } 2>/dev/null
stays_backup b

step "no majority, no takeover; it follows when there is one"
up a
ctl b activate vm1
until_is b state protected
signal w1 STOP
signal w2 STOP
crash b
stays_backup a
signal w2 CONT
until_is a state active
signal w1 CONT
