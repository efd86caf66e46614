# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # set here for those who source it, and there
#
# No placement ends a guest, and only an order to stop the VM shuts it down.

# Four nodes with vm1 on two of them, and a client.  SPARE has the other two.
stage_four() {
	local VM_DISK=64M n
	VMS=(vm1)
	NODES=(alpha beta gamma delta)
	if [ -z "$STAGE_IS_UP" ]; then
		lab_wipe
		trio_cluster "${NODES[@]}"
		vm_files vm1 "witness = nodes"
		vm_on_all vm1
		create_vm1
	fi
	at_rest
	SPARE=()
	for n in "${NODES[@]}"; do
		[ "$n" = "$P" ] || [ "$n" = "$B" ] || SPARE+=("$n")
	done
	watch_start
}

# With witnesses the stop stays blocked: ocf_remus_vm(7), WITH WITNESSES.
has_no_trace() {
	local cib blocked=on-fail
	cib=$(quiet "$(asked)" cibadmin --query) || return
	[[ $cib != *'name="remus-follows-ticket" value="true"'* ]] || blocked='name="demote".*on-fail'
	! has "$blocked"'\|remus-previous\|remus-vm1-waits" value="[^"]' <<<"$cib"
}

at_rest() {
	wait_for 120 "vm1 protected" protected_without "${1:-none}"
	wait_for 60 "rest in the cluster" idle
	wait_for 90 "cluster without a failure" no_failures
	wait_for 60 "a configuration without a refusal" has_no_trace
	wait_for 60 "vm1 protected" protected_without "${1:-none}"
}

waits_for() { # PATTERN
	quiet "$(asked)" crm_mon -1A | has "remus-vm1-waits.*$1" &&
		quiet "$(asked)" remusctl list --cluster | has "vm1.*$1"
}

sync_progress() {
	quiet "$(asked)" remusctl list --cluster --json | jq -r '.vms[0].waits' | grep 'sync to'
}
has_progressed() { local now; now=$(sync_progress) && [ "$now" != "$1" ]; }

# Both of a VM's nodes are banned at once, and the link is slow: the drain says how far it is (four)
case_both_banned() {
	local first=$P second=$B n
	link_throttle "$first" 2
	on "$first" pcs cluster cib /run/next.xml
	for n in "$first" "$second"; do
		on "$first" pcs -f /run/next.xml constraint location vm1-clone avoids "$n"
	done
	on "$first" pcs cluster cib-push /run/next.xml --config
	wait_for 90 "word of a sync" waits_for "to leave $first.*sync to"
	wait_for 90 "progress of the sync" has_progressed "$(sync_progress)"
	on "$first" crm_mon -1A
	on "$first" remusctl list --cluster
	watch_goes_on
	link_throttle "$first" 0
	at_rest "$first"
	[ "$P" != "$second" ]
	watch_end vm1 "$first $P"
	on "$first" cibadmin --delete-all --force --xpath //rsc_location
}

was_told_anew() { # NODE: its history in the CIB is the one that its controller remembers
	quiet "$1" cibadmin --query --xpath "//node_state[@uname='$1']//lrm_rsc_op[@id='vm1_last_0']" |
		has -v 'queue-time="77777'
}

# NODE: the election after a replaced CIB does not bring the refusal back.
refusal_is_forgotten() {
	quiet "$1" sh -c 'cibadmin --query | sed "s/queue-time=\"/&77777/
		1s/admin_epoch=\"/&1/" | cibadmin --replace --xml-pipe'
	wait_for 60 "the history that $1 remembers" was_told_anew "$1"
	! crm_xml | has -E "<failure op_key=\"vm1_(demote|stop)_0\" node=\"$1\"" || die "the refusal is listed again"
	at_rest
}

# All nodes are drained: the guest runs on, and stays when its node is allowed again (four)
case_all_drained() {
	local first=$P
	on "$first" pcs node standby --all
	wait_for 60 "word of what is missing" waits_for "for a backup.*pcs resource disable"
	watch_goes_on
	on "$first" pcs node unstandby --all
	at_rest
	refusal_is_forgotten "$first"
	watch_end vm1 "$(uniq <<<"$first"$'\n'"$P" | paste -sd ' ')"
}

