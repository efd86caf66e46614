# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-pair.sh - a machine with more than two nodes: which two of them have it now.
#
# Pacemaker decides where the two instances are.  remusd knows one other node, which the key
# `pair` names to it; vm-renew.sh gives it another one, when that is safe.
# shellcheck disable=SC2034,SC2154 # set by eval, or for who sources this

# Of the definition that comes in: its nodes but this one, into $other_nodes.  0: there are
# some to choose from.
names_many() {
	other_nodes='' node_count=0
	while next_entry node; do
		entry=${entry%%[[:blank:]]*}
		node_count=$((node_count + 1))
		[ "$entry" = "$SELF" ] || other_nodes="$other_nodes$entry "
	done
	[ "$node_count" -gt 2 ]
}

# The same of remusd's definition.
is_of_many() {
	other_nodes=
	[ -r "$STATE_DIR/$NAME.conf" ] && names_many <"$STATE_DIR/$NAME.conf"
}

# What the definition needs besides, when it has more than two nodes.
add_pair() { # DEFINITION
	names_many <"$1" && ! next_entry pair <"$1" || return 0
	{ is_left_here && peer_by_ticket && one_of "$chosen" "$other_nodes"; } ||
		choose_peer "$other_nodes"
	echo "pair = $SELF $chosen" >>"$1"
}

# The other node of a ticket `protected`, into $chosen.  A preserved copy is valid only with it.
peer_by_ticket() {
	chosen=$(read_ticket && echo "$remus_ticket")
	case $chosen in
	"protected($SELF,"*) chosen=${chosen#*,} chosen=${chosen%?} ;;
	"protected("*",$SELF)") chosen=${chosen#*(} chosen=${chosen%,*} ;;
	*) return 1 ;;
	esac
}

# One of these nodes, into $chosen.
choose_peer() { # NODES
	chosen=$remus_peer
	! has_bond || ! one_of "$chosen" "$1" || return 0
	running='' there=''
	words=$(states)
	while read -r node value; do
		one_of "$node" "$1" || continue
		there="$there $node"
		case $value in primary*) running=$node ;; esac
	done <<-END
	$words
	END
	for node in $(told_instances); do
		! one_of "$node" "$1" || there="$there $node"
	done
	if [ -n "$running" ]; then
		chosen=$running
	elif [ -z "$there" ]; then
		one_of "$chosen" "$1" || chosen=${1%% *}
	elif ! one_of "$chosen" "$there"; then
		there=${there# }
		chosen=${there%% *}
	fi
}

# Who has an instance, or gets one, by what Pacemaker tells with an action.  With a monitor
# comes what was so when that was scheduled.
told_instances() {
	[ "$__OCF_ACTION" != monitor ] || return 0
	for node in $OCF_RESKEY_CRM_meta_notify_active_uname \
		$OCF_RESKEY_CRM_meta_notify_start_uname; do
		one_of "$node" "$OCF_RESKEY_CRM_meta_notify_stop_uname" || echo "$node"
	done
}

# 0: by this notification the peer of this backup has the guest, or gets it.
has_found_primary() {
	[ "$remus_role" = backup ] && is_of_many &&
		one_of "$remus_peer" "$OCF_RESKEY_CRM_meta_notify_promote_uname $OCF_RESKEY_CRM_meta_notify_promoted_uname" &&
		! one_of "$remus_peer" "$OCF_RESKEY_CRM_meta_notify_demote_uname $OCF_RESKEY_CRM_meta_notify_stop_uname"
}

# 0: the peer may take over, or this node may from it: nobody else comes into question.
has_bond() {
	case $remus_role,$remus_state in
	primary,*) [ "$remus_ticket" != "alone($SELF)" ] ;;
	*,standby) is_current ;;
	*) return 1 ;;
	esac
}

# remusd would wait for memory here, while another node may have it: a start that fails sends
# the instance there.  What was kept has its memory already.
has_room() {
	is_of_many && ! is_left_here || return 0
	lack=$(printf '%s\n' "$findings" | grep -o "[^ ]* has [0-9]* MiB free, less than the guest.*") ||
		return 0
	fail "$OCF_ERR_GENERIC" "$lack ($again)"
}

# ---- a node without an instance ----

# Where nobody runs the machine, and this node knows of nobody who had it later, Pacemaker is
# to bring an instance here, and takes one away from a node that may do nothing with it.  Of
# a node without an instance the promotion score counts once it was probed
# (promotion_score_applies() in lib/pacemaker/pcmk_sched_promotable.c of 2.1.5 to 3.0).
offer() {
	definition | names_many || return 1
	read_ticket
	[ $? -ne 2 ] && decide_here offer && [ "$remus_answer" = yes ] || return 1
	ocf_log info "$NAME: $SELF ran the VM last, and requests an instance"
	promotion_score --update="$remus_answer_value" >/dev/null 2>&1
}

# Somebody runs it: where no instance is, none is asked for any more.
decline_offers() { score_spare_nodes -D; }

score_spare_nodes() { # OPTION of attrd_updater
	is_of_many || return 0
	there=$(states | while read -r node _; do printf '%s ' "$node"; done)
	[ "$remus_link_up" != true ] || there="$there$remus_peer" # even if the query has failed
	for node in $other_nodes; do
		one_of "$node" "$there" ||
			attrd_updater -n "master-$RESOURCE" -N "$node" "$1" >/dev/null 2>&1
	done
}
