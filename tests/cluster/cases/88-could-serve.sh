# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# A guest that could serve does, one that must not stops, and "protected" means that it would fail over.

is_withheld_for() { [[ $(vm_value web "$P" '.state + " " + .reason') == "syncing $P: failover: "*"$1"* ]]; }
serves_alone() { [[ $(vm_value web "$P" .state) =~ ^(alone|active)$ ]]; }
shows_web_as() { quiet "$(any)" crm_mon -1A | has "remus-web-state.*: $1"; }
has_no_guest() { [ "$(vm_value web alpha .role)" != primary ] && [ "$(vm_value web beta .role)" != primary ]; }

# "protected" ends while Pacemaker would not fail the guest over, and a switchover still works (twosome)
case_serve_obstacles() {
	has_pair web
	property_set stonith-enabled false
	wait_for 60 "the cause" is_withheld_for "fencing is off"
	wait_for 30 "the same in crm_mon" not shows_web_as "primary protected"
	on "$P" crm_resource --ban --promoted --quiet --resource web-clone --node "$P"
	wait_for 60 "web on $B" promoted web-clone "$B"
	property_set stonith-enabled true
	P=$B
	wait_for 90 "the ban as the cause" is_withheld_for "a constraint keeps Pacemaker"
	on "$P" crm_resource --clear --quiet --resource web-clone
	neighbours_settled
	none_has_booted_again
}

# in maintenance the guest outlives its link and its backup's host (twosome)
case_serve_maintenance() {
	has_pair web
	property_set maintenance-mode true
	wait_for 60 "maintenance as the cause" is_withheld_for maintenance
	unplug "$B" repl
	wait_for 60 "web alone" serves_alone
	! power_log | has -w off || die "a member was fenced: $(power_log)"
	plug "$B" repl
	wait_for 90 "a replica" shows_web_as "backup standby"
	wait_for 90 "its ticket" quiet "$P" sh -c 'remusctl status web --json | jq -e .peer_resumes'
	power_cut "$B"
	wait_for 90 "web alone" serves_alone
	offline "$B"
	node_rejoin "$B"
	property_delete maintenance-mode
	neighbours_settled
	none_has_booted_again
}

# the guest is shut down when the resource that it needs loses a geo ticket, and boots with it (twosome)
case_serve_geo_ticket() {
	on alpha crm_ticket --ticket site --grant --force
	on alpha cibadmin --create --scope resources --xml-text \
		"<clone id='base-clone'><primitive id='base' class='ocf' provider='pacemaker' type='Dummy'/></clone>"
	wait_for 60 "base started" started base
	on alpha cibadmin --create --scope constraints --xml-text \
		"<constraints><rsc_ticket id='site' rsc='base-clone' ticket='site'/>
		<rsc_order id='base-first' first='base-clone' then='web-clone'/></constraints>"
	neighbours_settled
	on alpha crm_ticket --ticket site --revoke --force
	wait_for 120 "base stopped" stopped base
	has_no_guest
	on alpha crm_ticket --ticket site --grant --force
	neighbours_settled
	[ "$(boots_of web)" = 2 ]
}

# crm_mon does not call a VM protected whose remusd and watcher were killed in maintenance (fresh)
case_serve_unwatched() {
	local watcher
	stage_twosome
	has_pair web
	watcher=$(quiet "$P" sed -n 's/^watcher=//p' /run/remus/web.agent)
	property_set maintenance-mode true
	on "$P" kill -KILL "$watcher" "$(quiet "$P" cat /run/remus/web.lock)"
	wait_for 40 "the backup's report" shows_web_as "primary silent"
	property_delete maintenance-mode
	neighbours_settled
}

spare_has_failed_check() { quiet "$P" attrd_updater -Q -A -n remus-web-start-check | has 'value="failed"'; }

# an unfit backup keeps its replica until an instance could start on the spare (fresh)
case_serve_spare() {
	local first second third
	NODES=(alpha beta gamma) TOKEN_MS=3000 VMS=()
	trio_cluster
	neighbour_adopt web alpha "driver = fake" "gate = relay" "memory = 2M" "nic = webt0 bridge=br0"
	neighbours_settled
	first=$P second=$B third=$SPARE
	on "$third" sh -c 'cp -p /etc/remus/web.conf /run/web.conf && echo "no such key = 1" >>/etc/remus/web.conf'
	unplug "$second" svc
	wait_for 120 "the spare's verdict" spare_has_failed_check
	[ "$(vm_value web "$second" .state)" = standby ]
	on "$third" cp -p /run/web.conf /etc/remus/web.conf
	wait_for 180 "web on $first and $third" pair_is web "$first" "$third"
	none_has_booted_again
}