# The guest's node shuts down in the middle of a sync, and waits for it (four)
case_shutdown_in_sync() {
	local first=$P second=$B
	QUERY=$second
	link_throttle "$first" 2
	on "$first" pcs node standby "$second"
	wait_for 60 "the end of the copy on $second" not unpromoted vm1-clone "$second"
	host_signal "$first" pacemakerd TERM
	wait_for 90 "word of a sync" waits_for "to leave $first.*sync to"
	watch_goes_on
	link_throttle "$first" 0
	node_leave "$first"
	not quiet "$first" pgrep -x remusd
	node_rejoin "$first"
	on "$first" pcs node unstandby "$second"
	at_rest "$first"
	watch_end vm1 "$first $P"
}

# The backup is banned while its primary is fenced: the guest resumes from the last copy (four)
case_last_replica() {
	local first=$P second=$B
	QUERY=$second
	change_witnesses off # or the guest would not wait for the fencing
	on "$second" pcs stonith update power pcmk_delay_base=5s
	wait_for 60 "rest in the cluster" idle
	node_crash "$first"
	wait_for 60 "$first unclean" eval 'node_attrs "$(crm_xml)" "$first" unclean=true'
	on "$second" pcs resource ban vm1-clone "$second"
	at_rest "$second"
	watch_end vm1 "$first $second $P"
	on "$second" pcs resource clear vm1-clone
	on "$second" pcs stonith update power pcmk_delay_base=0
	node_rejoin "$first"
	change_witnesses on
}

# The only remusd hangs for longer than every timeout: it is waited for, and not fenced (four)
case_last_copy_hangs() {
	local first=$P pid refusals refused='Result of (demote|stop) operation for vm1 .*: [Ee]rror'
	refusals=$(syslog_count "$first" "$refused")
	on "$first" remusctl protect vm1 --off
	pid=$(quiet "$first" cat /run/remus/vm1.lock)
	quiet "$first" kill -s STOP "$pid"
	wait_for 180 "word of the hung remusd" \
		eval 'quiet "$first" crm_mon -1A | has "remus-vm1-waits.*for it to respond"'
	wait_for 180 "a second refusal" syslog_exceeds "$first" "$refused" $((refusals + 1))
	quiet "$first" kill -s CONT "$pid"
	watch_goes_on
	on "$first" remusctl protect vm1 --on
	at_rest
	watch_end vm1 "$(uniq <<<"$first"$'\n'"$P" | paste -sd ' ')"
}

has_forced_off() { quiet "$(asked)" crm_mon -1A | has "remus-vm1-forced-off.*ended by force"; }

disabled_and_enabled() {
	on "$P" pcs resource disable vm1-clone
	wait_for 120 "vm1 stopped" stopped vm1
	"$@"
	on "$P" pcs resource enable vm1-clone
	at_rest
	wait_for 120 "an answer of vm1" vm_ping vm1
}

# A slow guest has the time of the stop operation, and the end of a deaf one shows in crm_mon (four)
case_shutdown_time() {
	watch_end vm1 "$P"
	on "$P" pcs resource update vm1 op demote timeout=15s stop timeout=60s
	vm_button vm1 25
	disabled_and_enabled not has_forced_off
	[ "$(vm_last_shutdown vm1)" = clean ]
	on "$P" pcs resource update vm1 op stop timeout=30s
	vm_button vm1 deaf
	disabled_and_enabled has_forced_off
	[ "$(vm_last_shutdown vm1)" = unclean ]
	vm_button vm1 0
	on "$P" pcs resource update vm1 op demote timeout=60s stop timeout=60s
}

# The whole cluster is stopped: the guest is shut down cleanly (four)
case_cluster_stop() {
	local n
	watch_end vm1 "$P"
	for n in "${NODES[@]}"; do
		host_signal "$n" pacemakerd TERM
	done
	for n in "${NODES[@]}"; do
		wait_for 120 "the end of pacemakerd on $n" not host_alive "$n" pacemakerd
	done
	for n in "${NODES[@]}"; do
		not quiet "$n" pgrep -x remusd
		host_spawn "$n" pacemakerd pacemakerd -f
	done
	at_rest
	wait_for 120 "an answer of vm1" vm_ping vm1
	[ "$(vm_last_shutdown vm1)" = clean ]
}

