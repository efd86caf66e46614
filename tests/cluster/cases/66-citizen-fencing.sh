# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# The cluster's fencing beside an adopted VM, and what `remusctl remove` leaves.  The guest is fake.

fencing_adopt() {
	VMS=(web)
	printf '%s\n' "name = web" "driver = fake" "memory = 2M" >"$(host_dir alpha etc)/web.conf"
	ctl_says alpha 0 "done: protected" adopt web -t 300
	wait_for 60 "requires=nothing" cib_has "//nvpair[@name='requires']"
	fencing_settled
}

fencing_settled() {
	wait_for 60 "rest in the cluster" idle
	wait_for 60 "web protected" protected_without none
	SPARE=$(printf '%s\n' "${NODES[@]}" | grep -vx -e "$P" -e "$B")
}

cib_has() { quiet "$(any)" cibadmin --query --xpath "$1" >/dev/null 2>&1; }
has_level() { cib_has "//fencing-level[@target='$1'][@devices='$2']"; }
has_no_levels() { cib_has /cib && ! cib_has //fencing-level; }

# A device that finds every host but one, as a BMC that has lost its power with that host.
fence_agent_without() { # AGENT HOST
	sed "s/^off | reboot) switch_off/off | reboot) [ \"\$port\" != $2 ] \&\& switch_off/" \
		"$CLUSTER_DIR/fence_lab" | install /dev/stdin "$HOST_ROOT/usr/sbin/$1"
}

failed_attempts() { crm_xml | grep -c '<fence_event .*status="failed"' || :; }
gave_up_fencing() { [ "$(failed_attempts)" -ge 2 ] && no_fencing_pending; }

# The guard follows fence devices that come or go, also while a node is dead (fresh)
case_citizen_fence_devices() {
	fence_agent_without fence_weak gamma # and it cannot switch a host on
	trio_cluster
	fencing_adopt
	on alpha pcs stonith create weak fence_weak "pcmk_host_list=${NODES[*]}"
	wait_for 40 "a level of the new device" has_level gamma remus-guard-2,weak
	on alpha pcs stonith delete power
	wait_for 60 "that device in the first level" has_level gamma remus-guard,weak
	wait_for 40 "the end of the second guard" not cib_has "//primitive[@id='remus-guard-2']"

	say "a device that unfences"
	sed 's/^on) .*/on) echo "$port" >>\/var\/log\/unfenced ;;/' "$CLUSTER_DIR/fence_lab" |
		install /dev/stdin "$HOST_ROOT/usr/sbin/fence_fabric"
	on alpha pcs stonith create fabric fence_fabric "pcmk_host_list=${NODES[*]}" meta provides=unfencing
	wait_for 40 "no levels" has_no_levels
	wait_for 60 "the device that unfences" started fabric
	wait_for 60 "the unfencing of gamma" grep -qsx gamma "$LAB_DIR"/*/disk/var/log/unfenced
	on alpha pcs stonith delete fabric
	wait_for 60 "the guard again" has_level gamma remus-guard,weak
	wait_for 90 "web protected" protected_without none
	power_log | not has " off "

	say "a device for a node that is dead already"
	on alpha pcs property set stonith-max-attempts=2
	power_cut gamma
	wait_for 120 "the last attempt at fencing" gave_up_fencing
	on alpha pcs stonith create strip fence_lab pcmk_host_list=gamma
	wait_for 90 "gamma fenced" offline gamma
	power_log | has " off gamma: off"
}

names_fencing() { # NODE CMD...
	local said
	said=$(quiet "$@" 2>&1) || :
	[[ $said == *"fencing of $P has failed"*"pcs stonith confirm $P"* &&
		$said != *reconcile* && ! $said =~ ok\ +fencing ]]
}
is_standby() { [ "$(vm_value web "$1" .state)" = standby ]; }

# With a dead BMC the spare gets a replica, and status, doctor and the alert name the command (fresh)
case_citizen_dead_bmc() {
	local dc TOKEN_MS=3000
	packages_need bmc
	# shellcheck source=tests/cluster/bmc.sh
	. "$CLUSTER_DIR/bmc.sh"
	printf '#!/bin/sh\ncat >>/var/log/mail\n' | install /dev/stdin "$HOST_ROOT/usr/sbin/sendmail"
	on_exit rm -f "$HOST_ROOT/usr/sbin/sendmail"
	trio_cluster
	bmc_fencing
	fencing_adopt
	on alpha remusctl alert admin@example.com
	# Its loss means an election, so the agent's call for the takeover seldom sees it lost.
	dc=$(crm_xml | sed -n 's/.*<current_dc .* name="\([^"]*\)".*/\1/p')
	[ "$P" = "$dc" ] || ctl_says "$P" 0 "" move web --to "$dc" -t 200
	fencing_settled
	bmc_fail "$P"
	power_cut "$P"
	say "an attribute of another resource changes, which cancels the notifications"
	# shellcheck disable=SC2016 # expands in the host
	quiet "$SPARE" bash -c 'while ((SECONDS < 20)); do attrd_updater -n busy -U $RANDOM; done'
	wait_for 240 "a replica on $SPARE" is_standby "$SPARE"
	[ "$(failed_attempts)" -le 1 ] || die "the replica has waited for a second attempt"
	wait_for 60 "the alert" quiet "$B" grep "fencing of $P .*'pcs stonith confirm $P'" /var/log/mail
	wait_for 120 "the status" names_fencing "$B" remusctl status web
	wait_for 30 "doctor's finding" names_fencing "$B" remusctl doctor
	wait_for 240 "web promoted on $B" promoted web-clone "$B"
	not offline "$P"
	on "$B" pcs stonith confirm "$P" --force
	wait_for 60 "$P fenced" offline "$P"
	quiet "$B" remusctl status web | not has fencing
}

# Without what Pacemaker's own tools note there, and the history of resources.
cluster_as_configured() {
	quiet alpha cibadmin --query --scope configuration | grep -v last-lrm-refresh
	quiet alpha cibadmin --query --scope status | sed -n 's/.*<nvpair .* name="\([^"]*\)".*/\1/p' | sort
}
is_as_before() { cluster_as_configured | diff "$LAB_DIR/before" -; }

# Removing the last VM leaves the cluster as adopt has found it (fresh)
case_citizen_remove() {
	local n
	trio_cluster
	on alpha pcs resource create other ocf:pacemaker:Dummy
	on alpha pcs stonith create strip fence_lab "pcmk_host_list=${NODES[*]}"
	on alpha pcs stonith level add 1 gamma power strip
	on alpha pcs alert create id=remus-alert path=/usr/share/remus-ha/remus-alert
	on alpha pcs alert recipient add remus-alert value=/bin/true
	wait_for 60 "rest in the cluster" idle
	cluster_as_configured >"$LAB_DIR/before"
	fencing_adopt
	ctl_says "$P" 0 "" move web --to "$SPARE" -t 200
	wait_for 90 "web protected" protected_without none
	n=$B
	node_crash "$n"
	wait_for 120 "web protected without $n" eval "offline $n && is_standby \"\$(vm_value web $P .peer)\""
	node_rejoin "$n"
	wait_for 120 "web protected" protected_without none
	on beta attrd_updater --name remus-guard-spared --update "as the guard does" --delay 10
	on alpha pcs resource disable web-clone
	wait_for 120 "web stopped" stopped web-clone
	ctl_says alpha 0 "remove: done" remove web
	wait_for 60 "rest in the cluster" idle
	on alpha attrd_updater --refresh
	wait_for 30 "the former cluster" is_as_before || is_as_before
}
