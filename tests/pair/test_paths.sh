#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The nodes compare their networks: a fault that was there from the start is no design.
#
#   a: tap0 - br0 - eth0 ~~ port-a - switch - port-b ~~ eth0 - br0 - tap0 :b
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

[ -w /dev/net/tun ] || cannot_run "no /dev/net/tun"
on() { # NODE LINE
	if [ "$1" = a ]; then sh -ec "$2"; else ip netns exec "$other" sh -ec "$2"; fi
}
# shellcheck disable=SC2053 # a pattern
has() { [[ $(value "$1" "$2") == $3 ]]; }
unfit() {
	eventually "unfit: $1" has a unfit "$1"
	has a state syncing || fail "a is $(value a state) in spite of: $1"
}
restart_b() {
	ctl b keep vm1 >/dev/null
	wait "${pid[b]}"
	up b
}

ip link add switch up type bridge
ip link add port-a up master switch type veth peer name eth0
ip link add port-b up master switch type veth peer name eth0 netns "$other"
for n in a b; do
	printf '%s\n' "nic = tap0 bridge=br0" "gate = relay" "link_timeout = 20s" >>"$dir/$n/vm1.conf"
	on $n 'ip link add br0 up type bridge; ip addr add 198.51.100.1/24 dev br0; ip link set eth0 up'
done

echo "- bridges that are isolated on both nodes are a design"
up a
up b
eventually "a boot" ctl a start vm1 2>/dev/null
exits 0 ctl a protect vm1 --wait

echo "- the backup's bridge has no uplink, since its start"
on a 'ip link set eth0 master br0'
unfit "b: bridge br0 has no uplink here, and has one on a: *"
told=$(grep -c "protected by" "$dir/a.log")
restart_b
eventually "b has judged itself" has b unfit "b: bridge br0 has no uplink*"
[ "$(grep -c "protected by" "$dir/a.log")" = "$told" ] || fail "it was called protected meanwhile"
gives 1 "has no uplink" ctl a move vm1
on b 'ip link set eth0 master br0'
until_is a state protected

echo "- its switch port lacks the guests' network"
ip link set port-b nomaster
unfit "b: probes over bridge br0 do not reach a: *"
gives 1 "do not reach" ctl a move vm1
ip link set port-b master switch
until_is a state protected

echo "- the guest leaves a node that has never had an uplink"
exits 0 ctl a move vm1
until_is b role primary
eventually "protection" ctl b protect vm1 --wait
on b 'ip link set eth0 nomaster'
ctl b keep vm1 >/dev/null
wait "${pid[b]}"
up b
until_is a role primary
grep -q "b: bridge br0 has no uplink here" "$dir/b.log" || fail "b names no cause"

echo "- and one whose port has been dead from the start, although it knows no client"
on b 'ip link set eth0 master br0'
eventually "protection" ctl a protect vm1 --wait
sysctl -qw net.ipv6.conf.port-a.disable_ipv6=1 || : # else the port itself is heard
ip link set port-a nomaster
ip addr add 203.0.113.1/24 dev switch
ctl a keep vm1 >/dev/null
wait "${pid[a]}"
up a
moves_amid_arp() {
	echo >/dev/udp/203.0.113.2/9
	has b role primary
}
eventually "the move" moves_amid_arp
grep -q "a: no other host has ever been heard" "$dir/a.log" || fail "a names no cause"
