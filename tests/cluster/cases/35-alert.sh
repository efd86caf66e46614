# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2153 # set by who sources this

# Pacemaker's alerts tell of a lost protection once, and once of its return
case_alert() {
	local n
	for n in alpha beta; do
		cat >"$(host_dir "$n" disk)/var/log/tell" <<-'END'
		#!/bin/sh
		echo "$1 $2 $3" >>/var/log/pacemaker/told
		END
		chmod 755 "$(host_dir "$n" disk)/var/log/tell"
	done
	on "$P" pcs alert create id=remus-alert path=/usr/share/remus-ha/remus-alert
	on "$P" pcs alert recipient add remus-alert value=/var/log/tell
	node_crash "$B"
	wait_for 90 "word of the loss" told "$P" "lost vm1 $P"
	node_rejoin "$B"
	wait_for 90 "word of the return" told "$P" "regained vm1 $P"
	settled_at "$P"
	[ "$(quiet "$P" cat /var/log/pacemaker/told)" = "lost vm1 $P"$'\n'"regained vm1 $P" ]

	# The other node knows what was told.
	node_crash "$P"
	wait_for 120 "word of the takeover" told "$B" "lost vm1 $B"
	node_rejoin "$P"
	wait_for 90 "word of the new backup" told "$B" "regained vm1 $B"
	settled_at "$B"
	[ "$(quiet "$B" cat /var/log/pacemaker/told)" = "lost vm1 $B"$'\n'"regained vm1 $B" ]
	on "$B" pcs alert remove remus-alert
}

# one command sets up the alerts; a pulled cord is told within 30 s, although fencing fails (trio)
case_alert_cord() {
	local log=$LAB_DIR/hook.log first=$P second=$B began
	change_witnesses on
	host_spawn client hook python3 "$TESTS_DIR/lib/webhook.py" "$CLIENT_IP" 8080 "$log"
	on_exit host_signal client hook KILL
	wait_for 20 "the webhook" test -e "$log"
	ctl_says "$SPARE" 0 "alpha: a test.*beta: a test.*gamma: a test" alert "http://$CLIENT_IP:8080/x"
	rm "$(host_dir "$second" etc)/alerts"
	ctl_says "$first" 0 "$second lacks the recipients" reconcile

	began=$SECONDS
	cord_pull "$first"
	wait_for 30 "word of the failover" grep -q "^/x failover $second " "$log"
	wait_for 30 "word of the loss" grep -q "^/x lost $second " "$log"
	((SECONDS - began <= 30)) || die "told after $((SECONDS - began)) s"
	power_log | has "off $first: the switch is broken"
	power_fail "$first" off
	on "$second" pcs stonith confirm "$first" --force
	node_rejoin "$first"
	wait_for 120 "word of the return" grep -q "^/x regained " "$log"
	trio_settled
	[ "$(cut -d ' ' -f 2 "$log" | xargs)" = "test test test failover lost regained" ] || die "$(<"$log")"
	ctl_says "$P" 0 "alerts are off" alert off
}

told() { quiet "$1" grep -qx "$2" /var/log/pacemaker/told; }
