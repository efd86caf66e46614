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
	[ ! -e "$DEAF" ] || is_off || write_held || return 1
	# Each call presses again, which a guest that was still booting needs.
	while ask_status && [ "$remus_role" = primary ] && [ "$remus_state" != failed ]; do
		began=$(now_s)
		[ "$began" -lt "$1" ] || return 1
		! ctl shutdown --timeout $(($1 - began)) || break
		pressed=$code
		! write_held || break
		case $pressed,$limit in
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
	record_last_writes
	[ "$remus_state" != failed ] || ctl demote # it went off between two presses
	untell forced-off
}

is_off() { ask_status && { [ "$remus_role" != primary ] || [ "$remus_state" = failed ]; }; }

# For a demotion without a stop, and for a remusd that refuses the command shutdown.
press_and_end() { # UNTIL
	discard end --timeout $(($1 - $(now_s) + 1)) || {
		failure=$out
		write_held && return 0
		out=$failure
		return 1
	}
	said=$out
	! ask_status || record_last_writes
	case $said in
	*"by force"*) report_forced_off "raise shutdown_timeout" ;;
	*) untell forced-off ;;
	esac
}

# Only while the cluster still treats this node as promoted.  Witnesses move the ticket themselves.
exclude_peer() {
	! judged || [ "$remus_ticket" = "alone($SELF)" ] || return 1
	remember_ticket "$remus_generation" "alone($SELF)"
}

# After ask_status.  The peer may never have learnt that it lacks the guest's last writes.
record_last_writes() {
	[ "$remus_last_writes" != here ] || exclude_peer || :
}

# Shared disks get the last writes once the peer cannot resume the guest.  A peer that reads the
# cluster's ticket refuses to.  0: they were held, and are written now.
write_held() {
	ask_status && [ "$remus_last_writes" = held ] || return 1
	{ is_member "$remus_peer" || is_fenced "$remus_peer"; } && exclude_peer &&
		ctl alone --peer-is-dead || return 1
	end=$(($(now_s) + HANGS_S))
	until is_off; do
		[ "$(now_s)" -lt "$end" ] || return 1
		sleep 0.2
	done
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
