# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# Three nodes and nothing else, with the defaults.

stage_trio() {
	local VM_DISK=64M
	VMS=(vm1) NODES=(alpha beta gamma)
	if [ -z "$STAGE_IS_UP" ]; then
		lab_wipe
		cluster_hub on
		trio_cluster
		trio_vm vm1 "witness = nodes"
	fi
	trio_settled
	watch_start
}

shows_attribute() { crm_xml | has "<attribute name=\"remus-vm1-$1\" value=\"[^\"]*$2"; }

# HOST SECONDS: nothing may happen for so long.
stays_on() {
	local end=$((SECONDS + $2))
	while [ "$SECONDS" -lt "$end" ]; do
		[ "$(vm_value vm1 "$1" .role)" = primary ] || { say "the guest has left $1"; return 1; }
		sleep 1
	done
}

# the primary's client cable is cut: the guest moves, but not while the backup's is too (trio)
case_n_client_cable() {
	local first=$P second=$B
	unplug "$first" svc
	unplug "$second" svc
	wait_for 20 "the fault in crm_mon" shows_attribute unreachable "svc0 .* has no carrier"
	stays_on "$first" 8
	plug "$second" svc
	wait_for 60 "vm1 promoted on $second" promoted vm1-clone "$second"
	[ "$(vm_value vm1 "$second" .resumed_by)" = move ]
	watch_goes_on
	plug "$first" svc
	trio_settled
	wait_for 20 "no fault in crm_mon" not shows_attribute unreachable ""
	watch_end vm1 "$first $second"
}

set_link_mtu() { # MTU
	local n
	for n in "${NODES[@]}"; do
		ip -n "$(host_ns "$n")" link set repl0 mtu "$1" gso_max_segs $(($1 > 1500 ? 1 : 65535))
		ip -n "$LAB_SWITCH" link set "r-$n" mtu "$1"
	done
}

# large packets vanish on the replication link, and Pacemaker decides (trio)
case_n_mtu() {
	local first=$P
	change_witnesses off
	set_link_mtu 1501
	on_exit set_link_mtu 1500
	ip -n "$LAB_SWITCH" link set "r-$P" mtu 1000
	wait_for 30 "the guest alone" shows_attribute state "primary \(alone\|active\)"
	watch_goes_on
	[[ $(vm_value vm1 "$P" .ticket) == alone* ]]
	set_link_mtu 1500
	trio_settled
	change_witnesses on
	watch_end vm1 "$first"
}

# the replication network fails on all nodes: the witnesses are reached over corosync's (trio)
case_n_network_fails() {
	local n first=$P
	for n in "${NODES[@]}"; do
		unplug "$n" repl
	done
	watch_goes_on vm1 10
	[ "$(vm_value vm1 "$P" .ticket)" = "alone($P)" ]
	for n in "${NODES[@]}"; do
		plug "$n" repl
	done
	trio_settled
	watch_end vm1 "$first"
}

# the cord is pulled, with the BMC on it: the guest waits for no fencing, and outlasts it (trio)
case_n_cord() {
	local first=$P second=$B
	on "$P" remusctl witness vm1
	[ "$(quiet "$SPARE" ps -o user= -C remus-witness)" = nobody ]
	cord_pull "$first"
	watch_goes_on vm1 10
	wait_for 30 "a failed fencing" eval "power_log | has 'off $first: the switch is broken'"
	# The agent hides a guest from Pacemaker for a minute at a time.
	stays_on "$second" $((${LONG:-0} ? 150 : 5))
	no_new_failure
	watch_goes_on
	power_fail "$first" off
	on "$second" pcs stonith confirm "$first" --force
	wait_for 90 "a backup that knows of the missing witness" \
		shows_attribute unfit "$SPARE: failover: .*no response from $first"
	[ "$(vm_value vm1 "$second" .state)" != protected ]
	say "a switchover needs no third node"
	wait_for 60 "a replica on $SPARE" eval "[ \"\$(vm_value vm1 $SPARE .state)\" = standby ]"
	on "$second" pcs node standby "$second"
	wait_for 60 "vm1 promoted on $SPARE" promoted vm1-clone "$SPARE"
	on "$second" pcs node unstandby "$second"
	say "$first comes back without its witness's state"
	rm -r "$(host_dir "$first" lib)/node-witness"
	node_rejoin "$first"
	watch_goes_on
	watch_end vm1 "$first $second $SPARE"
	trio_settled
	wait_for 20 "three votes" eval "[ \"\$(quiet $P remusctl witness vm1 | grep -c ' votes')\" = 3 ]"
}

