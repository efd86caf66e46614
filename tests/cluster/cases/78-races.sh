# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # set here for those who source it, and there
#
# Races that tests/sim/agent_sim plays at random, once each on the real programs.  The set-up is that
# of 77-authority.sh.  The guest may wait, but it keeps its connection and its writes.

has_survived() {
	trio_reunite
	trio_settled
	watch_goes_on vm1 150 # TCP has backed off
	watch_end vm1 "$(watch_heard vm1)"
}

# NODE: corosync loses it, and the order to switch it off waits in the power device.
fencing_reaches_device() {
	power_hold "$1"
	unplug "$1" ring
	wait_for 120 "an order in the power device" power_is_holding "$1"
}

# NODE SECONDS: the device takes so much longer.
device_acts_after() {
	sleep "$2"
	power_release "$1"
	wait_for 30 "the end of $1" not host_running "$1"
}

ban() { quiet "$1" crm_resource --ban --quiet --resource vm1-clone --node "$1"; }
unban() { quiet "$1" crm_resource --clear --quiet --resource vm1-clone; }

# the backup is banned, and the primary dies as that stop begins (adopted)
case_a_stop_in_takeover() {
	local stops stop='Requesting local execution of stop operation for vm1 '
	watch_start
	stops=$(syslog_count "$SECOND" "$stop")
	# shellcheck disable=SC2016 # for the agent
	quiet "$SECOND" sed -i '1a [ "$1" != stop ] || while [ -e /run/late ]; do sleep 0.05; done' \
		/usr/lib/ocf/resource.d/remus/vm
	quiet "$SECOND" touch /run/late
	ban "$SECOND"
	wait_for 30 "the backup's stop" syslog_exceeds "$SECOND" "$stop" "$stops"
	power_cut "$FIRST"
	quiet "$SECOND" rm /run/late
	watch_goes_on
	unban "$SECOND"
	has_survived
}

# the backup's host shuts down while the guest is handed to it (adopted)
case_a_stop_in_handover() {
	local demotions demote='Requesting local execution of demote operation for vm1 '
	watch_start
	demotions=$(syslog_count "$FIRST" "$demote")
	quiet "$FIRST" crm_resource --move --quiet --promoted --resource vm1-clone --node "$SECOND"
	wait_for 30 "the demotion" syslog_exceeds "$FIRST" "$demote" "$demotions"
	node_shutdown "$SECOND"
	unban "$FIRST"
	has_survived
}

# the backup is banned while the primary's power device acts (adopted)
case_a_stop_in_fencing() {
	local QUERY=$SECOND
	watch_start
	fencing_reaches_device "$FIRST"
	ban "$SECOND"
	device_acts_after "$FIRST" 4
	watch_goes_on
	unban "$SECOND"
	has_survived
}

# the primary loses its clients while the backup's power device acts (adopted)
case_a_move_in_fencing() {
	local QUERY=$FIRST
	watch_start
	fencing_reaches_device "$SECOND"
	unplug "$FIRST" svc
	device_acts_after "$SECOND" 6
	plug "$FIRST" svc
	has_survived
}

# a stopped VM is enabled while the power device of a rejoined node acts: it boots once (adopted)
case_a_boot_in_fencing() {
	local QUERY=$SECOND mark=boot$RANDOM boots boot='Result of promote operation for vm1 '
	wait_for 30 "an acknowledged write" mark_is_stored "$mark"
	on "$FIRST" pcs resource disable vm1-clone --wait=120
	boots=$(syslog_count "$FIRST" "$boot")
	fencing_reaches_device "$FIRST"
	quiet "$SECOND" crm_resource --resource vm1-clone --meta --delete-parameter target-role
	plug "$FIRST" ring
	# If the DC that has ordered the fencing wins the election, it waits for the result by itself.
	wait_until 12 online "$FIRST" || note "$FIRST is not online before its fencing"
	device_acts_after "$FIRST" 7
	not syslog_exceeds "$FIRST" "$boot" "$boots" || die "the guest has booted on $FIRST"
	trio_reunite
	trio_settled
	mark_is "$mark"
}

