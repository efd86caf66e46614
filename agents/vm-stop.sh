# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-stop.sh - the instance ends, and it is proven that nothing is left.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

vm_stop() {
	check_name || return
	remember_definition
	end_watcher # from here on, an end is no surprise
	left=
	if is_misled && leave_here; then
		left=yes
		ocf_log warn "$NAME: not stopped, but preserved for the next start: $why"
	else
		stop_as_decided || return
	fi
	forget_instance
	end_hold
	tell_preserved
	return "$OCF_SUCCESS"
}

# 0: nothing runs here any more; $left says whether a copy is preserved.
stop_as_decided() {
	heard=$STARTED_S
	if answers || { may_be_last_copy && until_answers $(($(timeout_s) / 4)); }; then
		heard=
		if await_restored; then decide_leave; else remus_answer=preserve; fi
	elif is_unaskable; then
		remus_answer=refuse
	else
		remus_answer=end guest=false
	fi
	case $remus_answer in
	end) [ "$guest" != true ] || kill_guest ;;
	shut-down) shut_down_for_good ;;
	await-peer) await_peer ;;
	*)
		save_last_copy
		case $? in
		0) left=yes && return 0 ;;
		1)
			refusal
			return
			;;
		esac
		ocf_log err "$NAME: cannot refuse the stop or preserve the last copy: $out"
		[ "$guest" != true ] || kill_guest
		;;
	esac
	end_machine || {
		unblock
		return "$OCF_ERR_GENERIC"
	}
}

# 0: it is preserved; 1: the stop is to be refused; 2: neither is possible.
save_last_copy() {
	case $remus_answer in
	take-over)
		promoting=1
		! activate || ! hold || return 1
		;;
	refuse) ! hold || return 1 ;;
	esac
	! preserve "${why:-it is the last copy}" || return 0
	[ "$remus_role" = primary ] && hold || return 2
	return 1
}

# remusd runs with what may be the last copy, and this node lacks what asking takes.
is_unaskable() {
	cannot_ask && notes_read && case $told_state in
	primary* | "backup standby") ! is_ordered_to_stop ;;
	*) false ;;
	esac
}

shut_down_for_good() {
	shut_down "$(stop_deadline)" || {
		report_forced_off
		ctl stop --timeout "$HANGS_S"
		until_nothing "$HANGS_S"
	}
	# What ended here for good, nobody else had later.
	! read_ticket || [ "$remus_ticket" != none ] || remember_ticket "$remus_generation" none
}

# As if the host had died: an orderly end would tell the backup that there is nothing to resume.
kill_guest() { nothing_here || kill_all; }

forget_instance() {
	rm -f "$PEER_GONE" "$MOVING" "$CUT" "$HOOK" "$TO_RELOAD" "$FORMER" \
		"$LEAVING" "$REPLACED" "$STATE_DIR/$NAME.start-log" "$DEAF"
	rm -f "$(run_dir)/$NAME.again"
	close_unit
	[ -n "$left" ] || [ -e "$PRESERVED" ] || rm -f "$KEPT" "$IN_FORCE"
	forget_notes
	! read_ticket || tell_own_ticket
	offer || promotion_score -D >/dev/null 2>&1
	forget_new_names
	tell_in_force ""
	untell state parameters options witnesses unfit disks verified
	untell_guest
}

# `remusctl keep`: nothing runs then, and the guest, or the epoch, waits in memory.
leave_here() {
	answers || return
	was=$remus_role
	ctl keep && until_nothing 5 || return
	rm -f "$KEPT"
	[ "$was" != primary ] || now_s >"$KEPT"
}

end_machine() {
	: "${heard:=$(now_s)}"
	# Half of the time that a shutdown leaves is for an orderly end.
	end=$((($(stop_deadline) + STARTED_S + $(timeout_s)) / 2))
	told=no
	until nothing_here; do
		if answers; then
			heard=$(now_s)
			[ "$told" = yes ] || ! ctl stop --timeout "$HANGS_S" ||
				told=yes
		elif cannot_ask; then
			heard=$(now_s)
			[ "$told" = yes ] || ! kill -s TERM "$pid" || told=yes
		elif [ $(($(now_s) - heard)) -ge "$HANGS_S" ]; then
			kill_all
			break
		fi
		if [ "$(now_s)" -ge "$end" ]; then
			kill_all
			break
		fi
		sleep 0.2
	done
	until_nothing $((STARTED_S + $(timeout_s) * 19 / 20 - $(now_s))) || {
		fail "$OCF_ERR_GENERIC" "cannot stop $NAME: ${found% }; kill it" \
			"by hand, then pcs resource cleanup $RESOURCE"
		return
	}
}

until_nothing() { # SECONDS
	end=$(($(now_s) + $1))
	until nothing_here; do
		[ "$(now_s)" -lt "$end" ] || return 1
		sleep 0.2
	done
}

answers() { ask_status "$HANGS_S"; }

# The last resort.  remusd first: its guest ends with it, and without it no
# frame passes.
kill_all() {
	ocf_log warn "$NAME: killing the remaining processes: ${found% }"
	lock=$(lock_file)
	pid=$(cat "$lock" 2>/dev/null)
	case $pid in
	'' | *[!0-9]*) ;;
	*)
		if [ "$(cat "/proc/$pid/comm" 2>/dev/null)" = remusd ] &&
			! flock -sn "$lock" true 2>/dev/null; then
			kill -s KILL "$pid" 2>/dev/null
			sleep 0.2
		fi
		;;
	esac
	for pid in $(processes); do
		kill -s KILL "$pid" 2>/dev/null
	done
}
