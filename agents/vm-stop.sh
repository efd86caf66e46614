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
		ocf_log warn "$NAME: not ended, but kept for the next start: $why"
	else
		end_machine || return
	fi
	rm -f "$PEER_GONE" "$MOVING" "$CUT" "$HOOK" "$TO_RELOAD" "$FORMER" \
		"$LEAVING" "$REPLACED" "$STATE_DIR/$NAME.due" "$STATE_DIR/$NAME.start-log"
	rm -f "$(run_dir)/$NAME.again"
	[ -n "$left" ] || rm -f "$KEPT" "$IN_FORCE"
	forget_notes
	offer || promotion_score -D >/dev/null 2>&1
	forget_new_names
	tell_in_force ""
	untell state parameters options witnesses unfit disks verified
	untell_guest
	return "$OCF_SUCCESS"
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
	heard=$(now_s)
	end=$((heard + $(timeout_s) * 3 / 4))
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
	until_nothing "$(($(timeout_s) / 5 + 1))" || {
		fail "$OCF_ERR_GENERIC" "$NAME does not end: ${found% }; end it" \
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
	ocf_log warn "$NAME: killing what does not end: ${found% }"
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
