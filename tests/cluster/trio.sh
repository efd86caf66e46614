# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# trio.sh - the set-up of remus-tutorial(7): the cluster's nodes are the witnesses.  After lib.sh
# and watch.sh.
#
#   trio_cluster [NODE...]    alpha, beta and gamma, with corosync's secret
#   trio_vm VM [LINE...]      its files on all nodes, and its resource
#   trio_adopt VM [SED]       the same by `remusctl adopt`, with all that this command chooses
#   third_machine             w1 and the nodes become the witnesses of vm1
#   trio_settled              the first VM is protected, the cluster at rest; sets P, B and SPARE
#   cord_pull NODE            nothing leaves it any more, not even a reset; its BMC is dead too
#   cord_plug NODE            it is fenced at last, boots and rejoins
#   power_cut NODE            as cord_pull, but it can be fenced, and may be off already
#   power_on NODE             it boots and starts the cluster software; it may be fenced meanwhile
#   node_shutdown NODE        a host's orderly shutdown
#   trio_reunite              starts every node that is off, until none is fenced any more

NODE_WITNESS_DIR=/var/lib/remus/node-witness

trio_cluster() {
	local n
	[ $# -gt 0 ] || set -- alpha beta gamma
	head -c 256 /dev/urandom >"$LAB_DIR/authkey"
	for n; do
		install -D -m 400 "$LAB_DIR/authkey" "$(host_dir "$n" disk)/etc/corosync/authkey"
	done
	cluster_start "$@"
	# All nodes have this one host's load, for which Pacemaker would hold back.
	quiet alpha crm_attribute --name load-threshold --update 2000%
}

trio_vm() {
	vm_files "$@"
	vm_on_all "$1"
	on alpha pcs resource create "$1" ocf:remus:vm "config=/etc/remus/$1.conf" promotable
}

# The file names the nodes, or replication would use corosync's network.  adopt adds its defaults to
# a file without a key.
trio_adopt() { # VM [SED [OPTION...]]
	local n conf
	conf=$(host_dir alpha etc)/$1.conf
	vm_files "$1"
	rm -f "${conf%.conf}.key" "$(host_dir beta etc)/$1".* "$(VM=$1 vm_image beta)"
	sed -i -e '/^key_file\|^source/d' -e "${2:-}" "$conf"
	for n in "${NODES[@]:2}"; do
		echo "node = $n 10.77.1.${NODE_ID[$n]}:${VM_PORT[$1]}"
	done >>"$conf"
	on alpha timeout 400 remusctl adopt "$1" "${@:3}"
}

# WORD...: for remusctl witness, typed on the spare.
change_witnesses() {
	local n
	for n in "${NODES[@]}"; do
		host_alive "$n" node || host_spawn "$n" node "${AS_NODE_SERVICE[@]}" remusctl serve
		wait_for 20 "remus-node on $n" quiet "$n" bash -c ": >/dev/tcp/127.0.0.1/7069"
	done
	on "${SPARE:-$P}" remusctl witness vm1 "$@"
}

third_machine() {
	witness_host w1
	quiet w1 mount -t tmpfs none /var/lib
	quiet alpha remus-witness --print-key | on w1 remus-witness --join
	change_witnesses add "w1=$(witness_ip w1)"
}

trio_settled() {
	local n
	wait_for 120 "${VMS[0]} protected" protected_without none
	wait_for 60 "rest in the cluster" idle
	wait_for 60 "${VMS[0]} protected" protected_without none
	wait_for 120 "an answer of ${VMS[0]}" vm_ping "${VMS[0]}"
	for n in "${NODES[@]}"; do
		[[ $n == "$P" || $n == "$B" ]] || SPARE=$n
	done
}

power_cut() {
	printf 'link set %s down\n' {r,c,s}-"$1" | ip -n "$LAB_SWITCH" -batch -
	host_end "$1"
}

cord_pull() {
	power_fail "$1" on
	power_cut "$1"
}

cord_plug() {
	power_fail "$1" off
	on "$(any)" pcs stonith confirm "$1" --force
	wait_for 60 "$1 fenced" offline "$1"
	wait_for 60 "the end of all fencing" no_fencing_pending
	node_rejoin "$1"
}

no_fencing_pending() { ! crm_xml | has '<fence_event .*status="pending"'; }

power_on() {
	say "$1 is switched on"
	rm -f "$LAB_DIR/$1/frozen"
	(node_boot "$1" && node_join "$1") || ! host_running "$1"
}

witness_signal() { # NODE SIGNAL: and waits for its exit
	quiet "$1" fuser -s -k "-$2" "$NODE_WITNESS_DIR/lock" || note "no witness runs on $1"
	quiet "$1" flock -w 90 "$NODE_WITNESS_DIR/lock" true
}

# In systemd's order: remus-node-witness.service has Before=pacemaker.service.
node_shutdown() {
	say "$1 shuts down"
	host_signal "$1" pacemakerd TERM
	wait_for 150 "the end of pacemakerd on $1" not host_alive "$1" pacemakerd
	host_signal "$1" corosync TERM
	witness_signal "$1" TERM
	wait_for 30 "the end of corosync on $1" not host_alive "$1" corosync
	power_cut "$1"
}

trio_is_whole() (
	for n in "${NODES[@]}"; do
		host_running "$n" && online "$n" || return 1
	done
	no_fencing_pending
)

# NODE: no order to fence it is still to come, which would strike it after its boot.
node_may_return() (
	for QUERY in "${NODES[@]}"; do
		! host_running "$QUERY" || ! quorate || { offline "$1" && no_fencing_pending; } || return 1
	done
)

# Pacemaker may have given up fencing the node (stonith-max-attempts).  A host whose cluster software
# has exited keeps its power, for it may have a guest.
node_revive() {
	if ! host_running "$1"; then
		wait_until 15 node_may_return "$1" || note "$1 has not been fenced"
		power_on "$1"
	elif ! host_alive "$1" pacemakerd; then
		say "$1: the cluster software is started again"
		(
			! host_alive "$1" corosync || host_signal "$1" corosync TERM
			wait_until 30 not host_alive "$1" corosync && node_join "$1"
		) || ! host_running "$1"
	fi
}

# Corosync reports a loss up to two timeouts later, so the cluster has to stay whole for that long.
trio_reunite() {
	local n since=$SECONDS end=$((SECONDS + 400 * ${REMUS_SLOW:-1}))
	while [ $((SECONDS - since)) -le $((2 * TOKEN_MS / 1000 + 2)) ]; do
		[ "$SECONDS" -lt "$end" ] || { say "the nodes do not form one cluster again"; return 1; }
		sleep 2
		! trio_is_whole 2>/dev/null || continue
		for n in "${NODES[@]}"; do
			node_revive "$n" || return
		done
		since=$SECONDS
	done
}
