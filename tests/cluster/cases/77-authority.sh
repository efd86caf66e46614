# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# With witnesses, Pacemaker follows the ticket.  The set-up is the one that `remusctl adopt` makes,
# with corosync's default timeout.  FIRST and SECOND are the primary and the backup when a case begins.

# Longer than a switchover and TCP's retransmissions, and shorter than any outage here.
SILENCE_MAX_MS=$((10000 * ${REMUS_SLOW:-1}))

adopted_on() { # NODE...
	local VM_DISK=64M
	VMS=(vm1) NODES=("$@") TOKEN_MS=3000 WATCH_RATE=5 SPARE=
	if [ -z "$STAGE_IS_UP" ]; then
		lab_wipe
		trio_cluster "$@"
		trio_adopt vm1
	fi
	trio_settled
	FIRST=$P SECOND=$B
}

stage_adopted() { adopted_on alpha beta gamma; }

syslog_count() { grep -cE "$2" "$(host_dir "$1" disk)/var/log/syslog" || :; } # NODE REGEX
syslog_exceeds() { [ "$(syslog_count "$1" "$2")" -gt "$3" ]; }                # NODE REGEX COUNT
mark_is_stored() { [ "$(client_redis vm1 set mark "$1")" = OK ]; }
guest_answers() { wait_until "$1" vm_ping vm1; } # SECONDS

mark_is() {
	local found
	found=$(client_redis vm1 get mark)
	[ "$found" = "$1" ] || die "an acknowledged write is lost: the guest has '$found', not '$1'"
}

serves_for() { # SECONDS
	local end=$((SECONDS + $1))
	while [ "$SECONDS" -lt "$end" ]; do
		watch_goes_on vm1 15 >/dev/null || die "the client is not served"
	done
}

# Ends the client.  The guest may have been handed over, and back.
was_served_throughout() {
	watch_goes_on
	watch_end vm1 "$(watch_heard vm1 | cut -d ' ' -f 1-3)"
	[[ $(watch_verdict vm1) =~ blackout_ms=([0-9]+) && ${BASH_REMATCH[1]} -le $SILENCE_MAX_MS ]] ||
		die "the client has waited for more than $SILENCE_MAX_MS ms"
}

# "degraded" leaves the list of failures, and the guest stays where it is (adopted)
case_a_degraded() {
	watch_start
	on "$FIRST" pcs node standby "$SECOND" "$SPARE"
	wait_for 90 "a degraded monitor" degraded
	on "$FIRST" pcs node unstandby --all
	wait_for 120 "a list without that entry" not degraded
	trio_settled
	watch_goes_on
	watch_end vm1 "$FIRST"
}

is_monitored() { quiet "$FIRST" cibadmin --query --xpath \
	"//node_state[@uname='$FIRST']//lrm_rsc_op[starts-with(@id, 'vm1_monitor_')]" &>/dev/null; }

# a degraded VM gets its monitor back after maintenance mode (adopted)
case_a_degraded_maintenance() {
	on "$FIRST" pcs node standby "$SECOND" "$SPARE"
	wait_for 90 "a degraded monitor" degraded
	on "$FIRST" pcs property set maintenance-mode=true
	wait_for 60 "the monitor's end" not is_monitored
	on "$FIRST" pcs property set maintenance-mode=false
	wait_for 60 "rest in the cluster" idle
	is_monitored || say "Pacemaker has not restarted the monitor"
	on "$FIRST" remusctl protect vm1 --off
	wait_for 60 "a monitor" is_monitored
	on "$FIRST" remusctl protect vm1 --on
	on "$FIRST" pcs node unstandby --all
	trio_settled
}

# one monitor of the primary times out: the guest is not suspended (adopted)
case_a_slow_monitor() {
	local late='Result of monitor operation for vm1 .*Timed [Oo]ut' before pid
	watch_start
	pid=$(vm1_remusd "$FIRST") before=$(syslog_count "$FIRST" "$late")
	# shellcheck disable=SC2016 # for the agent
	quiet "$FIRST" sed -i '1a [ "$1" != monitor ] || ! rm /run/slow 2>/dev/null || exec sleep 600' \
		/usr/lib/ocf/resource.d/remus/vm
	quiet "$FIRST" touch /run/slow
	wait_for 120 "the monitor's timeout" syslog_exceeds "$FIRST" "$late" "$before"
	serves_for 15 # Pacemaker's reaction, and the next monitor
	trio_settled
	[ "$(vm1_remusd "$FIRST")" = "$pid" ] || die "remusd on $FIRST was stopped"
	was_served_throughout
}

