# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-shutdown.sh - the guest powers itself down.  It has the time of the demotion, and then that
# of the stop; shutdown_timeout in the definition is an upper limit to both.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

DEAF=$STATE_DIR/$NAME.deaf # shutdown_timeout has passed in the demotion
read -r STARTED_S _ </proc/uptime
STARTED_S=${STARTED_S%%.*}

# How much of its timeout a stop keeps for ending the guest by force; one that times out is fenced.
FORCE_S=20

# 0: the guest is off.
shut_down() { # UNTIL
	limit=$(definition | value_of shutdown_timeout)
	[ ! -e "$DEAF" ] || is_off || return 1
	# Each call presses again, which a guest that was still booting needs.
	while ask_status && [ "$remus_role" = primary ] && [ "$remus_state" != failed ]; do
		began=$(now_s)
		[ "$began" -lt "$1" ] || return 1
		! ctl shutdown --timeout $(($1 - began)) || break
		case $code,$limit in
		1,?*)
			command : >"$DEAF"
			return 1
			;;
		1,)
			[ $(($(now_s) - began)) -gt 1 ] || is_off || {
				press_and_end "$1"
				return
			}
			;;
		*) return 1 ;;
		esac
	done
	is_off || return 1
	[ "$remus_state" != failed ] || ctl demote # it went off between two presses
	untell forced-off
}

is_off() { ask_status && { [ "$remus_role" != primary ] || [ "$remus_state" = failed ]; }; }

# For a demotion without a stop, and for a remusd that refuses the command shutdown.
press_and_end() { # UNTIL
	discard end --timeout $(($1 - $(now_s) + 1)) || return
	case $out in
	*"by force"*) report_forced_off "raise shutdown_timeout" ;;
	*) untell forced-off ;;
	esac
}

# When a stop must begin to end what is left.
stop_deadline() {
	total=$(timeout_s)
	echo $((STARTED_S + total - (total / 2 < FORCE_S ? total / 2 : FORCE_S)))
}

# The attribute stays until the next clean shutdown on this node.
report_forced_off() { # [CURE]
	case $(definition | value_of shutdown_timeout) in
	0 | 0[a-z]*) return 0 ;; # the guest is known to ignore the button
	'') cure="raise the timeout of the operation stop" ;;
	*) cure="raise shutdown_timeout" ;;
	esac
	advise forced-off "$(date -u +%FT%RZ) the guest did not power down in time and was ended by force: make it obey its power button, or ${1:-$cure}"
}

# A guest that lost its backup in the middle of its shutdown would have its output held.
await_peer() {
	end=$(stop_deadline)
	while [ "$remus_link_up" = true ] && [ "$(now_s)" -lt "$end" ]; do
		sleep 0.2
		ask_status || return 0
	done
}
