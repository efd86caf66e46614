# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# trio.sh - the set-up of remus-tutorial(7): the cluster's nodes are the witnesses.  After lib.sh
# and watch.sh.
#
#   trio_cluster [NODE...]    alpha, beta and gamma, with corosync's secret
#   trio_vm VM [LINE...]      its files on all nodes, and its resource
#   trio_settled              the first VM is protected, the cluster at rest; sets P, B and SPARE
#   cord_pull NODE            nothing leaves it any more, not even a reset; its BMC is dead too
#   cord_plug NODE            it is fenced at last, boots and rejoins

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

cord_pull() {
	power_fail "$1" on
	printf 'link set %s down\n' {r,c,s}-"$1" | ip -n "$LAB_SWITCH" -batch -
	host_kill "$1"
}

cord_plug() {
	power_fail "$1" off
	on "$(any)" pcs stonith confirm "$1" --force
	wait_for 60 "$1 fenced" offline "$1"
	wait_for 60 "the end of all fencing" no_fencing_pending
	node_rejoin "$1"
}

no_fencing_pending() { ! crm_xml | has '<fence_event .*status="pending"'; }
