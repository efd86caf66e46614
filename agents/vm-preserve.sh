# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-preserve.sh - a stop leaves the guest, or its replica, in memory (`remusctl keep`).  The next
# start on this node resumes it, unless the VM has run elsewhere or was disabled meanwhile.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

PRESERVED=$STATE_DIR/$NAME.preserved # ROLE WHY

preserve() { # WHY
	leave_here || return 1
	is_left_here || {
		ocf_log warn "$NAME: the replica on $SELF is discarded: this version of remusd cannot preserve it with shared disks"
		return 0
	}
	ocf_log warn "$NAME: preserved in the memory of $SELF: $1"
	echo "$was $1" >"$PRESERVED"
}

# "backup standby" keeps every version of the agent from a cold boot, and the score brings an
# instance here.  1: nothing is preserved.
tell_preserved() {
	read -r was cause 2>/dev/null <"$PRESERVED" && is_left_here || return 1
	tell state "backup standby"
	like="backup standby"
	[ "$was" != primary ] || like="primary protected"
	! decide score self="$SELF" seen="$like" ||
		promotion_score --update="$remus_answer_value" >/dev/null 2>&1
	tell waits "the VM is suspended in the memory of $SELF ($cause), and waits for Pacemaker to start it there"
	renew_hook
	run_hook held
}

is_superseded() { is_ordered_to_stop || is_behind_cluster; }

# 0: it is still there.
attend_preserved() {
	is_left_here && nothing_here || return 1
	has_quorum && is_superseded && discard_preserved || return 0
	promotion_score -D >/dev/null 2>&1
	untell state
	offer
	return 1
}

discard_preserved() {
	discard preserved || {
		ocf_log warn "$NAME: the state preserved on $SELF stays: $out"
		return 1
	}
	ocf_log warn "$NAME: discarding the state preserved on $SELF: the VM has been stopped," \
		"or has run elsewhere"
	! grep -q '^primary' "$PRESERVED" || ! is_ordered_to_stop ||
		advise forced-off "$(date -u +%FT%RZ) the guest was ended by force: it was suspended when the VM was stopped"
	rm -f "$KEPT"
	forget_preserved
}

# Before remusd starts, which resumes a preserved guest at once.
judge_preserved() {
	read -r was _ 2>/dev/null <"$PRESERVED" || return 0
	if is_superseded || { [ "$was" = primary ] && is_resumed_elsewhere; }; then
		discard_preserved
	fi
}

# Only after a start has succeeded: the next one must judge again.
forget_preserved() {
	[ -e "$PRESERVED" ] || return 0
	rm -f "$PRESERVED"
	untell waits
}

# Its backup runs it, or is promoted in this transition.
is_resumed_elsewhere() {
	peer_by_ticket || return 1
	seems_primary "$chosen" || {
		one_of "$chosen" "$OCF_RESKEY_CRM_meta_notify_promote_uname" &&
			says "$chosen" state "backup standby"
	}
}

# After ask_status.  Until remusd has restored what was preserved, it calls itself an empty
# backup.  1: it still does.
await_restored() {
	end=
	while [ "$remus_role,$remus_state,$remus_link_up" = backup,syncing,false ] &&
		{ is_left_here || is_guest_preserved; }; do
		[ "$(now_s)" -lt "${end:=$(($(now_s) + $(timeout_s) / 3))}" ] || return 1
		sleep 0.2
		ask_status || return 0
	done
}