# Without witnesses, whose ticket would let the guest serve on.
is_suspended() { quiet "$P" remusctl list --cluster | has "suspended in the memory of $P"; }
is_replicated_without_fencing() {
	[ "$(vm_value vm1 "$(where_promoted vm1-clone)" '.peer_resumes and (.unfit | contains("no fence device"))')" = true ]
}
fencing_has_failed() { crm_xml | has "<fence_event .*target=\"$1\".*status=\"failed\""; }

# The guest's node of three loses quorum: for a while with all others, then alone (fresh)
case_no_quorum() {
	local VM_DISK=64M first second n
	any_node_begin cluster_start
	first=$P second=$B

	# knet's links return one by one.  The first two nodes that meet have quorum, and would fence
	# the third.
	on "$first" pcs stonith disable power
	wait_for 60 "rest in the cluster" idle
	QUERY=$first
	for n in "${NODES[@]}"; do
		unplug "$n" ring
	done
	wait_for 90 "vm1 suspended" is_suspended
	for n in "${NODES[@]}"; do
		[ "$n" = "$first" ] || plug "$n" ring
	done
	QUERY=$second
	wait_for 60 "quorum without $first" quorate
	wait_for 60 "a failed fencing of $first" fencing_has_failed "$first"
	plug "$first" ring
	wait_for 60 "$first online" online "$first"
	wait_for 120 "vm1 with a replica" is_replicated_without_fencing
	wait_for 60 "rest in the cluster" idle
	on "$first" pcs stonith enable power
	at_rest
	watch_goes_on
	watch_end vm1 "$(uniq <<<"$first"$'\n'"$P" | paste -sd ' ')"

	first=$P second=$B
	watch_start
	on "$P" pcs stonith update power pcmk_delay_base=8s
	wait_for 60 "rest in the cluster" idle
	unplug "$first" ring
	QUERY=$second
	wait_for 120 "vm1 protected without $first" protected_without "$first"
	watch_goes_on
	watch_end vm1 "$first $second"
	plug "$first" ring
}

# All nodes lose quorum.  It returns without LOST, which the others fence with what it has in memory.
quorum_returns_without() { # LOST SURVIVOR
	local n
	QUERY=$P
	for n in "${NODES[@]}"; do
		unplug "$n" ring
	done
	wait_for 90 "vm1 suspended" is_suspended
	for n in "${NODES[@]}"; do
		[ "$n" = "$1" ] || plug "$n" ring
	done
	QUERY=$2
	wait_for 90 "the fencing of $1" not host_running "$1"
	wait_for 120 "vm1 protected without $1" protected_without "$1"
	watch_goes_on
	node_rejoin "$1"
	wait_for 60 "rest in the cluster" idle
	wait_for 60 "vm1 protected" protected_without none
}

# Quorum returns without the suspended guest's node, and then without its backup's (fresh)
case_quorum_fences() {
	local VM_DISK=64M first second
	any_node_begin cluster_start
	first=$P second=$B
	quorum_returns_without "$first" "$second"
	quorum_returns_without "$B" "$P"
	watch_end vm1 "$first $second"
}

is_torn() { [ "$(vm_value vm1 "$1" .disks)" = torn ]; }

# A drain in the sync of a blank node: the guest goes to the node with a previous replica (fresh)
case_previous_replica() {
	local VM_DISK=64M VM_DISK_FILL=24 first second blank n
	any_node_begin trio_cluster "witness = nodes"
	first=$P second=$B
	for n in "${NODES[@]}"; do
		[ "$n" = "$first" ] || [ "$n" = "$second" ] || blank=$n
	done
	link_throttle "$blank" 1
	on "$first" pcs node standby "$second"
	wait_for 120 "a sync to $blank" is_torn "$blank"
	[ "$(vm_value vm1 "$first" .sync_done_pages)" -ge 0 ]
	on "$first" pcs node unstandby "$second"
	on "$first" pcs node standby "$first"
	wait_for 120 "vm1 promoted on $second" promoted vm1-clone "$second"
	link_throttle "$blank" 0
	at_rest "$first"
	watch_end vm1 "$first $second"
}
