# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-hold.sh - the agent refuses a demotion or stop that would end the last copy (S10).
#
# No score keeps an instance on a node that is banned, drained or full.  A failure with
# on-fail=block does: Pacemaker leaves that instance alone, promotes no other, does not let its
# node shut down, and still places the second instance (unpack_rsc_op_failure() and
# process_rsc_state() in lib/pengine/unpack.c of 2.1.5 to 3.0; tests/bench/random_plans.py
# shows it).  Other failures must be recovered as usual, so on-fail=block is set for this one only.
#
# A blocked instance gets no monitors or notifications.  The hook runs vm_held every few seconds
# instead, and has Pacemaker decide again whenever the outcome may be another.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

HELD=$STATE_DIR/$NAME.held # SINCE ACTION
TRIED=$HELD.circumstances  # under which Pacemaker last decided
TOLD=$HELD.told		   # when the progress was last reported
LINKED=$HELD.linked	   # when a peer was last connected

# The first plan may be older than the refusal.  A rule may depend on the time.
FIRST_RETRY_S=10
RETRY_S=300
# How long a stopped peer may take to appear in the history.
PEER_STOP_S=3
# A remusd that does not answer for so long hangs.
SILENT_S=30
# Each change of an attribute makes Pacemaker begin a new transition.
PROGRESS_EVERY_S=5

# ---- the refusal ----

# 0: the caller must now fail with refusal().  1: Pacemaker would not respect a refusal.
hold() {
	renew_hook && block_on_failure "$__OCF_ACTION" || {
		ocf_log err "$NAME: cannot set on-fail=block for $__OCF_ACTION: $out"
		return 1
	}
	echo "$(now_s) $__OCF_ACTION" >"$HELD"
	now_s >"$LINKED"
	rm -f "$MOVING"
	watch_remusd
	if ask_status "$HANGS_S"; then publish; else seen=silent; fi
	[ "$seen" != silent ] || passes "$SELF" monitor 0 # the probe after a retry fails too
	tell_wait
	bar_spare_nodes
	prefer_previous_replica
	run_hook held
}

# A constraint for the promoted role makes Pacemaker plan to promote a node that has no instance
# yet, instead of the one with the replica.  A negative score does not affect placement
# (pcmk__add_promotion_scores() in lib/pacemaker/pcmk_sched_promotable.c of 2.1.5 to 3.0).
bar_spare_nodes() { score_spare_nodes "--update=$SCORE_NEVER"; }

# An older agent may have written it.
renew_hook() { grep -qs 'agent held' "$HOOK" || make_hook; }

refusal() {
	case $seen in
	primary*) stays="the guest keeps running on $SELF until another node can take it" ;;
	silent) stays="remusd does not respond on $SELF, and is not killed: it may have the last copy" ;;
	*) stays="the replica stays on $SELF: it may be the last copy" ;;
	esac
	fail "$OCF_ERR_GENERIC" "$stays (see remusctl list --cluster)"
}

# For each action that shows the instance to be managed again.
end_hold() {
	[ -e "$HELD" ] || [ -e "$TRIED" ] || return 0
	rm -f "$HELD" "$TRIED" "$TOLD" "$LINKED" "$PREFERRED"
	unblock
	drop_preference
	untell waits
}

tell_wait() {
	case $seen in
	silent)
		tell waits "remusd on $SELF may have the last copy, and the cluster waits for it to respond: repair what stalls it, or discard that copy with pcs resource disable $RESOURCE"
		return
		;;
	backup*)
		tell waits "the replica on $SELF may be the last copy, and waits for its promotion or its primary: see remusctl status $NAME there"
		return
		;;
	"primary protected")
		wait="for Pacemaker to promote $remus_peer: see pcs constraint"
		;;
	"primary protection-off")
		wait="for protection to be switched on: remusctl protect $NAME --on"
		;;
	"primary syncing")
		percent=0
		[ "${remus_sync_done_pages:-0}" -le 0 ] ||
			percent=$((100 * remus_sync_done_pages / remus_sync_total_pages))
		wait="for the sync to $remus_peer: memory $percent %"
		[ "${remus_disks:-none}" = none ] ||
			wait="$wait, $((${remus_disks_differ_bytes:-0} >> 20)) MB of disks left"
		wait="$wait${remus_reason:+ ($remus_reason)}"
		! peer_is_unfit ||
			wait="for a backup that can run it: ${remus_demote_obstacle:-$remus_unfit}"
		;;
	*)
		wait="for a backup: allow the VM on another node, or shut it down with pcs resource disable $RESOURCE"
		;;
	esac
	tell waits "the guest is to leave $SELF, and waits $wait"
}

# ---- meanwhile ----

