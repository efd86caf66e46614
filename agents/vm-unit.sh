# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-unit.sh - starts the VM's processes.  Under systemd, remusd runs as remusd@NAME.service,
# which has its confinement, its place in the host's shutdown and its OOM settings.
#
# The agent only starts the unit.  It stops remusd by remusctl, which needs no systemd.
# The unit's side of the two files below is src/remusd-unit.
# shellcheck disable=SC2034,SC2154 # set by agents/vm, or for it

UNIT=remusd@$NAME.service
UNIT_FILE=$STATE_DIR/$NAME.unit	       # the unit's EnvironmentFile=
RESTARTING=$STATE_DIR/$NAME.restarting # systemctl has had remusd preserve the guest

# How long systemd may take for a reply, and for a start, which can wait for the unit's stop.
SYSTEMD_S=5
UNIT_START_S=15

has_systemd() { [ -d /run/systemd/system ]; } # sd_booted(3)

unit_property() { timeout "$SYSTEMD_S" systemctl show --value --property="$1" "$UNIT" 2>/dev/null; }

write_unit_file() { # started|stopped [LINE]
	printf '%s\n' "REMUSD_AGENT=$1" "REMUSD_RESOURCE=$RESOURCE" ${2:+"$2"} >"$UNIT_FILE.new" &&
		mv -f "$UNIT_FILE.new" "$UNIT_FILE"
} 2>/dev/null

# From here on the unit does not start while the VM is Pacemaker's resource.  That includes a
# start that systemd carries out late.
close_unit() { ! has_systemd || write_unit_file stopped || rm -f "$UNIT_FILE"; }

# 0: remusd runs with the definition $effective.  1: the last line of $log says why not.
# Without its unit a VM is less safe, but a preserved guest must resume in any case (S10).
run_remusd() {
	log=$STATE_DIR/$NAME.start-log
	if has_systemd; then
		start_unit
		case $? in
		0) return 0 ;;
		1) return 1 ;;
		esac
		close_unit
		ocf_log warn "$NAME: starting remusd outside $UNIT, without confinement or" \
			"OOM protection: $trouble (fix that, then remusctl keep $NAME)"
	fi
	# Into a file: remusd must not hold this agent's output open.
	remusd -c "$effective" --node "$SELF" "$NAME" </dev/null >"$log" 2>&1 9>&-
}

# As run_remusd, or 2: the unit cannot be used, and $trouble says why.
start_unit() {
	trouble="systemd does not answer"
	unit_command=$(unit_property ExecStart) || return 2
	trouble="the unit is missing or masked, or its ExecStart= lacks \$REMUSD_OPTIONS"
	case $unit_command in *REMUSD_OPTIONS*) ;; *) return 2 ;; esac
	trouble="cannot write $UNIT_FILE"
	write_unit_file started "REMUSD_OPTIONS=-c $effective --node $SELF" || return 2
	request_start || ! nothing_here || return 2
	until remusctl --timeout 1 status "$NAME" >/dev/null 2>&1; do
		case $(unit_property ActiveState) in
		failed)
			unit_failure >"$log"
			return 1
			;;
		inactive) # systemd had not yet noticed the end of the previous remusd
			request_start || return 2
			;;
		'')
			trouble="systemd does not answer"
			! nothing_here || return 2
			;;
		esac
		sleep 0.1
	done
}

# The unit is ordered before pacemaker.service, so an ordinary start would wait for a stop of
# Pacemaker, which waits for this agent (systemd.unit(5), Before=).  During the host's shutdown
# it would be refused.  pacemaker.service itself is ordered after all that the unit needs.
request_start() {
	trouble=$(timeout "$UNIT_START_S" systemctl start --job-mode=ignore-dependencies \
		"$UNIT" 2>&1 9>&-) && return
	trouble=${trouble:-systemd does not answer}
	return 1
}

# remusd leaves its reason as the unit's status text, unless it crashes.
unit_failure() {
	unit_status=$(unit_property StatusText)
	echo "${unit_status:-$UNIT has failed: see journalctl -u $UNIT}"
}

# Each action first waits for the remusd that follows `systemctl restart` or `systemctl stop`.
# Otherwise it would report the gap between the two as a failure.
finish_restart() {
	[ -e "$RESTARTING" ] || return 0
	start_again
	rm -f "$RESTARTING"
}

# Hooks in the background must survive remusd and Pacemaker, so each gets a scope of its own.
# The scope has no default dependencies, or it would be the first to stop at a shutdown.
# systemd-run fails without running its command, hence the trial.
# shellcheck disable=SC2016 # for another shell
IN_SCOPE='scope="systemd-run --quiet --scope --collect --property=DefaultDependencies=no"
! timeout 2 $scope true || exec $scope --unit="$0-$$" "$@"
exec "$@"'

# In the background, in a session of its own, with nothing of ours open.
run_hook() { # ACTION ARGUMENT...
	set -- sh "$HOOK" "$@"
	! has_systemd || set -- sh -c "$IN_SCOPE" "remus-hook-$NAME-$3" "$@"
	setsid "$@" </dev/null >/dev/null 2>&1 8>&- 9>&- &
}
