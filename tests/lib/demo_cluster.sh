# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# demo_cluster.sh - the demo with a cluster: corosync, pacemaker
# and pcs on three nodes that are the witnesses, a fence device that kills, and crm_mon.  See
# tests/demo for what it shares with the other modes.
# shellcheck disable=SC2034,SC2154 # set for tests/demo, and by it

# The failover does not wait for corosync, and the lab's short timeout has a busy node fenced.
TOKEN_MS=${TOKEN_MS:-5000} TOKEN_ROUNDS=2

# shellcheck source=tests/cluster/lib.sh
. "$TESTS_DIR/cluster/lib.sh"
# shellcheck source=tests/cluster/watch.sh
. "$TESTS_DIR/cluster/watch.sh"
# shellcheck source=tests/cluster/split.sh
. "$TESTS_DIR/cluster/split.sh"
# shellcheck source=tests/cluster/trio.sh
. "$TESTS_DIR/cluster/trio.sh"
tell # those files define say and note too

wait_for() { await "$@"; }

await_protection() {
	local P B
	await 120 "the VM's protection" protected_without none
	await 60 "the end of Pacemaker's actions" idle
}

demo_packages="build lab cluster"
LOG_LINES=20
demo_logs() { cluster_logs; }

demo_start() {
	step "Starting a cluster of three nodes with Corosync and Pacemaker"
	cluster_lab
	on_exit explain_failure
	cluster_hub on
	trio_cluster

	step "Creating a VM with one configuration file and one pcs command"
	vm_files "$VM" "witness = nodes"
	vm_on_all "$VM"
	show_definition
	as_root alpha pcs resource create "$VM" ocf:remus:vm \
		"config=/etc/remus/$VM.conf" promotable
	await_protection
	say "The VM runs, and another node has a complete replica."
	wait_until 60 vm_answers || give_up "redis in the guest does not answer"
	say "redis in the guest answers at $VM_IP."
	as_root alpha crm_mon -1A
	trio_settled
	say "$P is the primary, $B is the backup, and $SPARE has the third vote."
	split_follow "$P"
	split_follow "$B"
	split_follow "$SPARE"
}

# On a busy machine the protection may have lapsed since, or the roles have changed.
demo_ready() { trio_settled; }

demo_fail() {
	local pid survivor=$B
	case $kill in
	host)
		step "Power failure: $P dies at once, and its fence device with it"
		split_mark
		cord_pull "$P"
		;;
	remusd)
		step "$P's remusd is killed"
		pid=$(quiet "$P" cat "/run/remus/$VM.lock")
		say "$P# kill -9 $pid"
		split_mark
		quiet "$P" kill -s KILL "$pid"
		;;
	link)
		step "The replication link of $P is cut; the heartbeat link stays up"
		split_mark
		link_cut "$P" repl
		survivor=$P
		;;
	esac
	sleep 1 # polling would take a processor from the hosts
	await 40 "the witnesses' decision for $survivor, and a reply to the client" \
		split_take_witnessed "$survivor" "$answers"
	say "The client gets replies again."
}

fencing_has_failed_on() { crm_xml | grep "<fence_event .*target=\"$1\"" | has 'status="failed"'; }

# The promotion and the spare's replica may come before the fencing, or after it.
demo_after() {
	case $kill in
	link) say "The guest keeps running on $P, unprotected: the witnesses have agreed." ;;
	*) say "The guest runs on $B: the witnesses have agreed, and it waits for no fencing." ;;
	esac
	[ "$kill" != host ] || await 60 "Pacemaker's attempt to fence $P" fencing_has_failed_on "$P"
	as_root "$B" crm_mon -1A
	case $kill in
	host)
		step "The administrator confirms that $P is off, and powers it on again"
		cord_plug "$P"
		;;
	remusd) step "Pacemaker restarts remusd" ;;
	link)
		step "The link is repaired"
		link_heal "$P" repl
		;;
	esac
	await_protection
	say "The VM has a backup again, automatically, and is protected."
	as_root "$B" crm_mon -1A
}

# Into $where.  Pacemaker shows no role while it probes.
demo_locate() {
	local P B
	protected_without none && where=$P
}

has_stopped_on() { stopped "$VM-clone" && ! quiet "$1" pgrep '^(remusd|qemu-system|nbdkit)'; }

demo_end_guest() {
	as_root "$1" pcs resource disable "$VM-clone"
	await 120 "the VM's stop" has_stopped_on "$1"
}

demo_boot_guest() { as_root "$1" pcs resource enable "$VM-clone"; }

# For the last line.
demo_split() {
	note "$DETECTION_MS ms to detect the failure, $DECISION_MS ms until the witnesses had" \
		"decided, and $ACTIVATION_MS ms until the client had its next reply"
	split=" failover_ms=$FAILOVER_MS detection_ms=$DETECTION_MS"
	split+=" decision_ms=$DECISION_MS activation_ms=$ACTIVATION_MS"
}
