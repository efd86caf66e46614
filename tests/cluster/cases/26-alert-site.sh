# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# The alerts of a whole site.  The guest is fake, and corosync has a link of its own.

site_with_webhook() { # NODE...
	ALERT_LOG=$LAB_DIR/alerts-$RANDOM.log
	trio_cluster "$@"
	web_adopt
	host_spawn client hook python3 "$TESTS_DIR/lib/webhook.py" "$CLIENT_IP" 8080 "$ALERT_LOG"
	on_exit host_signal client hook KILL
	on_exit cat "$ALERT_LOG"
	wait_for 20 "the webhook" test -e "$ALERT_LOG"
	ctl_says alpha 0 '"changed": *true' alert "http://$CLIENT_IP:8080/x" --json
	ctl_says beta 0 '"changed": *false' alert "http://$CLIENT_IP:8080/x" --json
	[ "$(grep -c ' test ' "$ALERT_LOG")" = $# ] || die "not one test message from each node"
}

web_adopt() {
	local n
	VMS=(web)
	{
		printf '%s\n' "name = web" "driver = fake" "memory = 2M" "interval = 300ms" \
			"heartbeat = 200ms" "link_timeout = 2s"
		for n in "${NODES[@]}"; do echo "node = $n 10.77.1.${NODE_ID[$n]}:7070"; done
	} >"$(host_dir alpha etc)/web.conf"
	ctl_says alpha 0 "done: protected" adopt web -t 300
	web_settled
}

web_settled() {
	wait_for 120 "web protected" protected_without none
	wait_for 60 "rest in the cluster" idle
	wait_for 60 "web protected" protected_without none
}

alerts_so_far() { awk '$2 != "test" { print $2 }' "$ALERT_LOG" | xargs; }
alerts_are() { [ "$(alerts_so_far)" = "$1" ]; }
has_alert() { grep -qE "^/x $1" "$ALERT_LOG"; }
# The absence of an alert shows only after the time in which it was due.
alerts_stay() { # SECONDS EVENTS
	! wait_until "$1" not alerts_are "$2" || die "the alerts are '$(alerts_so_far)', not '$2'"
}
site_goes_dark() { local n; for n in "${NODES[@]}"; do ! host_running "$n" || host_freeze "$n"; done; cluster_stop; }

# A drain, a reboot, a disabled VM, a restart, maintenance and a stopped cluster raise no alert (fresh)
case_alert_planned() {
	local n TOKEN_MS=3000
	site_with_webhook alpha beta
	n=$P
	on "$n" pcs node standby "$n"
	wait_for 90 "web on $B" promoted web-clone "$B"
	alerts_stay 30 ""
	on "$n" pcs node unstandby "$n"
	web_settled

	n=$B
	node_shutdown "$n"
	alerts_stay 30 ""
	node_rejoin "$n"
	web_settled

	ctl_says "$P" 0 "" restart web
	web_settled
	on alpha pcs resource disable web-clone
	wait_for 120 "web stopped" stopped web-clone
	on alpha pcs resource enable web-clone
	web_settled

	property_set maintenance-mode true
	wait_for 90 "the end of protection" not protected_without none
	alerts_stay 30 ""
	property_delete maintenance-mode
	web_settled

	for n in "${NODES[@]}"; do host_signal "$n" pacemakerd TERM; done
	for n in "${NODES[@]}"; do
		wait_for 150 "the end of pacemakerd on $n" not host_alive "$n" pacemakerd
	done
	alerts_stay 85 ""
	for n in "${NODES[@]}"; do host_spawn "$n" pacemakerd pacemakerd -f; done
	web_settled
	alerts_stay 3 ""

	say "a host that was fenced is as offline as one that was shut down"
	node_crash "$B"
	wait_for 60 "word of the loss" alerts_are lost
}

# After a power cut a VM that stays down is reported, and so are its cold boot and its return (fresh)
case_alert_down() {
	local TOKEN_MS=3000
	site_with_webhook alpha beta
	site_goes_dark
	power_on beta
	wait_for 150 "word of the outage" \
		has_alert "down beta web is down.*no quorum.*alpha does not respond; next step: .*pcs quorum unblock"
	power_on alpha
	web_settled
	wait_for 30 "word of the return" has_alert "up beta web serves again, on $P"
	has_alert "booted $P web has booted cold on $P.*did not take over|booted $P .*no backup took over"
	[ "$(alerts_so_far | xargs -n 1 | sort | xargs)" = "booted down up" ]
}

# A pulled cable is a loss of protection and no outage, and three nodes report one outage once (fresh)
case_alert_once() {
	local n primary TOKEN_MS=3000
	site_with_webhook alpha beta gamma
	primary=$P
	unplug "$primary" repl
	wait_for 60 "word of the loss" has_alert "lost $primary "
	alerts_stay 15 lost
	plug "$primary" repl
	wait_for 120 "word of the return" alerts_are "lost regained"
	web_settled

	site_goes_dark
	for n in "${NODES[@]}"; do
		node_boot "$n"
		quiet "$n" remusctl serve --background
	done
	wait_for 120 "word of the outage" has_alert "down .*Pacemaker does not run.*pcs cluster start"
	alerts_stay 75 "lost regained down"
	for n in "${NODES[@]}"; do node_join "$n"; done
	wait_for 150 "word of the return" has_alert "up .*web serves again"
	wait_for 30 "word of the boot" has_alert booted
}