is_syncing() { [ "$(vm_value vm1 "$FIRST" '.state == "syncing" and .link_up')" = true ]; }

begin_slow_sync() {
	link_throttle "$FIRST" 2
	on "$FIRST" remusctl protect vm1 --off
	on "$FIRST" remusctl protect vm1 --on
	wait_for 60 "a sync" is_syncing
}

# corosync loses the primary during a sync: the backup's old replica does not count (adopted)
case_a_cut_in_sync() {
	watch_start
	begin_slow_sync
	unplug "$FIRST" ring
	serves_for 20
	link_throttle "$FIRST" 0
	serves_for 15
	plug "$FIRST" ring
	has_survived
}

serves_or_names_alone() { vm_ping vm1 || vm_value vm1 "$FIRST" .reason | has "'remusctl alone vm1"; }

# two witnesses hang as a sync ends: the guest serves, at the latest on the status's command (adopted)
case_a_alone_in_sync() {
	local n
	watch_start
	begin_slow_sync
	for n in "$SECOND" "$SPARE"; do
		quiet "$n" fuser -s -k -STOP "$NODE_WITNESS_DIR/lock"
	done
	link_throttle "$FIRST" 0
	if wait_until 20 not vm_ping vm1; then
		wait_for 30 "a reply, or the command" serves_or_names_alone
		vm_ping vm1 || on "$FIRST" remusctl alone vm1 --accept-data-loss
	fi
	watch_goes_on
	for n in "$SECOND" "$SPARE"; do
		quiet "$n" fuser -s -k -CONT "$NODE_WITNESS_DIR/lock"
	done
	has_survived
}

# both nodes of the pair are on the smaller side of corosync's partition (fresh)
case_a_pair_outvoted() {
	local n ring
	STAGE_IS_UP='' adopted_on alpha beta gamma delta epsilon
	watch_start
	ip -n "$LAB_SWITCH" link add island up type bridge
	ring=$(ip -n "$LAB_SWITCH" -json link show "c-$FIRST" | jq -r '.[0].master')
	for n in "$FIRST" "$SECOND"; do
		ip -n "$LAB_SWITCH" link set "c-$n" master island
	done
	serves_for 45
	for n in "$FIRST" "$SECOND"; do
		ip -n "$LAB_SWITCH" link set "c-$n" master "$ring"
	done
	ip -n "$LAB_SWITCH" link delete island
	has_survived
}

# without witnesses, corosync loses a node as it boots the guest: no write is lost (fresh)
case_a_ticket_outvoted() {
	local VM_DISK=64M TOKEN_MS=3000 mark=old promotions promote='Requesting local execution of promote'
	VMS=(vm1)
	cluster_start alpha beta gamma
	trio_vm vm1
	trio_settled
	FIRST=$P SECOND=$B QUERY=$B
	wait_for 30 "an acknowledged write" mark_is_stored "$mark"
	on "$FIRST" pcs resource disable vm1-clone --wait=120
	on "$FIRST" pcs resource move-with-constraint vm1-clone "$FIRST" --promoted
	promotions=$(syslog_count "$FIRST" "$promote")
	# shellcheck disable=SC2016 # for the agent
	quiet "$FIRST" sed -i '1a [ "$1" != promote ] || while [ -e /run/late ]; do sleep 0.05; done' \
		/usr/lib/ocf/resource.d/remus/vm
	quiet "$FIRST" touch /run/late
	power_fail "$FIRST" on
	on "$FIRST" pcs resource enable vm1-clone
	wait_for 60 "the promotion" syslog_exceeds "$FIRST" "$promote" "$promotions"
	unplug "$FIRST" ring
	unplug "$FIRST" repl
	quiet "$FIRST" rm /run/late
	wait_for 60 "its result" syslog_exceeds "$FIRST" 'not promoted: .* has lost quorum' 0
	not vm_ping vm1
	power_cut "$FIRST"
	cord_plug "$FIRST"
	trio_settled
	mark_is "$mark"
}