# two nodes and any third machine, by one command on each side; removed without a trace (fresh)
case_n_third_machine() {
	local first SPARE=
	VMS=(vm1)
	trio_cluster alpha beta
	trio_vm vm1
	trio_settled
	first=$P
	watch_start
	third_machine
	cord_pull "$first"
	watch_goes_on vm1 10
	watch_end vm1 "$first $B"
	cord_plug "$first"
	trio_settled
	on "$P" pcs resource disable vm1-clone
	wait_for 120 "vm1 stopped" stopped vm1-clone
	change_witnesses on
	on "$P" remusctl remove vm1
	not eval "quiet $P cibadmin --query --scope configuration | has remus-guard"
	not quiet w1 test -e /var/lib/remus-witness/vm1.register
	not quiet "$B" test -e /var/lib/remus/node-witness/vm1.register
}

# Two nodes that race to fence each other, with the delay of remus-tutorial(7), and a third machine.
guarded_pair() {
	VMS=(vm1) SPARE=
	trio_cluster alpha beta
	quiet alpha crm_attribute --name priority-fencing-delay --update 5s
	quiet alpha crm_attribute --type rsc_defaults --name priority --update 1
	quiet alpha crm_resource --resource power --meta --set-parameter priority --parameter-value 0
	trio_vm vm1
	trio_settled
	third_machine
	trio_settled
}

guard_said() { grep -q "fence_clientprobe: $2" "$(host_dir "$1" disk)/var/log/syslog"; } # NODE TEXT

# the ticket's holder wins a fence race against the delay; a node that rejoins is spared (fresh)
case_n_fence_race() {
	local SPARE first second
	guarded_pair
	first=$P second=$B
	watch_start
	say "only the node without the guest could win this race"
	power_fail "$second" on
	unplug "$first" repl
	unplug "$first" ring
	wait_for 90 "a veto" guard_said "$second" "$first is spared.*only copy of vm1"
	plug "$first" repl
	plug "$first" ring
	wait_for 60 "the veto's end" guard_said "$second" "$first is spared: it has rejoined"
	wait_for 60 "the guard's attribute" quiet "$second" crm_attribute --query --lifetime reboot \
		--name remus-guard-spared
	wait_for 60 "the end of all fencing" no_fencing_pending
	trio_settled
	power_fail "$second" off
	watch_goes_on

	say "the delay favours the primary's node, which loses all its networks"
	quiet alpha crm_attribute --name stonith-action --update reboot
	first=$P second=$B
	unplug_together "$first" repl svc ring
	wait_for 60 "$first fenced" not host_running "$first"
	wait_for 60 "vm1 promoted on $second" promoted vm1-clone "$second"
	watch_goes_on
	watch_end vm1 "$first $second"
	cluster_stop
}

# RESOURCE: the microseconds for which some task has waited for it.
pressure() { sed -n 's/^some .*total=//p' "/proc/pressure/$1" 2>/dev/null || echo 0; }

# busy processors and disks cause no failover; OVERLOAD_JOBS compute, 4 for each processor (fresh)
case_overload() {
	local VM_DISK=64M TOKEN_MS=10000 seconds=$((${LONG:-0} ? 3600 : 180)) n cpu io generation
	VMS=(vm1)
	trio_cluster
	trio_vm vm1 "witness = nodes"
	trio_settled
	watch_start
	for ((n = 0; n < ${OVERLOAD_JOBS:-4 * $(nproc)}; n++)); do
		host_spawn "${NODES[n % 3]}" "cpu$n" sha256sum /dev/zero
	done
	host_spawn "$P" disk sh -c \
		'while dd if=/dev/zero of=/var/lib/remus/load bs=1M count=256 conv=fsync; do :; done'
	cpu=$(pressure cpu) io=$(pressure io) generation=$(vm_value vm1 "$P" .generation)
	sleep "$seconds"
	say "tasks waited $((($(pressure cpu) - cpu) / seconds / 10000)) % of the time for a" \
		"processor, and $((($(pressure io) - io) / seconds / 10000)) % for the disk;" \
		"protection was renewed $(($(vm_value vm1 "$P" .generation) - generation)) times"
	watch_goes_on
	watch_end vm1 "$P"
	cluster_stop
}