# A checksum of what Pacemaker's plan depends on, without what the agents write.
circumstances() {
	cib=$(cibadmin --query 2>/dev/null) || return 1
	printf '%s\n' "$cib" "=$1" | sed -E -e 's/ crm-debug-origin="[^"]*"//' \
		-e '/ name="(remus-|master-|fail-count-|last-failure-|last-lrm-refresh)/d' \
		-e '/-remus-previous"/d' \
		-e '/^=|<(rsc_|fencing-level|resource_ref|rule|expression|nvpair|node_state|clone|primitive)/!d' |
		cksum
}

# 0: the hook is to call again.
vm_held() {
	# The hook has inherited the transition of the refusal.
	for list in active promoted master start stop promote demote; do
		unset "OCF_RESKEY_CRM_meta_notify_${list}_uname"
	done
	[ ! -e "$PRESERVED" ] || {
		attend_preserved
		return
	}
	read -r since action 2>/dev/null <"$HELD" || return 1
	waited=$(($(now_s) - since))
	is_listed "$action" "$SELF"
	case $? in
	1) # not yet, or an administrator has cleaned it up
		[ "$waited" -ge "$LISTED_S" ] || return 0
		unblock
		drop_preference
		untell waits
		rm -f "$HELD"
		return 1
		;;
	2)
		! nothing_here
		return
		;;
	esac
	if ask_status || until_answers "$SILENT_S"; then
		await_restored || return 0
		attend_held
	elif cannot_ask; then
		return 0
	elif ! nothing_here; then
		seen=silent
	else
		resume_kept && return 0
		seen=gone
	fi
	learn_leaving
	if one_of "$SELF" "$fact" && ! is_unmanaged; then
		leave_node "$fact" || return 0
	else
		is_worth_a_retry || return 0
	fi
	retry
}

# What monitors and notifications would do.
attend_held() {
	if [ "$remus_role" = primary ] && [ "$remus_state" != failed ]; then
		! replace_peer || ask_status
		attend_primary
	fi
	attend_fencing
	publish
	[ "$remus_link_up" != true ] || now_s >"$LINKED"
	noted_within "$PROGRESS_EVERY_S" "$TOLD" || {
		now_s >"$TOLD"
		tell_wait
	}
}

# Output waits from the end of the peer's remusd until its stop is recorded.
await_peer_stop() {
	[ -e "$HELD" ] && [ "$seen" = "primary waiting" ] || return 0
	end=$(($(now_s) + PEER_STOP_S))
	until has_stopped "$remus_peer"; do
		[ "$(now_s)" -lt "$end" ] || return 0
		sleep 0.1
	done
	peer_is_gone
	publish
}

is_worth_a_retry() {
	case $seen in
	"primary protected") copy=$remus_peer ;;
	"primary syncing")
		# Only a check of this node's own withholds "protected".
		copy=
		[ -z "$remus_unfit" ] || peer_is_unfit || ! peer_could_resume || copy=$remus_peer
		;;
	primary*) copy= ;;
	*) copy="($seen)" ;;
	esac
	now=$(circumstances "$copy") || return 1
	if [ -e "$TRIED" ]; then
		[ "$now" != "$(cat "$TRIED")" ] || [ "$waited" -ge "$RETRY_S" ] || return 1
	else
		[ -n "$copy" ] || [ "$action" = stop ] || [ "$waited" -ge "$FIRST_RETRY_S" ] || return 1
	fi
	echo "$now" >"$TRIED"
}

# A cleanup makes Pacemaker probe the instance, for which it needs the queue.
retry() {
	ocf_log info "$NAME: $seen on $SELF: Pacemaker decides again"
	flock -u 9 2>/dev/null
	forgive "$SELF" "$action"
	# The next round finds the failure gone, or there again.
	flock -w 30 9 || return 0
	[ "$(cat "$HELD" 2>/dev/null)" != "$since $action" ] ||
		echo "$(($(now_s) - LISTED_S)) $action" >"$HELD"
}

# ---- the peer's side ----

# Pacemaker does not order a promotion after the probe that follows a cleanup or a refresh of the
# guest's node.  That probe's result ends the transition.
await_probe() {
	one_of "$SELF" "$OCF_RESKEY_CRM_meta_notify_promote_uname" &&
		[ -z "$(echo $OCF_RESKEY_CRM_meta_notify_promoted_uname $OCF_RESKEY_CRM_meta_notify_stop_uname)" ] &&
		answers && [ "$remus_role,$remus_link_up" = backup,true ] || return 0
	end=$(($(now_s) + SCORE_S))
	until believed_promoted "$remus_peer"; do
		[ "$(now_s)" -lt "$end" ] && answers && [ "$remus_link_up" = true ] || return 0
		sleep 0.2
	done
	sleep 0.5
}
