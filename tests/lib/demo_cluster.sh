# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# demo_cluster.sh - the demo with a cluster: corosync, pacemaker
# and pcs on three nodes that are the witnesses, a fence device that kills, and crm_mon.  See
# tests/demo for what it shares with the other modes.
# shellcheck disable=SC2034,SC2154 # set for tests/demo, and by it

# shellcheck source=tests/cluster/lib.sh
. "$TESTS_DIR/cluster/lib.sh"
# shellcheck source=tests/cluster/watch.sh
. "$TESTS_DIR/cluster/watch.sh"
# shellcheck source=tests/cluster/split.sh
. "$TESTS_DIR/cluster/split.sh"
# shellcheck source=tests/cluster/trio.sh
. "$TESTS_DIR/cluster/trio.sh"
tell # those files define say and note too

# Those files report each wait for a test's log.  The demo reports only a timeout.
wait_for() { # SECONDS WHAT CMD...
	wait_until "$1" "${@:3}" || { say "Timeout after $1 s, waiting for: $2"; return 1; }
}

await_protection() {
	local P B
	wait_until 120 protected_without none || give_up "the VM is not protected after 120 s"
	wait_until 60 idle || give_up "Pacemaker is still busy after 60 s"
}

demo_packages="build lab cluster"
LOG_LINES=20
demo_logs() { cluster_logs; }

demo_start() {
	step "Starting a cluster of three nodes with Corosync and Pacemaker"
	cluster_lab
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
}

demo_fail() {
	local pid
	case $kill in
	host)
		step "Power failure: $P dies at once, and its fence device with it"
		split_mark
		cord_pull "$P"
		;;
	remusd)
		step "$P's remusd is killed"
		pid=$(quiet "$P" pgrep -x remusd)
		say "$P# kill -9 $pid"
		split_mark
		quiet "$P" kill -s KILL "$pid"
		;;
	link)
		step "The replication link of $P is cut; the heartbeat link stays up"
		split_mark
		link_cut "$P" repl
		;;
	esac
	sleep 1 # polling would take a processor from the hosts
	wait_until 120 split_answered "$answers" ||
		give_up "the client has had no reply for 120 s"
	say "The client gets replies again."
}

demo_after() {
	case $kill in
	link) say "The guest keeps running on $P, unprotected: the witnesses have agreed." ;;
	*) say "The guest runs on $B: the witnesses have agreed, and it waits for no fencing." ;;
	esac
	[ "$kill" != host ] || wait_until 60 eval "power_log | has ' off $P: '" ||
		give_up "Pacemaker has not tried to fence $P after 60 s"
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
	say "The backup has resynchronised automatically.  The VM is protected again."
	as_root "$B" crm_mon -1A
}

demo_where() { where_promoted "$VM-clone"; }

demo_end_guest() {
	as_root "$1" pcs resource disable "$VM-clone"
	wait_until 120 stopped "$VM-clone" || give_up "the VM has not stopped after 120 s"
}

demo_boot_guest() { as_root "$1" pcs resource enable "$VM-clone"; }

# For the last line.
demo_split() {
	local where=$B
	[ "$kill" != link ] || where=$P
	split_take_witnessed "$where" "$answers" || give_up "cannot measure the failover"
	note "$DETECTION_MS ms to detect the failure, $DECISION_MS ms until the witnesses had" \
		"decided, and $ACTIVATION_MS ms until the client had its next reply"
	split=" failover_ms=$FAILOVER_MS detection_ms=$DETECTION_MS"
	split+=" decision_ms=$DECISION_MS activation_ms=$ACTIVATION_MS"
}
