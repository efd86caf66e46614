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
		remus_answer=end guest=false # if discard() agrees
	fi
	case $remus_answer in
	end) [ "$guest" != true ] || kill_guest ;;
	shut-down) shut_down_for_good ;;
	await-peer) await_peer ;;
	*)
		save_last_copy
		return
		;;
	esac
	end_machine
	case $? in
	0) ;;
	"$NO_PERMIT")
		remus_answer=refuse
		save_last_copy
		;;
	*)
		unblock
		return "$OCF_ERR_GENERIC"
		;;
	esac
}

# 0: it is preserved.  Otherwise the stop fails.  Without on-fail=block Pacemaker then fences this
# node, so the agent tries for that as long as it has time.
save_last_copy() {
	cause=${why:-it is the last copy}
	case $remus_answer in
	take-over)
		promoting=1
		activate && hold
		;;
	refuse) hold ;;
	*) false ;;
	esac || {
		! preserve "$cause" || { left=yes && return 0; }
		hold_until "$(stop_deadline)" || {
			fail "$OCF_ERR_GENERIC" "cannot preserve the last copy of $NAME, or set" \
				"on-fail=block for it: $out"
			return
		}
	}
	refusal
}

hold_until() { # UNTIL
	until hold; do
		[ "$(now_s)" -lt "$1" ] || return 1
		sleep 1
	done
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
		discard off --timeout "$HANGS_S"
		[ $? -ne "$NO_PERMIT" ] || return 0 # the order was withdrawn meanwhile
		case $out in *"count as older"*) exclude_peer ;; esac
		report_forced_off
		until_nothing "$HANGS_S"
	}
	# What ended here for good, nobody else had later.
	! read_ticket || [ "$remus_ticket" != none ] || remember_ticket "$remus_generation" none
}

# As if the host had died: an orderly end would tell the backup that there is nothing to resume.
kill_guest() { nothing_here || discard kill; }

forget_instance() {
	rm -f "$PEER_GONE" "$MOVING" "$CUT" "$HOOK" "$TO_RELOAD" "$FORMER" \
		"$LEAVING" "$REPLACED" "$STATE_DIR/$NAME.start-log" "$DEAF"
	rm -f "$(run_dir)/$NAME.again" "$(unfenced_file)"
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
	ctl keep --force && until_nothing 5 || return
	rm -f "$KEPT"
	[ "$was" != primary ] || now_s >"$KEPT"
}

# 0: nothing is left.  $NO_PERMIT: the copy must stay, for $why.  Time decides only how a copy ends.
end_machine() {
	: "${heard:=$(now_s)}"
	# Half of the time that a shutdown leaves is for an orderly end.
	orderly_until=$((($(stop_deadline) + STARTED_S + $(timeout_s)) / 2))
	told=no
	until nothing_here; do
		code=0
		if [ "$(now_s)" -ge "$orderly_until" ]; then
			told=killed
		elif answers; then
			heard=$(now_s)
			[ "$told" = yes ] || ! discard stop --timeout "$HANGS_S" || told=yes
		elif cannot_ask; then
			heard=$(now_s)
			[ "$told" = yes ] || ! discard term || told=yes
		elif [ $(($(now_s) - heard)) -ge "$HANGS_S" ]; then
			told=killed
		fi
		[ "$told" != killed ] || discard kill
		[ "$code" -ne "$NO_PERMIT" ] || return "$NO_PERMIT"
		[ "$told" != killed ] || break
		sleep 0.2
	done
	until_nothing $((STARTED_S + $(timeout_s) * 19 / 20 - $(now_s))) || {
		fail "$OCF_ERR_GENERIC" "cannot stop $NAME: ${found% }; end it" \
			"manually, then pcs resource cleanup $RESOURCE"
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
