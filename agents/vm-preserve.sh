# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-preserve.sh - a stop leaves the guest, or its replica, in memory (`remusctl keep`).  The next
# start on this node resumes it, unless the VM has run elsewhere or was disabled meanwhile.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

PRESERVED=$STATE_DIR/$NAME.preserved # ROLE WHY

preserve() { # WHY
	leave_here || return 1
	is_left_here || return 0 # a replica of shared disks cannot be kept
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

is_superseded() {
	is_ordered_to_stop || { cluster_ticket && read_ticket && is_left_behind; }
}

# 0: it is still there.
attend_preserved() {
	is_left_here && nothing_here || return 1
	has_quorum && is_superseded || return 0
	discard_preserved
	promotion_score -D >/dev/null 2>&1
	untell state
	offer
	return 1
}

discard_preserved() {
	ocf_log warn "$NAME: discarding what was preserved on $SELF: the VM has been stopped," \
		"or has run elsewhere"
	! grep -q '^primary' "$PRESERVED" || ! is_ordered_to_stop ||
		advise forced-off "$(date -u +%FT%RZ) the guest was ended by force: it was suspended when the VM was stopped"
	dir=$(conf_get ram_dir)
	rm -f "$(run_dir)/$NAME.kept" "${dir:-/dev/shm}/remus-$NAME.kept."* "$KEPT" "$PRESERVED"
	untell waits
}

# Before remusd starts, which resumes a preserved guest at once.
judge_preserved() {
	read -r was _ 2>/dev/null <"$PRESERVED" || return 0
	if is_superseded || { [ "$was" = primary ] && is_resumed_elsewhere; }; then
		discard_preserved
	else
		rm -f "$PRESERVED"
		untell waits
	fi
}

# Its backup runs it, or is promoted in this transition.
is_resumed_elsewhere() {
	read_ticket || return 1
	case $remus_ticket in "protected($SELF,"*) ;; *) return 1 ;; esac
	node=${remus_ticket#*,} node=${node%?}
	seems_primary "$node" || {
		one_of "$node" "$OCF_RESKEY_CRM_meta_notify_promote_uname" &&
			says "$node" state "backup standby"
	}
}
