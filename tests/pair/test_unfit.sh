#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A backup whose takeover would fail or not be heard takes "protected" away: both nodes name the
# reason, nothing moves by choice, replication continues, and a real failover still works.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

[ -w /dev/net/tun ] || { echo "no /dev/net/tun"; exit 77; }
on() { # NODE LINE
	if [ "$1" = a ]; then sh -ec "$2"; else ip netns exec "$other" sh -ec "$2"; fi
}
both_say() { until_is a unfit "$1" && until_is b unfit "$1"; }

for n in a b; do
	printf '%s\n' "nic = tap0 bridge=br0" "gate = relay" "link_timeout = 20s" \
		>>"$dir/$n/vm1.conf"
	on $n 'ip link add br0 up type bridge
		ip link add eth0 up master br0 type veth peer name cable'
done
mount -t tmpfs tmpfs "$dir/b/state"
on a 'ip link set cable up'
up a
up b
until_is a role backup
until_is b role backup

# Unfit from the start: the word is never said.
why="b: uplink eth0 of bridge br0 has no carrier: check cable and switch"
ctl a start vm1 >/dev/null
ctl a protect vm1 >/dev/null
until_is b state standby
until_is b ticket "protected(a,b)"
both_say "$why"
ctl a checkpoint vm1 >/dev/null || fail "replication has stopped"
[ "$(value a state): $(value a reason)" = "syncing: $why" ] || fail "a is $(value a state)"
! out=$(ctl a protect vm1 --wait --timeout 1 2>&1) || fail "protect --wait: $out"
[[ $out == *"$why"* ]] || fail "protect --wait: $out"
! grep "protected by" "$dir/a.log" || fail "a has logged protection"
for n in a b; do
	grep -qF "$why" "$dir/$n.log" || fail "not in the log of $n"
	! out=$(ctl $n move vm1 2>&1) || fail "$n has moved it"
	[[ $out == *"$why"* ]] || fail "move on $n: $out"
	out=$(ctl $n metrics --config-dir "$dir/$n")
	[[ $out == *remus_unfit_info*"unfit=\"$why\"} 1"* ]] || fail "metrics of $n: $out"
done

# The primary's own network is named, and is no reason against a takeover.
on a 'ip link set br0 down'
on b 'ip link set cable up'
until_is a state protected
until_is a reason "a: bridge br0 is down: ip link set br0 up"
both_say ""

# A reason other than the network.
mount -o remount,ro "$dir/b/state"
until_is a state syncing
[[ $(value a unfit) == "b: "*"could not take over" ]] || fail "a says: $(value a unfit)"
mount -o remount,rw "$dir/b/state"
until_is a state protected

# A packet filter that lets no client through.
if on b "nft 'table bridge t { chain c { type filter hook forward priority 0; policy drop; }; }'"; then
	both_say "b: the packet filter drops clients on bridge br0: see nft list chain bridge t c"
	on b 'nft delete table bridge t'
	until_is a state protected
else
	echo "skipped the packet filter: no nf_tables for bridges"
fi

on b 'ip link del br0'
both_say "b: there is no bridge br0: create it"
[ "$(value a resyncs)" = 0 ] || fail "the connection was lost"
crash a
ctl b activate vm1 --peer-is-dead >/dev/null || fail "b does not take over"
until_is b state active

# A network that ends on the host takes the word away, and prevents no switchover.
on a 'ip link del eth0; ip link set br0 up'
on b 'ip link add br0 up type bridge'
on b 'ip link set eth0 master br0'
up a
ctl b protect vm1 >/dev/null
both_say "a: failover: bridge br0 is local to this host, so all connections would break: give the VM a NIC on a bridge with an uplink"
until_is a state standby
[ "$(value b state)" = syncing ] || fail "b is $(value b state)"
ctl b move vm1 >/dev/null || fail "no switchover"
until_is a role primary
