# shellcheck shell=sh
# SPDX-License-Identifier: GPL-2.0-or-later
# vm-previous.sh - a drain does not wait for a sync of whole disks while a node with a previous
# replica is available.  That node needs only what has changed (former_copies in remus.conf(5)).
#
# Pacemaker would start an instance there in place of the refused one, but a blocked instance
# leaves no room for that.  So a temporary constraint moves the instance that is syncing.
# shellcheck disable=SC2154 # set by eval, or by the cluster

PREFERENCE=$RESOURCE-remus-previous
PREFERRED=$STATE_DIR/$NAME.held.preferred # once in a drain, or two preferences could alternate

# By the ticket that the node reported when it last had no instance.
had_replica() { # NODE
	words own-ticket | sed -n "s/^$1 [0-9]* //p" | tr '(,)' '\n' | grep -qxF "$1"
}

prefer_previous_replica() {
	[ ! -e "$PREFERRED" ] && [ "$remus_state" = syncing ] &&
		[ "${remus_disks_differ_bytes:-0}" -gt "$(disks_worth_a_switch)" ] &&
		[ "$(conf_get former_copies)" != 0 ] && ! had_replica "$remus_peer" || return 0
	for node in $OCF_RESKEY_CRM_meta_notify_start_uname; do
		[ "$node" != "$SELF" ] && had_replica "$node" || continue
		command : >"$PREFERRED"
		ocf_log info "$NAME: $node has a previous replica, and syncs in place of $remus_peer"
		out=$(cibadmin --create --scope constraints --xml-text \
			"<rsc_location id='$PREFERENCE' rsc='$(clone_id)' node='$node' score='INFINITY'/>" \
			2>&1) || ocf_log warn "$NAME: cannot prefer $node: $out"
		return 0
	done
}

# The memory that has been sent would be sent again.
disks_worth_a_switch() { echo $((${remus_sync_done_pages:-0} * 4096)); }

drop_preference() {
	cib_has "//rsc_location[@id='$PREFERENCE']" || return 0
	out=$(cibadmin --delete --xpath "//rsc_location[@id='$PREFERENCE']" 2>&1) ||
		ocf_log warn "$NAME: cannot remove the constraint $PREFERENCE: $out"
}
