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

told() { quiet "$1" grep -qx "$2" /var/log/pacemaker/told; }
