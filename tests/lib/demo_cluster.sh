# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# demo_cluster.sh - the story as an administrator lives it: corosync, pacemaker
# and pcs on alpha and beta, a fence device that kills, and crm_mon.  See
# tests/demo for what it shares with the other one.
# shellcheck disable=SC2034,SC2154 # set for tests/demo, and by it

# shellcheck source=tests/cluster/lib.sh
. "$TESTS_DIR/cluster/lib.sh"
# shellcheck source=tests/cluster/watch.sh
. "$TESTS_DIR/cluster/watch.sh"
# shellcheck source=tests/cluster/split.sh
. "$TESTS_DIR/cluster/split.sh"
tell # those files have manners of their own

demo_packages="build lab cluster"
LOG_LINES=20
demo_logs() { cluster_logs; }

demo_start() {
	step "Two nodes, alpha and beta, with corosync, pacemaker and pcs"
	cluster_lab
	cluster_start alpha beta

	step "A virtual machine: one file, and one pcs command"
	vm_files "$VM"
	show_definition
	as_root alpha pcs resource create "$VM" ocf:remus:vm \
		"config=/etc/remus/$VM.conf" promotable notify=true interleave=true
	wait_for 120 "the guest promoted, with a backup that has all of it" \
		vm_protected "$VM" || give_up "the VM is not protected"
	wait_for 60 "an answer of redis in the guest, at $VM_IP" vm_answers ||
		give_up "no answer from the guest"
	wait_for 60 "rest in the cluster" idle || give_up "the cluster does not settle"
	as_root alpha crm_mon -1A
	look
	[ "$P" = alpha ] || say "(the VM runs on $P, so $P will be the one to fail)"
}

demo_fail() {
	local pid
	case $kill in
	host)
		step "Power failure: every process of $P dies at once"
		split_mark
		host_kill "$P"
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
	wait_until 60 split_noticed "$B" "$kill" ||
		give_up "$B does not notice"
	if [ "$kill" = link ]; then
		as_root "$B" crm_mon -1A
	else
		as_root "$B" crm_mon -1
	fi
	wait_until 120 split_answered "$answers" ||
		give_up "the guest does not answer any more"
	say "The client gets replies again."
}

demo_after() {
	[ "$kill" != link ] || say "The guest keeps running on $P, unprotected: Pacemaker" \
		"has stopped the backup on $B."
	[ "$kill" != host ] ||
		note "the fence device: $(power_log | grep " off " | tail -n 1)"
	as_root "$B" crm_mon -1A
	case $kill in
	host)
		step "$P's power is back; its cluster software starts"
		node_boot "$P"
		node_join "$P"
		;;
	remusd) step "Pacemaker restarts remusd" ;;
	link)
		step "The link is repaired"
		link_heal "$P" repl
		;;
	esac
	wait_for 120 "a backup that has all of it, without a hand" \
		vm_protected "$VM" || give_up "the VM is not protected again"
	wait_for 60 "rest in the cluster" idle || give_up "the cluster does not settle"
	as_root "$B" crm_mon -1A
}

demo_where() { where_promoted "$VM-clone"; }

demo_end_guest() {
	as_root "$1" pcs resource disable "$VM-clone"
	wait_for 120 "its end" stopped "$VM-clone" || give_up "the VM does not stop"
}

demo_boot_guest() { as_root "$1" pcs resource enable "$VM-clone"; }

# For the last line.
demo_split() {
	local where=$B
	[ "$kill" != link ] || where=$P
	split_ear_end
	split_take "$where" "$kill" "$answers" || give_up "not measured"
	note "$DETECTION_MS ms to detect the failure, $DECISION_MS ms until" \
		"Pacemaker had decided, $HEARD_MS ms until the guest was" \
		"on the network again, and $((ACTIVATION_MS - HEARD_MS)) ms more until" \
		"TCP had retransmitted the lost segments"
	split=" failover_ms=$FAILOVER_MS detection_ms=$DETECTION_MS"
	split+=" decision_ms=$DECISION_MS activation_ms=$ACTIVATION_MS"
}
