# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # shared by the files of the soak
#
# upheavals.sh - the soak's faults after which Pacemaker may fence any node, and those of witnesses.
#
# An upheaval lasts up to three of corosync's timeouts, and fencing fails during every other one.
# It excuses a VM's next boot only if a node has died, and no other has a complete copy.

soak_fencing_fails() { # on|off
	local n
	for n in "${NODES[@]}"; do
		power_fail "$n" "$1"
	done
}

soak_is_whole() {
	local n
	for n in "${NODES[@]}"; do
		host_running "$n" && online "$n" || return 1
	done
	no_fencing_pending && soak_at_rest
}

# NODE: no order to fence it is still to come, which would strike it after its boot.
soak_may_return() (
	for QUERY in "${NODES[@]}"; do
		! host_running "$QUERY" || ! quorate || { offline "$1" && no_fencing_pending; } || return 1
	done
)

# SINCE: Pacemaker exits on a node that hears of its own fencing.
soak_revive() {
	local node dead=()
	for node in "${NODES[@]}"; do
		! (host_running "$node" && host_alive "$node" pacemakerd) || continue
		note "$node is down"
		dead+=("$node")
		soak_power_off "$node"
		soak_excuse_if_lost "$1" "${VMS[@]}"
	done
	for node in "${dead[@]}"; do
		soak_wait 180 "the fencing of $node" soak_may_return "$node"
	done
	for node in "${dead[@]}"; do
		node_boot "$node"
		node_join "$node"
	done
}

# KIND TEXT: soak_begin_KIND and soak_end_KIND.
soak_upheaval() {
	local seconds fails since end calm=0
	soak_undo 'maintenance:*'
	soak_undo 'away:*'
	soak_pick seconds 1 3 6 15 25
	soak_pick fails on off
	[ "$1" != cord ] || fails=on seconds=25
	soak_step "$1" "$2, for $seconds s; failure of fencing: $fails"
	since=${EPOCHREALTIME/,/.}
	soak_fencing_fails "$fails"
	"soak_begin_$1"
	sleep "$seconds"
	"soak_end_$1"
	soak_fencing_fails off
	# Corosync reports a loss up to a timeout later.
	end=$((SECONDS + 400))
	while [ "$calm" -lt $((seconds < 6 ? 1 : 5)) ]; do
		[ "$SECONDS" -lt "$end" ] || soak_fail "the cluster does not recover from the $1"
		sleep 2
		soak_revive "$since"
		if (soak_is_whole); then calm=$((calm + 1)); else calm=0; fi
	done
	SOAK_LAST_FAULT=$SECONDS
}

soak_do_freeze() { soak_upheaval freeze "$node"; }
soak_begin_freeze() { node_freeze "$node"; }
soak_end_freeze() { (node_thaw "$node") || note "$node is being fenced"; }

soak_do_cord() { soak_upheaval cord "$node"; }
soak_begin_cord() { cord_pull "$node" && soak_power_off "$node"; }
soak_end_cord() { :; }

# Either $node is cut off, or each direction between two nodes is lost by chance, on the
# replication network (1) and on corosync's (3).
soak_do_partition() {
	local from to net shape lost=()
	soak_pick shape island random random
	for from in "${NODES[@]}"; do
		for to in "${NODES[@]}"; do
			for net in 1 3; do
				[ "$from" != "$to" ] || continue
				case $shape in
				island) [[ $node == "$from" || $node == "$to" ]] || continue ;;
				random) soak_one_in 3 || continue ;;
				esac
				lost+=("10.77.$net.${NODE_ID[$from]}>$to")
			done
		done
	done
	soak_upheaval partition "${lost[*]}"
}

soak_begin_partition() {
	local way
	for way in "${lost[@]}"; do
		ip netns exec "$(host_ns "${way#*>}")" nft "add table ip soak
			add chain ip soak in { type filter hook input priority 0; }
			add rule ip soak in ip saddr ${way%>*} drop"
	done
}

soak_end_partition() {
	local n
	for n in "${NODES[@]}"; do
		ip netns exec "$(host_ns "$n")" nft "add table ip soak; delete table ip soak"
	done
}

# ---- witnesses ----

soak_all_vote() {
	local v primary
	soak_find_copies
	for v in "${VMS[@]}"; do
		read -r _ primary _ < <(grep -E "^$v [a-z]+ (protected|guest) " <<<"$copies") &&
			quiet "$primary" remusctl witness "$v" --json |
			jq -e '.settled and all(.witnesses[]; .votes)' >/dev/null || return 1
	done
}

# It is killed and restarted, with or without its state.  Then it has to vote again by itself.
soak_do_witness() {
	local state dir=/var/lib/remus/node-witness
	! soak_in_force 'disabled:*' && soak_at_rest && soak_all_vote || return 0
	soak_pick state retained lost
	soak_step witness "$node: restart, with its state $state"
	quiet "$node" fuser -s -k "$dir/lock"
	quiet "$node" flock "$dir/lock" true
	[ "$state" = retained ] || quiet "$node" rm -r "$dir"
	quiet "$node" remus-witness --node
	sleep 1 # until the primaries have heard of it
	soak_wait 120 "the vote of $node's witness" soak_all_vote
}
