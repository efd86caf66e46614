# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-demote.sh - the guest leaves this node, by a handover or for good; and when it must
# not, although Pacemaker demotes it.
# shellcheck disable=SC2034,SC2154 # set by eval, or by the cluster

vm_demote() {
	check_name || return
	if ! ask_status "$HANGS_S" &&
		! { { cannot_ask || may_be_last_copy; } &&
			until_answers $(($(timeout_s) / 2)); }; then
		! is_unaskable || ! hold || {
			refusal
			return
		}
		# Nothing can be handed over from a hung remusd.  The stop that comes next could
		# only kill it too.
		nothing_here || {
			end_watcher
			if discard kill; then
				until_nothing 5
			elif hold; then
				refusal
				return
			fi
		}
		unblock
		no_answer "demote"
		return
	fi
	await_restored
	case $remus_role,$remus_state in
	primary,failed)
		record_last_writes
		ctl demote
		;;
	*,failed) ctl demote ;;
	primary,*)
		if is_misled; then
			keep "$why"
			return
		elif peer_is_mistaken; then
			keep "the cluster treats $remus_peer as promoted too," \
				"but $SELF has the ticket"
			return
		fi
		let_guest_go
		case $remus_answer in
		stay)
			end_hold
			keep "$why"
			return
			;;
		refuse)
			if hold; then
				refusal
			else
				keep "it is the last copy" # the stop preserves it
			fi
			return
			;;
		failed) false ;;
		esac
		;;
	*) ;;
	esac || {
		why=$out
		unblock
		fail "$OCF_ERR_GENERIC" "demote: $why"
		return
	}
	note_demoted
	peer_follows || end_hold # else the next monitor does: the promotion waits
	if ! peer_follows && ask_status; then
		# What ended here for good, nobody else had later.
		[ "$remus_ticket" != none ] ||
			remember_ticket "$remus_generation" none
		publish
	fi
	return "$OCF_SUCCESS"
}

# $remus_answer is then stay, refuse, failed with $out, or any other: the guest has left.
let_guest_go() {
	[ "$remus_state" != syncing ] || ! peer_stays || await_sync
	decide_leave
	failure="$remus_peer cannot be reached, and resumes the guest from its last checkpoint"
	if [ "$remus_answer" = hand-over ]; then
		# While the guest still runs; from here on each moment is one in which it does not.
		! peer_follows || {
			now_s >"$MOVING"
			set_score "$SCORE_NEVER"
		}
		! hand_over || return 0
		failure=$out
		rm -f "$MOVING"
		remus_answer=end
		! ask_status || decide_leave "$outcome"
	fi
	case $remus_answer in
	end) out=$failure remus_answer=failed ;; # the stop that follows ends it
	shut-down) begin_shutdown ;;
	esac
}

begin_shutdown() {
	rm -f "$DEAF"
	if ! one_of "$SELF" "$OCF_RESKEY_CRM_meta_notify_stop_uname"; then
		press_and_end $((STARTED_S + $(timeout_s) - 5)) || remus_answer=failed
	elif ! shut_down $((STARTED_S + $(timeout_s) - 5)); then
		remus_answer=stay why="the guest is still shutting down"
	fi
}

# By the cluster: nothing was taken away.
note_demoted() {
	notes_read
	told_state=demoted
	notes_write
}

peer_follows() {
	one_of "$remus_peer" "$OCF_RESKEY_CRM_meta_notify_promote_uname"
}

# The peer keeps its instance, so an epoch that it holds is not lost.
peer_stays() {
	one_of "$remus_peer" "$OCF_RESKEY_CRM_meta_notify_active_uname" &&
		! one_of "$remus_peer" "$OCF_RESKEY_CRM_meta_notify_stop_uname"
}

# The cluster takes the peer for promoted too, and demotes this one of the two.
# But the witnesses' ticket is here, so that what the peer had is not seen any
# more; and it is no copy to go on from, or else nobody would demote.
peer_is_mistaken() {
	judged || return 1
	one_of "$remus_peer" "$OCF_RESKEY_CRM_meta_notify_promoted_uname" ||
		return 1
	! one_of "$remus_peer" "$OCF_RESKEY_CRM_meta_notify_demote_uname $OCF_RESKEY_CRM_meta_notify_stop_uname" &&
		! one_of "$SELF" "$OCF_RESKEY_CRM_meta_notify_stop_uname" ||
		return 1
	# One that has just thawed itself learns in less that it has not.
	sleep 1
	ask_status && look || return 1
	case $seen in
	"primary protected" | "primary alone" | "primary active" | "primary protection-off") return 0 ;;
	"primary syncing") [ -z "$remus_unfit" ] || return 0 ;;
	esac
	return 1
}

# A failure would make Pacemaker stop it.  Until it is promoted again, which the
# score asks for, monitor does not contradict.
keep() { # WHY...
	ocf_log warn "$NAME: not demoted: $*"
	now_s >"$KEPT"
	publish
	remind
	return "$OCF_SUCCESS"
}

# It may also promote the peer, which has a whole copy by now.
hand_over_kept() {
	is_kept && answers && [ "$remus_role" = primary ] &&
		peer_follows || return 0
	now_s >"$MOVING"
	set_score "$SCORE_NEVER"
	if hand_over; then
		rm -f "$KEPT"
		note_demoted
	else
		rm -f "$MOVING"
		ask_status || return 0
		# The witnesses, or a ticket that is this node's alone, refuse the peer.  So does
		# its own agent if it has no replica.
		if judged || [ "$remus_ticket" = "alone($SELF)" ] ||
			! says "$remus_peer" state "backup standby"; then
			publish
		else
			kill_guest || publish
		fi
	fi
}

is_kept() { ! ocf_is_probe && noted_within "$KEPT_S" "$KEPT"; }

# Only a protected guest can be handed over: give a sync that is under way the
# time that there is.  1: $outcome is "unfit" if the peer could not run the guest, else "failed".
hand_over() {
	end=$(($(now_s) + $(timeout_s) / 2))
	outcome=failed
	until ctl demote --timeout $(($(timeout_s) / 2)); do
		case $out in *"could not run the guest"*) outcome=unfit ;; esac
		[ "$code,$outcome" = 1,failed ] || return 1
		[ "$remus_link_up" = true ] || return 1
		[ "$(now_s)" -lt "$end" ] || return 1
		sleep 0.2
		ask_status || return 1
	done
}
