# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-decide.sh - the agent gathers facts, and `remusctl decide` decides (src/cluster/decide.h).
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

# 0: the answer's code is in $remus_answer, its value in $remus_answer_value, its text in $why.
# 1: there is no answer, as while remusctl is being replaced.  The caller must then leave the
# guest and the score as they are.
#
# A fact that costs a query is fetched only when the answer depends on it: learn_FACT puts it
# into $fact.
decide() { # QUESTION KEY=VALUE...
	while remus_answer=; decision=$(remusctl decide "$@" 2>/dev/null) && eval "$decision"; do
		why=$remus_answer_why
		case $remus_answer in
		'') break ;;
		need) ;;
		*) return 0 ;;
		esac
		fact=
		"learn_$remus_answer_value"
		set -- "$@" "$remus_answer_value=$fact"
	done
	remus_answer=
	why="remusctl decide failed: $(remusctl decide "$@" 2>&1 >/dev/null)"
	ocf_log warn "$NAME: $why"
	return 1
}

# For learn_FACT: whether the command succeeds, into $fact.
learn() { # COMMAND...
	if "$@"; then fact=true; else fact=false; fi
}

# ---- the score, a boot, an activation, an offer (struct node_facts) ----

decide_here() { # QUESTION [KEY=VALUE...]
	decide "$@" vm="$NAME" resource="$RESOURCE" self="$SELF" cold_boot="$OCF_RESKEY_cold_boot" \
		expected="$OCF_RESKEY_CRM_meta_notify_active_uname $OCF_RESKEY_CRM_meta_notify_start_uname" \
		seen="$seen" told_score="$told_score" \
		ticket="${remus_generation:-0} ${remus_ticket:-none}" peer="$remus_peer" \
		link_up="$remus_link_up" witnesses="$remus_witnesses" unfit="$remus_unfit" \
		disks="$remus_disks" disks_boot="$remus_disks_boot" disks_boot_why="$remus_disks_boot_why"
}

# Also into $known, for first_the_cluster.
learn_cluster() {
	! cluster_ticket || fact="$cluster_generation $cluster_ticket"
	known=$fact
}
learn_tickets() { fact=$(words own-ticket); }
learn_states() { fact=$(states); }
learn_reach() { fact=$(words witnesses); }
learn_instances() { fact=$(told_instances); }
learn_source() { fact=$(conf_get source); }
learn_gone() {
	for node in ${other_nodes:-$remus_peer}; do
		! is_gone_for_sure "$node" || is_unclean "$node" || fact="$fact $node"
	done
}

# For promote, until half of its time is over: asks again while the answer is "wait", or while
# remusctl gives none.  0: yes; 1: $why not; 2: still no answer.
await_yes() { # QUESTION [KEY=VALUE...]
	end=
	while ! decide_here "$@" || [ "$remus_answer" = wait ]; do
		[ "$(now_s)" -lt "${end:=$(($(now_s) + $(timeout_s) / 2))}" ] || break
		sleep 0.5
		ask_status || :
	done
	[ -n "$remus_answer" ] || return 2
	[ "$remus_answer" = yes ]
}
