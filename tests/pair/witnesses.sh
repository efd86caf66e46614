# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2154 # of two_nodes.sh
#
# witnesses.sh - after two_nodes.sh: witnesses w1 to w5 on a network of their own.  Their files name
# neither nodes nor VMs, and they have no state yet.
#
#   witness_up NAME...     crash NAME ends one
#   use_witnesses [LINE...]   w1 to w3 and takeover = clients, in both configurations
#   boot_protected         both remusd, and the guest on a
#   votes NODE NAME...     exactly these vote, by the primary on that node
#   is NODE KEY REGEX      of its status
witness=$build/fence/remus-witness
[ -x "$witness" ] || cannot_run "remus-witness is not built"
command -v jq >/dev/null || cannot_run "needs the package jq"
ip link add wa type veth peer name wb netns "$other"
ip addr add 198.51.100.1/24 dev wa
ip link set wa up
ip link set lo up
ip -n "$other" addr add 198.51.100.2/24 dev wb
ip -n "$other" link set wb up
(umask 077; head -c 32 /dev/urandom >"$dir/wkey")
for i in 1 2 3 4 5; do
	ip addr add "198.51.100.1$i/24" dev wa
	printf '%s\n' "name = w$i" "listen = 198.51.100.1$i" "state_dir = $dir/w$i" \
		"key_file = $dir/wkey" "lease_max = 3s" >"$dir/w$i.conf"
done

witness_up() {
	local w
	for w; do
		"$witness" -f -c "$dir/$w.conf" 2>>"$dir/$w.log" &
		# shellcheck disable=SC2034 # for crash
		pid["$w"]=$!
	done
}

configure() { printf '%s\n' "$@" | tee -a "$dir/a/vm1.conf" >>"$dir/b/vm1.conf"; }

# The link's times suit a busy machine.
use_witnesses() {
	configure "arbiter = witness" "witness_key = $dir/wkey" "takeover = clients" \
		"witness = w1 http://198.51.100.11:7071" "witness = w2 http://198.51.100.12:7071" \
		"witness = w3 http://198.51.100.13:7071" "link_timeout = 2s" "heartbeat = 100ms" "$@"
}

is() { [[ $(value "$1" "$2") =~ ^($3)$ ]]; }

boot_protected() {
	up a
	up b
	await is a role backup
	await is b role backup
	exits 0 ctl a start vm1
	exits 0 ctl a protect vm1
	await is a state protected
}

votes() {
	[ "$(ctl "$1" witness vm1 --json | jq -r 'select(.settled) |
		[.witnesses[] | select(.votes).name] | sort | join(" ")')" = "${*:2}" ]
}

# As with two nodes and a third machine: w1 and w2 are the witnesses of a and b.
use_node_witnesses() { # [LINE...]
	sed -i 's/^name = w1/name = a/; s/^name = w2/name = b/' "$dir"/w[12].conf
	sed -i '/^link_timeout/d' "$dir"/[ab]/vm1.conf
	use_witnesses "output_timeout = 10s" "$@"
	sed -i 's/^witness = w1/witness = a/; s/^witness = w2/witness = b/' "$dir"/[ab]/vm1.conf
	witness_up w1 w2 w3
}
