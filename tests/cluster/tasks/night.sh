# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

night_shows() { quiet beta crm_mon -1A | has -E "$1"; }
night_lasted() { [ "$(web_status alpha .unprotected_ms)" -gt $(($1 * 1000)) ]; }

task_night() {
	local epochs
	types
	epochs=$(web_status alpha .epochs)
	watch_goes_on web
	in_guest 'echo night >/disk/job && sync'
	wait_for 30 "the choice in crm_mon" night_shows "remus-web-state.*primary protection-off"
	types
	has "switched off" <<<"$TYPED"
	# The agent reports a lost protection at the first monitor after 20 s.
	wait_for 60 "32 s without protection" night_lasted 32
	no_failures
	[ "$(web_status alpha .epochs)" = "$epochs" ]
	on alpha remusctl keep web
	wait_for 60 "another remusd, still off" night_is_off_anew
	watch_goes_on web
	types
	settled
	night_drain
	night_shutdown
}

night_is_off_anew() {
	[ "$(web_status alpha '[.epochs, .protection_off, .state] | join(" ")')" = "0 true alone" ]
}

night_drain() {
	say "a drain waits for --on"
	on alpha remusctl protect web --off
	on alpha pcs node standby alpha
	wait_for 60 "the reason in crm_mon" night_shows "remus-web-waits.*protect web --on"
	watch_goes_on web
	on alpha remusctl protect web --on
	runs_on beta
	on alpha pcs node unstandby alpha
	settled
}

night_shutdown() {
	say "a host's shutdown does not wait for --on"
	on beta remusctl protect web --off
	systemd_poweroff beta
	runs_on alpha
	node_rejoin beta
	[ "$(in_guest 'cat /disk/job')" = night ]
}
