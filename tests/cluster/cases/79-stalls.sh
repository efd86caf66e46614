# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # set here for those who source it, and there
#
# States in which Pacemaker alone would do nothing more, as tests/sim/agent_sim reaches them at random:
# once each on the real programs.  The set-up is that of 77-authority.sh.

property_set() { quiet "$(any)" crm_attribute --name "$1" --update "$2"; }
property_delete() { quiet "$(any)" crm_attribute --name "$1" --delete; }

# MARK: only SECOND has this write, and is off.  The two other nodes have both instances, and FIRST's
# ticket file still names it as the primary.
holder_is_left_out() {
	on "$FIRST" pcs node standby "$SPARE"
	power_cut "$FIRST"
	wait_for 30 "a write that only $SECOND has" mark_is_stored "$1"
	power_cut "$SECOND"
	power_cut "$SPARE"
	power_on "$FIRST"
	power_on "$SPARE"
	wait_for 180 "$SECOND fenced" fenced "$SECOND"
	on "$FIRST" pcs node unstandby "$SPARE"
	wait_for 90 "an instance on $FIRST" unpromoted vm1-clone "$FIRST"
	wait_for 90 "an instance on $SPARE" unpromoted vm1-clone "$SPARE"
}

# one action at a time, and the newest disks return last: a superseded primary makes way (adopted)
case_a_stale_offer() {
	local mark=offer$RANDOM
	holder_is_left_out "$mark"
	property_set batch-limit 1
	trio_reunite
	trio_settled
	property_delete batch-limit
	mark_is "$mark"
}

has_score() { quiet "$1" attrd_updater --query --name master-vm1 2>&1 | has 'value="[1-9]'; }

# the node with the newest disks has lost the score of its probe: it gets an instance (adopted)
case_a_lost_offer() {
	local mark=invited$RANDOM invites='ran the VM last, and is to get an instance' before
	holder_is_left_out "$mark"
	quiet "$FIRST" crm_resource --ban --quiet --resource vm1-clone --node "$SECOND"
	trio_reunite
	wait_for 60 "the offer of $SECOND" has_score "$SECOND"
	before=$(syslog_count "$FIRST" "$invites")+$(syslog_count "$SPARE" "$invites")
	quiet "$SECOND" attrd_updater --delete --name master-vm1
	unban "$FIRST"
	trio_settled
	(($(syslog_count "$FIRST" "$invites") + $(syslog_count "$SPARE" "$invites") > before)) ||
		die "$SECOND has needed no invitation: the case stages nothing"
	mark_is "$mark"
}

# the backup's host reboots during the last attempt to fence it: protection returns (adopted)
case_a_rejoin_in_last_attempt() {
	local QUERY=$FIRST
	watch_start
	property_set stonith-max-attempts 1
	ban "$SPARE"
	power_hold "$SECOND"
	cord_pull "$SECOND"
	wait_for 120 "an order in the power device" power_is_holding "$SECOND"
	power_on "$SECOND"
	power_is_holding "$SECOND" || die "the attempt has ended too soon: the case stages nothing"
	wait_for 60 "the failure of that attempt" not power_is_holding "$SECOND"
	wait_for 120 "protection by $SECOND" protected_without "$SPARE"
	wait_for 60 "the end of all fencing" no_fencing_pending
	power_fail "$SECOND" off
	property_delete stonith-max-attempts
	unban "$FIRST"
	has_survived
}

is_unfit() { [ "$(vm_value vm1 "$FIRST" '.unfit | length > 0')" = true ]; }

# NODE: the seconds from the request of its last notification to the result.
last_notification_s() {
	grep 'notify operation for vm1 on' "$(host_dir "$1" disk)/var/log/syslog" | tail -n 2 |
		cut -c 1-15 | date -f - +%s | awk 'NR == 2 { print $1 - first } { first = $1 }'
}

# a new backup could not run the guest: Pacemaker is not kept waiting for its protection (adopted)
case_a_unfit_newcomer() {
	local QUERY=$FIRST took
	watch_start
	on "$FIRST" pcs node standby "$SECOND" "$SPARE" --wait=120
	unplug "$SECOND" svc
	on "$FIRST" pcs node unstandby "$SECOND" --wait=120
	wait_for 30 "an unfit backup" is_unfit
	took=$(last_notification_s "$FIRST")
	[ "$took" -lt 5 ] || die "the primary's notification has held up the cluster for $took s"
	plug "$SECOND" svc
	on "$FIRST" pcs node unstandby "$SPARE"
	has_survived
}

# the guest was handed over in an earlier transition, and its new node is banned: it resumes (adopted)
case_a_stop_after_handover() {
	watch_start
	property_set maintenance-mode true
	wait_for 60 "rest in the cluster" idle
	on "$FIRST" remusctl demote vm1 --force
	ban "$SECOND"
	property_delete maintenance-mode
	wait_for 180 "protection without $SECOND" protected_without "$SECOND"
	unban "$FIRST"
	has_survived
}
