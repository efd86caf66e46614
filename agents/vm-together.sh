# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-together.sh - the guests of a lost host go on together.
#
# A promotion writes to the cluster's configuration, upon which Pacemaker drops every action
# that it has not begun (te_update_diff() in daemons/controld/controld_te_callbacks.c).  Other
# guests would stand still until the first one's news has died down.  So a promotion lets those
# begin that were announced to this node with it.
# shellcheck disable=SC2154 # set by who sources this

DUE_S=3	     # an announcement that is older was of a transition that has been dropped
DUE_LOOKS=10 # of 50 ms: Pacemaker may be holding them back (node-action-limit)

note_due() {
	! one_of "$SELF" "$OCF_RESKEY_CRM_meta_notify_promote_uname" ||
		now_s >"$STATE_DIR/$NAME.due"
} 2>/dev/null

any_due() {
	for due in "$STATE_DIR"/*.due; do
		! noted_within "$DUE_S" "$due" || return 0
	done
	return 1
}

let_others_begin() {
	rm -f "$STATE_DIR/$NAME.due"
	looks=0
	while [ $((looks += 1)) -le "$DUE_LOOKS" ] && any_due; do
		sleep 0.05
	done
}
