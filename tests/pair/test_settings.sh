#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A setting that differs between the nodes, and would hurt after a takeover, ends "protected".
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

[ -w /dev/net/tun ] || cannot_run "no /dev/net/tun"
# shellcheck disable=SC2053 # a pattern
has() { [[ $(value "$1" "$2") == $3 ]]; }
sees_in_file() { ctl a status vm1 --json | grep -q "tapb bridge=$1"; }
restart_b() {
	ctl b keep vm1 >/dev/null
	wait "${pid[b]}"
	up b
}

ip link add br0 up type bridge
ip addr add 198.51.100.1/24 dev br0
for br in 0 1; do
	ip -n "$other" link add br$br up type bridge
	ip -n "$other" addr add "198.51.100.$((br + 1))/32" dev br$br
done
for n in a b; do
	printf '%s\n' "nic = tap$n bridge=br0" "gate = relay" "link_timeout = 20s" >>"$dir/$n/vm1.conf"
	up $n
done
eventually "a boot" ctl a start vm1 2>/dev/null
exits 0 ctl a protect vm1 --wait

echo "- a difference that passes raises no alarm"
sed -i s/br0/br1/ "$dir/b/vm1.conf"
eventually "a sees b's file" sees_in_file br1
has a state protected || fail "a is $(value a state): $(value a unfit)"

echo "- one that stays in the files does"
eventually "the alarm" has a unfit "a: settings: nic * is bridge=br0 in the file here, but bridge=br1 on b: *"
has a state syncing || fail "a is $(value a state)"
has a unfit_kind failover || fail "a switchover is refused, though b runs with br0"

echo "- in force it counts at once, and until remusd has restarted"
restart_b
eventually "the alarm" has a unfit "a: settings: * is bridge=br0 here, but bridge=br1 on b: *"
gives 1 "settings: nic" ctl a move vm1
sed -i s/br1/br0/ "$dir/b/vm1.conf"
eventually "a sees b's file" sees_in_file br0
has a state syncing || fail "a is $(value a state), though b runs with br1"
restart_b
until_is a state protected
