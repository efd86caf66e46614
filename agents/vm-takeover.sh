# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-takeover.sh - the guests of a fenced host resume before Pacemaker promotes them.
#
# Pacemaker starts a clone's new instance before it promotes the old one
# (pcmk__promotable_restart_ordering()), runs few actions at a time on a node
# (throttle_get_job_limit()), and begins again after every change of an attribute or of the
# configuration (te_update_diff()).  So the first notification that reaches a backup after the
# fencing serves all VMs of its node:
#
#   notify ─▶ proof and plan, once ─▶ NAME.hook resume, for all VMs in parallel ─▶ answer
#
# A guest resumes only on what its promotion would rest on.  The cluster has fencing and quorum,
# the peer is offline and clean, and Pacemaker's scheduler plans to promote this node without
# waiting for another resource.  The notification is answered afterwards, so the lost node
# cannot get an instance in between.  Whatever fails here is left to promote.
# shellcheck disable=SC2034,SC2154 # set by eval, by the cluster, or for who sources this

TAKEOVERS=$STATE_DIR/takeovers # a lock; holds when which lost nodes were served

# One plan serves the notifications of so many seconds.
PLAN_S=10
# The DC records the fencing while it sends the notification: so often 0.1 s is waited for that.
FENCED_LOOKS=5

# ---- Pacemaker's plan ----

# Into $plan: the cluster's status as XML, and the scheduler's next transition as a graph.
ask_plan() {
	plan=$(timeout "$PLAN_S" crm_simulate --live-check --run --output-as=xml \
		--save-dotfile /dev/stdout 2>/dev/null)
}

# The nodes that $plan shows as offline and clean.
lost_nodes() {
	printf '%s\n' "$plan" | awk -F '"' '
		/<node name=.* online="false"/ && / unclean="false"/ { printf "%s ", $2 }'
}

# The resources that $plan promotes on this node.  With "free", only those that are neither
# stopped nor demoted anywhere, and whose promotion is ordered after no other resource.
# An action is "RESOURCE_TASK_INTERVAL NODE", bold if it can run; a clone's has no node
# (write_sim_dotfile() in lib/pacemaker/pcmk_simulate.c of 2.1.5 to 3.0).
planned_here() { # [free]
	printf '%s\n' "$plan" | awk -F '"' -v self="$SELF" -v free="$1" '
		function owner(action) {
			sub(/^Cancel /, "", action)
			sub(/ .*/, "", action)
			sub(/_((confirmed-)?(pre|post)_notify_)?[a-z]+_[0-9]+$/, "", action)
			sub(/:[0-9]+$/, "", action)
			return action
		}
		$3 == " -> " && $4 ~ /_promote_0( |$)/ && $4 !~ /_notify_promote_0/ {
			if (owner($2) == owner($4))
				next
			if ($4 ~ / / && $2 ~ /_promote_0$/ && !(owner($4) in clone))
				clone[owner($4)] = owner($2)
			else
				waits[owner($4)] = 1
		}
		$3 !~ /^ \[ style=/ { next }
		$2 ~ /_(stop|demote)_0 / { waits[owner($2)] = 1 }
		$3 ~ /style=bold/ && $2 == owner($2) "_promote_0 " self { due[owner($2)] = 1 }
		END {
			for (r in due)
				if (!free || (r in clone) && !(r in waits) && !(clone[r] in waits))
					printf "%s ", r
		}'
}

# ---- all VMs of this node ----

# Before a notification joins its VM's queue, which the takeover needs.
take_over_first() {
	case $OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation in
	post-demote | pre-promote)
		# Not in a switchover, where each moment counts.
		[ -z "${OCF_RESKEY_CRM_meta_notify_demote_uname# }" ] ||
			[ -n "${OCF_RESKEY_CRM_meta_notify_stop_uname# }" ] || return 0
		;;
	post-stop | pre-start) ;;
	*) return 0 ;;
	esac
	notes_read
	[ "$told_state" = "backup standby" ] && answers || return 0
	(
		# The others wait here, and with them the starts of new instances.
		flock -w "$PLAN_S" 7 || exit
		! { noted_within "$PLAN_S" "$TAKEOVERS" && one_of "$remus_peer" "$rest"; } || exit
		! is_member "$remus_peer" || {
			flock -u 7
			take_over_from_stopped 7>&-
			exit
		}
		await_fenced && has_quorum && can_fence || exit
		echo "$(now_s) $lost" >"$TAKEOVERS"
		due=$(planned_here free)
		for hook in "$STATE_DIR"/*.hook; do
			# Each VM has its own parameters.
			env -i /bin/sh "$hook" resume "$due" "$lost" </dev/null >/dev/null 2>&1 7>&- &
		done
		wait
		[ -z "$due" ] || ocf_log info "${lost% } lost: takeover ahead of promotion for ${due% }"
	) 7>>"$TAKEOVERS"
}

# A drain, or a failure of the primary's instance alone.  Its stop is the proof.
take_over_from_stopped() {
	[ -n "${OCF_RESKEY_CRM_meta_notify_start_uname# }" ] && [ "$remus_link_up" != true ] &&
		has_stopped "$remus_peer" && has_quorum && ask_plan || return 0
	sh "$HOOK" resume "$(planned_here free)" "$remus_peer" </dev/null >/dev/null 2>&1
}

# 0: the peer is among the $lost nodes of a new $plan.
await_fenced() {
	looks=0
	while ask_plan; do
		lost=$(lost_nodes)
		! one_of "$remus_peer" "$lost" || return 0
		[ $((looks += 1)) -le "$FENCED_LOOKS" ] || return 1
		sleep 0.1
	done
	return 1
}

# ---- one VM ----

vm_resume() { # LOST-NODES
	ask_status && look && [ "$seen" = "backup standby" ] && one_of "$remus_peer" "$1" ||
		return 0
	# Its takeover may wait for a repair, and the notification of all VMs with it.
	case $remus_unfit in "$SELF: "*) return 0 ;; esac
	# First, or a monitor could report a guest that Pacemaker does not expect.
	echo "$(now_s) resumed" >"$KEPT" || return 0
	announce_promotion
	! activate && ask_status && [ "$remus_role" != primary ] || return 0
	rm -f "$KEPT"
	publish
}

# What a guest that has resumed tells the cluster takes time from those that have not yet.
await_other_takeovers() {
	! awaits_promotion || flock -s -w "$PLAN_S" "$TAKEOVERS" true
}

# 0: the guest has resumed, and its promotion is still to come.  It gets no backup until then,
# which Pacemaker might promote without demoting this node.
awaits_promotion() { is_kept && [ "$rest" = resumed ]; }

# For monitor.  A promotion may wait longer for the start of the new instance than KEPT_S; and
# after a probe, which reports the guest, there is none.
attend_resumed() {
	[ -r "$KEPT" ] && read -r _ rest <"$KEPT" && [ "$rest" = resumed ] || return 0
	if ! ocf_is_probe && ! noted_within $((KEPT_S / 2)) "$KEPT" &&
		{ ! ask_plan || one_of "$RESOURCE" "$(planned_here)"; }; then
		echo "$(now_s) resumed" >"$KEPT"
	fi
	is_kept || rm -f "$KEPT"
}