# the backup's replication cable breaks: the spare replaces it (adopted)
case_a_replication_port() {
	watch_start
	unplug "$SECOND" repl
	wait_for 100 "protection without $SECOND" protected_without "$SECOND"
	plug "$SECOND" repl
	was_served_throughout
}

spare_has_replica() {
	[ "$(vm_value vm1 "$SPARE" .state)" = standby ] && unpromoted vm1-clone "$SPARE"
}

# a cord is pulled: Promoted in crm_mon and a replica on the spare, while fencing fails (adopted)
case_a_cord() {
	watch_start
	cord_pull "$FIRST"
	watch_goes_on vm1 15
	wait_for 60 "a failed fencing" eval "crm_xml | has '<fence_event .*status=\"failed\"'"
	wait_for 60 "vm1 promoted on $SECOND" promoted vm1-clone "$SECOND"
	wait_for 90 "a replica on $SPARE" spare_has_replica
	node_attrs "$(crm_xml)" "$FIRST" unclean=true || die "$FIRST counts as fenced"
	cord_plug "$FIRST"
	trio_settled
	was_served_throughout
}

# only corosync's network fails, and the primary's port returns last: the client is served (adopted)
case_a_corosync_outage() {
	local n
	watch_start
	for n in "$SECOND" "$SPARE" "$FIRST"; do
		unplug "$n" ring
	done
	serves_for 40
	plug "$SECOND" ring
	plug "$SPARE" ring
	serves_for 15
	plug "$FIRST" ring
	trio_reunite
	trio_settled
	was_served_throughout
}

# the spare's host is shut down, and then the backup's: the guest serves (adopted)
case_a_one_by_one() {
	watch_start
	node_shutdown "$SPARE"
	node_shutdown "$SECOND"
	wait_for 30 "the loss of quorum" not quorate
	serves_for 25 # two monitors
	trio_reunite
	trio_settled
	was_served_throughout
}

# a UPS shuts the guest's host down last: the guest gets a clean shutdown (adopted)
case_a_ups_shutdown() {
	local mark=ups$RANDOM n pid pids=()
	wait_for 30 "an acknowledged write" mark_is_stored "$mark"
	for n in "$SECOND" "$SPARE" "$FIRST"; do
		[ "$n" != "$FIRST" ] || sleep 15 # the host with the UPS's cable
		node_shutdown "$n" &
		pids+=("$!")
	done
	for pid in "${pids[@]}"; do
		wait "$pid" || { wait; die "a host has not shut down in good order"; }
	done
	trio_reunite
	trio_settled
	mark_is "$mark"
	[ "$(vm_last_shutdown vm1)" = clean ] || die "the guest was not shut down cleanly"
}

# the backup loses power first, and the primary returns last: older disks do not boot (adopted)
case_a_uneven_power() {
	local mark=new$RANDOM
	wait_for 30 "an acknowledged write" mark_is_stored old
	power_cut "$SECOND"
	wait_for 30 "a write that only $FIRST has" mark_is_stored "$mark"
	power_cut "$FIRST"
	power_cut "$SPARE"
	power_on "$SECOND"
	power_on "$SPARE"
	wait_for 180 "$FIRST fenced" fenced "$FIRST"
	! guest_answers 60 || mark_is "$mark"
	trio_reunite
	trio_settled
	mark_is "$mark"
}

# ---- two nodes, and a third machine that is down ----

pair_loses_witness() {
	STAGE_IS_UP='' adopted_on alpha beta
	witness_host w1
	quiet w1 mount -t tmpfs none /var/lib
	quiet alpha remus-witness --print-key | on w1 remus-witness --join
	change_witnesses add "w1=$(witness_ip w1)"
	trio_settled
	watch_start
	node_crash w1
	serves_for 5
}

# LOST LEFT COMMAND: the guest serves again, at the latest on the administrator's command.
serves_after_fencing() {
	power_cut "$1"
	wait_for 180 "$1 fenced" offline "$1"
	guest_answers 30 || on "$2" remusctl "$3" vm1 --accept-data-loss
	watch_goes_on vm1 150 # TCP has backed off
}

# the third machine is down, and the backup is fenced: the guest can be made to serve (fresh)
case_a_fenced_backup() {
	pair_loses_witness
	serves_after_fencing "$B" "$P" alone
	watch_end vm1 "$P"
}

# the third machine is down, and the primary is fenced: the guest can be made to serve (fresh)
case_a_fenced_primary() {
	pair_loses_witness
	serves_after_fencing "$P" "$B" activate
	watch_end vm1 "$P $B"
}
