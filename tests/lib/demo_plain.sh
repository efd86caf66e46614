# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# demo_plain.sh - the demo without a cluster: two hosts, and an operator who
# types remusctl.  See tests/demo for what it shares with the other modes.
# shellcheck disable=SC2034,SC2154 # set for tests/demo, and by it

demo_packages="build lab"
demo_logs() { vm_logs; }

demo_start() {
	step "Starting two hosts, alpha and beta, and a client, in network namespaces"
	vm_lab
	on_exit explain_failure
	show_definition
	guest_on_alpha
	note "redis in the guest answers at $VM_IP"

	step "Protecting the VM: its output now waits until beta has the checkpoint"
	as_root alpha remusctl protect "$VM"
	wait_until 60 vm_state_is alpha protected ||
		give_up "not protected: $(vm_get alpha .reason)"
	as_root alpha remusctl status "$VM"
	P=alpha
}

demo_ready() { await 60 "the VM's protection" vm_state_is alpha protected; }

demo_fail() {
	local dead=()
	case $kill in
	host)
		step "Power failure: every process of alpha dies at once"
		host_kill alpha
		dead=(--peer-is-dead)
		;;
	remusd)
		step "alpha's remusd is killed"
		say "alpha# kill -9 \$(pidof remusd)"
		host_signal alpha remusd KILL
		;;
	link)
		step "The replication link is cut; alpha and its guest keep running"
		link_cut alpha repl
		;;
	esac
	[ "$kill" = host ] || await 10 "beta's detection of the failure" vm_link_is_down beta
	frames_before
	as_root beta remusctl activate "$VM" "${dead[@]}"
}

# After the activation nothing that alpha's copy sends may be seen any more.
frames_before() {
	[ "$kill" = host ] || frames=$(vm_frames_out alpha)
	[ "$kill" != link ] || released=$(vm_get alpha .gate.released)
}

frames_after() {
	[ "$kill" != host ] || return 0
	local now
	now=$(vm_frames_out alpha)
	[ "$now" -eq "$frames" ] ||
		give_up "$((now - frames)) frames left alpha after the activation"
	[ "$kill" = link ] || return 0
	now=$(vm_get alpha .gate.released)
	[[ -n $released && $now = "$released" ]] ||
		give_up "alpha's gate released frames: $released, then $now"
	note "No split brain: the guest on alpha still runs, but its output is held" \
		"($(vm_get alpha .gate.held) packets), and none has reached the network"
}

demo_after() {
	frames_after
	as_root beta remusctl status "$VM"
}

demo_locate() { where=beta; }

remusd_has_ended() { ! host_alive "$1" remusd; }

demo_end_guest() {
	as_root "$1" remusctl stop "$VM"
	wait_until 20 remusd_has_ended "$1" || give_up "remusd does not exit"
}

demo_boot_guest() {
	remusd_on "$1"
	as_root "$1" remusctl start "$VM" --peer-is-dead
}

demo_split() { :; }
